//! The error type of the runner of the policy cases.

use std::fmt;

/// Describes why a case or one of its steps cannot be run.
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct CaseError(pub(crate) String);

impl CaseError {
    pub(crate) fn new(cause: impl fmt::Display) -> CaseError {
        CaseError(cause.to_string())
    }
}

impl From<&str> for CaseError {
    fn from(message: &str) -> CaseError {
        CaseError::new(message)
    }
}

impl fmt::Display for CaseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for CaseError {}
