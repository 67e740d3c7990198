//! Case syntax for network steps, and the transcript lines for networks and interfaces.

use super::tokenizer::Tokens;
use super::transcript::{Named, name_transition, transition};
use crate::case_error::CaseError;
use crate::world::World;
use cluster_state::State;
use cluster_state::command::{Adapter, LogCommand, MemberCommand};
use model::{NetInterfaceId, NetInterfaceState, NetworkId, NetworkState, Subnet, Value};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq)]
pub(crate) struct NetworkSummary {
    name: String,
    state: NetworkState,
    subnets: Vec<String>,
}

#[derive(Clone, PartialEq)]
pub(crate) struct InterfaceSummary {
    name: String,
    state: NetInterfaceState,
    network: String,
    addresses: Vec<String>,
}

/// `adapters NODE [earlier-life] NAME=ADDRESS/PREFIX,...[+down][+dhcp] ...`: all adapters of the node.
pub(crate) fn adapters(world: &World, tokens: &mut Tokens) -> Result<LogCommand, CaseError> {
    let node = world.node(&tokens.next("a node")?)?;
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let adapters = tokens.rest().iter().map(|text| adapter(text)).collect::<Result<Vec<Adapter>, CaseError>>()?;
    Ok(LogCommand::Member(MemberCommand::Adapters { node, incarnation, adapters }))
}

/// `unreached NODE [INTERFACE ...]`: all interfaces that the node cannot reach.
pub(crate) fn unreached(world: &World, tokens: &mut Tokens) -> Result<LogCommand, CaseError> {
    let node = world.node(&tokens.next("a node")?)?;
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let id = |name: &String| {
        let interfaces = world.state.config().interfaces.values();
        let found = interfaces.into_iter().find(|interface| interface.name == *name).map(|interface| interface.id);
        found.ok_or_else(|| CaseError(format!("there is no interface {name:?}")))
    };
    let interfaces = tokens.rest().iter().map(id).collect::<Result<Vec<NetInterfaceId>, CaseError>>()?;
    Ok(LogCommand::Member(MemberCommand::UnreachableInterfaces { node, incarnation, interfaces }))
}

fn adapter(text: &str) -> Result<Adapter, CaseError> {
    let (name, rest) =
        text.split_once('=').ok_or_else(|| CaseError(format!("an adapter is written NAME=SUBNET, not {text}")))?;
    let mut parts = rest.split('+');
    let addresses = parts.next().unwrap_or("").split(',').filter(|address| !address.is_empty());
    let addresses =
        addresses.map(|address| address.parse::<Subnet>().map_err(|_| CaseError(format!("no subnet: {address}"))));
    let mut adapter = Adapter {
        name: name.into(),
        id: format!("id-of-{name}"),
        ready: true,
        dhcp: false,
        addresses: addresses.collect::<Result<_, _>>()?,
    };
    for word in parts {
        match word {
            "down" => adapter.ready = false,
            "dhcp" => adapter.dhcp = true,
            other => return Err(CaseError(format!("an adapter is not {other:?}"))),
        }
    }
    Ok(adapter)
}

pub(crate) fn networks(state: &State) -> BTreeMap<NetworkId, NetworkSummary> {
    let summary = state.config().networks.values().map(|network| {
        let path = format!("Networks\\{}", network.id);
        let pairs = [("IPv4Addresses", "IPv4PrefixLengths"), ("IPv6Addresses", "IPv6PrefixLengths")];
        let subnets = pairs.iter().flat_map(|(addresses, prefixes)| {
            let prefixes = list(state, &path, prefixes);
            list(state, &path, addresses)
                .into_iter()
                .zip(prefixes)
                .map(|(address, prefix)| format!("{address}/{prefix}"))
        });
        let summary = NetworkSummary {
            name: network.name.clone(),
            state: state.network_state(network.id),
            subnets: subnets.collect(),
        };
        (network.id, summary)
    });
    summary.collect()
}

pub(crate) fn interfaces(state: &State) -> BTreeMap<NetInterfaceId, InterfaceSummary> {
    let summary = state.config().interfaces.values().map(|interface| {
        let path = format!("NetworkInterfaces\\{}", interface.id);
        let addresses = ["IPv4Addresses", "IPv6Addresses"].iter().flat_map(|name| list(state, &path, name));
        let summary = InterfaceSummary {
            name: interface.name.clone(),
            state: state.interface_state(interface.id),
            network: state.config().networks[&interface.network].name.clone(),
            addresses: addresses.collect(),
        };
        (interface.id, summary)
    });
    summary.collect()
}

fn list(state: &State, path: &str, name: &str) -> Vec<String> {
    match state.hive().value(path, name) {
        Some(Value::MultiSz(list)) => list.clone(),
        _ => Vec::new(),
    }
}

impl Named for NetworkSummary {
    fn name(&self) -> &str {
        &self.name
    }
}

impl Named for InterfaceSummary {
    fn name(&self) -> &str {
        &self.name
    }
}

pub(crate) fn network_line(old: Option<&NetworkSummary>, new: &NetworkSummary) -> String {
    let state = transition(old.map(|old| old.state), new.state);
    format!(
        "{}: {state}, {}",
        name_transition(old, new),
        transition(old.map(|old| old.subnets.join(" ")), new.subnets.join(" "))
    )
}

pub(crate) fn interface_line(old: Option<&InterfaceSummary>, new: &InterfaceSummary) -> String {
    let state = transition(old.map(|old| old.state), new.state);
    let addresses = transition(old.map(|old| old.addresses.join(" ")), new.addresses.join(" "));
    format!("{}: {state} in {}, {addresses}", name_transition(old, new), new.network)
}
