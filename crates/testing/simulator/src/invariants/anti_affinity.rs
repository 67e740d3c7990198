//! Policies 9.25, 9.28: while anti-affinity is enforced, no group starts on a node that runs another group of the same
//! class.
//!
//! Groups that were already online together may stay (9.27): they may restart in place, and return when a move is
//! abandoned. A move counts from its decision, after which the group occupies the target. Two anti-affine groups that
//! an affinity rule keeps on one node may move together. A copy starts on its node whatever else runs there.

use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, LogCommand, MemberCommand, ResourceCommand};
use cluster_state::runtime::MoveCause;
use model::{Epoch, GroupId, NodeId};
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct AntiAffinity {
    /// The epoch in which each group last ran, for as long as its owner's incarnation lasts.
    ran: BTreeMap<GroupId, Epoch>,
}

impl Invariant for AntiAffinity {
    fn name(&self) -> &'static str {
        "anti_affinity"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let Fact::TookEffect { index, entry, before, after, .. } = fact else { return Ok(()) };
        let verdict = self.check(*index, &entry.command, before, after);
        if let LogCommand::Member(MemberCommand::Down { node, .. } | MemberCommand::Released { node, .. }) =
            &entry.command
        {
            self.ran.retain(|group, _| before.group_runtime(*group).is_some_and(|group| group.owner != *node));
        }
        for group in after.config().groups.keys().filter(|group| runs_on(after, **group).is_some()) {
            let epoch = after.group_runtime(*group).map(|group| group.epoch);
            self.ran.extend(epoch.map(|epoch| (*group, epoch)));
        }
        verdict
    }
}

impl AntiAffinity {
    fn check(&self, index: u64, command: &LogCommand, before: &State, after: &State) -> Result<(), InvariantError> {
        if !before.config().cluster.enforced_anti_affinity || !after.config().cluster.enforced_anti_affinity {
            return Ok(());
        }
        // A running resource stays in place when it moves to another group on the same node (9.27).
        if matches!(command, LogCommand::Client(Command::Resource(ResourceCommand::ChangeGroup { .. }))) {
            return Ok(());
        }
        let requested = matches!(
            command,
            LogCommand::Client(
                Command::Group(GroupCommand::Online { .. }) | Command::Resource(ResourceCommand::Online { .. })
            )
        );
        for group in after.config().groups.values().filter(|group| after.config().is_ordinary(group.id)) {
            let Some(node) = newly_placed_on(before, after, group.id) else { continue };
            let ran_here = self.ran.get(&group.id).copied() == after.group_runtime(group.id).map(|group| group.epoch);
            // The group was placed earlier and was waiting to start. Later changes only affect its next placement.
            let epoch = |state: &State| state.group_runtime(group.id).map(|group| group.epoch);
            let decided =
                before.group_runtime(group.id).is_some_and(|group| group.settled) && epoch(before) == epoch(after);
            let stays =
                (ran_here || decided) && runs_on(after, group.id) == Some(node) && moving_to(after, group.id).is_none();
            if stays && (!requested || should_be_online(before, group.id)) {
                continue;
            }
            let shares = |other: &&std::sync::Arc<cluster_state::config::GroupConfig>| {
                other.id != group.id && other.anti_affinity.iter().any(|class| group.anti_affinity.contains(class))
            };
            let owner = |state: &State, group: GroupId| state.group_runtime(group).map(|group| group.owner);
            // A group that arrived and moved on within this entry counts as having been at its target.
            let destination = |group: GroupId| {
                before.group_runtime(group).map(|group| group.moving.map_or(group.owner, |moving| moving.to))
            };
            let together = |rival: GroupId| {
                let leave = |place: &dyn Fn(GroupId) -> Option<NodeId>| {
                    place(rival) == place(group.id) && place(rival) != Some(node)
                };
                let both_left = leave(&|group| owner(before, group)) || leave(&destination);
                both_left && [owner(after, rival), moving_to(after, rival)].contains(&Some(node))
            };
            let is_arriving =
                |rival: GroupId| moving_to(after, rival) == Some(node) && will_run_on_target(after, rival);
            let is_there = |rival: GroupId| runs_on(after, rival) == Some(node) || is_arriving(rival);
            let mut rivals =
                after.config().groups.values().filter(shares).filter(|rival| after.config().is_ordinary(rival.id));
            if let Some(rival) = rivals.find(|rival| is_there(rival.id) && !together(rival.id)) {
                return Err(InvariantError(format!(
                    "entry {index} brings \"{}\" to {}, which has \"{}\" of the same class",
                    group.name,
                    name_of(node),
                    rival.name
                )));
            }
        }
        Ok(())
    }
}

/// Returns the node on which any resource of the group runs.
fn runs_on(state: &State, group: GroupId) -> Option<NodeId> {
    let running = state.config().groups.get(&group)?.resources.iter().any(|id| state.may_be_running(*id));
    running.then(|| state.group_runtime(group).map(|group| group.owner))?
}

fn moving_to(state: &State, group: GroupId) -> Option<NodeId> {
    // A group that a drain parks on another node does not run there.
    let moving = state.group_runtime(group)?.moving.filter(|moving| moving.why != MoveCause::Parked);
    runs_on(state, group).and(moving.map(|moving| moving.to))
}

/// Returns true if any resource of the group was already meant to be online, so that a request only starts it sooner.
fn should_be_online(state: &State, group: GroupId) -> bool {
    has_resource(state, group, |persistent, requested| requested.unwrap_or(persistent))
}

/// Returns true if any resource of the group will run on the target of its move. Resources that are online against
/// their persistent state are not started there (10.10).
fn will_run_on_target(state: &State, group: GroupId) -> bool {
    has_resource(state, group, |persistent, requested| persistent && requested != Some(false))
}

/// Returns true if the group has a resource without a hold whose persistent and requested states satisfy `predicate`.
fn has_resource(state: &State, group: GroupId, predicate: impl Fn(bool, Option<bool>) -> bool) -> bool {
    let Some(config) = state.config().groups.get(&group) else { return false };
    let resources = config.resources.iter().filter_map(|id| state.config().resources.get(id));
    let mut running = resources.filter_map(|resource| Some((resource, state.resource_runtime(resource.id)?)));
    running.any(|(resource, runtime)| {
        let persistent = resource.persistent_online.unwrap_or(config.persistent_online);
        predicate(persistent, runtime.requested_online) && runtime.hold.is_none()
    })
}

/// Returns the node to which this entry decided to move the group, or on which it started the group without a move.
/// `None` if the entry changed the group's classes.
fn newly_placed_on(before: &State, after: &State, group: GroupId) -> Option<NodeId> {
    let classes = |state: &State| state.config().groups.get(&group).map(|group| group.anti_affinity.clone());
    if classes(before) != classes(after) {
        return None;
    }
    // A drain may move a group against the policy and leave it offline (12.10), so only its start counts.
    let drained = |state: &State| {
        let moving = state.group_runtime(group).and_then(|group| group.moving);
        moving.is_some_and(|moving| moving.why == MoveCause::Drained)
    };
    let moving = moving_to(after, group);
    if moving.is_some() {
        return moving.filter(|_| moving_to(before, group) != moving && !drained(after));
    }
    let node = runs_on(after, group)?;
    let was_moving = before.group_runtime(group).is_some_and(|group| group.moving.is_some()) && !drained(before);
    (runs_on(before, group) != Some(node) && !was_moving).then_some(node)
}
