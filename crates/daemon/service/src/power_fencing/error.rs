//! Errors of power fencing.

use super::AGENT_TIMEOUT;
use model::Refusal;
use os::ProgramError;
use std::process::ExitStatus;

/// Why a machine's power could not be queried or switched off.
#[derive(Debug, thiserror::Error)]
pub(super) enum FenceError {
    #[error(transparent)]
    InvalidAgent(Box<dyn std::error::Error + Send + Sync>),
    #[error("its options cannot be read: {}", .0.message)]
    Options(#[source] Refusal),
    #[error(transparent)]
    Run(#[from] ProgramError),
    #[error("{program} {action} failed ({status}): {reason}")]
    Failed { program: String, action: &'static str, status: ExitStatus, reason: String },
    #[error("the agent took longer than {} s", AGENT_TIMEOUT.as_secs())]
    TimedOut,
    #[error("the agent says that the machine is still on")]
    StillOn,
    #[error("the agent says that the machine is off, but the node answers: the options name another machine")]
    WrongMachine,
    #[error("the agent says that the machine is off already, and has never called it on: the options may name another")]
    NeverOn,
    #[error("{0} is not known to switch a machine off, and has not been tested")]
    Untested(String),
    #[error("the node was not back within {} s", AGENT_TIMEOUT.as_secs())]
    NotBack,
    #[error("the node is back, and its machine has been running all the time")]
    NotRebooted,
}
