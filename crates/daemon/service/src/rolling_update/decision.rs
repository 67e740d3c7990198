//! Decides, from the cluster's state alone, how the check, the drain and the resumption of a node continue.

use crate::runtime::published_state::PublishedState;
use api::rolling_update::{UpdateRun, UpdateStep};
use cluster_state::State;
use cluster_state::command::{Command, NodeCommand};
use cluster_state::plan::PlanStep;
use cluster_state::runtime::DrainStatus;
use model::flags::{DrainFlags, ResumeFailback};
use model::{GroupId, GroupState, NodeId, NodeState};
use std::time::Duration;

/// Time that the previous node gets to regain its vote, and to pass its node checks.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) enum Decision {
    Wait,
    Execute(NodeCommand),
    Advance,
    /// The step has failed, and may be repeated.
    Retry(String),
    Fail(String),
}

pub(super) fn running_groups(state: &State, node: NodeId) -> Vec<String> {
    let runs_here =
        |id: &&GroupId| state.group_runtime(**id).is_some_and(|group| group.owner == node && is_running(group.state));
    state.config().groups.keys().filter(runs_here).map(ToString::to_string).collect()
}

fn is_running(state: GroupState) -> bool {
    matches!(state, GroupState::Online | GroupState::PartialOnline)
}

fn drain_command(node: NodeId) -> NodeCommand {
    NodeCommand::Drain {
        node: node.to_string(),
        target: None,
        flags: DrainFlags::REMAIN_ON_PAUSED_NODE_ON_MOVE_ERROR.bits(),
    }
}

pub(super) fn decide(published: &PublishedState, me: NodeId, run: &UpdateRun, elapsed: Duration) -> Decision {
    let state = &published.state;
    let drain = state.node_runtime(me).and_then(|node| node.drain.as_ref()).map(|drain| drain.status);
    match (run.step, drain) {
        (UpdateStep::Check, _) => check(published, me, run, elapsed),
        (UpdateStep::Drain, None) => Decision::Execute(drain_command(me)),
        (UpdateStep::Drain, Some(DrainStatus::InProgress)) => Decision::Wait,
        (UpdateStep::Drain, Some(DrainStatus::Failed)) => Decision::Fail("not all of its groups could leave it".into()),
        (UpdateStep::Resume, _) if state.config().nodes[&me].paused => {
            Decision::Execute(NodeCommand::Resume { node: me.to_string(), failback: ResumeFailback::Immediate as u32 })
        }
        _ => await_groups(state, run),
    }
}

/// Checks that the cluster and every group can do without the node.
fn check(published: &PublishedState, me: NodeId, run: &UpdateRun, elapsed: Duration) -> Decision {
    let state = &published.state;
    if let Some(why) = missing_node(state) {
        return Decision::Fail(why);
    }
    let may_recover = elapsed < RECOVERY_TIMEOUT && !run.done.is_empty();
    if !run.reboot.is_empty() && !published.has_quorum_without(&[me].into()) {
        let why = "the cluster would have no quorum without it; two nodes need a witness";
        return if may_recover { Decision::Wait } else { Decision::Fail(why.into()) };
    }
    if state.replicated_resources().any(|id| state.has_joining_replica(id)) {
        return Decision::Wait;
    }
    if state.config().groups.keys().any(|id| state.group_state(*id) == GroupState::Pending) {
        return Decision::Wait;
    }
    let after = match state.dry_run(&[PlanStep::Client(Command::Node(drain_command(me)))], state.wall()) {
        Ok(plan) => plan.state,
        Err(refusal) => return Decision::Fail(refusal.message),
    };
    let runs_elsewhere = |id| after.group_runtime(id).is_some_and(|group| group.owner != me && is_running(group.state));
    match state.config().groups.values().find(|group| {
        !state.config().is_copy(group.id) && is_running(state.group_state(group.id)) && !runs_elsewhere(group.id)
    }) {
        Some(_) if may_recover => Decision::Wait,
        Some(group) => Decision::Fail(format!("group {} could not run without it", group.name)),
        None => Decision::Advance,
    }
}

pub(super) fn missing_node(state: &State) -> Option<String> {
    let is_up = |id| state.node_runtime(id).is_some_and(|node| matches!(node.state, NodeState::Up | NodeState::Paused));
    state.config().nodes.values().find(|node| !is_up(node.id)).map(|node| format!("node {} is down", node.name))
}

/// Waits until the node's groups run, except for those that an administrator has stopped or deleted meanwhile.
fn await_groups(state: &State, run: &UpdateRun) -> Decision {
    let groups = run.groups.iter().filter_map(|id| state.config().groups.get(&id.parse::<GroupId>().ok()?));
    let mut decision = Decision::Advance;
    for group in groups.filter(|group| !state.is_on_standby(group.id)) {
        let has_failed =
            |id: &_| state.resource_runtime(*id).is_some_and(|it| it.state == model::ResourceState::Failed);
        if group.resources.iter().any(has_failed) {
            let cause = state.group_cause(group.id, &state.group_causes(Some(group.id)));
            return Decision::Fail(format!("group {} does not run: {}", group.name, cause.trim_end_matches('.')));
        }
        let now = state.group_state(group.id);
        if now == GroupState::Pending || now == GroupState::Offline && group.persistent_online {
            decision = Decision::Wait;
        }
    }
    decision
}
