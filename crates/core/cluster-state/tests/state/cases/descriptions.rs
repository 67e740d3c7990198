//! Case syntax for the descriptions that resource types report for online resources.

use super::command::value;
use super::tokenizer::Tokens;
use crate::case_error::CaseError;
use crate::world::World;
use cluster_state::command::{Description, MemberCommand};
use model::{Attempt, NodeId, property};

/// `describes RESOURCE [earlier-life] [attempt N] [code N] TEXT [PROPERTY VALUE ...]`
pub(crate) fn describes(world: &World, node: NodeId, tokens: &mut Tokens) -> Result<MemberCommand, CaseError> {
    let resource = world.resource(&tokens.next("a resource")?)?;
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let attempt = match tokens.value_after("attempt")? {
        Some(number) => Attempt(number.parse().map_err(|_| "an attempt is a number")?),
        None => world.state.resource_runtime(resource).ok_or("the resource has no runtime part")?.attempt,
    };
    let code = tokens.value_after("code")?.map_or(Ok(0), |code| code.parse()).map_err(|_| "a code is a number")?;
    let text = tokens.next("what is said")?;
    let of_type = &world.state.config().resources.get(&resource).ok_or("there is no such resource")?.type_name;
    let mut properties = Vec::new();
    while let Some(name) = tokens.try_next() {
        let row = property::find(resource_schema::private_properties(of_type), &name);
        properties.push((name, value(row, &tokens.next("a value")?)?));
    }
    let description = Description { resource, attempt, text, code, properties };
    Ok(MemberCommand::Described { node, incarnation, description })
}
