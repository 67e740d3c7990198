//! Sends the entries of a probe only once.
//!
//! Until a follower has accepted an append, the engine repeats it at every heartbeat response. On a slow link, the copies
//! would queue up behind the first, and delay everything after them. So the repetitions go out empty.

use super::Consensus;
use model::VoterId;
use raft::{ProgressState, eraftpb};

impl Consensus {
    /// Removes the entries from an append that repeats the previous probe.
    pub(super) fn trim_repeated_probe(&mut self, append: &mut eraftpb::Message) {
        let progress = self.engine.raft.prs().get(append.to);
        let is_probe = progress.is_some_and(|it| it.state == ProgressState::Probe && it.next_idx == append.index + 1);
        let position = (append.term, append.index);
        // An extra voter is answered for locally.
        if !is_probe || VoterId::from_u64(append.to).is_extra() {
            self.last_probes.remove(&append.to);
        } else if self.last_probes.insert(append.to, position) == Some(position) {
            append.clear_entries();
        }
    }

    /// Resumes replication if a follower accepts a probe at the index that it had already reached. The engine would ignore
    /// that response, which is all that an empty probe gets.
    pub(super) fn finish_empty_probe(&mut self, response: &eraftpb::Message) {
        let is_accepted = self.is_leader() && response.term == self.engine.raft.term && !response.reject;
        let raft = &mut self.engine.raft;
        let Some(progress) = raft.mut_prs().get_mut(response.from).filter(|_| is_accepted) else { return };
        let is_known = progress.matched == response.index && progress.next_idx == response.index + 1;
        if progress.state == ProgressState::Probe && is_known {
            progress.become_replicate();
            raft.send_append(response.from);
        }
    }
}
