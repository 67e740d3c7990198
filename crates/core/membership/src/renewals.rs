//! The newest heartbeat of each incarnation that is heard, kept until it is answered.
//!
//! A follower keeps them too: it answers none, but when it is elected it can answer the last one of each node at once,
//! instead of waiting for the next.

use crate::message::Heartbeat;
use model::{BootTime, Incarnation, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// Incarnations remembered per node: the active one, the next one, and late datagrams of earlier ones.
const INCARNATIONS_PER_NODE_MAX: usize = 4;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Renewal {
    pub heartbeat: Heartbeat,
    /// Not before the heartbeat was sent, on any clock.
    pub arrived: BootTime,
    /// The round begun last when it arrived: only a later one may serve it (leases 3).
    pub after_round: u64,
    /// Who has brought it, and takes the answer (leases 26).
    pub relay: Option<NodeId>,
    pub is_granted: bool,
}

#[derive(Default)]
pub(crate) struct Renewals {
    received: BTreeMap<NodeId, Vec<Renewal>>,
    /// Nodes with a renewal that is not answered: of many nodes few wait at a time.
    unanswered: BTreeSet<NodeId>,
}

impl Renewals {
    /// Takes the heartbeat unless it is doubled or overtaken.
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

    /// The newest heartbeat that says how long a lease can still run after this hand-over (leases 17), and when it arrived.
    pub(crate) fn lease_left(&self, node: NodeId, incarnation: Incarnation, hand_over: u32) -> Option<(BootTime, u64)> {
        let renewal = self.get(node, incarnation)?;
        let left = renewal.heartbeat.left.filter(|left| left.hand_over == hand_over)?;
        Some((renewal.arrived, left.ms))
    }

    /// The renewal that waits for an answer which would still be of use: a lease from it would not be over already.
    pub(crate) fn pending(
        &self,
        now: BootTime,
        node: NodeId,
        incarnation: Incarnation,
        lease_ms: u64,
    ) -> Option<&Renewal> {
        self.get(node, incarnation).filter(|renewal| !renewal.is_granted && renewal.arrived.plus_ms(lease_ms) > now)
    }

    /// In order.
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

    /// A new leadership counts its rounds from 1: each of them begins after all that was heard before it.
    pub(crate) fn handle_new_leadership(&mut self) {
        for renewal in self.received.values_mut().flatten() {
            renewal.after_round = 0;
        }
    }

    /// Another incarnation of the node was heard later than this one.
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
