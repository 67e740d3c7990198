//! Rounds: the leader asks every voter "do you still know no later term than mine?" (leases 2, 3, 5).
//!
//! [`Promise`] is the side of the voter, [`Rounds`] that of the leader. An answer to round `n` is good for every earlier
//! round of the same term too, because what it says held later than they began; so a round that got lost is overtaken by
//! the next number, and whatever waited for it is served by that.

use crate::input::ExtraVoterAck;
use crate::message::{Round, RoundAck};
use crate::timing::{ROUND_RESEND_MS, ROUND_SUPERSEDE_MS, UNRESPONSIVE_SENDS};
use model::{BootTime, NodeId};
use std::collections::{BTreeMap, VecDeque};

/// What a voter has acknowledged. A later life of the same node knows nothing of it, and need not: it never acknowledges a
/// term below the one on its disk, and says the time of its start instead of the last acknowledgement (leases C2).
pub(crate) struct Promise {
    /// The highest term of which a round was acknowledged.
    term: u64,
    /// The last acknowledgement, or this life's start.
    last_ack_at: BootTime,
    /// The last acknowledgement of a term below `term`, or this life's start.
    lower_ack_at: BootTime,
}

impl Promise {
    pub(crate) fn new(started: BootTime) -> Promise {
        Promise { term: 0, last_ack_at: started, lower_ack_at: started }
    }

    /// The answer, if this voter may give one: only for its own persisted term, and never for one below another that it
    /// answered (leases 2).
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

/// The voter that is no node, among those that are counted.
pub(crate) const EXTRA: NodeId = NodeId(0);

/// What the leader's rounds want done.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RoundStep {
    /// A new number, to every voter.
    Start,
    /// The same number, to those who have not answered.
    Resend,
}

/// The rounds of one leadership, that is of one term.
pub(crate) struct Rounds {
    term: u64,
    /// Of the round begun last; 0 before the first.
    number: u64,
    /// The highest number that a quorum has answered, and when that round began.
    completed: u64,
    completed_started_at: BootTime,
    /// Rounds begun and not completed, the oldest first.
    pending: VecDeque<(u64, BootTime)>,
    last_sent: BootTime,
    /// Per node, the highest number it answered in this term.
    acked: BTreeMap<NodeId, u64>,
    /// Per node, the last acknowledgement of a lower term, on this node's clock.
    lower_ack_times: BTreeMap<NodeId, BootTime>,
    /// Per node, since when and how often it was asked without an answer.
    unacked: BTreeMap<NodeId, (BootTime, u32)>,
}

/// Beyond this the oldest rounds are forgotten; at one new number per 100 ms this is six seconds without a quorum.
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

    /// The number of the round begun last: what arrives now is served by a higher one.
    pub(crate) fn number(&self) -> u64 {
        self.number
    }

    pub(crate) fn completed(&self) -> u64 {
        self.completed
    }

    /// When the latest completed round began.
    pub(crate) fn completed_started_at(&self) -> Option<BootTime> {
        (self.completed > 0).then_some(self.completed_started_at)
    }

    /// When the latest round began.
    pub(crate) fn last_started_at(&self) -> Option<BootTime> {
        self.pending.back().map(|(_, at)| *at).or(self.completed_started_at())
    }

    pub(crate) fn is_in_flight(&self) -> bool {
        self.number > self.completed
    }

    /// When the next step is due. `wanted`: something waits for a round that has not begun, which begins so many milliseconds after the last one at
    /// the earliest.
    fn next_step(&self, min_spacing_ms: Option<u64>) -> Option<(BootTime, RoundStep)> {
        let Some(started_at) = self.last_started_at() else {
            return Some((BootTime(0), RoundStep::Start));
        };
        if !self.is_in_flight() {
            return min_spacing_ms.map(|spacing_ms| (started_at.plus_ms(spacing_ms), RoundStep::Start));
        }
        let supersede_at = started_at.plus_ms(ROUND_SUPERSEDE_MS);
        let resend_at = self.last_sent.plus_ms(ROUND_RESEND_MS);
        Some(if supersede_at <= resend_at { (supersede_at, RoundStep::Start) } else { (resend_at, RoundStep::Resend) })
    }

    pub(crate) fn plan(&self, now: BootTime, min_spacing_ms: Option<u64>) -> Option<RoundStep> {
        let (_, step) = self.next_step(min_spacing_ms).filter(|(due, _)| *due <= now)?;
        // After a long wait both are due, and a new round makes sending the old one again pointless.
        let is_superseded =
            self.last_started_at().is_none_or(|started_at| started_at.plus_ms(ROUND_SUPERSEDE_MS) <= now);
        Some(if is_superseded { RoundStep::Start } else { step })
    }

    pub(crate) fn next_wake(&self, min_spacing_ms: Option<u64>) -> Option<BootTime> {
        self.next_step(min_spacing_ms).map(|(due, _)| due)
    }

    /// The round to send now.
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

    /// The node has left several rounds unanswered for `timeout_ms`. One round alone may be unanswered because the leader itself was paused.
    pub(crate) fn is_unresponsive(&self, now: BootTime, node: NodeId, timeout_ms: u64) -> bool {
        let unacked = self.unacked.get(&node);
        unacked.is_some_and(|(since, sends)| *sends >= UNRESPONSIVE_SENDS && now >= since.plus_ms(timeout_ms))
    }

    /// Notes an answer. The caller has checked the sender to be a voter.
    pub(crate) fn handle_ack(&mut self, now: BootTime, from: NodeId, ack: RoundAck) {
        if ack.term != self.term || ack.number == 0 || ack.number > self.number {
            return;
        }
        self.unacked.remove(&from);
        let acked = self.acked.entry(from).or_insert(0);
        *acked = (*acked).max(ack.number);
        // A voter that acknowledged this term acknowledges no lower one any more, so that its earliest statement stays true.
        let lower_ack_at = now.minus_ns(ack.lower_ack_age_ns);
        self.lower_ack_times
            .entry(from)
            .and_modify(|earliest| *earliest = (*earliest).min(lower_ack_at))
            .or_insert(lower_ack_at);
    }

    /// The leader has the vote of the one that is no node: it answers whatever has begun. As a voter's, its statement stays true in this term.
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

    /// Counts the answers under these voters.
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

    /// The latest moment, over the best quorum that answered, at which a round of a lower term was acknowledged (leases 5).
    pub(crate) fn inherited_bound(&self, voters: &[NodeId]) -> Option<BootTime> {
        let mut times: Vec<BootTime> =
            voters.iter().filter_map(|voter| self.lower_ack_times.get(voter).copied()).collect();
        times.sort_unstable();
        times.get(quorum(voters.len()) - 1).copied()
    }
}

/// A majority. Of no voters at all it is one, which nobody can reach.
fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}
