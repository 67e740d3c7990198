//! Keeps a voter whose log may be an older copy from deciding an election (decision 0004).
//!
//! It may have forgotten entries that it acknowledged, and votes that it cast. It takes part again when a leader has
//! brought it up to date. Without a leader it compares the logs of *all* voters, of which the longest has everything
//! that is left. For that it sends pre-vote requests as usual, but does not count the answers.

use crate::consensus::Consensus;
use crate::io::{self, LogEnd};
use crate::log_loss::LogLoss;
use raft::eraftpb::Message;
use raft::prelude::MessageType;
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct Restored {
    /// For each voter that has answered or campaigned: the highest term that it asked for, and its longest log.
    others: BTreeMap<u64, (u64, LogEnd)>,
    /// The highest commit index that a leader has named.
    commit_index: u64,
}

impl Consensus {
    /// Declares that the log may be an older copy. Call it before the first tick.
    pub fn mark_as_restored(&mut self) {
        self.restored = Some(Restored::default());
    }

    /// Returns whether the log may still lack something that this voter has acknowledged.
    pub fn is_restored(&self) -> bool {
        self.restored.is_some()
    }

    /// Learns from a message, and returns whether the engine must not get it.
    pub(crate) fn withholds_while_restored(&mut self, message: &Message) -> bool {
        let Some(restored) = &mut self.restored else { return false };
        match message.get_msg_type() {
            MessageType::MsgRequestPreVote | MessageType::MsgRequestVote => {
                let log = (message.log_term, message.index);
                let (known_term, known_log) = restored.others.entry(message.from).or_default();
                (*known_term, *known_log) = (message.term.max(*known_term), log.max(*known_log));
                !self.is_ahead_of_all(message.term, log)
            }
            MessageType::MsgRequestPreVoteResponse if !message.reject => {
                // Its log is no longer than this one.
                restored.others.entry(message.from).or_default();
                !self.is_ahead_of_all(message.term, self.log_on_disk())
            }
            MessageType::MsgAppend | MessageType::MsgHeartbeat => {
                restored.commit_index = restored.commit_index.max(message.commit);
                false
            }
            _ => false,
        }
    }

    /// The only voter of a log would lead again as soon as it is cut off, and so has to leave for good.
    pub(crate) fn can_make_up_for(&self, loss: LogLoss) -> bool {
        self.is_restored() && loss.leaves_older_copy() && self.current_voters().nodes().any(|voter| voter != self.me)
    }

    /// Rejects a heartbeat that names entries which this voter no longer has. Raft never rejects one otherwise.
    pub(crate) fn report_lost_entries(&mut self, heartbeat: &io::Message) {
        if let Some(restored) = &mut self.restored {
            restored.commit_index = restored.commit_index.max(heartbeat.commit);
        }
        let (from, to, term) = (heartbeat.to, heartbeat.from, heartbeat.term);
        let mut response = Message { from, to, term, reject: true, ..Message::default() };
        response.set_msg_type(MessageType::MsgHeartbeatResponse);
        self.engine.raft.msgs.push(response);
    }

    /// After such a rejection, the leader looks for the end of that voter's log again, as after an election.
    pub(crate) fn notice_lost_entries(&mut self, message: &Message) {
        let is_rejection = message.get_msg_type() == MessageType::MsgHeartbeatResponse && message.reject;
        if !is_rejection || !self.is_leader() || message.term != self.engine.raft.term {
            return;
        }
        let raft = &mut self.engine.raft;
        let next_index = raft.raft_log.last_index() + 1;
        if let Some(progress) = raft.mut_prs().get_mut(message.from).filter(|progress| progress.matched > 0) {
            progress.become_probe();
            (progress.matched, progress.next_idx) = (0, next_index);
        }
    }

    fn is_ahead_of_all(&self, term: u64, log: LogEnd) -> bool {
        let mut others = self.current_voters().nodes().filter(|voter| *voter != self.me);
        others.all(|voter| {
            let known = self.restored.as_ref().and_then(|restored| restored.others.get(&voter.as_u64()));
            known.is_some_and(|(known_term, known_log)| term >= *known_term && log >= *known_log)
        })
    }

    /// A committed entry of the leader's term follows everything that was committed earlier.
    pub(crate) fn end_restore_if_caught_up(&mut self) {
        let (Some(restored), raft) = (&self.restored, &self.engine.raft) else { return };
        let index = raft.raft_log.committed.min(raft.raft_log.persisted);
        let has_leader = raft.leader_id != raft::INVALID_ID;
        if has_leader && index >= restored.commit_index && self.term_at(index) == Some(raft.term) {
            self.restored = None;
        }
    }
}
