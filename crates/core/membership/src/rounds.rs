//! Rounds, in which the leader asks every voter to confirm that it knows no later term (leases 2, 3, 5).
//!
//! [`Promise`] is the voter's side and [`Rounds`] the leader's. An acknowledgement of round `n` also counts for every
//! earlier round of the same term, because its statement was still true after they had started. A lost round is
//! therefore superseded by the next number, which serves everything that was waiting for it.

use crate::input::ExtraVoterAck;
use crate::message::{Round, RoundAck};
use crate::timing::{ROUND_RESEND_MS, ROUND_SUPERSEDE_MS, UNRESPONSIVE_SENDS};
use model::{BootTime, NodeId};
use std::collections::{BTreeMap, VecDeque};

/// A voter's record of its acknowledgements. It is lost on a restart, which is safe: the node never acknowledges a term
/// below the one on its disk, and reports its start time in place of the last acknowledgement (leases C2).
pub(crate) struct Promise {
    /// The highest term in which a round was acknowledged.
    term: u64,
    /// Time of the last acknowledgement, or this program's start time.
    last_ack_at: BootTime,
    /// Time of the last acknowledgement of a term below `term`, or this program's start time.
    lower_ack_at: BootTime,
}

impl Promise {
    pub(crate) fn new(started: BootTime) -> Promise {
        Promise { term: 0, last_ack_at: started, lower_ack_at: started }
    }

    /// Returns the acknowledgement if this voter may give one: only for its own persisted term, and never for a term
    /// below one that it has acknowledged (leases 2).
    pub(crate) fn acknowledge(&mut self, now: BootTime, own_term: u64, round: Round) -> Option<RoundAck> {
        if round.term != own_term || round.term < self.term {
            return None;
        }
        if round.term > self.term {
            self.lower_ack_at = self.last_ack_at;
            self.term = round.term;
        }
        self.last_ack_at = now;
        Some(RoundAck { term: round.term, number: round.number, lower_ack_age_ns: now.since_ns(self.lower_ack_at) })
    }
}

/// Placeholder id under which the extra voter is counted.
pub(crate) const EXTRA: NodeId = NodeId(0);

/// The leader's next action for its rounds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RoundStep {
    /// Send a new round number to every voter.
    Start,
    /// Resend the same number to the voters that have not acknowledged it.
    Resend,
}

/// The rounds of one leadership, and so of one term.
pub(crate) struct Rounds {
    term: u64,
    /// Number of the last round started; 0 before the first.
    number: u64,
    /// The highest round that a quorum has acknowledged, and its start time.
    completed: u64,
    completed_started_at: BootTime,
    /// Rounds that have started but not completed, oldest first.
    pending: VecDeque<(u64, BootTime)>,
    last_sent: BootTime,
    /// Per node, the highest round that it acknowledged in this term.
    acked: BTreeMap<NodeId, u64>,
    /// Per node, the time of its last acknowledgement of a lower term, on this node's clock.
    lower_ack_times: BTreeMap<NodeId, BootTime>,
    /// Per node, the time of the first unacknowledged send and the number of such sends.
    unacked: BTreeMap<NodeId, (BootTime, u32)>,
}

/// Maximum number of pending rounds; older ones are forgotten. At one new round per 100 ms, this is six seconds without
/// a quorum.
const PENDING_ROUNDS_MAX: usize = 64;

impl Rounds {
    pub(crate) fn new(term: u64) -> Rounds {
        Rounds {
            term,
            number: 0,
            completed: 0,
            completed_started_at: BootTime(0),
            pending: VecDeque::new(),
            last_sent: BootTime(0),
            acked: BTreeMap::new(),
            lower_ack_times: BTreeMap::new(),
            unacked: BTreeMap::new(),
        }
    }

    /// Returns the number of the last round started. A renewal that arrives now needs a higher one.
    pub(crate) fn number(&self) -> u64 {
        self.number
    }

    pub(crate) fn completed(&self) -> u64 {
        self.completed
    }

    /// Returns the start time of the latest completed round.
    pub(crate) fn completed_started_at(&self) -> Option<BootTime> {
        (self.completed > 0).then_some(self.completed_started_at)
    }

    /// Returns the start time of the latest round.
    pub(crate) fn last_started_at(&self) -> Option<BootTime> {
        self.pending.back().map(|(_, at)| *at).or(self.completed_started_at())
    }

    pub(crate) fn is_in_flight(&self) -> bool {
        self.number > self.completed
    }

    /// Returns the next step and when it is due. A new round starts `spacing_ms` after a completed one.
    fn next_step(&self, spacing_ms: u64) -> (BootTime, RoundStep) {
        let Some(started_at) = self.last_started_at() else {
            return (BootTime(0), RoundStep::Start);
        };
        if !self.is_in_flight() {
            return (started_at.plus_ms(spacing_ms), RoundStep::Start);
        }
        let supersede_at = started_at.plus_ms(ROUND_SUPERSEDE_MS);
        let resend_at = self.last_sent.plus_ms(ROUND_RESEND_MS);
        if supersede_at <= resend_at { (supersede_at, RoundStep::Start) } else { (resend_at, RoundStep::Resend) }
    }

    pub(crate) fn plan(&self, now: BootTime, spacing_ms: u64) -> Option<RoundStep> {
        let (due, step) = self.next_step(spacing_ms);
        // After a long pause both are due, and a new round makes resending the old one pointless.
        let is_superseded =
            self.last_started_at().is_none_or(|started_at| started_at.plus_ms(ROUND_SUPERSEDE_MS) <= now);
        (due <= now).then_some(if is_superseded { RoundStep::Start } else { step })
    }

    pub(crate) fn next_wake(&self, spacing_ms: u64) -> BootTime {
        self.next_step(spacing_ms).0
    }

    /// Executes `step` and returns the round to send now.
    pub(crate) fn execute(&mut self, now: BootTime, step: RoundStep) -> Round {
        self.last_sent = now;
        if step == RoundStep::Start {
            self.number += 1;
            if self.pending.len() == PENDING_ROUNDS_MAX {
                self.pending.pop_front();
            }
            self.pending.push_back((self.number, now));
        }
        Round { term: self.term, number: self.number }
    }

    pub(crate) fn has_acked(&self, node: NodeId, number: u64) -> bool {
        self.acked.get(&node).is_some_and(|acked| *acked >= number)
    }

    pub(crate) fn record_sent(&mut self, now: BootTime, to: NodeId) {
        let (_, sends) = self.unacked.entry(to).or_insert((now, 0));
        *sends = sends.saturating_add(1);
    }

    /// Returns whether the node has left several sends unacknowledged for `timeout_ms`. A single one may be
    /// unacknowledged only because the leader itself was paused.
    pub(crate) fn is_unresponsive(&self, now: BootTime, node: NodeId, timeout_ms: u64) -> bool {
        let unacked = self.unacked.get(&node);
        unacked.is_some_and(|(since, sends)| *sends >= UNRESPONSIVE_SENDS && now >= since.plus_ms(timeout_ms))
    }

    /// Records an acknowledgement. The caller has checked that the sender is a voter.
    pub(crate) fn handle_ack(&mut self, now: BootTime, from: NodeId, ack: RoundAck) {
        if ack.term != self.term || ack.number == 0 || ack.number > self.number {
            return;
        }
        self.unacked.remove(&from);
        let acked = self.acked.entry(from).or_insert(0);
        *acked = (*acked).max(ack.number);
        // A voter that acknowledged this term never acknowledges a lower one again, so its earliest statement stays
        // true.
        let lower_ack_at = now.minus_ns(ack.lower_ack_age_ns);
        self.lower_ack_times
            .entry(from)
            .and_modify(|earliest| *earliest = (*earliest).min(lower_ack_at))
            .or_insert(lower_ack_at);
    }

    /// Records the extra voter's acknowledgement while the leader has its vote: it acknowledges every round started so
    /// far. As with any voter, its statement stays true for this term.
    pub(crate) fn handle_extra_ack(&mut self, me: NodeId, ack: ExtraVoterAck) {
        let (number, lower_ack_at) = match ack {
            ExtraVoterAck::Witness(lower_ack_at) => (Some(self.number), Some(lower_ack_at)),
            ExtraVoterAck::SecondVote => (self.acked.get(&me).copied(), self.lower_ack_times.get(&me).copied()),
        };
        if let (Some(number), Some(lower_ack_at)) = (number, lower_ack_at) {
            self.acked.insert(EXTRA, number);
            self.lower_ack_times.entry(EXTRA).or_insert(lower_ack_at);
        }
    }

    /// Counts the acknowledgements of these voters and completes the rounds that have a quorum.
    pub(crate) fn count(&mut self, voters: &[NodeId]) {
        let mut numbers: Vec<u64> = voters.iter().map(|voter| self.acked.get(voter).copied().unwrap_or(0)).collect();
        numbers.sort_unstable_by(|a, b| b.cmp(a));
        let reached = numbers.get(quorum(voters.len()) - 1).copied().unwrap_or(0);
        if reached <= self.completed {
            return;
        }
        self.completed = reached;
        while let Some((number, started_at)) = self.pending.front().copied().filter(|(number, _)| *number <= reached) {
            debug_assert!(number <= self.number);
            self.completed_started_at = started_at;
            self.pending.pop_front();
        }
    }

    /// Returns the inherited bound: the latest acknowledgement of a lower term within a quorum, using the responding
    /// quorum for which that is earliest (leases 5).
    pub(crate) fn inherited_bound(&self, voters: &[NodeId]) -> Option<BootTime> {
        let mut times: Vec<BootTime> =
            voters.iter().filter_map(|voter| self.lower_ack_times.get(voter).copied()).collect();
        times.sort_unstable();
        times.get(quorum(voters.len()) - 1).copied()
    }
}

/// Returns the size of a majority. With no voters it is one, which can never be reached.
pub(crate) fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}
