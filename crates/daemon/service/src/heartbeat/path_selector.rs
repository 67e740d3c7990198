//! Selects which of the networks shared by two nodes a datagram is sent over. One working network is enough for
//! messages that are retransmitted when unanswered, which halves the datagrams in a large cluster.

use crate::heartbeat::UdpRoute;
use membership::output::PathPolicy;
use model::NodeId;
use std::collections::BTreeMap;
use std::net::SocketAddr;

/// Remembers the path on which each node was last seen.
#[derive(Default)]
pub struct PathSelector(BTreeMap<NodeId, LastPath>);

struct LastPath {
    from: SocketAddr,
    /// The node sent over this network only.
    single_path: bool,
}

impl PathSelector {
    pub fn record(&mut self, node: NodeId, from: SocketAddr, single_path: bool) {
        self.0.insert(node, LastPath { from, single_path });
    }

    /// Returns the routes to use: one of them, or all.
    pub fn choose<'a>(&self, to: NodeId, over: PathPolicy, routes: &'a [UdpRoute]) -> &'a [UdpRoute] {
        let last = self.0.get(&to).filter(|last| match over {
            PathPolicy::One => true,
            PathPolicy::SameAsRequest => last.single_path,
            PathPolicy::All => false,
        });
        let working = last.and_then(|last| routes.iter().position(|route| route.to == last.from));
        working.map_or(routes, |at| &routes[at..=at])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selector_uses_the_network_where_the_node_was_seen() {
        let route = |text: &str| UdpRoute { from: None, to: text.parse().expect("an address") };
        let routes = ["10.1.0.2:3343", "10.2.0.2:3343"].map(route);
        let (node, mut selector) = (NodeId(2), PathSelector::default());
        let chosen = |selector: &PathSelector, over| selector.choose(node, over, &routes).to_vec();
        assert_eq!(chosen(&selector, PathPolicy::One), routes, "it was never heard");
        selector.record(node, routes[1].to, false);
        assert_eq!(chosen(&selector, PathPolicy::One), routes[1..]);
        assert_eq!(chosen(&selector, PathPolicy::SameAsRequest), routes, "it asked over both");
        selector.record(node, routes[0].to, true);
        assert_eq!([PathPolicy::One, PathPolicy::SameAsRequest].map(|over| chosen(&selector, over)), [&routes[..1]; 2]);
        assert_eq!(chosen(&selector, PathPolicy::All), routes);
        selector.record(node, route("10.9.0.2:1").to, true);
        assert_eq!(chosen(&selector, PathPolicy::One), routes, "where it spoke from is no way to it");
    }
}
