//! The error for a resource whose properties cannot be used on this node.

use crate::Failure;
use crate::context::resource_limit::LimitError;
use crate::exec::command_line::CommandLineError;
use crate::exec::user_path::PathError;
use http::uri::InvalidUri;
use model::Win32Code;
use resource_schema::NameError;
use std::io;
use std::net::AddrParseError;
use std::path::PathBuf;

/// Error from reading the properties of a resource. Its text includes that of its source.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConfigError {
    /// A value breaks a rule of the type, and no other error lies behind that. Holds the explanation.
    #[error("{0}")]
    InvalidValue(String),
    #[error(transparent)]
    Name(#[from] NameError),
    #[error("{property} cannot be used: {source}")]
    CommandLine { property: &'static str, source: CommandLineError },
    #[error("Limits cannot be used: {0}")]
    Limits(#[from] LimitError),
    #[error("HealthCheck `{text}` is not a valid URL: {source}")]
    Url { text: String, source: InvalidUri },
    #[error("Addresses contains `{text}`, which is not an IP address")]
    Address { text: String, source: AddrParseError },
    /// Holds the name of the missing program.
    #[error("this node has no {0}")]
    NotInstalled(String),
    #[error("cannot create the directory {}: {source}", .path.display())]
    CreateDirectory { path: PathBuf, source: io::Error },
    #[error("Image cannot be read: {0}")]
    UnreadableImage(#[source] PathError),
    #[error(transparent)]
    Path(#[from] PathError),
}

impl ConfigError {
    pub(crate) fn invalid(explanation: impl Into<String>) -> ConfigError {
        ConfigError::InvalidValue(explanation.into())
    }
}

impl From<ConfigError> for Failure {
    fn from(error: ConfigError) -> Failure {
        Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, error.to_string())
    }
}
