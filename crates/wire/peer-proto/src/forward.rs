//! Replies to requests that a node forwards to the leader.

use crate::peer;
use model::{Refusal, VoterId};
use proto::DecodeError;
use proto::answer::{Reply, answer_from_wire, answer_to_wire};
use proto::error::required;

/// Outcome of a forwarded command.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Forwarded {
    Answered(Result<Reply, Refusal>),
    /// The receiving node is not the leader. Contains the leader, if it knows one.
    NotLeader(Option<VoterId>),
    /// The outcome is unknown. Retry with the same request id.
    Retry,
}

pub fn forwarded_to_wire(forwarded: &Forwarded) -> peer::ForwardReply {
    use peer::forward_reply::Reply as Wire;
    let reply = match forwarded {
        Forwarded::Answered(answer) => Wire::Answer(answer_to_wire(answer)),
        Forwarded::NotLeader(leader) => Wire::NotLeader(peer::NotLeader { leader: leader.map(|voter| voter.as_u64()) }),
        Forwarded::Retry => Wire::Retry(peer::Empty {}),
    };
    peer::ForwardReply { reply: Some(reply) }
}

pub fn forwarded_from_wire(reply: peer::ForwardReply) -> Result<Forwarded, DecodeError> {
    use peer::forward_reply::Reply as Wire;
    Ok(match required(reply.reply, "forward.reply")? {
        Wire::Answer(answer) => Forwarded::Answered(answer_from_wire(answer)?),
        Wire::NotLeader(not_leader) => Forwarded::NotLeader(not_leader.leader.map(VoterId::from_u64)),
        Wire::Retry(peer::Empty {}) => Forwarded::Retry,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{NodeId, Win32Code};

    #[test]
    fn replies_round_trip() {
        let leader = VoterId { node: NodeId(2), storage: 1 };
        let refusal = Refusal::new(Win32Code::ERROR_ACCESS_DENIED, "no");
        let answered = [Ok(Reply::Pending), Err(refusal)].map(Forwarded::Answered);
        let others = [Forwarded::NotLeader(None), Forwarded::NotLeader(Some(leader)), Forwarded::Retry];
        for forwarded in answered.into_iter().chain(others) {
            assert_eq!(forwarded_from_wire(forwarded_to_wire(&forwarded)), Ok(forwarded));
        }
        assert!(forwarded_from_wire(peer::ForwardReply { reply: None }).is_err());
    }
}
