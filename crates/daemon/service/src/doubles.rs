//! Heartbeats come over every network that two nodes share, and one of them is enough.

use model::NodeId;
use std::collections::{BTreeMap, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::SocketAddr;

/// More than a node says in the time by which one network is slower than another.
const REMEMBERED: usize = 32;

#[derive(Default)]
pub struct Doubles {
    /// What was heard last from each node, as a hash, and by which ways.
    heard: BTreeMap<NodeId, VecDeque<(u64, Vec<SocketAddr>)>>,
}

impl Doubles {
    /// Whether this has come before by another way. What comes a second time by the same one was said again, because the answer was missed.
    pub fn is_double(&mut self, from: NodeId, way: SocketAddr, datagram: &[u8]) -> bool {
        let mut hasher = DefaultHasher::new();
        datagram.hash(&mut hasher);
        let hash = hasher.finish();
        let heard = self.heard.entry(from).or_default();
        let Some((_, ways)) = heard.iter_mut().find(|(known, _)| *known == hash) else {
            heard.push_back((hash, vec![way]));
            if heard.len() > REMEMBERED {
                heard.pop_front();
            }
            return false;
        };
        if ways.contains(&way) {
            *ways = vec![way];
            return false;
        }
        ways.push(way);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_said_again_counts_and_what_comes_twice_does_not() {
        let ways = ["10.1.0.2:3343", "10.2.0.2:3343"].map(|way| way.parse().expect("an address"));
        let (node, mut doubles) = (NodeId(2), Doubles::default());
        let mut comes = |way: usize, said: &[u8]| !doubles.is_double(node, ways[way], said);
        assert_eq!(
            [comes(0, b"one"), comes(1, b"one"), comes(1, b"two"), comes(0, b"two")],
            [true, false, true, false]
        );
        assert_eq!([comes(0, b"one"), comes(1, b"one")], [true, false], "said again, over both");
        assert!(comes(1, b"one"), "said again, and the other network has failed");
        (0..100u8).for_each(|other| assert!(comes(0, &[other])));
        assert!(doubles.heard[&node].len() <= REMEMBERED);
    }
}
