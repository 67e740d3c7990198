//! Case syntax for shared volumes.

use super::tokenizer::Tokens;
use crate::case_error::CaseError;
use crate::world::World;
use cluster_state::command::MemberCommand;
use model::NodeId;

/// `lacks-volumes [earlier-life] [DISK WHY ...]`: all shared volumes that are unavailable on the node.
pub(crate) fn lacks(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let tokens = tokens.rest();
    let missing = tokens.chunks(2).map(|pair| match pair {
        [disk, why] => Ok((world.resource(disk)?, why.clone())),
        _ => Err(CaseError::new("a disk has a reason")),
    });
    Ok(MemberCommand::MissingVolumes { node, incarnation, missing: missing.collect::<Result<_, CaseError>>()? })
}
