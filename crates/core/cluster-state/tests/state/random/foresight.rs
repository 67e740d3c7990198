//! What a plan predicts happens, if nothing else does.
//!
//! The hosts are simulated here a second time, without what `foresight` remembers of them: each step starts from the state alone.

use super::{Action, Run, action, group_shape};
use cluster_state::State;
use cluster_state::command::{LogCommand, ReportStatus};
use cluster_state::foresight::Step;
use cluster_state::outcome::Demand;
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

/// What one host says at one moment.
type Words = ((u64, NodeId), Vec<(ResourceId, ReportStatus)>);

/// The next that any host says, if each needs as long as the last time.
fn next_words(run: &Run) -> Option<Words> {
    let state = &run.world.state;
    let mut words: BTreeMap<(u64, NodeId), Vec<(ResourceId, ReportStatus)>> = BTreeMap::new();
    for id in state.config().resources.keys() {
        let (Some((node, wanted)), Some(facts)) = (state.wanted_for(*id), state.resource_runtime(*id)) else {
            continue;
        };
        let (status, took_ms) = match (wanted.demand, facts.state) {
            (Demand::Run, ResourceState::OnlinePending) => (ReportStatus::Online, facts.pace.start_ms),
            (Demand::Stop, _) => (ReportStatus::Offline, facts.pace.stop_ms),
            (Demand::Terminate, _) => (ReportStatus::Gone, None),
            _ => continue,
        };
        let at = facts.pace.pending_since.plus_ms(took_ms.unwrap_or(0).into());
        let at = facts.pending_until.map_or(at, |until| at.min(until)).0.max(run.world.now_ms);
        words.entry((at, node)).or_default().push((*id, status));
    }
    words.pop_first()
}

/// Until the moment at which the plan ends, where these ticks are still to come.
fn let_happen(run: &mut Run, end: ClusterTime, left: Option<ClusterTime>) {
    loop {
        let (words, due) = (next_words(run), run.world.state.next_due());
        match (words, due) {
            (Some(((at, _), said)), due) if due.is_none_or(|due| at <= due.0) => {
                if at > end.0 {
                    return;
                }
                run.world.now_ms = at;
                let reports = said.into_iter().filter_map(|(id, status)| run.world.report(id, status).ok());
                let together = reports.reduce(|mut all, next| {
                    all.reports.extend(next.reports);
                    all
                });
                run.world.apply(LogCommand::Reports(together.expect("somebody speaks")));
            }
            (_, Some(due)) if due < end || (due == end && left != Some(due)) => {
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
    fn what_is_foretold_happens(
        shapes in proptest::collection::vec(group_shape(), 1..4),
        actions in proptest::collection::vec(action(), 1..40),
        wish in action().prop_filter("a request", is_request),
    ) {
        let mut run = Run::new(&shapes);
        actions.iter().for_each(|action| run.act(action));
        let Some(LogCommand::Asked(command)) = run.command(&wish) else { return Ok(()) };
        let state = &run.world.state;
        let wall = WallTime(state.wall().0 + run.world.now_ms - state.time().0);
        let foretold = state.foresee(&[Step::Asked(command.clone())], wall);
        let reply = run.world.apply(command).reply.expect("a request is answered");
        let ahead = match foretold {
            Ok(ahead) => ahead,
            Err(refusal) => {
                prop_assert_eq!(reply.map_err(|refused| refused.code), Err(refusal.code));
                return Ok(());
            }
        };
        prop_assert_eq!(reply.map_err(|refused| refused.code), Ok(ahead.reply.clone()));
        if ahead.is_at_rest {
            let_happen(&mut run, ahead.state.time(), ahead.state.next_due());
            prop_assert_eq!(facts(&run.world.state), facts(&ahead.state));
        }
    }
}
