//! Derives cluster networks and network interfaces from the hive.

use super::derive::{Corruption, KeyReader, index_name, unindex_name};
use super::{Config, NetInterfaceConfig, NetworkConfig};
use api::keys::{self, Object};
use model::ObjectKind;
use model::fold::fold;
use model::{NetInterfaceId, NetworkId, NodeId};
use std::collections::BTreeSet;
use std::sync::Arc;

impl Config {
    pub(super) fn derive_network(&mut self, id: NetworkId, reader: Option<KeyReader<'_>>) -> Result<(), Corruption> {
        let old = self.networks.remove(&id).map(|network| fold(&network.name));
        let Some(reader) = reader else {
            unindex_name(&mut self.network_names, old, &id);
            return Ok(());
        };
        let network = NetworkConfig {
            id,
            name: reader.required_text(keys::NAME)?,
            subnet: reader.parsed(keys::SUBNET)?.ok_or_else(|| reader.corruption("has no subnet"))?,
            role: reader.number(ObjectKind::Network, keys::ROLE)?,
            auto_metric: reader.flag(ObjectKind::Network, keys::AUTO_METRIC)?,
        };
        index_name(&mut self.network_names, old, &network.name, id, &reader)?;
        self.networks.insert(id, Arc::new(network));
        Ok(())
    }

    pub(super) fn derive_interface(
        &mut self,
        id: NetInterfaceId,
        reader: Option<KeyReader<'_>>,
    ) -> Result<(), Corruption> {
        let old = self.interfaces.remove(&id);
        let old_name = old.as_ref().map(|interface| fold(&interface.name));
        if let Some(old) = old
            && self.interface_index.get(&(old.network, old.node)) == Some(&id)
        {
            self.interface_index.remove(&(old.network, old.node));
        }
        let Some(reader) = reader else {
            unindex_name(&mut self.interface_names, old_name, &id);
            return Ok(());
        };
        let node: Option<u32> = reader.parsed(keys::NODE)?;
        let interface = NetInterfaceConfig {
            id,
            name: reader.required_text(keys::NAME)?,
            node: node.map(NodeId).ok_or_else(|| reader.corruption("is an interface of no node"))?,
            network: reader.parsed(keys::NETWORK)?.ok_or_else(|| reader.corruption("is an interface to no network"))?,
            adapter: reader.text(keys::ADAPTER)?.unwrap_or_default(),
        };
        index_name(&mut self.interface_names, old_name, &interface.name, id, &reader)?;
        self.interface_index.insert((interface.network, interface.node), id);
        self.interfaces.insert(id, Arc::new(interface));
        Ok(())
    }

    /// Removes the touched interfaces from the name index. Call it before deriving them again, because they may have
    /// swapped names.
    pub(crate) fn release_interface_names(&mut self, touched: &BTreeSet<Object>) {
        for object in touched {
            if let Object::NetInterface(id) = object
                && let Some(old) = self.interfaces.get(id).map(|interface| fold(&interface.name))
            {
                unindex_name(&mut self.interface_names, Some(old), id);
            }
        }
    }

    /// Checks that interfaces connect existing nodes to existing networks, at most one per pair.
    pub(super) fn check_network_references(&self) -> Result<(), Corruption> {
        for interface in self.interfaces.values() {
            if !self.nodes.contains_key(&interface.node) || !self.networks.contains_key(&interface.network) {
                return Err(Corruption(format!("\"{}\" refers to a missing node or network", interface.name)));
            }
        }
        match self.interface_index.len() == self.interfaces.len() {
            true => Ok(()),
            false => Err(Corruption("A node has two interfaces in one network".into())),
        }
    }

    /// Returns the interfaces of a network, ordered by node.
    pub fn interfaces_of_network(&self, network: NetworkId) -> impl Iterator<Item = &NetInterfaceConfig> {
        let range = (network, NodeId(0))..=(network, NodeId(u32::MAX));
        self.interface_index.range(range).filter_map(|(_, id)| self.interfaces.get(id)).map(|interface| &**interface)
    }

    /// Returns the interfaces of a node, ordered by network.
    pub fn interfaces_of_node(&self, node: NodeId) -> impl Iterator<Item = &NetInterfaceConfig> {
        let ids = self.networks.keys().filter_map(move |network| self.interface_index.get(&(*network, node)));
        ids.filter_map(|id| self.interfaces.get(id)).map(|interface| &**interface)
    }

    /// Returns the interface that connects a node to a network (GetClusterNetInterface).
    pub fn interface_between(&self, node: NodeId, network: NetworkId) -> Option<&NetInterfaceConfig> {
        self.interface_index.get(&(network, node)).and_then(|id| self.interfaces.get(id)).map(|interface| &**interface)
    }
}
