//! Reads the arguments of statements.

use super::Mistake;
use crate::Report;
use crate::keepalived::syntax::Statement;
use std::ops::RangeInclusive;

/// Keeps names, with what is appended to them, below YAML's limit for keys.
const NAME_BYTES_MAX: usize = 255;
/// IFNAMSIZ, without the NUL.
const INTERFACE_BYTES_MAX: usize = 15;

/// Returns the only argument.
pub(super) fn single<'a>(statement: &'a Statement, report: &mut Report) -> Result<&'a str, Mistake> {
    let first = statement.arguments.first().filter(|it| !it.trim().is_empty()).ok_or(Mistake::Missing("the value"))?;
    if statement.arguments.len() > 1 {
        report.approximate(&statement.construct, format!("the words after `{first}` are ignored"));
    }
    Ok(first)
}

pub(super) fn name(statement: &Statement, report: &mut Report) -> Result<String, Mistake> {
    if statement.arguments.is_empty() {
        return Err(Mistake::Missing("the name"));
    }
    let name = single(statement, report)?.trim();
    if name.len() > NAME_BYTES_MAX || name.contains(char::is_control) {
        return Err(Mistake::invalid(name, "a printable name of at most 255 bytes"));
    }
    Ok(name.to_owned())
}

pub(super) fn integer(text: &str, range: RangeInclusive<i32>) -> Result<i32, Mistake> {
    let number = text.parse().ok().filter(|number| range.contains(number));
    number.ok_or_else(|| Mistake::Number { found: text.to_owned(), min: *range.start(), max: *range.end() })
}

pub(super) fn count(statement: &Statement, report: &mut Report) -> Result<u64, Mistake> {
    let text = single(statement, report)?;
    text.parse().ok().ok_or_else(|| Mistake::invalid(text, "a whole number"))
}

/// Reads seconds, which may have a fraction, as milliseconds.
pub(super) fn milliseconds(statement: &Statement, report: &mut Report) -> Result<u64, Mistake> {
    let text = single(statement, report)?;
    let seconds = text.parse::<f64>().ok().filter(|seconds| seconds.is_finite() && *seconds >= 0.0);
    Ok((seconds.ok_or_else(|| Mistake::invalid(text, "a number of seconds"))? * 1000.0).round() as u64)
}

pub(super) fn interface(name: &str) -> Result<String, Mistake> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-.@+".contains(c);
    // Linux would accept a name such as INTERFACE, but it is a mark for sed.
    let is_mark = ["INTERFACE", "IFACE"].iter().any(|mark| name.contains(mark));
    if is_mark || !(1..=INTERFACE_BYTES_MAX).contains(&name.len()) || !name.chars().all(is_allowed) {
        return Err(Mistake::invalid(name, "the name of an interface"));
    }
    Ok(name.to_owned())
}
