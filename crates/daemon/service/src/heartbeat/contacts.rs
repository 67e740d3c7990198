//! Liveness and lease information that the heartbeat thread shares with the rest of the service.

use super::recency::Recency;
use model::{BootTime, Incarnation, NodeId};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

#[derive(Default)]
pub struct Contacts {
    /// Boot time at which each node was last seen.
    pub(super) last_seen: Mutex<BTreeMap<NodeId, BootTime>>,
    pub(super) heartbeats: Mutex<BTreeMap<NodeId, LatestHeartbeat>>,
    /// End of this node's lease, 0 before the first one.
    pub(super) lease_until: AtomicU64,
    /// On the leader: start time of the latest round that a quorum answered, or 0 before the first.
    pub(super) quorum_confirmed: AtomicU64,
    /// See [`membership::Machine::awaits_term_writes`].
    pub(super) awaits_term_writes: AtomicBool,
    pub(super) recency: Recency,
}

#[derive(Clone, Copy)]
pub struct LatestHeartbeat {
    pub incarnation: Incarnation,
    pub arrived_at: BootTime,
    /// The sender's own boot clock.
    pub uptime: BootTime,
}

impl Contacts {
    #[cfg(feature = "fake")]
    pub fn with_endless_lease() -> Contacts {
        let contacts = Contacts { lease_until: u64::MAX.into(), ..Contacts::default() };
        contacts.recency.record(BootTime(0), 0, BootTime(u64::MAX));
        contacts
    }

    pub fn last_seen(&self, node: NodeId) -> Option<BootTime> {
        self.last_seen.lock().expect("no thread panics with it").get(&node).copied()
    }

    pub fn incarnation(&self, node: NodeId) -> Option<Incarnation> {
        self.latest_heartbeat(node).map(|heartbeat| heartbeat.incarnation)
    }

    pub fn latest_heartbeat(&self, node: NodeId) -> Option<LatestHeartbeat> {
        self.heartbeats.lock().expect("no thread panics with it").get(&node).copied()
    }

    pub fn lease_until(&self) -> BootTime {
        BootTime(self.lease_until.load(Ordering::Relaxed))
    }

    /// Returns whether a state applied up to this index is at most one lease out of date.
    pub fn is_recent(&self, now: BootTime, applied: u64) -> bool {
        self.recency.covers(now, applied)
    }

    pub fn quorum_confirmed(&self) -> BootTime {
        BootTime(self.quorum_confirmed.load(Ordering::Relaxed))
    }

    pub fn awaits_term_writes(&self) -> bool {
        self.awaits_term_writes.load(Ordering::Relaxed)
    }
}
