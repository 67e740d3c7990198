//! The error for an invalid name of an agent, a share or a service.

use crate::types::file_share::SHARE_NAME_FORBIDDEN;
use model::name::shorten;

/// Error from validating a name that a resource type is given.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum NameError {
    /// Holds the name of the property.
    #[error("{0} is not set")]
    NotSet(&'static str),
    #[error("{name:?} is not a valid agent name: {reason}")]
    InvalidAgent { name: String, reason: &'static str },
    #[error(
        "ShareName `{0}` is not a valid share name: it may have at most 80 characters, and none of {SHARE_NAME_FORBIDDEN}"
    )]
    InvalidShare(String),
    #[error("ShareName `{0}` is reserved by Samba")]
    ReservedShare(String),
    #[error("{0} has to run on every node, so it cannot be a resource")]
    EssentialService(String),
    #[error("\"{}\" is not a program of fence-agents: their names begin with fence_", shorten(.0))]
    NotFenceAgent(String),
    #[error("{0} does not prove that a machine is off")]
    NotPowerAgent(String),
}
