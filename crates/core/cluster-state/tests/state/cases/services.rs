//! What the services of nodes say of services of systemd, and of virtual machines.

use super::words::Words;
use crate::world::World;
use cluster_state::command::MemberCommand;
use model::{Attempt, NodeId};

/// `ran-beside [earlier-life] RESOURCE SERVICE`: the node has stopped a service that the cluster had not started there.
pub(crate) fn ran_beside(world: &World, node: NodeId, words: &mut Words) -> Result<MemberCommand, String> {
    let incarnation = world.life(node, words.take("earlier-life"));
    let resource = world.resource(&words.next("a resource")?)?;
    Ok(MemberCommand::RanBeside { node, incarnation, resource, service: words.next("a service")? })
}

/// `copied [earlier-life] RESOURCE [attempt N] [PROBLEM]`: the memory of a virtual machine is on the target of its move, or cannot get there.
pub(crate) fn memory_copied(world: &World, node: NodeId, words: &mut Words) -> Result<MemberCommand, String> {
    let incarnation = world.life(node, words.take("earlier-life"));
    let resource = world.resource(&words.next("a resource")?)?;
    let present = world.state.resource_runtime(resource).map(|facts| facts.attempt);
    let said = words.behind("attempt")?.map(|number| number.parse().map(Attempt)).transpose();
    let attempt = said.map_err(|_| "an attempt is a number")?.or(present).unwrap_or_default();
    let problem = words.optional().unwrap_or_default();
    Ok(MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem })
}
