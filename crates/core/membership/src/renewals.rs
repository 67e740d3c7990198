//! Stores the newest heartbeat received from each incarnation, and whether it has been granted.
//!
//! A follower stores them too. It grants none, but once elected it can grant each node's last renewal immediately
//! instead of waiting for the next.

use crate::message::Heartbeat;
use model::{BootTime, Incarnation, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of incarnations per node: the active one, the next one, and late datagrams from earlier ones.
const INCARNATIONS_PER_NODE_MAX: usize = 4;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Renewal {
    pub heartbeat: Heartbeat,
    /// Arrival time, which on any clock is not before the heartbeat was sent.
    pub arrived: BootTime,
    /// The last round started before it arrived. Only a later round may serve it (leases 3).
    pub after_round: u64,
    /// The node that relayed it, to which the grant is sent (leases 26).
    pub relay: Option<NodeId>,
    pub is_granted: bool,
}

#[derive(Default)]
pub(crate) struct Renewals {
    received: BTreeMap<NodeId, Vec<Renewal>>,
    /// Nodes with an unanswered renewal. Even in a large cluster only a few wait at a time.
    unanswered: BTreeSet<NodeId>,
}

impl Renewals {
    /// Stores the heartbeat unless it is a duplicate or older than the stored one.
    pub(crate) fn handle_heartbeat(
        &mut self,
        now: BootTime,
        node: NodeId,
        heartbeat: Heartbeat,
        after_round: u64,
        relay: Option<NodeId>,
    ) {
        let renewal = Renewal { heartbeat, arrived: now, after_round, relay, is_granted: false };
        let received = self.received.entry(node).or_default();
        self.unanswered.insert(node);
        if let Some(existing) =
            received.iter_mut().find(|existing| existing.heartbeat.incarnation == heartbeat.incarnation)
        {
            if existing.heartbeat.number < heartbeat.number {
                *existing = renewal;
            }
            return;
        }
        if received.len() == INCARNATIONS_PER_NODE_MAX
            && let Some(oldest) = (0..received.len()).min_by_key(|position| received[*position].arrived)
        {
            received.remove(oldest);
        }
        received.push(renewal);
    }

    fn get(&self, node: NodeId, incarnation: Incarnation) -> Option<&Renewal> {
        self.received.get(&node)?.iter().find(|renewal| renewal.heartbeat.incarnation == incarnation)
    }

    /// Returns the arrival time of the newest heartbeat and the remaining lease time that it announces, if that refers
    /// to this hand-over (leases 17).
    pub(crate) fn lease_left(&self, node: NodeId, incarnation: Incarnation, hand_over: u32) -> Option<(BootTime, u64)> {
        let renewal = self.get(node, incarnation)?;
        let left = renewal.heartbeat.left.filter(|left| left.hand_over == hand_over)?;
        Some((renewal.arrived, left.ms))
    }

    /// Returns the unanswered renewal, if a grant would still be useful: the resulting lease would not have expired
    /// already.
    pub(crate) fn pending(
        &self,
        now: BootTime,
        node: NodeId,
        incarnation: Incarnation,
        lease_ms: u64,
    ) -> Option<&Renewal> {
        self.get(node, incarnation).filter(|renewal| !renewal.is_granted && renewal.arrived.plus_ms(lease_ms) > now)
    }

    /// Returns the nodes with an unanswered renewal, in order.
    pub(crate) fn unanswered(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.unanswered.iter().copied()
    }

    pub(crate) fn mark_granted(&mut self, node: NodeId, incarnation: Incarnation) {
        let Some(received) = self.received.get_mut(&node) else { return };
        for renewal in received.iter_mut().filter(|renewal| renewal.heartbeat.incarnation == incarnation) {
            renewal.is_granted = true;
        }
        if received.iter().all(|renewal| renewal.is_granted) {
            self.unanswered.remove(&node);
        }
    }

    /// Resets the round numbers. A new leadership counts its rounds from 1, and each of them starts after everything
    /// received so far.
    pub(crate) fn handle_new_leadership(&mut self) {
        for renewal in self.received.values_mut().flatten() {
            renewal.after_round = 0;
        }
    }

    /// Returns whether a heartbeat from another incarnation of the node arrived later than this one's.
    pub(crate) fn is_superseded(&self, node: NodeId, incarnation: Incarnation) -> bool {
        let last = self.get(node, incarnation).map(|renewal| renewal.arrived);
        self.received
            .get(&node)
            .into_iter()
            .flatten()
            .any(|other| other.heartbeat.incarnation != incarnation && Some(other.arrived) > last)
    }

    pub(crate) fn retain_nodes(&mut self, keep: impl Fn(NodeId) -> bool) {
        self.received.retain(|node, _| keep(*node));
        self.unanswered.retain(|node| keep(*node));
    }
}
