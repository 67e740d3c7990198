//! Heartbeats of the log on their way through the thread of the lease machine: out with datagrams that leave anyway, and in to the event loop
//! (docs/decisions/0014-links.md).

use consensus::io::Message;
use consensus::{Answering, Beat};
use membership::output::Over;
use model::{BootTime, NodeId};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};

/// How long a beat waits for a datagram that leaves anyway, and how many may be without an answer until the link brings them too. Between voters there
/// is a datagram for each round of the lease machine, and an answer comes before the next beat but one, so that a lost one brings no election nearer.
const QUESTION: Manner = Manner { wait_ms: 60, unanswered: 2 };
const ANSWER: Manner = Manner { wait_ms: 20, unanswered: 2 };
/// A node without a vote is asked only whether it keeps up with the log.
const OF_LEARNERS: Manner = Manner { wait_ms: 250, unanswered: 1 };

struct Manner {
    wait_ms: u64,
    unanswered: u32,
}

#[derive(Default)]
pub struct Beats(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    answering: Answering,
    /// The newest for each node.
    waiting: BTreeMap<NodeId, Waiting>,
    /// Until when the thread rests if nothing arrives.
    rests_until: BootTime,
    /// Term and sending of the newest that came from each node. An older one is late, doubled, or repeated by another sender.
    newest: BTreeMap<NodeId, (u64, BootTime)>,
    /// The newest of each node: the event loop takes them with its next step, which is early enough.
    answers: BTreeMap<NodeId, Beat>,
}

struct Waiting {
    beat: Beat,
    /// When it leaves in a datagram of its own, if no other has taken it along.
    due: BootTime,
    /// One network is enough while the last beat was answered: a lost one is followed by the next over all of them, early enough for an election.
    over: Over,
}

/// What becomes of a beat that the event loop has handed in.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Taken {
    /// It need not go over the link as well.
    pub is_enough: bool,
    /// The thread would rest for too long.
    pub wakes: bool,
}

impl Beats {
    /// `votes`: both nodes do.
    pub fn put(&self, now: BootTime, beat: Beat, votes: bool) -> Taken {
        let manner = match votes {
            false => OF_LEARNERS,
            true if beat.is_answer => ANSWER,
            true => QUESTION,
        };
        let (to, due, mut inner) = (beat.to.node, now.plus_ms(manner.wait_ms), self.lock());
        let over = if inner.answering.is_answered(to) { Over::One } else { Over::All };
        inner.waiting.insert(to, Waiting { beat: Beat { sent: now, ..beat }, due, over });
        let is_enough = inner.answering.sends(to, manner.unanswered);
        Taken { is_enough, wakes: due < inner.rests_until }
    }

    /// For a datagram that leaves now.
    pub fn take(&self, to: NodeId) -> Option<Beat> {
        self.lock().waiting.remove(&to).map(|waiting| waiting.beat)
    }

    /// The nodes to which a datagram has to go for the beat alone.
    pub fn due(&self, now: BootTime) -> Vec<(NodeId, Over)> {
        let inner = self.lock();
        inner
            .waiting
            .iter()
            .filter(|(_, waiting)| waiting.due <= now)
            .map(|(to, waiting)| (*to, waiting.over))
            .collect()
    }

    /// The thread rests until then, or until the first beat has to leave.
    pub fn rest(&self, until: BootTime) -> BootTime {
        let mut inner = self.lock();
        let first = inner.waiting.values().map(|waiting| waiting.due).min();
        inner.rests_until = first.map_or(until, |first| first.min(until));
        inner.rests_until
    }

    /// A beat has come, with its proof. Given back is what the event loop is to have at once.
    pub fn hear(&self, beat: Beat) -> Option<Message> {
        let (mut inner, order) = (self.lock(), (beat.term, beat.sent));
        if inner.newest.get(&beat.from.node).is_some_and(|newest| *newest >= order) {
            return None;
        }
        inner.newest.insert(beat.from.node, order);
        inner.answering.hears(beat.from.node);
        if !beat.is_answer {
            return Some(beat.into());
        }
        inner.answers.insert(beat.from.node, beat);
        None
    }

    /// An answer has come over a link. It is not worth waking the event loop either.
    pub fn keep_answer(&self, answer: Beat) {
        self.lock().answers.insert(answer.from.node, answer);
    }

    pub fn take_answers(&self) -> Vec<Message> {
        std::mem::take(&mut self.lock().answers).into_values().map(Message::from).collect()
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

    fn beat(from: u32, to: u32, is_answer: bool) -> Beat {
        let voter = |node| VoterId { node: NodeId(node), storage: 1 };
        Beat { from: voter(from), to: voter(to), term: 1, commit: 5, is_answer, sent: at(0) }
    }

    #[test]
    fn a_beat_waits_for_a_datagram_and_not_for_long() {
        let (beats, two) = (Beats::default(), NodeId(2));
        assert_eq!(beats.rest(at(1_000)), at(1_000));
        assert!(beats.put(at(0), beat(1, 2, false), true).wakes);
        assert_eq!(beats.rest(at(1_000)), at(QUESTION.wait_ms));
        assert!(!beats.put(at(1), beat(1, 3, false), false).wakes, "the thread wakes before");
        assert_eq!(
            (beats.due(at(QUESTION.wait_ms - 1)), beats.due(at(QUESTION.wait_ms))),
            (vec![], vec![(two, Over::All)])
        );
        assert_eq!((beats.take(two), beats.take(two)), (Some(beat(1, 2, false)), None));
        assert_eq!(beats.rest(at(1_000)), at(1 + OF_LEARNERS.wait_ms));
    }

    #[test]
    fn a_beat_takes_one_network_until_one_is_not_answered() {
        let (beats, due) = (Beats::default(), at(1_000));
        beats.hear(beat(2, 1, true));
        let over = [(); 3].map(|()| {
            beats.put(at(0), beat(1, 2, false), true);
            beats.due(due)[0].1
        });
        assert_eq!(over, [Over::One, Over::All, Over::All]);
    }

    #[test]
    fn a_question_is_handed_on_and_answers_are_fetched() {
        let beats = Beats::default();
        assert!(!beats.put(at(0), beat(1, 2, false), true).is_enough, "who has never answered may not hear it");
        assert_eq!(beats.hear(beat(3, 1, false)), Some(beat(3, 1, false).into()));
        assert_eq!(beats.hear(beat(2, 1, true)), None);
        assert!(beats.put(at(0), beat(1, 2, false), true).is_enough);
        assert_eq!(beats.take_answers(), [beat(2, 1, true).into()]);
        assert!(beats.take_answers().is_empty());
    }

    #[test]
    fn an_answer_over_a_link_says_nothing_of_datagrams() {
        let beats = Beats::default();
        beats.keep_answer(beat(2, 1, true));
        assert_eq!(beats.take_answers(), [beat(2, 1, true).into()]);
        assert!(!beats.put(at(0), beat(1, 2, false), true).is_enough);
    }

    #[test]
    fn what_was_recorded_counts_no_second_time() {
        let beats = Beats::default();
        let said = |term, ms| Beat { term, sent: at(ms), ..beat(2, 1, false) };
        let counts = |term, ms| beats.hear(said(term, ms)).is_some();
        assert_eq!([counts(3, 100), counts(3, 100), counts(3, 90), counts(3, 200)], [true, false, false, true]);
        assert_eq!(
            [counts(2, 300), counts(4, 1), counts(3, 300)],
            [false, true, false],
            "a machine that was restarted leads again"
        );
    }
}
