//! Transfers the leadership, unless that would leave the cluster without a leader (witness 9).
//!
//! A successor has to write the rest of the log, and then its vote. If the log grows meanwhile, it never catches up, or
//! it deposes the leader and loses the election. The engine refuses proposals for only one election timeout, which is
//! too short for a slow disk, so the transfer is extended here.

use super::Consensus;
use model::VoterId;
use raft::{INVALID_ID, eraftpb};

/// A leader's disk counts as hung when it is behind a follower's and has completed no write for this many ticks.
const DISK_HUNG_TICKS: u64 = 10;
/// Election timeouts that a successor gets to catch up, and again to write its vote: 1.8 s by default. Failovers wait
/// meanwhile.
const EXTENSION_TIMEOUTS: u64 = 6;

/// The latest transfer that this node started.
#[derive(Default)]
pub(super) struct Transfer {
    term: u64,
    last_index: u64,
    started_at: u64,
    /// See [`Consensus::resign`].
    is_resigning: bool,
    /// The tick until which the successor may catch up. Repeated requests share it.
    catch_up_deadline: u64,
    /// The tick at which the successor had the whole log, and was told to campaign.
    caught_up_at: Option<u64>,
}

impl Consensus {
    /// Transfers the leadership, if this node has it. Proposals are refused until `to` has caught up and leads, or
    /// the transfer has timed out. Does nothing while the majority depends on a vote that `to` cannot get.
    pub fn transfer_leader(&mut self, to: VoterId) {
        self.start_transfer(to, false);
    }

    /// Like [`Consensus::transfer_leader`], for a leader that gets no responses from a majority. Any successor will do,
    /// so a transfer in progress goes on. `to` may just have died, so it has to show that it is alive.
    pub fn resign(&mut self, to: VoterId) {
        // The transfer of a leader whose disk hangs has no timeout.
        if self.engine.raft.lead_transferee.is_none() || self.is_disk_hung() {
            self.start_transfer(to, true);
        }
    }

    fn start_transfer(&mut self, to: VoterId, is_resigning: bool) {
        if !self.is_leader() || self.depends_on_extra() || self.engine.raft.lead_transferee == Some(to.as_u64()) {
            return;
        }
        // A node has to write its vote before it can cast it.
        if self.is_disk_hung() && !self.others_have_majority() {
            return;
        }
        self.flush_proposals();
        self.engine.transfer_leader(to.as_u64());
        let (term, last_index) = (self.current_term(), self.engine.raft.raft_log.last_index());
        let (now, extension) = (self.extra.presence.now(), self.extension_ticks());
        // Callers repeat their requests, so a pause between extensions lets changes through.
        let earlier = (self.transfer.term == term).then_some(self.transfer.catch_up_deadline);
        let earlier = earlier.filter(|deadline| now < deadline + 2 * extension);
        let catch_up_deadline = earlier.unwrap_or(now + extension);
        self.transfer =
            Transfer { term, last_index, started_at: now, is_resigning, catch_up_deadline, caught_up_at: None };
    }

    /// Ticks the engine, and restores a transfer that it abandons too early.
    pub(super) fn tick_engine(&mut self) {
        let successor = self.engine.raft.lead_transferee;
        self.engine.tick();
        if let Some(successor) = successor.filter(|_| self.is_leader())
            && self.should_wait_for(successor)
        {
            self.engine.raft.lead_transferee = Some(successor);
        }
    }

    fn should_wait_for(&mut self, successor: u64) -> bool {
        let (raft, presence) = (&self.engine.raft, &self.extra.presence);
        let Some(progress) = raft.prs().get(successor) else { return false };
        let now = presence.now();
        if progress.matched < raft.raft_log.last_index() {
            // A leader whose disk hangs has nothing to gain from giving up.
            return self.is_disk_hung() || now < self.transfer.catch_up_deadline && presence.is_present(successor);
        }
        let since = *self.transfer.caught_up_at.get_or_insert(now - 1);
        // A candidate sends nothing until its vote is on disk. One that still responds has ignored the request.
        let silence = if self.transfer.is_resigning { 0 } else { raft.election_timeout() as u64 };
        let was_present = presence.seen_since(successor, self.transfer.started_at.saturating_sub(silence));
        let has_responded = presence.seen_since(successor, since + 2 * raft.heartbeat_timeout() as u64);
        was_present && !has_responded && now < since + self.extension_ticks()
    }

    /// Handles a request for a vote. A successor that comes too late deposes this leader and cannot win, so this node
    /// campaigns before any other, and the failed transfer changes nothing.
    pub(super) fn step_vote(&mut self, request: eraftpb::Message) {
        let has_transferred = !self.transfer.is_resigning && self.transfer.term == self.current_term();
        let would_stay = self.is_leader() && has_transferred && !self.yields_to_successor();
        let asked_at = self.transfer.caught_up_at.filter(|_| self.transfer.term == self.current_term());
        let successor = self.engine.raft.lead_transferee;
        let _ = self.engine.step(request);
        self.handle_role_change();
        if would_stay && !self.is_leader() && self.engine.raft.vote == INVALID_ID {
            self.election_timer.hasten(0);
        } else if let Some(asked_at) = asked_at.filter(|_| successor == Some(self.engine.raft.vote)) {
            self.election_timer.wait_for_voters((self.extra.presence.now() - asked_at) as usize);
        }
    }

    fn extension_ticks(&self) -> u64 {
        EXTENSION_TIMEOUTS * self.engine.raft.election_timeout() as u64
    }

    fn is_disk_hung(&self) -> bool {
        self.is_behind_a_follower() && self.outbox.stalled_ticks() >= DISK_HUNG_TICKS
    }

    /// Sets whether this voter is about to exit, while another one stays.
    pub fn set_leaving(&mut self, is_leaving: bool) {
        self.is_leaving = is_leaving;
    }

    /// Returns whether this leader has asked another node to lead, and may be unable to vote for it: it is leaving, or
    /// has not yet written the log that it had then. A successor with a slow disk may still be campaigning when the
    /// transfer has timed out.
    pub(crate) fn yields_to_successor(&self) -> bool {
        let Transfer { term, last_index, .. } = self.transfer;
        term == self.current_term() && (self.is_leaving || self.engine.raft.raft_log.persisted < last_index)
    }
}
