//! Queues for Raft heartbeats ("beats") that pass through the heartbeat thread: outgoing beats are piggybacked on lease
//! datagrams, and incoming ones are passed to the event loop (docs/decisions/0014-links.md).

use consensus::io::Message;
use consensus::{Beat, BeatTracker};
use membership::output::PathPolicy;
use model::{BootTime, NodeId};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};

/// How long a beat waits for a datagram to piggyback on, and how many may go unanswered before they are also sent over
/// the link. Voters exchange a datagram in every round of the lease machine, and a response arrives before the next
/// beat but one, so a lost beat does not bring an election closer.
const REQUEST_POLICY: SendPolicy = SendPolicy { wait_ms: 60, unanswered_max: 2 };
const RESPONSE_POLICY: SendPolicy = SendPolicy { wait_ms: 20, unanswered_max: 2 };
/// Beats to a non-voting node only check that it keeps up with the log.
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
    /// Newest outgoing beat for each node.
    queued: BTreeMap<NodeId, QueuedBeat>,
    /// Time until which the heartbeat thread sleeps if nothing arrives.
    sleeps_until: BootTime,
    /// Term and send time of the newest beat from each node. An older one is late, duplicated or replayed.
    newest: BTreeMap<NodeId, (u64, BootTime)>,
    /// Newest response from each node. The event loop collects them in its next step, which is early enough.
    responses: BTreeMap<NodeId, Beat>,
}

struct QueuedBeat {
    beat: Beat,
    /// Deadline at which the beat is sent in its own datagram if it has not been piggybacked.
    due: BootTime,
    /// Networks to use. One is enough while the previous beat was answered: after a loss the next beat uses all of
    /// them, in time to prevent an election.
    over: PathPolicy,
}

/// Result of queueing a beat.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EnqueueOutcome {
    /// The beat need not also be sent over the link.
    pub is_enough: bool,
    /// The thread would sleep past the beat's deadline.
    pub needs_wake: bool,
}

impl RaftBeats {
    /// Queues an outgoing beat. `both_vote`: sender and recipient are both voters.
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

    /// Removes the queued beat for a datagram that is being sent now.
    pub fn take(&self, to: NodeId) -> Option<Beat> {
        self.lock().queued.remove(&to).map(|queued| queued.beat)
    }

    /// Returns the nodes whose beat is due and needs its own datagram.
    pub fn due(&self, now: BootTime) -> Vec<(NodeId, PathPolicy)> {
        let inner = self.lock();
        inner.queued.iter().filter(|(_, queued)| queued.due <= now).map(|(to, queued)| (*to, queued.over)).collect()
    }

    /// Records and returns when the thread must wake: at `until`, or earlier if a beat is due.
    pub fn sleep_deadline(&self, until: BootTime) -> BootTime {
        let mut inner = self.lock();
        let first = inner.queued.values().map(|queued| queued.due).min();
        inner.sleeps_until = first.map_or(until, |first| first.min(until));
        inner.sleeps_until
    }

    /// Accepts an authenticated beat. Returns it if the event loop needs it immediately; responses are stored instead.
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

    /// Stores a response that arrived over a link; it is not worth waking the event loop either.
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
