//! Case syntax for registry commands and batches.

use super::command::{Parsed, bytes, value};
use super::tokenizer::{Tokens, steps};
use crate::case_error::CaseError;
use cluster_state::command::{BatchStep, Command, RegistryCommand};

/// `reg create|delete|delete-tree PATH`, `reg set PATH NAME VALUE`, `reg unset|unset-existing PATH NAME`,
/// `reg secure PATH HEX|none [parts N]`
pub(crate) fn parse(tokens: &mut Tokens) -> Parsed {
    let what = tokens.next("what to do with the registry")?;
    let path = tokens.next("a path")?;
    let command = match what.as_str() {
        "create" => RegistryCommand::CreateKey { path },
        "delete" => RegistryCommand::DeleteKey { path, tree: false },
        "delete-tree" => RegistryCommand::DeleteKey { path, tree: true },
        "set" => {
            let name = tokens.next("a name")?;
            RegistryCommand::SetValue { path, name, value: value(None, &tokens.next("a value")?)? }
        }
        "unset" => RegistryCommand::DeleteValue { path, name: tokens.next("a name")?, must_exist: false },
        "unset-existing" => RegistryCommand::DeleteValue { path, name: tokens.next("a name")?, must_exist: true },
        "secure" => {
            let text = tokens.next("a descriptor")?;
            let descriptor = if text == "none" { None } else { Some(bytes(&text)?.into()) };
            let parts =
                tokens.value_after("parts")?.map_or(Ok(15), |text| text.parse()).map_err(|_| "parts is a number")?;
            RegistryCommand::SetSecurity { path, descriptor, parts }
        }
        other => return Err(CaseError(format!("the registry does not {other:?}"))),
    };
    Ok(Command::Registry(command))
}

/// `batch ROOT STEP, STEP, ...` with the steps `create KEY`, `delete KEY`, `set NAME VALUE`, `unset NAME`, `if NAME
/// exists|missing`, `if NAME =|!=|>|< VALUE`, `if-key KEY exists|missing`
pub(crate) fn batch(tokens: &mut Tokens) -> Parsed {
    let root = tokens.next("a root")?;
    let steps = steps(tokens.rest()).into_iter().map(batch_step).collect::<Result<_, _>>()?;
    Ok(Command::Registry(RegistryCommand::Batch { root, steps }))
}

fn batch_step(mut tokens: Tokens) -> Parsed<BatchStep> {
    let what = tokens.next("a step")?;
    let name = tokens.next("a name")?;
    let step = match what.as_str() {
        "create" => BatchStep::CreateKey { path: name },
        "delete" => BatchStep::DeleteKey { path: name },
        "set" => BatchStep::SetValue { name, value: value(None, &tokens.next("a value")?)? },
        "unset" => BatchStep::DeleteValue { name },
        "if-key" if tokens.accept("exists") => BatchStep::KeyExists { path: name },
        "if-key" if tokens.accept("missing") => BatchStep::KeyNotExists { path: name },
        "if" if tokens.accept("exists") => BatchStep::ValueExists { name },
        "if" if tokens.accept("missing") => BatchStep::ValueNotExists { name },
        "if" => {
            let relation = tokens.next("a relation")?;
            let value = value(None, &tokens.next("a value")?)?;
            match relation.as_str() {
                "=" => BatchStep::ValueEquals { name, value },
                "!=" => BatchStep::ValueNotEquals { name, value },
                ">" => BatchStep::ValueGreater { name, value },
                "<" => BatchStep::ValueLess { name, value },
                other => return Err(CaseError(format!("no relation is written {other:?}"))),
            }
        }
        other => return Err(CaseError(format!("a batch does not {other:?}"))),
    };
    tokens.expect_end()?;
    Ok(step)
}
