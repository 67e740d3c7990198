//! Detects from peer messages that this voter's log lacks entries it has acknowledged, because its disk was wiped or
//! restored from an older copy. Such a voter could elect a leader that lacks those entries (Raft 5.2), so it stops
//! participating, unless it knows that it was restored (`restored`).

use std::fmt;

use model::VoterId;
use raft::prelude::MessageType;

use crate::io::Message;
use crate::validation::LocalState;

/// Evidence from another node that this log is incomplete or outdated.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogLoss {
    /// This voter acknowledged entries up to `acknowledged` to the leader, but its log ends at `last_index`.
    Behind { leader: VoterId, acknowledged: u64, last_index: u64 },
    /// The log is empty, yet another node counts this one as a voter, and a node only becomes a voter once it has a
    /// log.
    Forgotten { by: VoterId },
    /// This node is the only voter in its log, and the log does not know a member of the cluster.
    Outdated { member: VoterId },
    /// Quorum was forced, and the cluster continues without this node.
    LeftBehind { by: VoterId },
    /// Quorum was forced on this node, although the cluster had not lost it.
    MajorityRuns { member: VoterId },
}

impl LogLoss {
    /// Returns whether the log is only shorter than it was, so that a leader can bring it up to date.
    pub fn leaves_older_copy(self) -> bool {
        // Every founder begins with entry 1.
        matches!(self, LogLoss::Behind { last_index: 2.., .. })
    }
}

/// Formats the loss as a clause about the log, for use in a longer sentence.
impl fmt::Display for LogLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LogLoss::Behind { leader, acknowledged, last_index } => {
                write!(
                    f,
                    "it ends at entry {last_index}, but node {} knows that it had entry {acknowledged}",
                    leader.node
                )
            }
            LogLoss::Forgotten { by } => write!(f, "it is empty, and node {} knows this one as a voter", by.node),
            LogLoss::Outdated { member } => {
                write!(f, "it is older than the cluster: it does not know node {}, which is a member", member.node)
            }
            LogLoss::MajorityRuns { member } => {
                write!(f, "quorum was forced on this node, but node {} runs in the cluster's majority", member.node)
            }
            LogLoss::LeftBehind { by } => {
                write!(f, "quorum was forced, and the cluster goes on without this node, as node {} says", by.node)
            }
        }
    }
}

/// Returns the loss that a validated message proves, if any.
pub(crate) fn detect(kind: MessageType, message: &Message, local: &LocalState) -> Option<LogLoss> {
    let from = VoterId::from_u64(message.from);
    let lists_me_as_voter =
        || message.snapshot.as_ref().is_some_and(|it| it.voters.voters.contains(&VoterId::from_u64(local.me)));
    match kind {
        // A heartbeat's commit index never exceeds what this voter has acknowledged.
        MessageType::MsgHeartbeat if message.commit > local.last_index => {
            Some(LogLoss::Behind { leader: from, acknowledged: message.commit, last_index: local.last_index })
        }
        MessageType::MsgRequestVote | MessageType::MsgRequestPreVote if local.last_index == 0 => {
            Some(LogLoss::Forgotten { by: from })
        }
        // A new node receives its first snapshot as a learner.
        MessageType::MsgSnapshot if local.last_index == 0 && lists_me_as_voter() => {
            Some(LogLoss::Forgotten { by: from })
        }
        _ => None,
    }
}
