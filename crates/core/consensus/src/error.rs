//! Error types of this crate, one per operation.

use std::fmt;

use model::VoterId;

/// Error from starting a voter with an invalid configuration or stored log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ConsensusError {
    /// The settings are inconsistent; the text says which.
    Config(String),
    /// The stored log is invalid: it has a gap, a commit index beyond its end, or an unreadable voter change.
    Stored(String),
}

impl fmt::Display for ConsensusError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ConsensusError::Config(reason) => write!(f, "The settings of the replicated log are invalid: {reason}."),
            ConsensusError::Stored(reason) => write!(f, "The stored log cannot be used: {reason}."),
        }
    }
}

impl std::error::Error for ConsensusError {}

/// Error from proposing on a node that is not the leader. Retry on `leader` if there is one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NotLeader {
    pub leader: Option<VoterId>,
}

impl fmt::Display for NotLeader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.leader {
            Some(leader) => write!(f, "This node is not the leader; node {} is.", leader.node),
            None => f.write_str("There is no leader."),
        }
    }
}

impl std::error::Error for NotLeader {}

/// Reason why a voter change was not proposed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ChangeRefused {
    NotLeader(NotLeader),
    /// Another change, or an entry of an earlier term that may be one, is not yet applied. Retry later.
    Pending,
    /// The configuration already matches the change.
    NothingToChange,
    /// No voter would be left.
    LastVoter,
    /// The change would remove the leader's own vote. It must transfer its leadership first.
    Leading,
}

impl fmt::Display for ChangeRefused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ChangeRefused::NotLeader(refused) => fmt::Display::fmt(refused, f),
            ChangeRefused::Pending => f.write_str("Another change of the voters is in progress."),
            ChangeRefused::NothingToChange => f.write_str("The voters already match the requested change."),
            ChangeRefused::Leading => f.write_str("The leader cannot be removed; hand over the leadership first."),
            ChangeRefused::LastVoter => f.write_str("The last voter cannot be removed."),
        }
    }
}

impl std::error::Error for ChangeRefused {}
