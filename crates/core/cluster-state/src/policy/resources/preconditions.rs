//! Recovers resources that fail for lack of a precondition (policies 16.21 to 16.23, 36). A restart cannot fix a switch or
//! an array, so these failures use up no restart or failover: the group moves to a node that has the precondition, or
//! waits until it is back.
//!
//! Nodes report their networks and volumes (`reachability`). The other preconditions are polled with `retries`.

use crate::admin::network::is_address;
use crate::apply::Apply;
use crate::config::ResourceConfig;
use crate::outcome::Level;
use crate::policy::events::{duration, name_of_group, name_of_node};
use crate::policy::placement::Placement;
use crate::policy::resources::recovery;
use crate::runtime::{MoveCause, Recovery};
use crate::state::State;
use model::flags::MoveFlags;
use model::{GroupId, Message, NodeId, ResourceId, ResourceState, Win32Code, message};

/// Grace period for the owner before its group moves to a node whose interface is already Up. A switch recovers for all
/// nodes, but not at the same instant.
pub(crate) const OWNER_GRACE_MS: u64 = 1_000;
/// The codes with which an address fails on a node that has no working interface for it.
const NO_INTERFACE: [Win32Code; 3] = [
    Win32Code::ERROR_NETWORK_NOT_AVAILABLE,
    Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND,
    Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND_FOR_IP,
];
/// A lock makes a program fail as it starts. A failure after this time has another cause.
const STARTING_MS: u64 = 10_000;

pub(crate) enum Precondition {
    /// The name of a network of the cluster, or of an interface that belongs to none.
    Network(String),
    Volume(String),
    Disk,
    /// Nodes report the carrier of an interface, but not every interface or subnet that they lack.
    Interface,
    /// The group is frozen on this lost node, with any locks that it holds.
    Predecessor(NodeId),
}

impl Precondition {
    pub(crate) fn rule(&self) -> &'static str {
        match self {
            Precondition::Network(_) => "policies 16.21",
            Precondition::Volume(_) => "policies 36.3",
            Precondition::Disk | Precondition::Interface => "policies 36.4",
            Precondition::Predecessor(_) => "policies 36.5",
        }
    }

    /// Describes its absence as a clause about the resource.
    pub(crate) fn describe(&self, state: &State) -> Message {
        match self {
            Precondition::Network(network) => message!(NetworkIsUnavailable { network }),
            Precondition::Volume(volume) => message!(VolumeIsUnavailableThere { volume }),
            Precondition::Disk => message!(DiskIsUnreachable),
            Precondition::Interface => message!(InterfaceIsMissing),
            Precondition::Predecessor(node) => message!(PredecessorMayBeFrozen { node: name_of_node(state, *node) }),
        }
    }
}

impl Apply<'_> {
    /// Handles a failure caused by a missing precondition. Returns `false` for any other failure.
    pub(crate) fn recover_without_precondition(&mut self, config: &ResourceConfig, what: &Message) -> bool {
        let Some(missing) = self.state.unmet_precondition(config) else { return false };
        self.move_or_wait(config, what, &missing);
        true
    }

    /// Moves the group to a node that reports the precondition, or else waits for it.
    fn move_or_wait(&mut self, config: &ResourceConfig, what: &Message, missing: &Precondition) {
        let choice = self.state.plan_move_for(config);
        // A path in a property does not prove that the resource needs that volume, so it is retried meanwhile.
        let is_retried = matches!(missing, Precondition::Volume(_)) && self.state.may_retry_in_place(config);
        if is_retried && choice.node.is_none() && self.state.resource(config.id).retry_count() > 0 {
            return self.repeat_retry(config, what, missing.rule(), choice.refused);
        }
        let group = name_of_group(self.state, config.group);
        let target = choice.node.map(|to| name_of_node(self.state, to));
        let (rule, text) = match (missing, target) {
            (Precondition::Network(network), Some(target)) => {
                ("policies 16.22", message!(GroupGoesToNetwork { what, network, group, target }))
            }
            (Precondition::Network(network), None) => {
                (missing.rule(), message!(GroupWaitsForNetwork { what, network }))
            }
            (Precondition::Volume(volume), Some(target)) => {
                (missing.rule(), message!(GroupGoesToVolume { what, volume, group, target }))
            }
            (Precondition::Volume(volume), None) => (missing.rule(), message!(GroupWaitsForVolume { what, volume })),
            _ => return self.poll(config, what, missing),
        };
        self.record_resource(Level::Warning, config.id, rule, text, choice.refused);
        self.change_resource(config.id, |resource| resource.retries = None);
        if let Some(to) = choice.node {
            return self.start_move(config.group, to, MoveCause::ResourceFailed(config.id), MoveFlags::NONE);
        }
        if is_retried {
            self.schedule_retry(config);
        } else {
            // RetryPeriodOnFailure still applies, to cover changes that are not reported.
            self.wait_for_retry_period(config);
        }
        self.mark_dependents_blocked(config);
    }

    /// Starts the resource again in place, and then in rounds on all nodes.
    fn poll(&mut self, config: &ResourceConfig, what: &Message, missing: &Precondition) {
        let why = missing.describe(self.state);
        if self.state.resource(config.id).retries.is_none() {
            let at = self.state.time.plus_ms(config.restart_delay_ms.into());
            self.set_recovery(config.id, Recovery::RestartAt(at), Some(0));
            self.change_group(config.group, |group| group.failed_on.clear());
            let text = message!(FailureIsNotCounted { what, why });
            self.record_resource(Level::Warning, config.id, missing.rule(), text, Vec::new());
        } else if !self.retry_elsewhere(config) {
            self.pause_retries(config, what, why, Vec::new());
        }
    }

    /// Remembers that a group which is leaving a silent node may stay frozen there for FreezeTimeout.
    pub(crate) fn note_frozen_predecessor(&mut self, id: GroupId) {
        let (state, timeout_ms) = (&*self.state, self.state.config.cluster.freeze_timeout_ms);
        let mut running = state.resources_of(id).iter().filter(|it| state.resource(**it).may_be_running).peekable();
        let applies = timeout_ms > 0 && state.config.is_ordinary(id);
        if applies && running.peek().is_some() && running.all(|it| state.is_freezable(*it)) {
            let until = state.time.plus_ms(timeout_ms);
            self.change_group(id, |group| group.frozen_on = Some((group.owner, until)));
        }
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
                && (self.state.may_move_for(&config) || self.state.config.old_logs.always_follows_network)
            {
                let at = self.state.time.plus_ms(OWNER_GRACE_MS);
                self.change_resource(*id, |resource| resource.recovery = Recovery::RestartAt(at));
                let (owner, wait) = (name_of_node(self.state, owner), duration(OWNER_GRACE_MS));
                match missing {
                    Precondition::Network(_) => {
                        ("policies 16.23", message!(NetworkIsBackElsewhere { resource, node_name, owner, wait }))
                    }
                    _ => ("policies 36.3", message!(VolumeIsBack { resource, node: node_name })),
                }
            } else {
                continue;
            };
            self.record_resource(Level::Information, *id, rule, text, Vec::new());
        }
    }

    /// Makes a change that may bring a volume back, and restarts what has waited for it.
    pub(crate) fn change_volumes(&mut self, change: impl FnOnce(&mut Self)) {
        let nodes = self.state.staying_nodes();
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

    /// Returns the missing precondition that explains why the resource has failed on its owner.
    pub(crate) fn unmet_precondition(&self, resource: &ResourceConfig) -> Option<Precondition> {
        let reported = self.missing_precondition(resource, self.group(resource.group).owner);
        let unmet = reported.or_else(|| self.polled_precondition(resource));
        unmet.filter(|_| resource.restart_action != recovery::DONT_RESTART)
    }

    /// Returns a precondition that explains the resource's failure, and whose return only a start can show.
    pub(super) fn polled_precondition(&self, config: &ResourceConfig) -> Option<Precondition> {
        let resource = self.resource(config.id);
        if self.config.old_logs.no_polled_preconditions || config.restart_action == recovery::DONT_RESTART {
            return None;
        }
        if resource.status_code == Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED.number() {
            return Some(Precondition::Disk);
        }
        if is_address(config) && NO_INTERFACE.iter().any(|code| code.number() == resource.status_code) {
            return Some(Precondition::Interface);
        }
        let (node, until) = self.group(config.group).frozen_on?;
        let started_at = resource.durations.pending_since;
        let is_suspect = self.removed_incarnation(node).is_some() && self.time.since_ms(started_at) < STARTING_MS;
        // A pause ends in a start, even if the node has returned meanwhile.
        let is_pausing = resource.retries.is_some() && matches!(resource.recovery, Recovery::RetryAt(_));
        (started_at < until && (is_suspect || is_pausing) && !config.is_infrastructure())
            .then_some(Precondition::Predecessor(node))
    }

    /// Returns a precondition of the resource that the node reports as missing.
    fn missing_precondition(&self, resource: &ResourceConfig, node: NodeId) -> Option<Precondition> {
        let network = self.missing_link(resource, node).map(Precondition::Network);
        network.or_else(|| self.missing_volume(resource, node).map(Precondition::Volume))
    }

    /// Returns the failed resources that should be online and lack a precondition on the node.
    pub(crate) fn waiting_for_preconditions(&self, node: NodeId) -> Vec<ResourceId> {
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
