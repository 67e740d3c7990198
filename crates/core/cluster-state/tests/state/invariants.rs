//! Invariants that must hold after every entry. Rule numbers refer to decision 0002 unless they say otherwise.

use cluster_state::State;
use cluster_state::command::{Entry, LogCommand, MemberCommand};
use cluster_state::config::{GroupConfig, GroupKind};
use cluster_state::outcome::{Assignment, Demand, Outcome};
use cluster_state::runtime::{MoveCause, Provider, ProviderWait, Quarantine, Readiness, StartStage};
use model::{GroupId, GroupState, NodeId, ResourceId, ResourceState};
use std::collections::{BTreeMap, BTreeSet};

type Assignments = BTreeMap<ResourceId, (NodeId, Assignment)>;

/// Several invariants need the assignments, which are slow to compute.
fn assignments(state: &State) -> Assignments {
    state.config().resources.keys().filter_map(|id| Some((*id, state.assignment_for(*id)?))).collect()
}

pub(crate) fn check(before: &State, entry: &Entry, outcome: &Outcome, after: &State) {
    let assigned_before = assignments(before);
    let assigned_after = assignments(after);
    owners_change_only_by_r0(before, &entry.command, after);
    owner_change_increases_epoch(before, after);
    attempts_never_change_node(&assigned_before, &assigned_after);
    attempts_are_started_once(before, after);
    residue_matches_resource_state(after);
    failed_resources_stop_after_dependents(before, after);
    only_active_owners_run_anything(after, &assigned_after);
    enforced_anti_affinity_holds(before, after);
    parked_groups_have_no_eligible_node(after);
    dependents_run_on_providers(after);
    nothing_runs_in_a_parked_group(after);
    awaited_providers_exist(after);
    copies_stay_and_templates_run_nothing(after);
    promoted_copy_has_its_role(after);
    next_due_matches_object_timers(after);
    groups_start_after_providers(before, after);
    changed_resources_are_touched(&assigned_before, &assigned_after, outcome, after);
    refusals_leave_resources_unchanged(&assigned_before, &assigned_after, outcome, after);
    events_are_in_the_catalogue(before, after);
}

/// R0: a group's owner changes only while none of its resources can be running, when the owner's incarnation ends,
/// or while it is isolated.
fn owners_change_only_by_r0(before: &State, command: &LogCommand, after: &State) {
    let ended: Option<NodeId> = match command {
        LogCommand::Member(
            MemberCommand::Down { node, incarnation, .. } | MemberCommand::Released { node, incarnation, .. },
        ) => (before.active_incarnation(*node) == Some(*incarnation)).then_some(*node),
        LogCommand::Member(MemberCommand::PoweredOff { node, incarnation }) => {
            (before.active_incarnation(*node) == *incarnation).then_some(*node)
        }
        _ => None,
    };
    for group in before.config().groups.values() {
        let (Some(old), Some(new)) = (before.group_runtime(group.id), after.group_runtime(group.id)) else { continue };
        if old.owner == new.owner {
            continue;
        }
        // A resource may have moved to another group with the same owner in the meantime.
        let stayed = |id: &ResourceId| after.config().resources.get(id).is_some_and(|found| found.group == group.id);
        // No host runs a role. `promoted_copy_has_its_role` covers those.
        let ran = group.resources.iter().any(|id| before.assignment_for(*id).is_some() && stayed(id));
        // A report may have cleared the residue. Then there is none afterwards, or it belongs to a new start under the
        // new epoch.
        let cleared_by_report = matches!(command, LogCommand::Reports(_))
            && group.resources.iter().all(|id| {
                after
                    .resource_runtime(*id)
                    .is_none_or(|resource| !resource.may_be_running || resource.epoch == new.epoch)
            });
        assert!(
            !ran || ended == Some(old.owner) || before.isolated_incarnation(old.owner).is_some() || cleared_by_report,
            "R0: \"{}\" went from node {} to node {} while it may have been running, by {command:?}",
            group.name,
            old.owner,
            new.owner
        );
    }
}

fn owner_change_increases_epoch(before: &State, after: &State) {
    for group in before.config().groups.keys() {
        let (Some(old), Some(new)) = (before.group_runtime(*group), after.group_runtime(*group)) else { continue };
        // A copy that release d986f4b has misplaced goes with its evicted owner. Its replacement may get the same id,
        // because a rebuilt cluster counts its entries from the start.
        let was_misplaced = matches!(before.config().kind(*group), GroupKind::Copy { node, .. } if node != old.owner);
        if was_misplaced && !after.has_node(old.owner) {
            continue;
        }
        assert!(new.epoch >= old.epoch, "the epoch of {group:?} went back");
        assert!(old.owner == new.owner || !after.config().is_copy(*group), "the copy {group:?} has a new owner");
        assert!(old.owner == new.owner || new.epoch > old.epoch, "{group:?} has a new owner under an old epoch");
    }
}

/// R0 for a single attempt: it stays on one node, whichever group the resource is in.
fn attempts_never_change_node(before: &Assignments, after: &Assignments) {
    for (resource, (was_on, old)) in before {
        if let Some((is_on, new)) = after.get(resource) {
            assert!(old.attempt != new.attempt || was_on == is_on, "{resource:?} went to another node while it ran");
        }
    }
}

/// Policies 9: a group that waits for a suitable node runs nowhere.
fn nothing_runs_in_a_parked_group(state: &State) {
    for group in
        state.config().groups.values().filter(|group| state.group_runtime(group.id).is_some_and(|it| it.parked))
    {
        let running = group.resources.iter().find(|id| state.may_be_running(**id));
        assert!(running.is_none(), "\"{}\" is parked, and {running:?} of it runs", group.name);
    }
}

/// Policies 34.1.
fn promoted_copy_has_its_role(state: &State) {
    for node in state.replicated_resources().filter_map(|id| state.replication(id)?.promoted()) {
        let mut roles = state
            .config()
            .resources
            .values()
            .filter(|it| it.type_name == "Primary Role" && state.may_be_running(it.id));
        assert!(
            roles.any(|role| state.group_runtime(role.group).unwrap().owner.0 == node),
            "node {node} is promoted without the role"
        );
    }
}

/// Policies 33.1, 33.4.
fn copies_stay_and_templates_run_nothing(after: &State) {
    for template in after.config().groups.values().filter(|group| after.config().is_template(group.id)) {
        assert!(!runs(after, template), "the template \"{}\" runs", template.name);
        for (node, copy) in after.config().copies_of(template.id) {
            // `cluster rebuild` of release d986f4b gave the copies of the lost nodes to the new one.
            let is_lost = after.active_incarnation(node).is_none() && !runs(after, &after.config().groups[&copy]);
            assert!(after.group_runtime(copy).unwrap().owner == node || is_lost, "{copy:?} is not on node {node}");
        }
    }
}

/// Policies 11.21: no group waits for a deleted provider, which the timeout event could not name.
fn awaited_providers_exist(after: &State) {
    for group in after.config().groups.values() {
        let wait = after.group_runtime(group.id).and_then(|runtime| runtime.provider_wait);
        let exists = match wait.filter(|wait| !wait.timed_out).map(|wait| wait.provider) {
            Some(Provider::Group(provider)) => after.config().groups.contains_key(&provider),
            Some(Provider::Set(provider)) => after.config().group_sets.contains_key(&provider),
            None => true,
        };
        assert!(exists, "\"{}\" waits for what was deleted: {wait:?}", group.name);
    }
}

/// Leases 7: an attempt number is never reused after its release.
fn attempts_are_started_once(before: &State, after: &State) {
    for resource in before.config().resources.keys() {
        let (Some(old), Some(new)) = (before.resource_runtime(*resource), after.resource_runtime(*resource)) else {
            continue;
        };
        assert!(new.attempt >= old.attempt, "an attempt number of {resource:?} came back");
        let again = !old.may_be_running && new.may_be_running;
        assert!(!again || new.attempt > old.attempt, "{resource:?} runs again under an attempt that was let go");
    }
}

/// Online and pending resources have residue (may be running); Offline resources have none.
fn residue_matches_resource_state(after: &State) {
    for resource in after.config().resources.values().filter(|it| !after.config().is_template(it.group)) {
        let Some(runtime) = after.resource_runtime(resource.id) else { panic!("\"{}\" has no runtime", resource.name) };
        match runtime.state {
            ResourceState::Online | ResourceState::OnlinePending | ResourceState::OfflinePending => {
                assert!(runtime.may_be_running, "\"{}\" is {} and nothing of it runs", resource.name, runtime.state);
            }
            ResourceState::Offline => assert!(!runtime.may_be_running, "\"{}\" is Offline and runs", resource.name),
            ResourceState::Failed => {}
            other => panic!("\"{}\" is {other}", resource.name),
        }
    }
}

/// Policies 2.19: terminating a failed resource waits for its dependents and for nothing else.
fn failed_resources_stop_after_dependents(before: &State, after: &State) {
    for resource in after.config().resources.values() {
        let Some(runtime) = after.resource_runtime(resource.id) else { continue };
        if runtime.state != ResourceState::Failed || !runtime.may_be_running {
            continue;
        }
        let left = || after.config().resources.values().filter(|other| after.may_be_running(other.id));
        // A dependency may be added to a stopping resource after the termination has begun.
        let had_begun =
            before.resource_runtime(resource.id).is_some_and(|it| it.state == ResourceState::Failed && it.terminating);
        let is_stopping = |id| {
            after
                .resource_runtime(id)
                .is_some_and(|it| matches!(it.state, ResourceState::OfflinePending | ResourceState::Failed))
        };
        let under = left()
            .filter(|other| !(had_begun && is_stopping(other.id)))
            .find(|other| other.dependencies.sets().iter().any(|set| set[..] == [resource.id]));
        assert!(!runtime.terminating || under.is_none(), "\"{}\" is terminated under {under:?}", resource.name);
        let waits = left().any(|other| other.dependencies.providers().any(|provider| *provider == resource.id));
        assert!(runtime.terminating || waits, "\"{}\" is not terminated, and waits for nothing", resource.name);
    }
}

fn only_active_owners_run_anything(after: &State, assigned: &Assignments) {
    for node in after.config().nodes.keys() {
        let wanted = after.assignments(*node);
        assert!(
            wanted.iter().all(|wanted| after.waits_for_owner_until(wanted.group).is_some())
                || after.active_incarnation(*node).is_some(),
            "node {node} is Down and runs {wanted:?}"
        );
        for wanted in wanted {
            assert_eq!(assigned.get(&wanted.resource), Some(&(*node, wanted)));
        }
    }
    let indexed: BTreeSet<GroupId> =
        after.config().nodes.keys().flat_map(|node| after.groups_owned_by(*node)).collect();
    assert!(indexed.iter().eq(after.config().groups.keys()), "the index of owners lost a group");
}

/// Policies 9.25: with enforced anti-affinity, no group starts on or moves to a node where an anti-affine group runs.
/// Restarting in place and returning to the source of a move are allowed.
fn enforced_anti_affinity_holds(before: &State, after: &State) {
    if !after.config().cluster.enforced_anti_affinity || !before.config().cluster.enforced_anti_affinity {
        return;
    }
    for group in after
        .config()
        .groups
        .values()
        .filter(|group| !group.anti_affinity.is_empty() && !after.config().is_copy(group.id))
    {
        let Some(node) = newly_chosen_node(before, after, group) else { continue };
        for other in after
            .config()
            .groups
            .values()
            .filter(|other| other.id != group.id && (!after.config().is_copy(other.id) || runs(before, other)))
        {
            let shares = group.anti_affinity.iter().any(|class| other.anti_affinity.contains(class));
            let on_node = after.group_runtime(other.id).is_some_and(|other| other.owner == node);
            assert!(
                !(shares && on_node && runs(after, other)),
                "\"{}\" begins to run on node {node} beside \"{}\", to which it is anti-affine",
                group.name,
                other.name
            );
        }
    }
}

/// Policies 9.16, 9.25, 9.36, 9.51: an entry that removes a parked group's obstacle also resumes the group.
fn parked_groups_have_no_eligible_node(after: &State) {
    for group in after.config().groups.values().filter(|group| !group.deleting) {
        // A group that waits for a preferred node stays where it is until then (policies 7.10).
        let parked = after.group_runtime(group.id).is_some_and(|runtime| {
            let prefers = runtime.starting.is_some_and(|starting| starting.stage == StartStage::ForNode);
            runtime.parked && runtime.moving.is_none() && !prefers
        });
        if !parked {
            continue;
        }
        let free = after.config().nodes.keys().find(|node| after.obstacle(group.id, **node, false).is_none());
        assert!(free.is_none(), "\"{}\" is parked, and nothing keeps it from node {free:?}", group.name);
    }
}

/// Returns the node that this entry chose for the group.
fn newly_chosen_node(before: &State, after: &State, group: &GroupConfig) -> Option<NodeId> {
    let (old, new) = (before.group_runtime(group.id)?, after.group_runtime(group.id)?);
    if let Some(moving) = new.moving {
        let goes_back = matches!(moving.why, MoveCause::Cancelled | MoveCause::Returning(_) | MoveCause::Parked);
        return (old.moving.is_none() && !goes_back).then_some(moving.to);
    }
    let was_there = old.owner == new.owner && (old.settled || runs(before, group));
    (old.moving.is_none() && !was_there && runs(after, group)).then_some(new.owner)
}

fn runs(state: &State, group: &GroupConfig) -> bool {
    group.resources.iter().any(|id| state.may_be_running(*id))
}

/// Policies 2: no resource runs or starts unless its providers are online; one that has lost them is stopping.
fn dependents_run_on_providers(after: &State) {
    for resource in after.config().resources.values().filter(|it| !after.config().is_template(it.group)) {
        let Some(runtime) = after.resource_runtime(resource.id) else { continue };
        if !matches!(runtime.state, ResourceState::Online | ResourceState::OnlinePending) {
            continue;
        }
        let online = resource.dependencies.satisfied(|provider| {
            after.resource_runtime(*provider).is_some_and(|provider| provider.state == ResourceState::Online)
        });
        if online {
            continue;
        }
        // A resource that waits for its own dependents to stop is still Online.
        let held_up = after.config().resources.values().any(|dependent| {
            dependent.dependencies.providers().any(|provider| *provider == resource.id)
                && after.may_be_running(dependent.id)
        });
        // So is a copy that waits for the groups that need it (policies 33.8).
        let held_up = held_up || after.copy_waits_for_dependents(resource.group);
        // So is a promotable copy until all copies have been notified of its stop (policies 34.5). That notification
        // may itself wait for another call of the agent, such as a promotion.
        let held_up = held_up || resource.copy_of.is_some_and(|original| has_pending_agent_call(after, original));
        assert!(held_up, "\"{}\" is {} without its providers", resource.name, runtime.state);
    }
}

fn has_pending_agent_call(state: &State, original: ResourceId) -> bool {
    let record = state.replication(original);
    let Some(replication::Record::Promotable(record)) = record.as_deref() else { return false };
    record.active.iter().any(|node| record.step_for(*node).is_some())
}

fn next_due_matches_object_timers(after: &State) {
    let resources = after.config().resources.keys().filter_map(|id| after.resource_runtime(*id));
    let resource_timers = resources.flat_map(|runtime| runtime.pending_until.into_iter().chain(runtime.recovery.due()));
    let groups = || after.config().groups.keys().filter_map(|id| after.group_runtime(*id));
    let start_timers = groups().filter_map(|group| match group.starting?.stage {
        StartStage::Delayed(until) => Some(until),
        _ => None,
    });
    let wait_timers = groups().filter_map(|group| group.provider_wait.and_then(|wait| wait.until));
    let sets = after.config().group_sets.keys().filter_map(|id| after.group_set_readiness(*id)?.due());
    let runtime = after.to_image().runtime;
    let lease = runtime.lease.earlier.map(|earlier| earlier.until);
    let cluster_timers =
        [lease, runtime.startup.preferred_until, runtime.startup.level_until, runtime.next_hour, runtime.balance_at];
    let runtimes = after.config().nodes.keys().filter_map(|id| after.node_runtime(*id));
    let node_timers =
        runtimes.flat_map(|node| [node.hand_over_lease.map(|own| own.until), node.resiliency_due()]).flatten();
    let nodes = after.config().nodes.keys().filter_map(|node| after.quarantine_of(*node));
    let quarantine = nodes.filter_map(Quarantine::due);
    let leftover_timers = groups().filter_map(|group| group.leftover_wait.and_then(|leftovers| leftovers.until));
    let group_timers = start_timers
        .chain(wait_timers)
        .chain(leftover_timers)
        .chain(sets)
        .chain(after.update_due())
        .chain(after.config().resources.keys().filter_map(|id| after.resource_runtime(*id)?.restart_gate_due()))
        .chain(groups().filter_map(|group| group.leave_at));
    let due = resource_timers
        .chain(node_timers)
        .chain(quarantine)
        .chain(group_timers)
        .chain(cluster_timers.into_iter().flatten())
        .min();
    assert_eq!(after.next_due(), due, "the first timer is not that of an object");
}

/// Policies 11.1: a group starts only when its providers are ready or its wait has timed out.
fn groups_start_after_providers(before: &State, after: &State) {
    let config = after.config();
    let waits = config.cluster.group_dependency_timeout_s != Some(0);
    for group in config.groups.values().filter(|group| waits && !group.core) {
        let (Some(old), Some(new)) = (before.group_runtime(group.id), after.group_runtime(group.id)) else { continue };
        let still_waiting = |wait: ProviderWait| !wait.timed_out && wait.until.is_none_or(|until| until > after.time());
        if !new.started || old.started && old.owner == new.owner || !old.provider_wait.is_none_or(still_waiting) {
            continue;
        }
        // A queued move may start in the same entry that brings the provider online.
        let sequence = |state: &State, id| state.resource_runtime(id).map_or(0, |resource| resource.state_sequence);
        let in_between = |id| sequence(after, id) >= sequence(before, id) + 2;
        let online = |id: &GroupId| {
            [before, after].iter().any(|state| state.group_state(*id) == GroupState::Online)
                || config.groups.get(id).is_some_and(|group| group.resources.iter().copied().any(in_between))
        };
        assert!(
            group.depends_on.iter().all(|id| online(id) || config.is_template(*id)),
            "\"{}\" started before its groups",
            group.name
        );
        let own_set = config.set_of(group.id).and_then(|set| config.group_sets.get(&set));
        let global = own_set.is_some_and(|set| set.is_global);
        let globals = config.group_sets.values().filter(|set| set.is_global && !global).map(|set| set.id);
        let explicit = own_set.into_iter().flat_map(|set| set.depends_on.iter().copied()).chain(group.depends_on_set);
        for set in explicit.chain(globals) {
            let ready = |state: &State| state.group_set_readiness(set) == Some(Readiness::Yes);
            assert!(ready(before) || ready(after), "\"{}\" started before the set {set}", group.name);
        }
    }
}

/// Checks that typed objects, timers and indexes equal those derived from scratch. The cost is linear in the size of
/// the state.
pub(crate) fn check_derived(state: &State) {
    let again = State::from_image(state.to_image());
    assert!(again.as_ref() == Ok(state), "what is derived from the state differs from what was kept beside it");
}

/// Every resource whose desired state changed is reported as touched, because the agent inspects only those.
fn changed_resources_are_touched(old: &Assignments, new: &Assignments, outcome: &Outcome, after: &State) {
    for resource in after.config().resources.keys() {
        // An attempt keeps the `starts_elsewhere` of its start.
        let demand = |all: &Assignments| {
            all.get(resource).map(|(node, it)| (*node, Assignment { starts_elsewhere: false, ..*it }))
        };
        if demand(old) != demand(new) {
            assert!(outcome.touched.contains(resource), "{resource:?} changed and was not touched");
            let to_run = new.get(resource).is_some_and(|(_, wanted)| wanted.demand == Demand::Run);
            assert_eq!(after.start_spec(*resource).is_some(), to_run, "{resource:?} has no start or one too many");
        }
    }
}

/// Every numbered event has an entry in the catalogue.
fn events_are_in_the_catalogue(before: &State, after: &State) {
    for event in after.events_after(before.next_event() - 1, usize::MAX) {
        let number = event.text.id().number();
        let is_known = number == 0 || model::message::event_kind(number).is_some();
        assert!(is_known, "event {number} has no row in model/src/message/catalogue.rs: {}", event.text);
    }
}

fn refusals_leave_resources_unchanged(before: &Assignments, after: &Assignments, outcome: &Outcome, state: &State) {
    if let Some(Err(refusal)) = &outcome.reply {
        let last_event =
            || state.events_after(state.last_event().saturating_sub(1), 1).pop().map(|it| it.text.to_string());
        assert_eq!(before, after, "the refusal {:?} changed what runs: {:?}", refusal.message, last_event());
    }
}
