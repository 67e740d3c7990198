//! Interfaces that do not reach each other although their nodes do over another network (policies 16.24, 16.25). Since functional level 2.

use super::super::MoveCause;
use crate::apply::Apply;
use crate::config::NetInterfaceConfig;
use crate::outcome::{Level, Reply};
use crate::runtime::events::{name_of_group, name_of_node};
use crate::state::State;
use model::flags::MoveFlags;
use model::{
    Incarnation, NetInterfaceId, NetInterfaceState, NetworkId, NodeId, Refused, ResourceId, ResourceState, message,
};
use std::collections::BTreeSet;

impl Apply<'_> {
    /// `interfaces`: all that this life of the node does not reach now. Says nothing about another life.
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
            let before = self.state.link_states();
            self.change_node(node, |runtime| runtime.unreachable_interfaces = interfaces);
            self.report_link_changes(&before);
            self.move_cut_off_addresses();
        }
        Ok(Reply::Done)
    }

    /// Addresses go where clients reach them, where there is such a node.
    pub(crate) fn move_cut_off_addresses(&mut self) {
        for (id, network) in self.state.cut_off_addresses() {
            let config = self.state.config.resource(id).clone();
            let in_maintenance = |id: &ResourceId| self.state.config.resource(*id).in_maintenance;
            let stays = self.state.resources_of(config.group).iter().any(in_maintenance)
                || !self.state.may_fail_over_for_network(&config)
                || !self.state.is_recoverable(id);
            let choice = self.state.plan_placement_with_networks(config.group);
            let Some(to) = choice.node.filter(|_| !stays) else { continue };
            let network = self.state.config.networks[&network].name.clone();
            let owner = name_of_node(self.state, self.state.group(config.group).owner);
            let (name, target) = (name_of_group(self.state, config.group), name_of_node(self.state, to));
            let text = message!(GroupLeavesCutOff { network, node: owner, resource: config.name, group: name, target });
            self.record_resource(Level::Warning, id, "policies 16.25", text, choice.refused);
            self.start_move(config.group, to, MoveCause::CutOff(id), MoveFlags::NONE);
        }
    }
}

impl State {
    /// Of the active life of the node.
    pub fn unreachable_from(&self, node: NodeId) -> Option<&BTreeSet<NetInterfaceId>> {
        self.runtime.nodes.get(&node).map(|node| &node.unreachable_interfaces)
    }

    /// Of an interface that works as far as its own node knows.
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

    /// Those that could reach it.
    fn working_peers(&self, interface: &NetInterfaceConfig) -> Vec<&NetInterfaceConfig> {
        let others = self.config.interfaces_of_network(interface.network).filter(|other| other.id != interface.id);
        others.filter(|other| self.state_of_adapter(other) == NetInterfaceState::Up).collect()
    }

    fn is_cut_off(&self, interface: &NetInterfaceConfig, others: &[&NetInterfaceConfig]) -> bool {
        !others.is_empty() && others.iter().all(|other| self.is_disconnected(interface, other))
    }

    /// One of the two has said so.
    fn is_disconnected(&self, one: &NetInterfaceConfig, other: &NetInterfaceConfig) -> bool {
        let reports = |node, id| self.unreachable_from(node).is_some_and(|interfaces| interfaces.contains(&id));
        reports(one.node, other.id) || reports(other.node, one.id)
    }

    /// Whether clients can be served through it, as far as the nodes can tell: where no interface of a network reaches another one, none is
    /// worse than the others.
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

    /// Addresses that are served where their network is cut off, one of each group.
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
