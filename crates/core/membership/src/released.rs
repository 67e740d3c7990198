//! Stores the Released messages of resource hosts (leases 9) until the applied state reflects them.
//!
//! Every node stores them, so that the next leader can propose what it received as a follower. Released needs neither
//! an expired lease nor an inherited bound: it is a fact about the past that no later message can undo, and `apply`
//! ignores it unless node and incarnation still match. So a leader proposes it as soon as it is elected.

use crate::members::Members;
use crate::timing::PROPOSAL_REPEAT_MS;
use model::{BootTime, Incarnation, NodeId, Released};
use std::collections::BTreeMap;

/// Maximum number of messages per node. A host releases once per incarnation, so more than this is noise.
const PER_NODE_MAX: usize = 4;

/// Retention time for a message about an incarnation that this node's state does not show as active. The state may lag
/// behind.
const RETENTION_MS: u64 = 60_000;

struct PendingRelease {
    released: Released,
    received_at: BootTime,
    seen_active: bool,
    proposed_at: Option<BootTime>,
}

#[derive(Default)]
pub(crate) struct PendingReleases {
    entries: BTreeMap<(NodeId, Incarnation), PendingRelease>,
}

impl PendingReleases {
    pub(crate) fn handle_released(&mut self, now: BootTime, released: Released, members: &Members) {
        let key = (released.node, released.incarnation);
        if let Some(existing) = self.entries.get_mut(&key) {
            existing.received_at = now;
            return;
        }
        self.forget_old(now, members);
        let first = (released.node, Incarnation(u64::MIN));
        let last = (released.node, Incarnation(u64::MAX));
        let of_node: Vec<_> = self.entries.range(first..=last).map(|(key, entry)| (entry.received_at, *key)).collect();
        if of_node.len() >= PER_NODE_MAX
            && let Some((_, oldest)) = of_node.iter().min()
        {
            self.entries.remove(oldest);
        }
        let seen_active = members.awaits_release(released.node, released.incarnation);
        self.entries.insert(key, PendingRelease { released, received_at: now, seen_active, proposed_at: None });
    }

    pub(crate) fn handle_members(&mut self, now: BootTime, members: &Members) {
        for ((node, incarnation), entry) in &mut self.entries {
            entry.seen_active |= members.awaits_release(*node, *incarnation);
        }
        self.forget_old(now, members);
    }

    fn forget_old(&mut self, now: BootTime, members: &Members) {
        self.entries.retain(|(node, incarnation), entry| {
            members.awaits_release(*node, *incarnation)
                || !entry.seen_active && entry.received_at.plus_ms(RETENTION_MS) > now
        });
    }

    /// Marks all messages as not proposed, so that a new leadership proposes them again.
    pub(crate) fn handle_new_leadership(&mut self) {
        for entry in self.entries.values_mut() {
            entry.proposed_at = None;
        }
    }

    fn due(entry: &PendingRelease) -> BootTime {
        entry.proposed_at.map_or(BootTime(0), |at| at.plus_ms(PROPOSAL_REPEAT_MS))
    }

    /// Returns the messages that the leader must propose now.
    pub(crate) fn take_due(&mut self, now: BootTime, members: &Members) -> Vec<Released> {
        let mut due = Vec::new();
        for ((node, incarnation), entry) in &mut self.entries {
            if members.awaits_release(*node, *incarnation) && PendingReleases::due(entry) <= now {
                entry.proposed_at = Some(now);
                due.push(entry.released.clone());
            }
        }
        due
    }

    pub(crate) fn next_wake(&self, members: &Members) -> Option<BootTime> {
        let active = self.entries.iter().filter(|((node, incarnation), _)| members.awaits_release(*node, *incarnation));
        active.map(|(_, entry)| PendingReleases::due(entry)).min()
    }
}
