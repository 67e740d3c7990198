//! What the types of online resources say of them.

use super::command::value;
use super::words::Words;
use crate::world::World;
use cluster_state::command::{Description, MemberCommand};
use model::{Attempt, NodeId, property};

/// `describes RESOURCE [earlier-life] [attempt N] [code N] TEXT [PROPERTY VALUE ...]`
pub(crate) fn describes(world: &World, node: NodeId, words: &mut Words) -> Result<MemberCommand, String> {
    let resource = world.resource(&words.next("a resource")?)?;
    let incarnation = world.life(node, words.take("earlier-life"));
    let attempt = match words.behind("attempt")? {
        Some(number) => Attempt(number.parse().map_err(|_| "an attempt is a number")?),
        None => world.state.resource_runtime(resource).ok_or("the resource has no runtime part")?.attempt,
    };
    let code = words.behind("code")?.map_or(Ok(0), |code| code.parse()).map_err(|_| "a code is a number")?;
    let text = words.next("what is said")?;
    let of_type = &world.state.config().resources.get(&resource).ok_or("there is no such resource")?.type_name;
    let mut facts = Vec::new();
    while let Some(name) = words.optional() {
        let row = property::find(resource_types::private_properties(of_type), &name);
        facts.push((name, value(row, &words.next("a value")?)?));
    }
    let description = Description { resource, attempt, text, code, facts };
    Ok(MemberCommand::Described { node, incarnation, description })
}
