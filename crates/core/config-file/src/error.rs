//! Errors in a configuration file, with their positions.

use std::fmt;

/// A position in a file. Lines and columns start at 1.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Position {
    pub line: usize,
    pub column: usize,
}

/// Error that prevents a file from being applied.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConfigFileError {
    pub position: Position,
    /// One sentence, without a final period.
    pub message: String,
}

impl ConfigFileError {
    pub(crate) fn new(position: Position, message: impl Into<String>) -> ConfigFileError {
        ConfigFileError { position, message: message.into() }
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}, column {}", self.line, self.column)
    }
}

impl fmt::Display for ConfigFileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.position, self.message)
    }
}

impl std::error::Error for ConfigFileError {}
