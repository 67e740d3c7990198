//! Over which of the networks that two nodes share a datagram goes. One that works is enough for what is said again when no answer comes:
//! with many nodes half of the datagrams are saved.

use crate::heartbeat::Way;
use membership::output::Over;
use model::NodeId;
use std::collections::BTreeMap;
use std::net::SocketAddr;

/// How each node was heard last.
#[derive(Default)]
pub struct Speaking(BTreeMap<NodeId, Heard>);

struct Heard {
    from: SocketAddr,
    /// It spoke over this network only.
    alone: bool,
}

impl Speaking {
    pub fn hears(&mut self, node: NodeId, from: SocketAddr, alone: bool) {
        self.0.insert(node, Heard { from, alone });
    }

    /// Which of these ways to take: one of several, or all.
    pub fn choose<'a>(&self, to: NodeId, over: Over, ways: &'a [Way]) -> &'a [Way] {
        let heard = self.0.get(&to).filter(|heard| match over {
            Over::One => true,
            Over::AsAsked => heard.alone,
            Over::All => false,
        });
        let works = heard.and_then(|heard| ways.iter().position(|way| way.to == heard.from));
        works.map_or(ways, |at| &ways[at..=at])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_network_is_taken_where_the_node_was_heard_there() {
        let way = |text: &str| Way { from: None, to: text.parse().expect("an address") };
        let ways = ["10.1.0.2:3343", "10.2.0.2:3343"].map(way);
        let (node, mut speaking) = (NodeId(2), Speaking::default());
        let chosen = |speaking: &Speaking, over| speaking.choose(node, over, &ways).to_vec();
        assert_eq!(chosen(&speaking, Over::One), ways, "it was never heard");
        speaking.hears(node, ways[1].to, false);
        assert_eq!(chosen(&speaking, Over::One), ways[1..]);
        assert_eq!(chosen(&speaking, Over::AsAsked), ways, "it asked over both");
        speaking.hears(node, ways[0].to, true);
        assert_eq!([Over::One, Over::AsAsked].map(|over| chosen(&speaking, over)), [&ways[..1]; 2]);
        assert_eq!(chosen(&speaking, Over::All), ways);
        speaking.hears(node, way("10.9.0.2:1").to, true);
        assert_eq!(chosen(&speaking, Over::One), ways, "where it spoke from is no way to it");
    }
}
