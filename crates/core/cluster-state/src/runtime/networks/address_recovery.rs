//! Recovers client addresses that fail because their network is down (policies 16.21 to 16.23, functional level 2). A
//! restart cannot fix a switch, so these failures use up no restart or failover: the group moves to a node that has the
//! network, or waits until it is back.

use super::super::{MoveCause, Recovery};
use crate::apply::Apply;
use crate::config::ResourceConfig;
use crate::outcome::Level;
use crate::runtime::events::{duration, name_of_group, name_of_node};
use crate::runtime::placement::Placement;
use crate::runtime::resources::recovery;
use crate::state::State;
use imbl::Vector;
use model::Message;
use model::flags::MoveFlags;
use model::{GroupId, NetworkId, NodeId, ResourceId, ResourceState, Version, message};

/// Grace period for the owner before its group moves to a node whose interface is already Up. A switch recovers for all
/// nodes, but not at the same instant.
const OWNER_GRACE_MS: u64 = 1_000;

impl Apply<'_> {
    /// Handles a failure caused by a missing network. Returns `false` for any other failure.
    pub(crate) fn recover_without_network(&mut self, config: &ResourceConfig, what: &Message) -> bool {
        let owner = self.state.group(config.group).owner;
        let Some(network) = self.state.missing_network(config, owner) else { return false };
        if config.restart_action == recovery::DONT_RESTART {
            return false;
        }
        let network = self.state.config.networks[&network].name.clone();
        let may_move = self.state.may_fail_over_for_network(config);
        let choice =
            if may_move { self.state.plan_placement_with_networks(config.group) } else { Placement::default() };
        let Some(to) = choice.node else {
            self.wait_for_network(config, &network, choice, what);
            return true;
        };
        let (name, target) = (name_of_group(self.state, config.group), name_of_node(self.state, to));
        let text = message!(GroupGoesToNetwork { what, network, group: name, target });
        self.record_resource(Level::Warning, config.id, "policies 16.22", text, choice.refused);
        self.start_move(config.group, to, MoveCause::ResourceFailed(config.id), MoveFlags::NONE);
        true
    }

    /// Leaves the resource Failed until its network is back. The retry after RetryPeriodOnFailure still applies, to
    /// cover changes that are not reported.
    fn wait_for_network(&mut self, config: &ResourceConfig, network: &str, choice: Placement, what: &Message) {
        let retry_at = recovery::retry_at(config, self.state.time);
        self.change_resource(config.id, |resource| {
            resource.recovery = retry_at.map_or(Recovery::StayFailed, Recovery::RetryAt);
        });
        let text = message!(GroupWaitsForNetwork { what, network });
        self.record_resource(Level::Warning, config.id, "policies 16.21", text, choice.refused);
        self.mark_dependents_blocked(config);
    }

    /// Restarts addresses whose network is back, after a node has reported its adapters. `missed` lists the failed
    /// addresses whose network was down on that node.
    pub(crate) fn recover_addresses(&mut self, node: NodeId, missed: &[ResourceId]) {
        for id in missed {
            let config = self.state.config.resource(*id).clone();
            if self.state.missing_network(&config, node).is_some() {
                continue;
            }
            let owner = self.state.group(config.group).owner;
            let node_name = name_of_node(self.state, node);
            let text = if owner == node {
                self.change_resource(*id, |resource| {
                    resource.recovery = Recovery::Free;
                    resource.restarts = Vector::new();
                });
                message!(NetworkIsBack { resource: config.name, node_name })
            } else if self.state.missing_network(&config, owner).is_some()
                && self.state.obstacle(config.group, node, false).is_none()
            {
                let at = self.state.time.plus_ms(OWNER_GRACE_MS);
                self.change_resource(*id, |resource| resource.recovery = Recovery::RestartAt(at));
                message!(NetworkIsBackElsewhere {
                    resource: config.name,
                    node_name,
                    owner: name_of_node(self.state, owner),
                    wait: duration(OWNER_GRACE_MS)
                })
            } else {
                continue;
            };
            self.record_resource(Level::Information, *id, "policies 16.23", text, Vec::new());
        }
    }
}

impl State {
    /// Returns whether the resource's settings allow its group to fail over because of its network.
    pub(crate) fn may_fail_over_for_network(&self, resource: &ResourceConfig) -> bool {
        let (group, nodes) = (self.config.group(resource.group), self.config.nodes.len());
        resource.restart_action > recovery::RESTART_NO_NOTIFY && recovery::failover_limit(group, nodes) > 0
    }

    /// Returns the network of the resource's address, if the node has reported its adapters and none of them works in
    /// that network.
    pub(crate) fn missing_network(&self, resource: &ResourceConfig, node: NodeId) -> Option<NetworkId> {
        if self.config.cluster.version < Version::SECOND {
            return None;
        }
        let network = self.network_of_address(resource)?;
        let adapters = self.adapters_of(node)?;
        let interface = self.config.interface_between(node, network);
        let is_up = interface.is_some_and(|interface| self.serves_clients(interface));
        // An adapter may get its IPv4 and IPv6 addresses back at different times.
        let has_family = self.configured_address(resource.id).is_none_or(|address| {
            let name = interface.map(|interface| interface.adapter.as_str());
            let own = adapters.iter().filter(|adapter| Some(adapter.name.as_str()) == name);
            own.flat_map(|adapter| &adapter.addresses).any(|own| own.address.is_ipv4() == address.is_ipv4())
        });
        (!is_up || !has_family).then_some(network)
    }

    /// Returns a network that an address of the group needs and the node lacks.
    pub(crate) fn network_missing_for(&self, group: GroupId, node: NodeId) -> Option<NetworkId> {
        let resources = self.resources_of(group).iter().map(|id| self.config.resource(*id));
        resources.filter(|resource| self.desired_online(resource.id)).find_map(|it| self.missing_network(it, node))
    }

    /// Returns the failed addresses that should be online and whose network is down on the node.
    pub(crate) fn addresses_without_network(&self, node: NodeId) -> Vec<ResourceId> {
        if self.config.cluster.version < Version::SECOND {
            return Vec::new();
        }
        let failed = self.runtime.resources.iter().filter(|(_, resource)| {
            let waits =
                matches!(resource.recovery, Recovery::RestartAt(_) | Recovery::RetryAt(_) | Recovery::StayFailed);
            resource.state == ResourceState::Failed && waits
        });
        let missing = |id: &ResourceId| {
            let config = self.config.resource(*id);
            config.restart_action != recovery::DONT_RESTART
                && self.is_recoverable(*id)
                && self.missing_network(config, node).is_some()
        };
        failed.map(|(id, _)| *id).filter(missing).collect()
    }
}
