//! Detects two running copies of a node from their heartbeats.

use membership::message::Heartbeat;
use model::{Incarnation, NodeId};
use std::collections::BTreeMap;

/// Number of times that two incarnations must alternate. A few heartbeats of an ended incarnation may still be in
/// flight.
const ALTERNATIONS_MIN: u32 = 8;

/// Tracks the two latest incarnations of each node from their heartbeats.
#[derive(Default)]
pub struct CloneDetector(BTreeMap<NodeId, SeenIncarnations>);

struct SeenIncarnations {
    /// Each incarnation with its highest heartbeat number.
    latest: (Incarnation, u64),
    other: Option<(Incarnation, u64)>,
    alternations: u32,
}

impl CloneDetector {
    /// Returns whether the node has two live incarnations; true repeatedly while that lasts. Replayed heartbeats are
    /// ignored.
    pub fn has_two_incarnations(&mut self, node: NodeId, heartbeat: &Heartbeat) -> bool {
        let sender @ (incarnation, number) = (heartbeat.incarnation, heartbeat.number);
        let seen = self.0.entry(node).or_insert(SeenIncarnations { latest: sender, other: None, alternations: 0 });
        if seen.latest.0 == incarnation {
            seen.latest.1 = seen.latest.1.max(number);
            return false;
        }
        let alternations = match seen.other.filter(|(other, _)| *other == incarnation) {
            Some((_, highest)) if number <= highest => return false,
            Some(_) => seen.alternations + 1,
            None => 0,
        };
        *seen = SeenIncarnations {
            latest: sender,
            other: Some(seen.latest),
            alternations: alternations % ALTERNATIONS_MIN,
        };
        alternations == ALTERNATIONS_MIN
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::BootTime;

    /// Feeds heartbeats of one node, as pairs of incarnation and number, to a new detector.
    fn has_two_incarnations(heartbeats: impl IntoIterator<Item = (u64, u64)>) -> bool {
        let mut detector = CloneDetector::default();
        heartbeats.into_iter().any(|(sender, number)| {
            let heartbeat =
                Heartbeat { incarnation: Incarnation(sender), number, sent: BootTime(0), term: 1, left: None };
            detector.has_two_incarnations(NodeId(2), &heartbeat)
        })
    }

    #[test]
    fn only_two_live_incarnations_are_a_split_brain() {
        assert!(has_two_incarnations((1..20).flat_map(|number| [(1, 500 + number), (2, number)])));
        assert!(!has_two_incarnations((1..20).flat_map(|sender| [(sender, 1), (sender, 2)])), "it restarts");
        assert!(!has_two_incarnations([(1, 5), (2, 1), (1, 6), (2, 2), (1, 7), (2, 3), (2, 4)]), "some were late");
        assert!(!has_two_incarnations((1..20).flat_map(|number| [(1, 500), (2, number)])), "one is replayed");
    }
}
