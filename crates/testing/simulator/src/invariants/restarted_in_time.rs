//! A dead application is restarted or moved in time, as long as a majority of the nodes is healthy.
//!
//! Liveness is read from the simulated processes, not from the state. A cluster violates this rule if it keeps
//! reporting a group as Online after its application has exited, or as Pending on a node that makes no progress.

use super::{Invariant, InvariantError, may_run, running};
use crate::fact::{Fact, Scene};
use crate::machine::clock::MS;
use crate::machine::computer::Computer;
use crate::network::Channel;
use cluster_state::State;
use cluster_state::config::GroupKind;
use model::{GroupId, NodeId, ResourceId, VoterId};
use std::collections::{BTreeMap, BTreeSet};

/// Covers the seconds that a lagging node is allowed, plus lease, margin and release time, plus the timeout of a hung
/// resource.
const LIMIT_MS: u64 = 15_000;
/// The longest lease that [`LIMIT_MS`] covers. A longer one counts twice, because a new leader begins its wait again.
const LEASE_MS: u64 = 4_000;
const CHECK_INTERVAL: u64 = 100 * MS;

#[derive(Default)]
pub(super) struct RestartedInTime {
    next_check_at: u64,
    /// A majority of nodes that have been healthy and connected since `healthy_since`.
    majority: Vec<NodeId>,
    healthy_since: u64,
    /// Dead resources, each with the time and the progress of its group when it was noticed. Any progress restarts the
    /// timer.
    dead: BTreeMap<ResourceId, (u64, Progress)>,
}

/// The group's epoch and the number of state changes of its resources.
type Progress = (u64, u64);

impl Invariant for RestartedInTime {
    fn name(&self) -> &'static str {
        "restarted_in_time"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        if !matches!(fact, Fact::Audit) || scene.now < self.next_check_at {
            return Ok(());
        }
        self.next_check_at = scene.now + CHECK_INTERVAL;
        self.update_majority(scene);
        self.update_dead(scene);
        if self.majority.is_empty() {
            return Ok(());
        }
        for (id, (since, _)) in &self.dead {
            let waited_ms = (scene.now - self.healthy_since.max(*since)) / MS;
            if waited_ms
                > LIMIT_MS
                    + scene.disk_allowance_ms
                    + 2 * scene.state.members().longest_lease_ms.saturating_sub(LEASE_MS)
            {
                let name = &scene.state.config().resources[id].name;
                let reported = scene.state.resource_runtime(*id).map(|resource| resource.state.to_string());
                let (reported, healthy) = (reported.unwrap_or_default(), &self.majority);
                return Err(InvariantError(format!(
                    "\"{name}\" has been dead for {waited_ms} ms, in which nodes {healthy:?} were well, and is called {reported}"
                )));
            }
        }
        Ok(())
    }
}

impl RestartedInTime {
    fn update_majority(&mut self, scene: &Scene<'_>) {
        let members = scene.state.config().nodes.len();
        let is_majority = |nodes: &[NodeId]| nodes.len() * 2 > members && can_elect(scene, nodes);
        let is_healthy_majority = |majority: &[NodeId]| is_majority(majority) && are_healthy(scene, majority);
        if is_healthy_majority(&self.majority) {
            return;
        }
        self.healthy_since = scene.now;
        let healthy = healthy_nodes(scene);
        self.majority = if is_healthy_majority(&healthy) { healthy } else { Vec::new() };
    }

    fn update_dead(&mut self, scene: &Scene<'_>) {
        let alive: BTreeSet<ResourceId> = running(scene).map(|(_, _, id, _)| *id).collect();
        let state = scene.state;
        let dead = state.config().resources.values().filter(|resource| {
            !alive.contains(&resource.id)
                && !waits_for_terminate(scene, resource.group)
                && should_be_online(state, resource.id)
                && may_run(state, resource.id)
                && !has_slow_pending_resource(state, resource.group)
                && !waits_for_slow_dependent(state, resource.group)
                && self.majority.iter().any(|node| can_own(state, *node, resource.group))
        });
        let dead: BTreeMap<ResourceId, Progress> =
            dead.map(|resource| (resource.id, progress(state, resource.id))).collect();
        self.dead.retain(|id, (_, progress)| dead.get(id) == Some(&*progress));
        for (id, progress) in dead {
            self.dead.entry(id).or_insert((scene.now, progress));
        }
    }
}

/// Returns nodes that are healthy and fully connected.
pub(crate) fn healthy_nodes(scene: &Scene<'_>) -> Vec<NodeId> {
    // Healthy nodes may be partitioned from each other. Drop the least connected one until the rest are fully
    // connected.
    let mut healthy: Vec<NodeId> = scene.state.config().nodes.keys().copied().collect();
    healthy.retain(|node| are_healthy(scene, &[*node]));
    while !healthy.is_empty() && !are_healthy(scene, &healthy) {
        let reached = |node: &NodeId| healthy.iter().filter(|other| are_connected(scene, *node, **other)).count();
        let least_connected = healthy.iter().copied().min_by_key(reached);
        healthy.retain(|node| Some(*node) != least_connected);
    }
    healthy
}

/// Returns true if the node owns the group or may receive it, which a paused node may not. A group is not taken from a
/// hung node if it can run nowhere else.
fn can_own(state: &State, node: NodeId, group: GroupId) -> bool {
    let owner = state.group_runtime(group).map(|group| group.owner);
    owner == Some(node) || state.unsuitable(group, node).is_none()
}

/// Returns true if the nodes hold a majority of the votes. A node that was just added has no vote yet.
pub(crate) fn can_elect(scene: &Scene<'_>, nodes: &[NodeId]) -> bool {
    let status_of = |node: &NodeId| Some(scene.computers.get(node)?.service.as_ref()?.node.status());
    let newest = nodes.iter().filter_map(status_of).max_by_key(|status| status.commit_index);
    let can_lead =
        |node| status_of(&node).zip(newest).is_some_and(|(own, newest)| own.last_index >= newest.commit_index);
    let voters = newest.map_or(&[][..], |status| &status.voters.voters);
    // A second vote counts only for its holder, if that is a voter and can lead. A witness counts if it responds.
    let is_available = |voter: &&VoterId| match voter.second_of() {
        Some(holder) => nodes.contains(&holder.node) && voters.contains(&holder) && can_lead(holder.node),
        None if voter.is_extra() => scene.quorum_witness.responds(scene.now, **voter),
        None => nodes.contains(&voter.node),
    };
    let available = voters.iter().filter(is_available).count();
    available * 2 > voters.len()
}

/// Returns true if the nodes' services and disks work and the nodes are fully connected. Always false during a graceful
/// shutdown of any service, which has its own timeout.
pub(super) fn are_healthy(scene: &Scene<'_>, nodes: &[NodeId]) -> bool {
    let stops = |computer: &Computer| computer.service.as_ref().is_some_and(|service| service.node.is_stopping());
    !scene.network.is_storming(scene.now)
        && !scene.computers.values().any(stops)
        && nodes.iter().all(|node| scene.computers.get(node).is_some_and(|computer| is_healthy(scene.now, computer)))
        && nodes.iter().all(|node| nodes.iter().all(|other| are_connected(scene, *node, *other)))
}

fn is_healthy(now: u64, computer: &Computer) -> bool {
    computer.service.is_some()
        && !computer.loop_stalled(now)
        && !computer.hosts.keys().any(|host| computer.host_stalled(now, *host))
        && computer.disk.is_healthy(now)
}

fn are_connected(scene: &Scene<'_>, one: NodeId, other: NodeId) -> bool {
    let passes = |channel| scene.network.passes(channel, one, other) && scene.network.passes(channel, other, one);
    passes(Channel::Datagrams) && passes(Channel::Links)
}

pub(super) fn should_be_online(state: &State, id: ResourceId) -> bool {
    let Some(resource) = state.config().resources.get(&id) else { return false };
    let Some(group) = state.config().groups.get(&resource.group) else { return false };
    let persistent = resource.persistent_online.unwrap_or(group.persistent_online);
    let requested = state.resource_runtime(id).and_then(|resource| resource.requested_online);
    requested.unwrap_or(persistent) && !group.deleting
}

/// Returns true if a resource of the group is starting or stopping with a timeout longer than this rule's limit.
fn has_slow_pending_resource(state: &State, group: GroupId) -> bool {
    let is_slow = |id: &ResourceId| {
        let limit_ms = state.config().resources.get(id).map_or(0, |resource| resource.pending_timeout_ms);
        let is_pending = state.resource_runtime(*id).is_some_and(|resource| resource.state.is_pending());
        is_pending && u64::from(limit_ms) > LIMIT_MS
    };
    state.config().groups.get(&group).is_some_and(|group| group.resources.iter().any(is_slow))
}

/// Returns true while the owner terminates a service of the group. It may still run, and so must not start again.
fn waits_for_terminate(scene: &Scene<'_>, group: GroupId) -> bool {
    let owner = scene.state.group_runtime(group).and_then(|group| scene.computers.get(&group.owner));
    owner.is_some_and(|computer| computer.is_terminating(group))
}

/// Returns true for a copy that may restart only after such a group on its node has stopped (policies 33.8).
fn waits_for_slow_dependent(state: &State, copy: GroupId) -> bool {
    let GroupKind::Copy { template, node } = state.config().kind(copy) else { return false };
    let is_on_node = |group: GroupId| state.group_runtime(group).is_some_and(|group| group.owner == node);
    let mut dependents = state.config().template_dependents(template).into_iter();
    state.copy_waits_for_dependents(copy)
        && dependents.any(|group| is_on_node(group) && has_slow_pending_resource(state, group))
}

fn progress(state: &State, id: ResourceId) -> Progress {
    let group = state.config().resources.get(&id).map(|resource| resource.group);
    let epoch = group.and_then(|group| state.group_runtime(group)).map_or(0, |group| group.epoch.0);
    let resources = group.and_then(|group| state.config().groups.get(&group)).map(|group| &group.resources);
    let runtimes = resources.into_iter().flatten().filter_map(|id| state.resource_runtime(*id));
    (epoch, runtimes.map(|resource| resource.state_sequence).sum())
}
