//! Case syntax for rolling updates.

use super::tokenizer::Tokens;
use crate::case_error::CaseError;
use crate::world::World;
use api::rolling_update::{KEY, UpdateRun};
use cluster_state::command::{Command, MemberCommand, StepOutcome, UpdateStepReport};
use model::NodeId;

/// `update cancel`, or `update NODE ...` with one retry and a step timeout of 100 s
pub(crate) fn request(world: &World, tokens: &mut Tokens) -> Command {
    let last = UpdateRun::read(|name| world.state.hive().value(KEY, name).cloned()).unwrap_or_default();
    let mut run = UpdateRun::default();
    if tokens.accept("cancel") {
        run = last;
        run.error = "cancelled".into();
    } else {
        run.revision = last.revision;
        run.command = "apt-get upgrade".into();
        run.retries = 1;
        run.step_timeout_ms = 100_000;
        run.pending = std::iter::from_fn(|| tokens.try_next()).collect();
    }
    run.store_command()
}

/// `update-step [late] done|retry|failed`
pub(crate) fn step_report(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let revision = world.state.active_update().map_or(0, |run| run.revision - u64::from(tokens.accept("late")));
    let outcome = match tokens.next("an outcome")?.as_str() {
        "done" => StepOutcome::Succeeded,
        "retry" => StepOutcome::Retryable("exit status 1".into()),
        why => StepOutcome::Failed(why.into()),
    };
    Ok(MemberCommand::UpdateStep(UpdateStepReport {
        node,
        incarnation: world.incarnation(node, false),
        revision,
        outcome,
    }))
}
