//! The syntax of keepalived.conf: from files to a tree of statements.

mod budget;
mod include;
mod lexer;
mod parser;
mod preprocessor;
mod repetition;

pub(super) use budget::Budget;
pub(super) use parser::{Statement, is_among, parse};
pub(super) use preprocessor::{Conditions, Preprocessor};

/// Returns whether the argument of `keyword` is a command line.
pub(super) fn takes_command(keyword: &str) -> bool {
    keyword == "script" || keyword.starts_with("notify")
}
