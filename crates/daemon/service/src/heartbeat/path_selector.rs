//! Over which of the networks that two nodes share a datagram goes. One that works is enough for what is said again when no answer comes:
//! with many nodes half of the datagrams are saved.

use crate::heartbeat::UdpRoute;
use membership::output::PathPolicy;
use model::NodeId;
use std::collections::BTreeMap;
use std::net::SocketAddr;

/// How each node was heard last.
#[derive(Default)]
pub struct PathSelector(BTreeMap<NodeId, LastPath>);

struct LastPath {
    from: SocketAddr,
    /// It spoke over this network only.
    single_path: bool,
}

impl PathSelector {
    pub fn record(&mut self, node: NodeId, from: SocketAddr, single_path: bool) {
        self.0.insert(node, LastPath { from, single_path });
    }

    /// Which of these ways to take: one of several, or all.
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
