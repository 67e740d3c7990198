//! Drops duplicate datagrams: a heartbeat may arrive over every network that two nodes share, and one copy is enough.

use model::NodeId;
use std::collections::{BTreeMap, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::SocketAddr;

/// Datagrams remembered per node: more than a node sends within the latency difference between two networks.
const HISTORY_MAX: usize = 32;

#[derive(Default)]
pub struct Deduplicator {
    /// Hashes of each node's recent datagrams, with the source addresses they arrived from.
    recent: BTreeMap<NodeId, VecDeque<(u64, Vec<SocketAddr>)>>,
}

impl Deduplicator {
    /// Returns whether this datagram already arrived from another address. A second copy from the same address is not a
    /// duplicate but a retransmission after a missed response.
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
