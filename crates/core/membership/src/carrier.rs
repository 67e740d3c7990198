//! Where members are many, voters bring renewals to the leader, and its grants back: many in one datagram (leases 26).

use crate::message::{CARRIED_MOST, Heartbeat};
use crate::timing::gathering_ms;
use model::{BootTime, NodeId};
use std::collections::BTreeMap;

/// What a voter has gathered for the leader.
#[derive(Default)]
pub(crate) struct Carrier {
    gathered: BTreeMap<NodeId, Heartbeat>,
    /// Of the first of them.
    due: BootTime,
}

impl Carrier {
    pub(crate) fn gather(&mut self, now: BootTime, node: NodeId, renewal: Heartbeat, delay_ms: u64) {
        if self.gathered.is_empty() {
            self.due = now.plus_ms(gathering_ms(delay_ms));
        }
        self.gathered.insert(node, renewal);
    }

    /// What has to leave now, each piece for a datagram of its own.
    pub(crate) fn take_due(&mut self, now: BootTime) -> Vec<Vec<(NodeId, Heartbeat)>> {
        if self.gathered.is_empty() || now < self.due {
            return Vec::new();
        }
        let gathered: Vec<_> = std::mem::take(&mut self.gathered).into_iter().collect();
        gathered.chunks(CARRIED_MOST).map(<[_]>::to_vec).collect()
    }

    pub(crate) fn next_wake(&self) -> Option<BootTime> {
        (!self.gathered.is_empty()).then_some(self.due)
    }
}

/// The voter by way of which a node renews: not the leader, and each voter for as many as any other. A voter brings its own renewals. `misses`: how
/// often nobody has answered, because another one may be better.
pub(crate) fn carrier_of(me: NodeId, voters: &[NodeId], leader: NodeId, misses: u64) -> NodeId {
    if voters.contains(&me) {
        return me;
    }
    let others: Vec<NodeId> = voters.iter().copied().filter(|voter| *voter != leader).collect();
    let turn = (u64::from(me.0) + misses) % (others.len().max(1) as u64);
    others.get(turn as usize).copied().unwrap_or(leader)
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
    fn what_comes_together_leaves_together() {
        let mut carrier = Carrier::default();
        let renewal = |number| Heartbeat { incarnation: Incarnation(1), number, sent: at(0), term: 1, left: None };
        assert_eq!((carrier.next_wake(), carrier.take_due(at(0))), (None, vec![]));
        for node in 1..=20 {
            carrier.gather(at(u64::from(node) / 5), NodeId(node), renewal(1), DELAY_MS);
        }
        carrier.gather(at(5), NodeId(3), renewal(2), DELAY_MS);
        assert_eq!(carrier.next_wake(), Some(at(gathering_ms(DELAY_MS))));
        assert!(carrier.take_due(at(9)).is_empty());
        let taken = carrier.take_due(at(10));
        assert_eq!(taken.iter().map(Vec::len).collect::<Vec<_>>(), [CARRIED_MOST, 20 - CARRIED_MOST]);
        assert_eq!(taken[0][2], (NodeId(3), renewal(2)), "the newest");
        assert!(carrier.take_due(at(20)).is_empty());
    }

    #[test]
    fn each_voter_but_the_leader_carries_for_as_many() {
        let voters = [2, 3, 5, 7].map(NodeId);
        let carrier = |me, misses| carrier_of(NodeId(me), &voters, NodeId(3), misses).0;
        let mut carried = BTreeMap::new();
        (10..40).for_each(|me| *carried.entry(carrier(me, 0)).or_insert(0) += 1);
        assert_eq!(carried, BTreeMap::from([(2, 10), (5, 10), (7, 10)]));
        assert_ne!(carrier(10, 0), carrier(10, 1), "who was not answered");
        assert_eq!((carrier(5, 0), carrier(3, 0)), (5, 3), "a voter itself");
        assert_eq!(carrier_of(NodeId(9), &[NodeId(3)], NodeId(3), 0), NodeId(3), "there is no other");
    }
}
