//! [`ValueError`], the error of the parsers for argument values.

use crate::input::nagios_range::ParseRangeError;
use std::net::AddrParseError;
use std::num::ParseIntError;

/// Reason why the value of an argument is invalid. clap prints it after the name of the argument.
#[derive(thiserror::Error, PartialEq, Eq, Debug)]
pub(crate) enum ValueError {
    #[error("the value must not be empty")]
    Empty,
    #[error("the path must be absolute")]
    RelativePath,
    #[error("{text:?} is not an IP address such as 10.0.0.80")]
    Address { text: String, source: AddrParseError },
    #[error("the prefix length after the / must be 1 to {max}")]
    PrefixLength { max: u8 },
    #[error("{text:?} is not a duration such as 30s, 500ms or 5m")]
    Duration { text: String, source: ParseIntError },
    #[error("{0:?} is not a time unit; use ms, s, m, h or d")]
    TimeUnit(String),
    #[error("the property name before the = is missing")]
    MissingPropertyName,
    #[error("expected NAME=VALUE on a single line")]
    AgentOption,
    #[error("expected a change number or `last`")]
    Change,
    #[error("{0:?} is not MEASURE=RANGE")]
    Threshold(String),
    #[error(transparent)]
    Range(#[from] ParseRangeError),
    /// Holds the message from parsing a [`client::Choice`].
    #[error("{0}")]
    EventKeyword(String),
    #[error("there is no event number {0}; `quorate events -o json` shows the number of each event")]
    EventNumber(u32),
}
