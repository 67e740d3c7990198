//! Mistakes in statements, and the loop that reports them and goes on with the next statement.

use super::keywords;
use crate::keepalived::syntax::{Statement, takes_command};
use crate::{Report, placeholder};

#[derive(Debug, thiserror::Error)]
pub(super) enum Mistake {
    #[error("unexpanded template variable {0}; import the file as it is on the node")]
    Placeholder(String),
    #[error("it has characters in an unknown encoding; save the file as UTF-8")]
    Encoding,
    #[error("{0} is missing")]
    Missing(&'static str),
    #[error("`{found}` is not {expected}: a mistake, or a template variable")]
    Invalid { found: String, expected: &'static str },
    #[error("`{found}` is not a number from {min} to {max}: a mistake, or a template variable")]
    Number { found: String, min: i32, max: i32 },
    #[error("the option `{0}` is unknown or has no equivalent")]
    Option(String),
    #[error("keepalived takes `{0}` for the user of the script; put one command and its arguments in quotes")]
    UnquotedArguments(String),
    #[error("no client can reach a network, broadcast, multicast or loopback address")]
    NotUnicast,
    #[error("it takes no block: a misplaced brace, or a template variable")]
    UnexpectedBlock,
}

impl Mistake {
    pub(super) fn invalid(found: &str, expected: &'static str) -> Mistake {
        Mistake::Invalid { found: found.to_owned(), expected }
    }
}

/// Calls `read` for each statement in the block of `parent`.
pub(super) fn read_block(
    parent: &Statement,
    report: &mut Report,
    read: impl FnMut(&Statement, &mut Report) -> Result<(), Mistake>,
) -> Result<(), Mistake> {
    read_each(parent.block.as_ref().ok_or(Mistake::Missing("the block in braces"))?, report, read);
    Ok(())
}

/// Calls `read` for each item of a list, such as `virtual_ipaddress`.
pub(super) fn read_list(
    list: &Statement,
    report: &mut Report,
    mut read: impl FnMut(&Statement, &mut Report) -> Result<(), Mistake>,
) -> Result<(), Mistake> {
    read_block(list, report, |item, report| match item.block {
        Some(_) => Err(Mistake::UnexpectedBlock),
        None => read(item, report),
    })?;
    report.exact(&list.construct, "judged item by item");
    list.arguments.first().map_or(Ok(()), |extra| Err(Mistake::Option(extra.clone())))
}

pub(super) fn read_each(
    statements: &[Statement],
    report: &mut Report,
    mut read: impl FnMut(&Statement, &mut Report) -> Result<(), Mistake>,
) {
    for statement in statements {
        if statement.block.is_some() && keywords::is_setting(&statement.keyword) {
            let inner = statement.children().first().map_or("", |child| &child.keyword);
            let text = format!("{} {{{inner}}}", statement.construct.text);
            report.refuse(&statement.construct.location.construct(&text), Mistake::UnexpectedBlock.to_string());
            continue;
        }
        let is_legible = keywords::is_left_out(&statement.keyword)
            || report.ok_or_refuse(&statement.construct, check_legible(statement)).is_some();
        // A block is read even so, to name all of its template variables at once.
        if is_legible || statement.block.is_some() {
            let result = read(statement, report);
            report.ok_or_refuse(&statement.construct, result);
        }
    }
}

fn check_legible(statement: &Statement) -> Result<(), Mistake> {
    let text = &statement.construct.text;
    let found =
        if takes_command(&statement.keyword) { placeholder::find_in_command(text) } else { placeholder::find(text) };
    if !found.is_empty() {
        return Err(Mistake::Placeholder(found.join(", ")));
    }
    if text.contains(char::REPLACEMENT_CHARACTER) { Err(Mistake::Encoding) } else { Ok(()) }
}
