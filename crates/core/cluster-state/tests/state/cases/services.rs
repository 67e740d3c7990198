//! Case syntax for node reports about systemd services and virtual machines.

use super::tokenizer::Tokens;
use crate::case_error::CaseError;
use crate::world::World;
use cluster_state::command::MemberCommand;
use model::{Attempt, NodeId};

/// `ran-beside [earlier-life] RESOURCE SERVICE`: the node stopped a service that the cluster had not started there.
pub(crate) fn ran_beside(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let resource = world.resource(&tokens.next("a resource")?)?;
    Ok(MemberCommand::RanOutsideCluster { node, incarnation, resource, service: tokens.next("a service")? })
}

/// `copied [earlier-life] RESOURCE [attempt N] [PROBLEM]`: a virtual machine's memory was copied to the target of its
/// move, or could not be.
pub(crate) fn memory_copied(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let resource = world.resource(&tokens.next("a resource")?)?;
    let current = world.state.resource_runtime(resource).map(|runtime| runtime.attempt);
    let explicit = tokens.value_after("attempt")?.map(|number| number.parse().map(Attempt)).transpose();
    let attempt = explicit.map_err(|_| "an attempt is a number")?.or(current).unwrap_or_default();
    let problem = tokens.try_next().unwrap_or_default();
    Ok(MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem })
}

/// `switches-over RESOURCE`: the last step of a migration begins.
pub(crate) fn switching_over(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let resource = world.resource(&tokens.next("a resource")?)?;
    let attempt = world.state.resource_runtime(resource).map(|runtime| runtime.attempt).unwrap_or_default();
    Ok(MemberCommand::SwitchingOver { node, incarnation: world.incarnation(node, false), resource, attempt })
}
