//! Recovers resources that fail for lack of something that the nodes report: a network, a carrier or a shared volume
//! (policies 16.21 to 16.23, 36). A restart cannot fix a switch, so these failures use up no restart or failover: the group
//! moves to a node that has the precondition, or waits until it is back. `retries` has those that no node reports.

use super::super::{MoveCause, Recovery};
use crate::apply::Apply;
use crate::command::Adapter;
use crate::config::ResourceConfig;
use crate::outcome::Level;
use crate::runtime::events::{duration, name_of_group, name_of_node};
use crate::runtime::placement::Placement;
use crate::runtime::resources::recovery;
use crate::state::State;
use api::keys::Object;
use model::flags::MoveFlags;
use model::{Feature, GroupId, Message, NetworkId, NodeId, ResourceId, ResourceState, Subnet, Version, message};

/// Grace period for the owner before its group moves to a node whose interface is already Up. A switch recovers for all
/// nodes, but not at the same instant.
pub(crate) const OWNER_GRACE_MS: u64 = 1_000;
/// The directory in which every node mounts the shared volumes.
const VOLUMES_PREFIX: &str = "/ClusterStorage/";

pub(crate) enum Precondition {
    /// The name of a network of the cluster, or of an interface that belongs to none.
    Network(String),
    Volume(String),
}

impl Precondition {
    /// Describes its absence as the end of a sentence that starts with the node.
    pub(crate) fn describe(&self) -> Message {
        match self {
            Precondition::Network(network) => message!(HasNoInterfaceIn { network }),
            Precondition::Volume(volume) => message!(LacksVolume { volume }),
        }
    }
}

impl Apply<'_> {
    /// Handles a failure caused by a missing precondition. Returns `false` for any other failure.
    pub(crate) fn recover_without_precondition(&mut self, config: &ResourceConfig, what: &Message) -> bool {
        let missing = self.state.missing_precondition(config, self.state.group(config.group).owner);
        let Some(missing) = missing.filter(|_| config.restart_action != recovery::DONT_RESTART) else { return false };
        let choice = self.state.plan_move_for(config);
        // A path in a property does not prove that the resource needs that volume, so it is retried meanwhile.
        let is_retried = matches!(missing, Precondition::Volume(_)) && self.state.may_retry_in_place(config);
        if is_retried && choice.node.is_none() && self.state.resource(config.id).retry_count() > 0 {
            self.repeat_retry(config, what, "policies 36.3", choice.refused);
            return true;
        }
        let group = name_of_group(self.state, config.group);
        let target = choice.node.map(|to| name_of_node(self.state, to));
        let (rule, text) = match (missing, target) {
            (Precondition::Network(network), Some(target)) => {
                ("policies 16.22", message!(GroupGoesToNetwork { what, network, group, target }))
            }
            (Precondition::Network(network), None) => {
                ("policies 16.21", message!(GroupWaitsForNetwork { what, network }))
            }
            (Precondition::Volume(volume), Some(target)) => {
                ("policies 36.3", message!(GroupGoesToVolume { what, volume, group, target }))
            }
            (Precondition::Volume(volume), None) => ("policies 36.3", message!(GroupWaitsForVolume { what, volume })),
        };
        self.record_resource(Level::Warning, config.id, rule, text, choice.refused);
        self.change_resource(config.id, |resource| resource.retries = None);
        if let Some(to) = choice.node {
            self.start_move(config.group, to, MoveCause::ResourceFailed(config.id), MoveFlags::NONE);
            return true;
        }
        if is_retried {
            self.schedule_retry(config);
        } else {
            // RetryPeriodOnFailure still applies, to cover changes that are not reported.
            self.wait_for_retry_period(config);
        }
        self.mark_dependents_blocked(config);
        true
    }

    /// Restarts the resources whose preconditions are back on the node. `missed` is the result of
    /// [`State::waiting_for_preconditions`] from before the change.
    pub(crate) fn resume_waiting(&mut self, node: NodeId, missed: &[ResourceId]) {
        for id in missed {
            let config = self.state.config.resource(*id).clone();
            if self.state.missing_precondition(&config, node).is_some() {
                continue;
            }
            let owner = self.state.group(config.group).owner;
            let (resource, node_name) = (&config.name, name_of_node(self.state, node));
            let (rule, text) = if owner == node {
                self.change_resource(*id, |resource| resource.retries = None);
                self.retry_in_place(*id);
                match config.is_infrastructure() {
                    true => ("policies 16.23", message!(NetworkIsBack { resource, node_name })),
                    false => ("policies 36.3", message!(VolumeIsBack { resource, node: node_name })),
                }
            } else if let Some(missing) = self.state.missing_precondition(&config, owner)
                && self.state.obstacle(config.group, node, false).is_none()
                && (self.state.may_move_for(&config) || !self.state.supports(Feature::Preconditions))
            {
                let at = self.state.time.plus_ms(OWNER_GRACE_MS);
                self.change_resource(*id, |resource| resource.recovery = Recovery::RestartAt(at));
                let (owner, wait) = (name_of_node(self.state, owner), duration(OWNER_GRACE_MS));
                match missing {
                    Precondition::Network(_) => {
                        ("policies 16.23", message!(NetworkIsBackElsewhere { resource, node_name, owner, wait }))
                    }
                    Precondition::Volume(_) => ("policies 36.3", message!(VolumeIsBack { resource, node: node_name })),
                }
            } else {
                continue;
            };
            self.record_resource(Level::Information, *id, rule, text, Vec::new());
        }
    }

    /// Makes a change that may bring a volume back, and restarts what has waited for it.
    pub(crate) fn change_volumes(&mut self, change: impl FnOnce(&mut Self)) {
        let nodes = self.state.staying_nodes().filter(|_| self.state.supports(Feature::Preconditions));
        let waiting = Vec::from_iter(nodes.map(|node| (node, self.state.waiting_for_preconditions(node))));
        change(self);
        for (node, missed) in waiting {
            self.resume_waiting(node, &missed);
        }
    }
}

impl State {
    /// Returns whether the resource's settings allow its group to move because of it.
    pub(crate) fn may_move_for(&self, resource: &ResourceConfig) -> bool {
        let (group, nodes) = (self.config.group(resource.group), self.config.nodes.len());
        resource.restart_action > recovery::RESTART_NO_NOTIFY && recovery::failover_limit(group, nodes) > 0
    }

    /// Chooses a node for a resource whose owner lacks a precondition.
    pub(crate) fn plan_move_for(&self, resource: &ResourceConfig) -> Placement {
        if self.may_move_for(resource) {
            self.plan_placement_with_preconditions(resource.group)
        } else {
            Placement::default()
        }
    }

    pub(super) fn lacks_network_everywhere(&self, resource: &ResourceConfig) -> bool {
        self.missing_link(resource, self.group(resource.group).owner).is_some()
            && self.plan_move_for(resource).node.is_none()
    }

    pub(crate) fn missing_precondition(&self, resource: &ResourceConfig, node: NodeId) -> Option<Precondition> {
        let network = self.missing_link(resource, node).map(Precondition::Network);
        network.or_else(|| self.missing_volume(resource, node).map(Precondition::Volume))
    }

    /// Returns the name of the network or interface that an address needs, if it does not work on the node.
    pub(crate) fn missing_link(&self, resource: &ResourceConfig, node: NodeId) -> Option<String> {
        if let Some(network) = self.missing_network(resource, node) {
            return Some(self.config.networks[&network].name.clone());
        }
        let name = self.interface_of_address(resource).filter(|_| self.supports(Feature::Preconditions))?;
        let is_named = |adapter: &&Adapter| match name.parse::<Subnet>() {
            Ok(subnet) => adapter.addresses.iter().any(|own| own.contains(subnet.address)),
            Err(_) => adapter.name == name,
        };
        let has_carrier = self.adapters_of(node)?.iter().filter(is_named).map(|adapter| adapter.ready).max()?;
        (!has_carrier).then(|| name.to_owned())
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

    /// Returns a volume that the resource's private properties name in a path, and that the node cannot use.
    fn missing_volume(&self, resource: &ResourceConfig, node: NodeId) -> Option<String> {
        if !self.supports(Feature::Preconditions) || resource.is_infrastructure() {
            return None;
        }
        let key = self.hive.key(&Object::Resource(resource.id).parameters_path())?;
        let texts = key.values().flat_map(|(_, value)| value.texts());
        let mut names = texts.flat_map(|text| text.split(VOLUMES_PREFIX).skip(1)).flat_map(|path| {
            // A name may contain spaces, and so may what follows it in a command line.
            [&['/', '"', '\'', '<'][..], &['/', ' ']].map(|ends| path.split(ends).next().unwrap_or(path))
        });
        let is_missing = |disk: &ResourceId| {
            self.is_shared_volume(*disk)
                && (self.coordinator(*disk).is_none() || self.missing_volumes(node).contains_key(disk))
        };
        names
            .find(|name| self.resolve_group(name).is_ok_and(|id| self.resources_of(id).iter().any(is_missing)))
            .map(str::to_owned)
    }

    /// Returns a precondition of the group that the node lacks.
    pub(crate) fn precondition_missing_for(&self, group: GroupId, node: NodeId) -> Option<Precondition> {
        let resources = self.resources_of(group).iter().map(|id| self.config.resource(*id));
        resources.filter(|resource| self.desired_online(resource.id)).find_map(|it| self.missing_precondition(it, node))
    }

    /// Returns the failed resources that should be online and lack a precondition on the node.
    pub(crate) fn waiting_for_preconditions(&self, node: NodeId) -> Vec<ResourceId> {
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
                && self.missing_precondition(config, node).is_some()
        };
        failed.map(|(id, _)| *id).filter(missing).collect()
    }
}
