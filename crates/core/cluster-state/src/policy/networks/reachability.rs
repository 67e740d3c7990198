//! Handles interfaces that cannot reach each other although their nodes can on another network (policies 16.24, 16.25).

use crate::apply::Apply;
use crate::config::NetInterfaceConfig;
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_group, name_of_node};
use crate::policy::placement::Placement;
use crate::runtime::MoveCause;
use crate::state::State;
use model::flags::MoveFlags;
use model::{
    Incarnation, NetInterfaceId, NetInterfaceState, NetworkId, NodeId, Refused, ResourceId, ResourceState, message,
};
use std::collections::BTreeSet;

impl Apply<'_> {
    /// Replaces the list of interfaces that the node cannot reach. Ignores a report from another incarnation.
    pub(crate) fn set_unreachable_interfaces(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        interfaces: &[NetInterfaceId],
    ) -> Result<Reply, Refused> {
        let exists = |id: &&NetInterfaceId| self.state.config.interfaces.get(*id).is_some_and(|its| its.node != node);
        let interfaces: BTreeSet<NetInterfaceId> = interfaces.iter().filter(exists).copied().collect();
        let has_changed = self.state.unreachable_from(node) != Some(&interfaces);
        if self.state.active_incarnation(node) == Some(incarnation) && has_changed {
            let (before, links) = (self.state.link_states(), self.state.awaited_links());
            self.change_node(node, |runtime| runtime.unreachable_interfaces = interfaces);
            self.report_link_changes(&before);
            self.move_cut_off_addresses();
            self.fail_back_to_reconnected(links);
        }
        Ok(Reply::Done)
    }

    /// Moves each group with a cut-off address to a node where clients can reach it, if there is one.
    pub(crate) fn move_cut_off_addresses(&mut self) {
        for (id, network) in self.state.cut_off_addresses() {
            self.move_cut_off_address(id, &self.state.config.networks[&network].name.clone(), "policies 16.25");
        }
    }

    pub(super) fn move_cut_off_address(&mut self, id: ResourceId, network: &str, rule: &str) {
        let config = self.state.config.resource(id).clone();
        let choice = self.state.plan_for_cut_off(id);
        let Some(to) = choice.node else { return };
        let owner = name_of_node(self.state, self.state.group(config.group).owner);
        let (name, target) = (name_of_group(self.state, config.group), name_of_node(self.state, to));
        let text = message!(GroupLeavesCutOff { network, node: owner, resource: config.name, group: name, target });
        self.record_resource(Level::Warning, id, rule, text, choice.refused);
        self.start_move(config.group, to, MoveCause::CutOff(id), MoveFlags::NONE);
    }
}

impl State {
    pub(super) fn plan_for_cut_off(&self, id: ResourceId) -> Placement {
        let config = self.config.resource(id);
        let in_maintenance = self.resources_of(config.group).iter().any(|id| self.ignores_failures(*id));
        if in_maintenance || !self.is_recoverable(id) { Placement::default() } else { self.plan_move_for(config) }
    }

    /// Returns the interfaces that the node's active incarnation cannot reach.
    pub fn unreachable_from(&self, node: NodeId) -> Option<&BTreeSet<NetInterfaceId>> {
        self.runtime.nodes.get(&node).map(|node| &node.unreachable_interfaces)
    }

    /// Returns the state of an interface whose adapter works, based on its reachability.
    pub(crate) fn reachability_state(&self, interface: &NetInterfaceConfig) -> NetInterfaceState {
        if self.runtime.nodes.values().all(|node| node.unreachable_interfaces.is_empty()) {
            return NetInterfaceState::Up;
        }
        let others = self.working_peers(interface);
        if self.is_cut_off(interface, &others) {
            return NetInterfaceState::Failed;
        }
        let is_disconnected = |other: &&NetInterfaceConfig| {
            self.is_disconnected(interface, other) && !self.is_cut_off(other, &self.working_peers(other))
        };
        if others.iter().any(is_disconnected) { NetInterfaceState::Unreachable } else { NetInterfaceState::Up }
    }

    /// Returns the other working interfaces in the same network.
    fn working_peers(&self, interface: &NetInterfaceConfig) -> Vec<&NetInterfaceConfig> {
        let others = self.config.interfaces_of_network(interface.network).filter(|other| other.id != interface.id);
        others.filter(|other| self.state_of_adapter(other) == NetInterfaceState::Up).collect()
    }

    fn is_cut_off(&self, interface: &NetInterfaceConfig, others: &[&NetInterfaceConfig]) -> bool {
        !others.is_empty() && others.iter().all(|other| self.is_disconnected(interface, other))
    }

    /// Returns whether either side has reported the other as unreachable.
    fn is_disconnected(&self, one: &NetInterfaceConfig, other: &NetInterfaceConfig) -> bool {
        let reports = |node, id| self.unreachable_from(node).is_some_and(|interfaces| interfaces.contains(&id));
        reports(one.node, other.id) || reports(other.node, one.id)
    }

    /// Returns whether the interface can serve clients, as far as the nodes can tell. If no interface in a network
    /// reaches another one, none is considered worse than the rest.
    pub(crate) fn serves_clients(&self, interface: &NetInterfaceConfig) -> bool {
        match self.state_of_interface(interface) {
            NetInterfaceState::Up | NetInterfaceState::Unreachable => true,
            NetInterfaceState::Failed => {
                let mut others = self.config.interfaces_of_network(interface.network);
                self.state_of_adapter(interface) == NetInterfaceState::Up
                    && !others.any(|other| self.state_of_interface(other) == NetInterfaceState::Up)
            }
            NetInterfaceState::Unavailable | NetInterfaceState::Unknown => false,
        }
    }

    /// Returns the online addresses whose network is cut off on their owner, one per group.
    fn cut_off_addresses(&self) -> Vec<(ResourceId, NetworkId)> {
        if self.runtime.nodes.values().all(|node| node.unreachable_interfaces.is_empty()) {
            return Vec::new();
        }
        let mut groups = BTreeSet::new();
        let served = self.config.resources.values().filter(|it| self.resource(it.id).state == ResourceState::Online);
        let cut_off = served.filter_map(|it| {
            let group = self.group(it.group);
            let network = self.missing_network(it, group.owner).filter(|_| group.moving.is_none())?;
            groups.insert(it.group).then_some((it.id, network))
        });
        cut_off.collect()
    }
}
