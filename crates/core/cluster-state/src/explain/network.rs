//! Explains a network's state from what each node reports about its interface.

use super::{Explanation, Statement};
use crate::config::NetInterfaceConfig;
use crate::state::State;
use api::keys::Object;
use model::{NetInterfaceState, NetworkId, NetworkState, ResourceState};

impl State {
    pub(super) fn explain_network(&self, id: NetworkId) -> Explanation {
        let state = self.network_state(id);
        let name = &self.config.networks[&id].name;
        let why = match state {
            NetworkState::Up => "its working interfaces can reach each other",
            NetworkState::Down => "none of its interfaces works",
            NetworkState::Partitioned => "some of its interfaces cannot reach each other",
            NetworkState::Unavailable | NetworkState::Unknown => "no node with an interface in it is up",
        };
        let nodes = self.config.interfaces_of_network(id).map(|interface| self.interface_statement(interface));
        let is_degraded = matches!(state, NetworkState::Down | NetworkState::Partitioned);
        let next = if is_degraded { "quorate network interface list" } else { "quorate network list" };
        Explanation {
            nodes: nodes.collect(),
            obstacles: self.failed_addresses(id),
            chain: self.chain_of_network(id),
            next: vec![next.into()],
            ..self.base_explanation(
                &Object::Network(id),
                state.to_string(),
                format!("Network \"{name}\" is {state}: {why}."),
            )
        }
    }

    fn interface_statement(&self, interface: &NetInterfaceConfig) -> Statement {
        let (node, state) = (self.node_name(interface.node), self.interface_state(interface.id));
        let adapter = &interface.adapter;
        let (what, rule) = match state {
            NetInterfaceState::Up => ("works", "policies 16.13"),
            NetInterfaceState::Failed if self.has_working_adapter(interface.id) => {
                ("cannot reach any other interface in the network", "policies 16.24")
            }
            NetInterfaceState::Failed => ("has no carrier, or no address", "policies 16.11"),
            NetInterfaceState::Unreachable => ("cannot reach some of the other interfaces", "policies 16.24"),
            NetInterfaceState::Unavailable | NetInterfaceState::Unknown => {
                ("does not count: its node is down", "policies 16.12")
            }
        };
        let statement = Statement::new(format!("{adapter} on {node} {what}.")).with_rule(rule);
        Statement { node, possible: state == NetInterfaceState::Up, ..statement }
    }

    /// Lists the failed address resources in this network.
    fn failed_addresses(&self, id: NetworkId) -> Vec<Statement> {
        let failed = self.config.resources.values().filter(|resource| {
            self.resource(resource.id).state == ResourceState::Failed && self.network_of_address(resource) == Some(id)
        });
        let statement = |name: &String| {
            let text = format!("Resource \"{name}\" has its address in this network, and has failed.");
            Statement::new(text)
                .with_rule("policies 16.19")
                .next(self.explain_command(model::ObjectKind::Resource, name))
        };
        failed.map(|resource| statement(&resource.name)).collect()
    }
}
