//! Builds networks and interfaces from the adapter reports of nodes (policies 16): one network per subnet in use, and
//! one interface per node in it.
//!
//! A report lists all adapters of one incarnation of a node. Administrator settings are preserved, and an interface
//! that loses its carrier or addresses stays in its network. A network is removed only when no node has its subnet any
//! more.

use super::Draft;
use crate::apply::Apply;
use crate::command::{ADAPTERS_MAX, ADDRESSES_MAX, Adapter, PropertyScope};
use crate::config::{NetInterfaceConfig, NetworkConfig};
use crate::hash::StableHash;
use crate::notifications::{cluster_flag, interface_flag, network_flag, node_flag, object_type, text_buffer};
use crate::outcome::{Level, Notification, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::ObjectKind;
use model::fold::fold;
use model::hive::Hive;
use model::property;
use model::{Guid, Incarnation, NetInterfaceId, NetworkId, NodeId, Refused, Subnet, Value, message};
use std::collections::{BTreeMap, BTreeSet};

/// The network that an adapter belongs to: an existing one, or one to be created.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NetworkRef {
    Known(NetworkId),
    New(Subnet),
}

impl Apply<'_> {
    /// Applies an adapter report. Reports from any incarnation but the active one are ignored.
    pub(crate) fn apply_adapter_report(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        adapters: &[Adapter],
    ) -> Result<Reply, Refused> {
        if self.state.active_incarnation(node) != Some(incarnation) {
            return Ok(Reply::Done);
        }
        let adapters = truncate_to_limits(adapters);
        if self.state.adapters_of(node) == Some(&adapters) {
            return Ok(Reply::Done);
        }
        let before = self.state.link_states();
        let missed = self.state.waiting_for_preconditions(node);
        let links = self.state.awaited_links();
        let chosen = self.state.chosen_adapters(node, &adapters);
        self.set_adapters(node, adapters.clone());
        let mut draft = Draft::new(self.state);
        let changes = self.state.draft_report(&mut draft, node, &chosen);
        let changes = changes
            .unwrap_or_else(|refusal| panic!("cannot write the networks of an adapter report to the hive: {refusal}"));
        self.commit_network_changes(draft, &changes);
        self.assign_sites();
        self.report_link_changes(&before);
        self.resume_waiting(node, &missed);
        self.move_cut_off_addresses();
        self.watch_carriers();
        self.fail_back_to_reconnected(links);
        Ok(Reply::Done)
    }

    /// Removes the interfaces of an evicted node, and the networks in which it was the only node.
    pub(super) fn remove_interfaces(&mut self, node: NodeId) {
        let mut draft = Draft::new(self.state);
        let changes = self.state.draft_report(&mut draft, node, &BTreeMap::new());
        let changes = changes.unwrap_or_else(|refusal| {
            panic!("cannot remove the interfaces of an evicted node from the hive: {refusal}")
        });
        self.commit_network_changes(draft, &changes);
    }

    /// Commits the draft and announces the added and removed networks and interfaces.
    fn commit_network_changes(&mut self, draft: Draft, changes: &NetworkChanges) {
        self.commit(draft);
        for interface in &changes.interfaces_removed {
            self.notify(deleted_notification(
                object_type::NETWORK_INTERFACE,
                interface_flag::DELETED,
                interface.id.to_string(),
                interface.node.to_string(),
                &interface.name,
            ));
        }
        for network in &changes.networks_removed {
            let id = network.id.to_string();
            self.notify(deleted_notification(
                object_type::NETWORK,
                network_flag::DELETED,
                id.clone(),
                String::new(),
                &network.name,
            ));
            let subject =
                crate::outcome::Subject { kind: crate::outcome::ObjectKind::Network, id, name: network.name.clone() };
            let text = message!(NetworkIsGone { network: network.name, subnet: network.subnet });
            self.record(Level::Information, subject, "policies 16.9", text, Vec::new());
        }
        for id in &changes.networks_added {
            let network = self.state.config.networks[id].clone();
            self.announce_cluster(
                cluster_flag::NETWORK_ADDED,
                id.to_string(),
                String::new(),
                &network.name,
                Vec::new(),
            );
            self.record_change(
                &Object::Network(*id),
                "policies 16.5",
                message!(NetworkWasFound { subnet: network.subnet }),
            );
        }
        for id in &changes.interfaces_added {
            let interface = &self.state.config.interfaces[id];
            let (name, node) = (interface.name.clone(), text_buffer(&interface.node.to_string()));
            self.announce_object(object_type::NODE, *id, String::new(), name, node_flag::NETINTERFACE_ADDED, node);
        }
    }
}

fn deleted_notification(object_type: u32, flag: u64, object_id: String, parent_id: String, name: &str) -> Notification {
    let (type_name, buffer) = (String::new(), Vec::new());
    Notification { object_type, flag, object_id, parent_id, name: name.into(), type_name, buffer }
}

/// Networks and interfaces that a draft adds and removes.
#[derive(Default)]
struct NetworkChanges {
    networks_added: Vec<NetworkId>,
    interfaces_added: Vec<NetInterfaceId>,
    networks_removed: Vec<NetworkConfig>,
    interfaces_removed: Vec<NetInterfaceConfig>,
}

impl State {
    /// Chooses the adapter that connects the node to each network. Among several in one network, the current one stays
    /// unless it is not ready and another is; otherwise the first ready one wins (policies 16.8).
    fn chosen_adapters<'a>(&self, node: NodeId, adapters: &'a [Adapter]) -> BTreeMap<NetworkRef, &'a Adapter> {
        let mut chosen: BTreeMap<NetworkRef, &Adapter> = BTreeMap::new();
        let mut new_subnets: Vec<Subnet> = Vec::new();
        for adapter in adapters {
            let Some(target) = self.network_for_adapter(node, adapter, &new_subnets) else { continue };
            if let NetworkRef::New(subnet) = target {
                new_subnets.push(subnet);
            }
            let current = match target {
                NetworkRef::Known(network) => {
                    self.config.interface_between(node, network).map(|at| at.adapter.as_str())
                }
                NetworkRef::New(_) => None,
            };
            let works = |adapter: &Adapter| adapter.ready && !adapter.addresses.is_empty();
            let rank = |adapter: &Adapter| (works(adapter), current == Some(adapter.name.as_str()));
            let best = chosen.entry(target).or_insert(adapter);
            if rank(adapter) > rank(best) {
                *best = adapter;
            }
        }
        chosen
    }

    /// Finds an adapter's network: its current one while it has an address there or no address at all; else an existing
    /// network identified by one of its subnets; else a new one, identified by its first subnet. `new_subnets`
    /// identifies the networks already due to be created.
    fn network_for_adapter(&self, node: NodeId, adapter: &Adapter, new_subnets: &[Subnet]) -> Option<NetworkRef> {
        let subnets: Vec<Subnet> = adapter.addresses.iter().map(Subnet::network).collect();
        let current = self.config.interfaces_of_node(node).find(|interface| interface.adapter == adapter.name);
        if let Some(current) = current {
            let subnet = self.config.networks.get(&current.network).map(|network| network.subnet);
            if subnets.is_empty() || subnet.is_some_and(|subnet| subnets.contains(&subnet)) {
                return Some(NetworkRef::Known(current.network));
            }
        }
        let known = |subnet: &Subnet| self.config.networks.values().find(|network| network.subnet == *subnet);
        if let Some(network) = subnets.iter().find_map(known) {
            return Some(NetworkRef::Known(network.id));
        }
        let shared = subnets.iter().find(|subnet| new_subnets.contains(subnet));
        shared.or(subnets.first()).map(|subnet| NetworkRef::New(*subnet))
    }

    /// Writes the node's interfaces and their networks so that they match `chosen` exactly.
    fn draft_report(
        &self,
        draft: &mut Draft,
        node: NodeId,
        chosen: &BTreeMap<NetworkRef, &Adapter>,
    ) -> Result<NetworkChanges, Refused> {
        let mut changes = NetworkChanges::default();
        let mut ids = IdGenerator { instance: self.config.cluster.instance, index: self.index, counter: 0 };
        let mut network_names: BTreeSet<_> = self.config.network_names.keys().cloned().collect();
        let mut interface_names: BTreeSet<_> = self.config.interface_names.keys().cloned().collect();
        let mut touched: BTreeSet<NetworkId> = BTreeSet::new();
        for interface in self.config.interfaces_of_node(node) {
            touched.insert(interface.network);
            let stays = chosen.get(&NetworkRef::Known(interface.network));
            if stays.is_none_or(|adapter| adapter.name != interface.adapter) {
                interface_names.remove(&fold(&interface.name));
            }
            if stays.is_none() {
                draft.remove(&Object::NetInterface(interface.id))?;
                changes.interfaces_removed.push(interface.clone());
            }
        }
        for (target, adapter) in chosen {
            let network = match target {
                NetworkRef::Known(network) => *network,
                NetworkRef::New(subnet) => {
                    let id = NetworkId(ids.next());
                    let name = free_name(&network_names, |number| format!("Cluster Network {number}"));
                    network_names.insert(fold(&name));
                    self.draft_network(draft, id, &name, *subnet)?;
                    changes.networks_added.push(id);
                    id
                }
            };
            touched.insert(network);
            let current = self.config.interface_between(node, network);
            let same_adapter = current.is_some_and(|current| current.adapter == adapter.name);
            let name = match current.filter(|_| same_adapter) {
                Some(current) => current.name.clone(),
                None => {
                    let base = format!("{} - {}", self.config.node(node).name, adapter.name);
                    let numbered = |number| if number == 1 { base.clone() } else { format!("{base} ({number})") };
                    let name = free_name(&interface_names, numbered);
                    interface_names.insert(fold(&name));
                    name
                }
            };
            match current {
                Some(current) => {
                    draft_interface(draft, current.id, &name, adapter, true)?;
                    if same_adapter && !self.config.old_logs.forgets_lost_subnets {
                        self.retain_lost_subnets(draft, current.id, adapter)?;
                    }
                }
                None => {
                    let id = NetInterfaceId(ids.next());
                    let object = Object::NetInterface(id);
                    draft.create(&object)?;
                    draft.set(&object, keys::NODE, Value::Sz(node.to_string()))?;
                    draft.set(&object, keys::NETWORK, Value::Sz(network.to_string()))?;
                    draft_interface(draft, id, &name, adapter, false)?;
                    changes.interfaces_added.push(id);
                }
            }
        }
        for network in touched {
            self.draft_subnets(draft, network, node, chosen, &mut changes)?;
        }
        Ok(changes)
    }

    /// Retains the subnets of an address family that the adapter has lost entirely. A NIC that goes down may lose only
    /// its IPv6 addresses, and get them back later than the others (policies 16.10).
    fn retain_lost_subnets(&self, draft: &mut Draft, id: NetInterfaceId, adapter: &Adapter) -> Result<(), Refused> {
        let path = Object::NetInterface(id).path();
        let subnets = |hive: &Hive| match hive.value(&path, keys::SUBNETS) {
            Some(Value::MultiSz(list)) => list.iter().filter_map(|text| text.parse::<Subnet>().ok()).collect(),
            _ => BTreeSet::new(),
        };
        let (before, mut now) = (subnets(&self.hive), subnets(draft.hive()));
        let is_gone =
            |subnet: &Subnet| !adapter.addresses.iter().any(|own| own.address.is_ipv4() == subnet.address.is_ipv4());
        let length = now.len();
        now.extend(before.into_iter().filter(is_gone));
        if now.len() == length {
            return Ok(());
        }
        draft.set(&Object::NetInterface(id), keys::SUBNETS, Value::MultiSz(now.iter().map(Subnet::to_string).collect()))
    }

    /// Writes a new network with the default role for new networks (policies 16.5).
    fn draft_network(&self, draft: &mut Draft, id: NetworkId, name: &str, subnet: Subnet) -> Result<(), Refused> {
        let object = Object::Network(id);
        draft.create(&object)?;
        draft.set(&object, keys::NAME, Value::Sz(name.into()))?;
        draft.set(&object, keys::SUBNET, Value::Sz(subnet.to_string()))?;
        let role = Value::Dword(self.config.cluster.default_network_role);
        let default_role =
            property::find(property::table(ObjectKind::Network), keys::ROLE).map(property::default_value);
        draft.change(&object, keys::ROLE, (default_role.as_ref() != Some(&role)).then_some(role))
    }

    /// Sets a network's subnets to those of its adapters. Removes the network if no node has an interface in it any
    /// more (policies 16.9).
    fn draft_subnets(
        &self,
        draft: &mut Draft,
        network: NetworkId,
        node: NodeId,
        chosen: &BTreeMap<NetworkRef, &Adapter>,
        changes: &mut NetworkChanges,
    ) -> Result<(), Refused> {
        let object = Object::Network(network);
        let primary = match draft.hive().value(&object.path(), keys::SUBNET) {
            Some(Value::Sz(text)) => text.parse::<Subnet>().ok(),
            _ => None,
        };
        let Some(primary) = primary else { return Ok(()) };
        let here = chosen.iter().find(|(target, _)| match target {
            NetworkRef::Known(known) => *known == network,
            NetworkRef::New(subnet) => *subnet == primary && changes.networks_added.contains(&network),
        });
        let others = self.config.interfaces_of_network(network).any(|interface| interface.node != node);
        if here.is_none() && !others {
            draft.remove(&object)?;
            changes.networks_removed.extend(self.config.networks.get(&network).map(|network| (**network).clone()));
            return Ok(());
        }
        // Include the stored subnets of adapters that currently have no address.
        let mut subnets: BTreeSet<Subnet> = BTreeSet::from([primary]);
        for interface in self.config.interfaces_of_network(network) {
            let stored = draft.hive().value(&Object::NetInterface(interface.id).path(), keys::SUBNETS);
            if let Some(Value::MultiSz(list)) = stored {
                subnets.extend(list.iter().filter_map(|text| text.parse::<Subnet>().ok()));
            }
        }
        subnets.extend(here.iter().flat_map(|(_, adapter)| &adapter.addresses).map(Subnet::network));
        let is_new = changes.networks_added.contains(&network);
        for (name, value) in subnet_properties(primary, &subnets) {
            set_if_changed(draft, &object, name, value, !is_new)?;
        }
        Ok(())
    }
}

fn draft_interface(
    draft: &mut Draft,
    id: NetInterfaceId,
    name: &str,
    adapter: &Adapter,
    notify: bool,
) -> Result<(), Refused> {
    let object = Object::NetInterface(id);
    let text = |text: &str| Value::Sz(text.into());
    set_if_changed(draft, &object, keys::NAME, text(name), notify)?;
    set_if_changed(draft, &object, keys::ADAPTER, text(&adapter.name), notify)?;
    set_if_changed(draft, &object, "AdapterId", text(&adapter.id), notify)?;
    if adapter.addresses.is_empty() {
        return Ok(());
    }
    let of = |v4: bool| adapter.addresses.iter().filter(move |own| own.address.is_ipv4() == v4);
    let addresses = |v4: bool| Value::MultiSz(of(v4).map(|own| own.address.to_string()).collect());
    let first = of(true).chain(of(false)).next().map(|own| own.address.to_string()).unwrap_or_default();
    set_if_changed(draft, &object, "Address", Value::Sz(first), notify)?;
    set_if_changed(draft, &object, "IPv4Addresses", addresses(true), notify)?;
    set_if_changed(draft, &object, "IPv6Addresses", addresses(false), notify)?;
    set_if_changed(draft, &object, "DhcpEnabled", Value::Dword(adapter.dhcp.into()), notify)?;
    let subnets: BTreeSet<Subnet> = adapter.addresses.iter().map(Subnet::network).collect();
    let subnets = Value::MultiSz(subnets.iter().map(Subnet::to_string).collect());
    if draft.hive().value(&object.path(), keys::SUBNETS) != Some(&subnets) {
        draft.set(&object, keys::SUBNETS, subnets)?;
    }
    Ok(())
}

/// Writes a value if it differs from the stored one. With `notify`, also sends a property change notification.
fn set_if_changed(draft: &mut Draft, object: &Object, name: &str, value: Value, notify: bool) -> Result<(), Refused> {
    if draft.hive().value(&object.path(), name) == Some(&value) {
        return Ok(());
    }
    match notify {
        true => draft.change_property(object, PropertyScope::Common, name, Some(value)),
        false => draft.set(object, name, value),
    }
}

/// Builds a network's address properties: its identifying subnet first, then the others in sorted order.
fn subnet_properties(primary: Subnet, subnets: &BTreeSet<Subnet>) -> Vec<(&'static str, Value)> {
    let list = |v4: bool, of: fn(&Subnet) -> String| {
        let first = Some(primary).filter(|primary| primary.address.is_ipv4() == v4);
        let others =
            subnets.iter().filter(move |subnet| **subnet != primary && subnet.address.is_ipv4() == v4).copied();
        first.into_iter().chain(others).map(|subnet| of(&subnet)).collect::<Vec<String>>()
    };
    let (address, prefix) = (|subnet: &Subnet| subnet.address.to_string(), |subnet: &Subnet| subnet.prefix.to_string());
    let first = |v4: bool, of: fn(&Subnet) -> String| list(v4, of).into_iter().next().unwrap_or_default();
    vec![
        ("Address", Value::Sz(first(true, address))),
        ("AddressMask", Value::Sz(first(true, |subnet| subnet.mask().to_string()))),
        ("IPv4Addresses", Value::MultiSz(list(true, address))),
        ("IPv4PrefixLengths", Value::MultiSz(list(true, prefix))),
        ("IPv6Addresses", Value::MultiSz(list(false, address))),
        ("IPv6PrefixLengths", Value::MultiSz(list(false, prefix))),
    ]
}

/// Returns the first unused name in a numbered series that starts at 1.
fn free_name(taken: &BTreeSet<model::fold::Folded>, name: impl Fn(usize) -> String) -> String {
    let mut names = (1..).map(name);
    names.find(|name| !taken.contains(&fold(name))).expect("the numbers do not end")
}

fn truncate_to_limits(adapters: &[Adapter]) -> Vec<Adapter> {
    let first = adapters.iter().take(ADAPTERS_MAX);
    let truncated = first.map(|adapter| {
        let mut adapter = adapter.clone();
        adapter.addresses.truncate(ADDRESSES_MAX);
        adapter
    });
    truncated.collect()
}

/// Generates ids deterministically, by hashing the cluster's instance id, the log index and a counter.
struct IdGenerator {
    instance: Guid,
    index: u64,
    counter: u64,
}

impl IdGenerator {
    fn next(&mut self) -> Guid {
        self.counter += 1;
        let hasher =
            StableHash::new(&self.instance.0).update(&self.index.to_be_bytes()).update(&self.counter.to_be_bytes());
        let half = |half: u64| hasher.update(&half.to_be_bytes()).finish();
        let mut bytes = [0; 16];
        bytes[..8].copy_from_slice(&half(1).to_be_bytes());
        bytes[8..].copy_from_slice(&half(2).to_be_bytes());
        // UUID version 8 (custom) of RFC 9562.
        bytes[6] = bytes[6] & 0x0f | 0x80;
        bytes[8] = bytes[8] & 0x3f | 0x80;
        Guid(bytes)
    }
}
