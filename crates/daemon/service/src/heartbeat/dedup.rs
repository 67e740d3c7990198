//! Heartbeats come over every network that two nodes share, and one of them is enough.

use model::NodeId;
use std::collections::{BTreeMap, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::SocketAddr;

/// More than a node says in the time by which one network is slower than another.
const HISTORY_MAX: usize = 32;

#[derive(Default)]
pub struct Deduplicator {
    /// What was heard last from each node, as a hash, and by which ways.
    recent: BTreeMap<NodeId, VecDeque<(u64, Vec<SocketAddr>)>>,
}

impl Deduplicator {
    /// Whether this has come before by another way. What comes a second time by the same one was said again, because the answer was missed.
    pub fn is_duplicate(&mut self, from: NodeId, source: SocketAddr, datagram: &[u8]) -> bool {
        let mut hasher = DefaultHasher::new();
        datagram.hash(&mut hasher);
        let hash = hasher.finish();
        let recent = self.recent.entry(from).or_default();
        let Some((_, sources)) = recent.iter_mut().find(|(known, _)| *known == hash) else {
            recent.push_back((hash, vec![source]));
            if recent.len() > HISTORY_MAX {
                recent.pop_front();
            }
            return false;
        };
        if sources.contains(&source) {
            *sources = vec![source];
            return false;
        }
        sources.push(source);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicates_are_dropped_but_retransmissions_are_not() {
        let sources = ["10.1.0.2:3343", "10.2.0.2:3343"].map(|source| source.parse().expect("an address"));
        let (node, mut dedup) = (NodeId(2), Deduplicator::default());
        let mut accepts = |source: usize, payload: &[u8]| !dedup.is_duplicate(node, sources[source], payload);
        assert_eq!(
            [accepts(0, b"one"), accepts(1, b"one"), accepts(1, b"two"), accepts(0, b"two")],
            [true, false, true, false]
        );
        assert_eq!([accepts(0, b"one"), accepts(1, b"one")], [true, false], "said again, over both");
        assert!(accepts(1, b"one"), "said again, and the other network has failed");
        (0..100u8).for_each(|other| assert!(accepts(0, &[other])));
        assert!(dedup.recent[&node].len() <= HISTORY_MAX);
    }
}
