//! Relaying in clusters with many members: voters forward renewals to the leader and its grants back, many per datagram
//! (leases 26).

use crate::message::{Heartbeat, RELAY_BATCH_MAX};
use crate::timing::relay_batch_ms;
use model::{BootTime, NodeId};
use std::collections::BTreeMap;

/// Renewals that a voter has collected for the leader.
#[derive(Default)]
pub(crate) struct Relay {
    batch: BTreeMap<NodeId, Heartbeat>,
    /// Deadline for forwarding, set by the first renewal of the batch.
    due: BootTime,
}

impl Relay {
    pub(crate) fn push(&mut self, now: BootTime, node: NodeId, renewal: Heartbeat, delay_ms: u64) {
        if self.batch.is_empty() {
            self.due = now.plus_ms(relay_batch_ms(delay_ms));
        }
        self.batch.insert(node, renewal);
    }

    /// Takes the renewals that must be forwarded now, in chunks of one datagram each.
    pub(crate) fn take_due(&mut self, now: BootTime) -> Vec<Vec<(NodeId, Heartbeat)>> {
        if self.batch.is_empty() || now < self.due {
            return Vec::new();
        }
        let batch: Vec<_> = std::mem::take(&mut self.batch).into_iter().collect();
        batch.chunks(RELAY_BATCH_MAX).map(<[_]>::to_vec).collect()
    }

    pub(crate) fn next_wake(&self) -> Option<BootTime> {
        (!self.batch.is_empty()).then_some(self.due)
    }
}

/// Returns the voter through which a node renews. A voter relays its own renewals; other nodes are spread evenly over
/// the voters except the leader. `misses` counts relayed renewals that got no grant; each one selects another voter,
/// which may work better.
pub(crate) fn relay_for(me: NodeId, voters: &[NodeId], leader: NodeId, misses: u64) -> NodeId {
    if voters.contains(&me) {
        return me;
    }
    let others: Vec<NodeId> = voters.iter().copied().filter(|voter| *voter != leader).collect();
    let position = (u64::from(me.0) + misses) % (others.len().max(1) as u64);
    others.get(position as usize).copied().unwrap_or(leader)
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Incarnation;

    const DELAY_MS: u64 = 250;

    fn at(ms: u64) -> BootTime {
        BootTime(0).plus_ms(ms)
    }

    #[test]
    fn relay_batches_renewals_until_the_deadline() {
        let mut relay = Relay::default();
        let renewal = |number| Heartbeat { incarnation: Incarnation(1), number, sent: at(0), term: 1, left: None };
        assert_eq!((relay.next_wake(), relay.take_due(at(0))), (None, vec![]));
        for node in 1..=20 {
            relay.push(at(u64::from(node) / 5), NodeId(node), renewal(1), DELAY_MS);
        }
        relay.push(at(5), NodeId(3), renewal(2), DELAY_MS);
        assert_eq!(relay.next_wake(), Some(at(relay_batch_ms(DELAY_MS))));
        assert!(relay.take_due(at(9)).is_empty());
        let taken = relay.take_due(at(10));
        assert_eq!(taken.iter().map(Vec::len).collect::<Vec<_>>(), [RELAY_BATCH_MAX, 20 - RELAY_BATCH_MAX]);
        assert_eq!(taken[0][2], (NodeId(3), renewal(2)), "the newest");
        assert!(relay.take_due(at(20)).is_empty());
    }

    #[test]
    fn nodes_are_spread_evenly_over_non_leader_voters() {
        let voters = [2, 3, 5, 7].map(NodeId);
        let relay = |me, misses| relay_for(NodeId(me), &voters, NodeId(3), misses).0;
        let mut counts = BTreeMap::new();
        (10..40).for_each(|me| *counts.entry(relay(me, 0)).or_insert(0) += 1);
        assert_eq!(counts, BTreeMap::from([(2, 10), (5, 10), (7, 10)]));
        assert_ne!(relay(10, 0), relay(10, 1), "who was not answered");
        assert_eq!((relay(5, 0), relay(3, 0)), (5, 3), "a voter itself");
        assert_eq!(relay_for(NodeId(9), &[NodeId(3)], NodeId(3), 0), NodeId(3), "there is no other");
    }
}
