//! Heartbeats of the log on their way through the thread of the lease machine: out with datagrams that leave anyway, and in to the event loop
//! (docs/decisions/0014-links.md).

use consensus::io::Message;
use consensus::{Beat, BeatTracker};
use membership::output::PathPolicy;
use model::{BootTime, NodeId};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};

/// How long a beat waits for a datagram that leaves anyway, and how many may be without an answer until the link brings them too. Between voters there
/// is a datagram for each round of the lease machine, and an answer comes before the next beat but one, so that a lost one brings no election nearer.
const REQUEST_POLICY: SendPolicy = SendPolicy { wait_ms: 60, unanswered_max: 2 };
const RESPONSE_POLICY: SendPolicy = SendPolicy { wait_ms: 20, unanswered_max: 2 };
/// A node without a vote is asked only whether it keeps up with the log.
const LEARNER_POLICY: SendPolicy = SendPolicy { wait_ms: 250, unanswered_max: 1 };

struct SendPolicy {
    wait_ms: u64,
    unanswered_max: u32,
}

#[derive(Default)]
pub struct RaftBeats(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    answering: BeatTracker,
    /// The newest for each node.
    queued: BTreeMap<NodeId, QueuedBeat>,
    /// Until when the thread rests if nothing arrives.
    sleeps_until: BootTime,
    /// Term and sending of the newest that came from each node. An older one is late, doubled, or repeated by another sender.
    newest: BTreeMap<NodeId, (u64, BootTime)>,
    /// The newest of each node: the event loop takes them with its next step, which is early enough.
    responses: BTreeMap<NodeId, Beat>,
}

struct QueuedBeat {
    beat: Beat,
    /// When it leaves in a datagram of its own, if no other has taken it along.
    due: BootTime,
    /// One network is enough while the last beat was answered: a lost one is followed by the next over all of them, early enough for an election.
    over: PathPolicy,
}

/// What becomes of a beat that the event loop has handed in.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EnqueueOutcome {
    /// It need not go over the link as well.
    pub is_enough: bool,
    /// The thread would rest for too long.
    pub needs_wake: bool,
}

impl RaftBeats {
    /// `votes`: both nodes do.
    pub fn enqueue(&self, now: BootTime, beat: Beat, both_vote: bool) -> EnqueueOutcome {
        let policy = match both_vote {
            false => LEARNER_POLICY,
            true if beat.is_response => RESPONSE_POLICY,
            true => REQUEST_POLICY,
        };
        let (to, due, mut inner) = (beat.to.node, now.plus_ms(policy.wait_ms), self.lock());
        let over = if inner.answering.is_answered(to) { PathPolicy::One } else { PathPolicy::All };
        inner.queued.insert(to, QueuedBeat { beat: Beat { sent: now, ..beat }, due, over });
        let is_enough = inner.answering.record_sent(to, policy.unanswered_max);
        EnqueueOutcome { is_enough, needs_wake: due < inner.sleeps_until }
    }

    /// For a datagram that leaves now.
    pub fn take(&self, to: NodeId) -> Option<Beat> {
        self.lock().queued.remove(&to).map(|queued| queued.beat)
    }

    /// The nodes to which a datagram has to go for the beat alone.
    pub fn due(&self, now: BootTime) -> Vec<(NodeId, PathPolicy)> {
        let inner = self.lock();
        inner.queued.iter().filter(|(_, queued)| queued.due <= now).map(|(to, queued)| (*to, queued.over)).collect()
    }

    /// The thread rests until then, or until the first beat has to leave.
    pub fn sleep_deadline(&self, until: BootTime) -> BootTime {
        let mut inner = self.lock();
        let first = inner.queued.values().map(|queued| queued.due).min();
        inner.sleeps_until = first.map_or(until, |first| first.min(until));
        inner.sleeps_until
    }

    /// A beat has come, with its proof. Given back is what the event loop is to have at once.
    pub fn receive(&self, beat: Beat) -> Option<Message> {
        let (mut inner, order) = (self.lock(), (beat.term, beat.sent));
        if inner.newest.get(&beat.from.node).is_some_and(|newest| *newest >= order) {
            return None;
        }
        inner.newest.insert(beat.from.node, order);
        inner.answering.record_received(beat.from.node);
        if !beat.is_response {
            return Some(beat.into());
        }
        inner.responses.insert(beat.from.node, beat);
        None
    }

    /// An answer has come over a link. It is not worth waking the event loop either.
    pub fn store_response(&self, response: Beat) {
        self.lock().responses.insert(response.from.node, response);
    }

    pub fn take_responses(&self) -> Vec<Message> {
        std::mem::take(&mut self.lock().responses).into_values().map(Message::from).collect()
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().expect("no thread panics with it")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::VoterId;

    fn at(ms: u64) -> BootTime {
        BootTime(0).plus_ms(ms)
    }

    fn beat(from: u32, to: u32, is_response: bool) -> Beat {
        let voter = |node| VoterId { node: NodeId(node), storage: 1 };
        Beat { from: voter(from), to: voter(to), term: 1, commit: 5, is_response, sent: at(0) }
    }

    #[test]
    fn beat_waits_for_a_datagram_until_its_deadline() {
        let (beats, two) = (RaftBeats::default(), NodeId(2));
        assert_eq!(beats.sleep_deadline(at(1_000)), at(1_000));
        assert!(beats.enqueue(at(0), beat(1, 2, false), true).needs_wake);
        assert_eq!(beats.sleep_deadline(at(1_000)), at(REQUEST_POLICY.wait_ms));
        assert!(!beats.enqueue(at(1), beat(1, 3, false), false).needs_wake, "the thread wakes before");
        assert_eq!(
            (beats.due(at(REQUEST_POLICY.wait_ms - 1)), beats.due(at(REQUEST_POLICY.wait_ms))),
            (vec![], vec![(two, PathPolicy::All)])
        );
        assert_eq!((beats.take(two), beats.take(two)), (Some(beat(1, 2, false)), None));
        assert_eq!(beats.sleep_deadline(at(1_000)), at(1 + LEARNER_POLICY.wait_ms));
    }

    #[test]
    fn beat_uses_one_network_until_one_goes_unanswered() {
        let (beats, due) = (RaftBeats::default(), at(1_000));
        beats.receive(beat(2, 1, true));
        let over = [(); 3].map(|()| {
            beats.enqueue(at(0), beat(1, 2, false), true);
            beats.due(due)[0].1
        });
        assert_eq!(over, [PathPolicy::One, PathPolicy::All, PathPolicy::All]);
    }

    #[test]
    fn requests_are_passed_on_and_responses_are_stored() {
        let beats = RaftBeats::default();
        assert!(!beats.enqueue(at(0), beat(1, 2, false), true).is_enough, "who has never answered may not hear it");
        assert_eq!(beats.receive(beat(3, 1, false)), Some(beat(3, 1, false).into()));
        assert_eq!(beats.receive(beat(2, 1, true)), None);
        assert!(beats.enqueue(at(0), beat(1, 2, false), true).is_enough);
        assert_eq!(beats.take_responses(), [beat(2, 1, true).into()]);
        assert!(beats.take_responses().is_empty());
    }

    #[test]
    fn response_over_link_does_not_prove_udp_works() {
        let beats = RaftBeats::default();
        beats.store_response(beat(2, 1, true));
        assert_eq!(beats.take_responses(), [beat(2, 1, true).into()]);
        assert!(!beats.enqueue(at(0), beat(1, 2, false), true).is_enough);
    }

    #[test]
    fn replayed_beats_are_ignored() {
        let beats = RaftBeats::default();
        let beat_at = |term, ms| Beat { term, sent: at(ms), ..beat(2, 1, false) };
        let is_accepted = |term, ms| beats.receive(beat_at(term, ms)).is_some();
        assert_eq!(
            [is_accepted(3, 100), is_accepted(3, 100), is_accepted(3, 90), is_accepted(3, 200)],
            [true, false, false, true]
        );
        assert_eq!(
            [is_accepted(2, 300), is_accepted(4, 1), is_accepted(3, 300)],
            [false, true, false],
            "a machine that was restarted leads again"
        );
    }
}
