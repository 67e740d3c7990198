//! The witness's record and the rules for who may get its vote (witness 1 to 4). The record holds everything that a
//! voter persists except the log: the witness's log is that of the node that holds its vote.

use model::VoterId;

/// Term and index of the last entry of a log. Tuples compare the way Raft compares logs (Raft 5.4.1).
pub type LogEnd = (u64, u64);

/// Persistent state of a witness. It is replaced as a whole, and only by a node that has read it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Record {
    /// The highest term in which a node got the vote.
    pub term: u64,
    pub vote: Vote,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Vote {
    /// No node holds the vote. The entries acknowledged with it end here.
    Free(LogEnd),
    /// This voter holds the vote: everything in its log counts as acknowledged.
    Held(VoterId),
}

/// The record of a witness that has never voted.
impl Default for Record {
    fn default() -> Record {
        Record { term: 0, vote: Vote::Free((0, 0)) }
    }
}

impl Record {
    /// Returns the new record if the candidate may get the vote (witness 2).
    pub fn grant_to_candidate(self, candidate: VoterId, term: u64, log: LogEnd) -> Option<Record> {
        let is_term_available = term > self.term || term == self.term && self.is_held_by(candidate);
        let is_up_to_date = match self.vote {
            Vote::Free(end) => log >= end,
            Vote::Held(holder) => holder == candidate || log.0 > self.term,
        };
        (is_term_available && is_up_to_date).then_some(Record { term, vote: Vote::Held(candidate) })
    }

    /// Returns the new record if the leader of `term`, which needs the vote to continue, may get it (witness 3).
    pub fn grant_to_leader(self, leader: VoterId, term: u64) -> Option<Record> {
        (term >= self.term).then_some(Record { term, vote: Vote::Held(leader) })
    }

    /// Returns the record after the holder has returned the vote. `log` is the end of everything acknowledged with it
    /// (witness 4).
    pub fn release(self, log: LogEnd) -> Record {
        Record { vote: Vote::Free(log), ..self }
    }

    /// Advances a free vote, so that no candidate that lacks this committed entry can get it (witness 8).
    pub fn advanced_to(self, committed: LogEnd) -> Record {
        match self.vote {
            Vote::Free(end) => Record { vote: Vote::Free(end.max(committed)), ..self },
            Vote::Held(_) => self,
        }
    }

    /// Returns whether a node that read `seen` has read this version, advanced or not.
    pub fn is_seen_as(self, seen: Record) -> bool {
        match seen.vote {
            Vote::Free(end) => self.advanced_to(end) == seen,
            Vote::Held(_) => self == seen,
        }
    }

    pub fn is_held_by(self, voter: VoterId) -> bool {
        self.vote == Vote::Held(voter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::NodeId;

    const A: VoterId = VoterId { node: NodeId(1), storage: 1 };
    const B: VoterId = VoterId { node: NodeId(2), storage: 1 };

    #[test]
    fn free_vote_requires_an_up_to_date_log() {
        let free = Record { term: 4, vote: Vote::Free((3, 10)) };
        assert_eq!(free.grant_to_candidate(A, 5, (3, 10)), Some(Record { term: 5, vote: Vote::Held(A) }));
        assert!(free.grant_to_candidate(A, 5, (4, 2)).is_some());
        assert_eq!(free.grant_to_candidate(A, 5, (3, 9)), None);
        assert_eq!(free.grant_to_candidate(A, 4, (3, 10)), None, "somebody else may have had it in this term");
    }

    #[test]
    fn held_vote_stays_with_holder_until_a_later_leader() {
        let held = Record { term: 4, vote: Vote::Held(A) };
        assert!(held.grant_to_candidate(A, 4, (1, 1)).is_some(), "it asks again");
        assert!(held.grant_to_candidate(A, 9, (1, 1)).is_some());
        assert_eq!(held.grant_to_candidate(B, 9, (4, 1_000)), None);
        assert!(held.grant_to_candidate(B, 9, (5, 2)).is_some());
        assert_eq!(
            held.grant_to_candidate(VoterId { storage: 2, ..A }, 9, (4, 1_000)),
            None,
            "its disk is another one"
        );
    }

    #[test]
    fn leader_gets_vote_unless_record_has_later_term() {
        let held = Record { term: 4, vote: Vote::Held(A) };
        assert_eq!(held.grant_to_leader(B, 4), Some(Record { term: 4, vote: Vote::Held(B) }));
        assert_eq!(held.grant_to_leader(B, 3), None);
        assert_eq!(held.release((4, 20)), Record { term: 4, vote: Vote::Free((4, 20)) });
    }
}
