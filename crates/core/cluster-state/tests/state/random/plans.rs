//! Checks that a plan's prediction comes true if nothing else happens.
//!
//! The hosts are simulated independently of the planner and without its cached data: each step starts from the state
//! alone.

use super::{Action, Run, action, group_shape};
use cluster_state::State;
use cluster_state::command::{LogCommand, ReportStatus};
use cluster_state::outcome::Demand;
use cluster_state::plan::PlanStep;
use model::{Attempt, ClusterTime, Epoch, GroupId, GroupState, NodeId, ResourceId, ResourceState, WallTime};
use proptest::prelude::*;
use std::collections::BTreeMap;

fn is_request(action: &Action) -> bool {
    matches!(
        action,
        Action::OnlineGroup(..)
            | Action::OfflineGroup(_)
            | Action::MoveGroup(..)
            | Action::OnlineResource(..)
            | Action::OfflineResource(..)
            | Action::RestartResource(_)
            | Action::DeleteGroup(_)
            | Action::Pause(_)
            | Action::Resume(..)
            | Action::Drain(..)
    )
}

/// The reports of one host at one time.
type ReportBatch = ((u64, NodeId), Vec<(ResourceId, ReportStatus)>);

/// Returns the earliest pending reports, assuming that each operation takes as long as it did last time.
fn next_report_batch(run: &Run) -> Option<ReportBatch> {
    let state = &run.world.state;
    let mut batches: BTreeMap<(u64, NodeId), Vec<(ResourceId, ReportStatus)>> = BTreeMap::new();
    for id in state.config().resources.keys() {
        let (Some((node, wanted)), Some(runtime)) = (state.assignment_for(*id), state.resource_runtime(*id)) else {
            continue;
        };
        let (status, took_ms) = match (wanted.demand, runtime.state) {
            (Demand::Run, ResourceState::OnlinePending) => (ReportStatus::Online, runtime.durations.start_ms),
            (Demand::Stop, _) => (ReportStatus::Offline, runtime.durations.stop_ms),
            (Demand::Terminate, _) => (ReportStatus::Gone, None),
            _ => continue,
        };
        let at = runtime.durations.pending_since.plus_ms(took_ms.unwrap_or(0).into());
        let at = runtime.pending_until.map_or(at, |until| at.min(until)).0.max(run.world.now_ms);
        batches.entry((at, node)).or_default().push((*id, status));
    }
    batches.pop_first()
}

/// Runs the cluster until `end`, the time at which the plan ends. `pending_tick` is the tick that the plan has not
/// applied yet.
fn run_until(run: &mut Run, end: ClusterTime, pending_tick: Option<ClusterTime>) {
    loop {
        let (batch, due) = (next_report_batch(run), run.world.state.next_due());
        match (batch, due) {
            (Some(((at, _), statuses)), due) if due.is_none_or(|due| at <= due.0) => {
                if at > end.0 {
                    return;
                }
                run.world.now_ms = at;
                let reports = statuses.into_iter().filter_map(|(id, status)| run.world.report(id, status).ok());
                let merged = reports.reduce(|mut all, next| {
                    all.reports.extend(next.reports);
                    all
                });
                run.world.apply(LogCommand::Reports(merged.expect("somebody speaks")));
            }
            (_, Some(due)) if due < end || (due == end && pending_tick != Some(due)) => {
                run.world.now_ms = run.world.now_ms.max(due.0);
                run.world.apply(LogCommand::Tick);
            }
            _ => return,
        }
    }
}

type Groups = BTreeMap<GroupId, (NodeId, Epoch, GroupState)>;
type Resources = BTreeMap<ResourceId, (ResourceState, Attempt)>;

fn facts(state: &State) -> (Groups, Resources) {
    let group = |id: &GroupId| {
        let facts = state.group_runtime(*id)?;
        Some((*id, (facts.owner, facts.epoch, state.group_state(*id))))
    };
    let resource = |id: &ResourceId| {
        let facts = state.resource_runtime(*id)?;
        Some((*id, (facts.state, facts.attempt)))
    };
    let config = state.config();
    (config.groups.keys().filter_map(group).collect(), config.resources.keys().filter_map(resource).collect())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1_000, ..ProptestConfig::default() })]

    #[test]
    fn plan_matches_actual_outcome(
        shapes in proptest::collection::vec(group_shape(), 1..4),
        actions in proptest::collection::vec(action(), 1..40),
        wish in action().prop_filter("a request", is_request),
    ) {
        let mut run = Run::new(&shapes);
        actions.iter().for_each(|action| run.act(action));
        let Some(LogCommand::Client(command)) = run.command(&wish) else { return Ok(()) };
        let state = &run.world.state;
        let wall = WallTime(state.wall().0 + run.world.now_ms - state.time().0);
        let foretold = state.dry_run(&[PlanStep::Client(command.clone())], wall);
        let reply = run.world.apply(command).reply.expect("a request is answered");
        let ahead = match foretold {
            Ok(ahead) => ahead,
            Err(refusal) => {
                prop_assert_eq!(reply.map_err(|refused| refused.code), Err(refusal.code));
                return Ok(());
            }
        };
        prop_assert_eq!(reply.map_err(|refused| refused.code), Ok(ahead.reply.clone()));
        if ahead.is_stable {
            run_until(&mut run, ahead.state.time(), ahead.state.next_due());
            prop_assert_eq!(facts(&run.world.state), facts(&ahead.state));
        }
    }
}
