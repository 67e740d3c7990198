//! Computes the routes between nodes: one for each shared network that allows cluster traffic.

use crate::config::{NetInterfaceConfig, NetworkConfig};
use crate::state::State;
use api::keys::Object;
use core::net::{IpAddr, SocketAddr};
use model::{NetInterfaceId, NetworkId, NodeId, Value};
use std::collections::{BTreeMap, BTreeSet};

/// A route to another node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Route {
    /// This node's address in the same network; `None` for its primary address.
    pub from: Option<IpAddr>,
    /// `host:port` of the other node's node-to-node service.
    pub address: String,
    /// The other node's interface; `None` if the address is in no known network.
    pub interface: Option<NetInterfaceId>,
}

/// The primary address of each node, as far as it is resolved: nodes may be added by host name.
pub type PrimaryAddresses = BTreeMap<NodeId, SocketAddr>;

impl State {
    /// Returns the routes from one node to every other, best first: by the network's Metric, and on a tie the network
    /// of the primary address.
    pub fn routes(&self, from: NodeId, primary: &PrimaryAddresses) -> BTreeMap<NodeId, Vec<Route>> {
        let others = self.config.nodes.values().filter(|node| node.id != from);
        let routes = others.map(|node| {
            let single = || vec![Route { from: None, address: node.address.clone(), interface: None }];
            (node.id, self.routes_between(from, node.id, primary).unwrap_or_else(single))
        });
        routes.collect()
    }

    /// Returns the routes between two nodes; `None` if only the primary address can be used.
    fn routes_between(&self, from: NodeId, to: NodeId, primary: &PrimaryAddresses) -> Option<Vec<Route>> {
        let known = primary.get(&to).filter(|_| self.has_several_routes(from, to, primary))?;
        let first = self.network_with(known.ip());
        let interface = |network| self.config.interface_between(to, network).map(|interface| interface.id);
        let others = self.config.networks.values().filter(|other| other.is_internal() && Some(other.id) != first);
        let mut routes: Vec<(u32, bool, Route)> = others
            .filter_map(|other| {
                let address = SocketAddr::new(self.address_between(other, from, to)?, known.port()).to_string();
                let from = self.address_between(other, to, from);
                Some((self.network_metric(other.id), true, Route { from, address, interface: interface(other.id) }))
            })
            .collect();
        // If the primary network does not allow cluster traffic, use it only when there is no other route.
        let may_use = first.is_none_or(|network| self.config.networks[&network].is_internal());
        if routes.is_empty() || may_use {
            let address = self.config.node(to).address.clone();
            let metric = first.map_or(0, |network| self.network_metric(network));
            routes.push((metric, false, Route { from: None, address, interface: first.and_then(interface) }));
        }
        routes.sort_by_key(|(metric, is_other, _)| (*metric, *is_other));
        Some(routes.into_iter().map(|(.., route)| route).collect())
    }

    /// Returns the addresses at which a node listens for peers, in addition to its primary address.
    pub fn secondary_addresses_of(&self, node: NodeId, primary: &PrimaryAddresses) -> BTreeSet<IpAddr> {
        let first = primary.get(&node).and_then(|known| self.network_with(known.ip()));
        let networks = self.config.networks.values().filter(|other| other.is_internal() && Some(other.id) != first);
        let networks: Vec<_> = networks.collect();
        let others = self.config.nodes.keys().filter(|other| self.has_several_routes(node, **other, primary));
        others.flat_map(|other| networks.iter().filter_map(|on| self.address_between(on, *other, node))).collect()
    }

    /// Returns every address at which the node may listen for peers, as `host:port`.
    pub fn all_addresses_of(&self, node: NodeId) -> BTreeSet<String> {
        let primary = &self.config.node(node).address;
        let port = primary.rsplit(':').next().and_then(|port| port.parse().ok()).unwrap_or_default();
        let others = self.config.interfaces_of_node(node).flat_map(|interface| self.addresses_of(interface));
        others.map(|address| SocketAddr::new(address, port).to_string()).chain([primary.clone()]).collect()
    }

    /// Returns whether several routes may be used. Nodes on one machine, as created by `quorate dev`, use loopback
    /// only.
    fn has_several_routes(&self, from: NodeId, to: NodeId, primary: &PrimaryAddresses) -> bool {
        let is_outside = |node| primary.get(&node).is_some_and(|address| !address.ip().is_loopback());
        from != to && is_outside(from) && is_outside(to)
    }

    fn network_with(&self, address: IpAddr) -> Option<NetworkId> {
        let has = |network: &&NetworkId| self.subnets_of(**network).iter().any(|subnet| subnet.contains(address));
        self.config.networks.keys().find(has).copied()
    }

    /// Returns the address of `to` in a subnet of the network in which `from` also has an address.
    fn address_between(&self, network: &NetworkConfig, from: NodeId, to: NodeId) -> Option<IpAddr> {
        let own = |node| self.config.interface_between(node, network.id).map(|at| self.addresses_of(at));
        let (here, there) = (own(from)?, own(to)?);
        self.subnets_of(network.id).iter().find_map(|subnet| {
            let within = |address: &&IpAddr| subnet.contains(**address);
            let (here, there) = (here.iter().find(within)?, there.iter().find(within)?);
            // Host-internal networks often have the same address on every machine.
            (here != there).then_some(*there)
        })
    }

    fn addresses_of(&self, interface: &NetInterfaceConfig) -> Vec<IpAddr> {
        let path = Object::NetInterface(interface.id).path();
        let lists = ["IPv4Addresses", "IPv6Addresses"].map(|name| match self.hive.value(&path, name) {
            Some(Value::MultiSz(list)) => list.as_slice(),
            _ => &[],
        });
        lists.into_iter().flatten().filter_map(|text| text.parse().ok()).collect()
    }
}
