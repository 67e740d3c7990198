//! Case syntax for shared volumes.

use super::tokenizer::Tokens;
use crate::world::World;
use cluster_state::command::MemberCommand;
use model::NodeId;

/// `lacks-volumes [earlier-life] [DISK WHY ...]`: all shared volumes that are unavailable on the node.
pub(crate) fn lacks(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, String> {
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let tokens = tokens.rest();
    let missing = tokens.chunks(2).map(|pair| match pair {
        [disk, why] => Ok((world.resource(disk)?, why.clone())),
        _ => Err("a disk has a reason".to_owned()),
    });
    Ok(MemberCommand::MissingVolumes { node, incarnation, missing: missing.collect::<Result<_, String>>()? })
}
