//! The ways between nodes: one over each network that both are in and that nodes may use. From functional level 2 on; programs of the first
//! level know the address by which a node was added, and no other.

use crate::config::{NetInterfaceConfig, NetworkConfig};
use crate::state::State;
use api::keys::Object;
use core::net::{IpAddr, SocketAddr};
use model::{NetInterfaceId, NetworkId, NodeId, Value, Version};
use std::collections::{BTreeMap, BTreeSet};

/// A way to another node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Route {
    /// This node's own address in the same network; `None`: the one by which it was added.
    pub from: Option<IpAddr>,
    /// `host:port` of the other node's node-to-node service.
    pub address: String,
    /// The other node's interface; `None` for an address in no network that the cluster knows.
    pub interface: Option<NetInterfaceId>,
}

/// What the addresses by which nodes were added are, as far as they are known: they may be names.
pub type PrimaryAddresses = BTreeMap<NodeId, SocketAddr>;

impl State {
    /// The ways from a node to each other one, best first: the network with the lowest Metric, and of two with the same one that in which the
    /// node was added.
    pub fn routes(&self, from: NodeId, primary: &PrimaryAddresses) -> BTreeMap<NodeId, Vec<Route>> {
        let others = self.config.nodes.values().filter(|node| node.id != from);
        let routes = others.map(|node| {
            let single = || vec![Route { from: None, address: node.address.clone(), interface: None }];
            (node.id, self.routes_between(from, node.id, primary).unwrap_or_else(single))
        });
        routes.collect()
    }

    /// `None`: there is the one by which the node was added, and no other.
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
        // Where nodes may not use the network in which it was added, they do only as long as there is no other.
        let may_use = first.is_none_or(|network| self.config.networks[&network].is_internal());
        if routes.is_empty() || may_use {
            let address = self.config.node(to).address.clone();
            let metric = first.map_or(0, |network| self.network_metric(network));
            routes.push((metric, false, Route { from: None, address, interface: first.and_then(interface) }));
        }
        routes.sort_by_key(|(metric, is_other, _)| (*metric, *is_other));
        Some(routes.into_iter().map(|(.., route)| route).collect())
    }

    /// Where a node takes what others say to it, beside the address by which it was added.
    pub fn secondary_addresses_of(&self, node: NodeId, primary: &PrimaryAddresses) -> BTreeSet<IpAddr> {
        let first = primary.get(&node).and_then(|known| self.network_with(known.ip()));
        let networks = self.config.networks.values().filter(|other| other.is_internal() && Some(other.id) != first);
        let networks: Vec<_> = networks.collect();
        let others = self.config.nodes.keys().filter(|other| self.has_several_routes(node, **other, primary));
        others.flat_map(|other| networks.iter().filter_map(|on| self.address_between(on, *other, node))).collect()
    }

    /// Nodes of one machine, as `quorate dev` makes them, speak over its loopback alone.
    fn has_several_routes(&self, from: NodeId, to: NodeId, primary: &PrimaryAddresses) -> bool {
        let is_outside = |node| primary.get(&node).is_some_and(|address| !address.ip().is_loopback());
        from != to && self.config.cluster.version >= Version::SECOND && is_outside(from) && is_outside(to)
    }

    fn network_with(&self, address: IpAddr) -> Option<NetworkId> {
        let has = |network: &&NetworkId| self.subnets_of(**network).iter().any(|subnet| subnet.contains(address));
        self.config.networks.keys().find(has).copied()
    }

    /// The address of `to` in a subnet of the network in which `from` has one too.
    fn address_between(&self, network: &NetworkConfig, from: NodeId, to: NodeId) -> Option<IpAddr> {
        let own = |node| self.config.interface_between(node, network.id).map(|at| self.addresses_of(at));
        let (here, there) = (own(from)?, own(to)?);
        self.subnets_of(network.id).iter().find_map(|subnet| {
            let within = |address: &&IpAddr| subnet.contains(**address);
            let (here, there) = (here.iter().find(within)?, there.iter().find(within)?);
            // Networks inside of machines are often the same on each.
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
