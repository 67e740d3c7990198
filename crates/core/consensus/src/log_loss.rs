//! Proof from others that this voter's log is not all that it has acknowledged: its disk was emptied, or an older copy was put in its
//! place. Such a voter would elect a leader without what it has forgotten (Raft 5.2), so it takes part no more.

use std::fmt;

use model::VoterId;
use raft::prelude::MessageType;

use crate::io::Message;
use crate::validation::LocalState;

/// What others know, and this log does not.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogLoss {
    /// The leader has had this voter's word for entries up to `had`, and the log ends with `has`.
    Behind { leader: VoterId, acknowledged: u64, last_index: u64 },
    /// There is no log at all, and somebody counts this node among the voters, which it becomes only with a log.
    Forgotten { by: VoterId },
    /// This node is the only voter of its log, which does not know a member of the cluster.
    Outdated { member: VoterId },
    /// Quorum was forced, and the cluster goes on without this node.
    LeftBehind { by: VoterId },
}

/// Half a sentence about the log.
impl fmt::Display for LogLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LogLoss::Behind { leader, acknowledged, last_index } => {
                write!(
                    f,
                    "it ends with entry {last_index}, and node {} knows that it had entry {acknowledged}",
                    leader.node
                )
            }
            LogLoss::Forgotten { by } => write!(f, "it is empty, and node {} knows this one as a voter", by.node),
            LogLoss::Outdated { member } => {
                write!(f, "it is older than the cluster: node {}, which it does not know, is a member", member.node)
            }
            LogLoss::LeftBehind { by } => {
                write!(f, "quorum was forced, and the cluster goes on without this node, as node {} says", by.node)
            }
        }
    }
}

/// What an admitted message proves.
pub(crate) fn detect(kind: MessageType, message: &Message, local: &LocalState) -> Option<LogLoss> {
    let from = VoterId::from_u64(message.from);
    let lists_me_as_voter =
        || message.snapshot.as_ref().is_some_and(|it| it.voters.voters.contains(&VoterId::from_u64(local.me)));
    match kind {
        // It names no more than what this voter has acknowledged.
        MessageType::MsgHeartbeat if message.commit > local.last_index => {
            Some(LogLoss::Behind { leader: from, acknowledged: message.commit, last_index: local.last_index })
        }
        MessageType::MsgRequestVote | MessageType::MsgRequestPreVote if local.last_index == 0 => {
            Some(LogLoss::Forgotten { by: from })
        }
        // A new node gets its first one as a learner.
        MessageType::MsgSnapshot if local.last_index == 0 && lists_me_as_voter() => {
            Some(LogLoss::Forgotten { by: from })
        }
        _ => None,
    }
}
