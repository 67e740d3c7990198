//! Case syntax for node checks and hooks.

use super::tokenizer::Tokens;
use crate::case_error::CaseError;
use crate::world::World;
use cluster_state::command::{CheckResults, HookFailure, MemberCommand};
use model::NodeId;

/// `checks [earlier-life] [probed-now] [CHECK | CHECK=WHY-IT-FAILS ...]`.
pub(crate) fn results(world: &World, node: NodeId, tokens: &mut Tokens) -> MemberCommand {
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let probed_after = tokens.accept("probed-now").then(|| world.state.index());
    let results = tokens.rest().into_iter().map(|token| match token.split_once('=') {
        Some((check, why)) => (check.into(), Some(why.into())),
        None => (token, None),
    });
    MemberCommand::CheckResults(CheckResults { node, incarnation, results: results.collect(), probed_after })
}

/// `hook-failed GROUP ROLE WHY`.
pub(crate) fn hook_failure(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let [group, role, reason] = tokens.rest().try_into().map_err(|_| CaseError::new("a group, a role and a reason"))?;
    Ok(MemberCommand::HookFailed(HookFailure { node, group: world.group(&group)?, role, reason }))
}
