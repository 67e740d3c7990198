use super::*;
use model::NodeId;

const ME: VoterId = VoterId { node: NodeId(1), storage: 1 };
const TERM: u64 = 5;

fn follower(tick: u64, leader_silent_ticks: usize) -> Moment {
    let (role, log) = (StateRole::Follower, (TERM, 20));
    Moment {
        tick,
        term: TERM,
        role,
        log,
        committed: (0, 0),
        quorum: 2,
        nodes: 2,
        present: 1,
        caught_up: 1,
        leader_silent_ticks,
    }
}

/// The seat of a leader of two nodes.
struct Bench {
    seat: Seat,
    tick: u64,
    last: u64,
}

impl Bench {
    fn new() -> Bench {
        Bench { seat: Seat::new(ME, VoterId::witness(1, 1), BrokenWitness::None), tick: 0, last: 20 }
    }

    /// So many nodes are there and have the whole log. Gives what was acknowledged, and what is to be done at the place.
    fn act(&mut self, present: usize) -> (Option<u64>, Option<WitnessStep>) {
        self.tick += 1;
        let log = (TERM, self.last);
        let (role, caught_up) = (StateRole::Leader, present);
        let now = Moment { role, log, present, caught_up, ..follower(self.tick, 0) };
        let (words, call) = self.seat.act(&now);
        let acknowledged = words.iter().filter(|word| word.get_msg_type() == MessageType::MsgAppendResponse);
        (acknowledged.map(|word| word.index).max(), call.map(|call| call.step))
    }

    fn answer(&mut self, answer: WitnessAnswer) {
        self.seat.answered(self.tick, (TERM, self.last), answer);
    }
}

#[test]
fn a_leader_that_lacks_nobody_writes_nothing() {
    let mut bench = Bench::new();
    assert_eq!(bench.act(2), (None, Some(WitnessStep::Read)));
    bench.answer(WitnessAnswer::Found { version: 1, record: Record::default() });
    for _ in 0..3 * WATCH_TICKS {
        match bench.act(2).1 {
            None => {}
            Some(WitnessStep::Read) => bench.answer(WitnessAnswer::Found { version: 1, record: Record::default() }),
            Some(step) => panic!("{step:?}"),
        }
    }
}

#[test]
fn a_leader_that_loses_its_majority_stays_without_waiting_for_a_heartbeat() {
    let mut bench = Bench::new();
    bench.act(2);
    let alone = Moment { role: StateRole::Leader, ..follower(2, 0) };
    let mut kinds = || bench.seat.act(&alone).0.iter().map(|word| word.get_msg_type()).collect::<Vec<_>>();
    assert_eq!(kinds(), [MessageType::MsgHeartbeatResponse]);
    assert_eq!(kinds(), [], "the engine is told once");
}

#[test]
fn the_record_advances_while_there_are_changes() {
    let mut bench = Bench::new();
    bench.act(2);
    bench.answer(WitnessAnswer::Found { version: 1, record: Record::default() });
    let (role, committed) = (StateRole::Leader, (TERM, 18));
    let step = |bench: &mut Bench, ticks| {
        bench.tick += ticks;
        let now = Moment { role, committed, present: 2, caught_up: 2, ..follower(bench.tick, 0) };
        bench.seat.act(&now).1.map(|call| call.step)
    };
    assert_eq!(step(&mut bench, ADVANCE_TICKS - 1), None);
    assert_eq!(step(&mut bench, 1), Some(WitnessStep::Advance(committed)));
    bench.answer(WitnessAnswer::Written);
    assert_eq!(step(&mut bench, 0), Some(WitnessStep::Read));
    bench.answer(WitnessAnswer::Found { version: 1, record: Record::default().advanced_to(committed) });
    assert_eq!(step(&mut bench, ADVANCE_TICKS), None, "nothing has changed since");
}

/// The other node may lack some of it, and must not lead without that.
#[test]
fn what_was_acknowledged_with_the_vote_is_written_when_it_is_given_back() {
    let mut bench = Bench::new();
    bench.act(1);
    bench.answer(WitnessAnswer::Found { version: 1, record: Record::default() });
    let held = Record { term: TERM, vote: Vote::Held(ME) };
    let taken = WitnessStep::Replace { version: 2, before: Record::default(), record: held };
    assert_eq!(bench.act(1), (None, Some(taken)));
    bench.answer(WitnessAnswer::Written);
    assert_eq!(bench.act(1), (Some(20), None));
    bench.last = 23;
    assert_eq!(bench.act(1), (Some(23), None), "without another write");
    bench.last = 30;
    assert_eq!(bench.act(2), (None, None), "both nodes have it on their disks first");
    bench.seat.give_back(TERM);
    let free = Record { term: TERM, vote: Vote::Free((TERM, 23)) };
    assert_eq!(bench.act(2).1, Some(WitnessStep::Replace { version: 3, before: held, record: free }));
}

#[test]
fn a_leader_is_told_of_a_later_one() {
    let mut bench = Bench::new();
    bench.act(1);
    let record = Record { term: TERM + 1, vote: Vote::Held(VoterId { node: NodeId(2), storage: 1 }) };
    bench.answer(WitnessAnswer::Found { version: 9, record });
    bench.tick += KEPT_TICKS;
    assert_eq!(bench.act(1), (Some(0), None), "the word says the later term");
    assert_eq!(bench.seat.word(TERM), Word::None);
}

#[test]
fn a_new_record_counts_only_when_it_was_found_again() {
    let mut bench = Bench::new();
    let first = Record { term: TERM, vote: Vote::Free((TERM, 20)) };
    let find = |bench: &mut Bench, first| bench.seat.find(bench.tick, first).map(|call| call.step);
    assert_eq!(find(&mut bench, Some(first)), Some(WitnessStep::Find));
    bench.answer(WitnessAnswer::Missing);
    assert_eq!(find(&mut bench, Some(first)), Some(WitnessStep::Create(first)));
    bench.answer(WitnessAnswer::Written);
    assert_eq!((bench.seat.found_at(), find(&mut bench, None)), (None, Some(WitnessStep::Find)));
    bench.answer(WitnessAnswer::Found { version: 1, record: first });
    assert_eq!((bench.seat.found_at(), find(&mut bench, None)), (Some(0), None));
}

#[test]
fn a_candidate_waits_for_a_call_that_may_still_be_answered() {
    let mut bench = Bench::new();
    let pre_vote = Message { term: TERM + 1, log_term: TERM, index: 20, ..Message::default() };
    bench.seat.take(7, MessageType::MsgRequestPreVote, &pre_vote);
    bench.seat.act(&Moment { role: StateRole::PreCandidate, ..follower(7, 0) });
    assert_eq!(bench.seat.awaited_since(6 + CALL_TIMEOUT_TICKS), Some(7));
    assert_eq!(bench.seat.awaited_since(7 + CALL_TIMEOUT_TICKS), None);
    bench.answer(WitnessAnswer::NoAnswer);
    assert_eq!(bench.seat.awaited_since(8), None);
}

#[test]
fn a_follower_reads_the_record_before_its_election_timeout_ends() {
    let mut bench = Bench::new();
    let step = |bench: &mut Bench, silent| bench.seat.act(&follower(0, silent)).1.map(|call| call.step);
    assert_eq!(step(&mut bench, READ_AHEAD_TICKS - 1), None);
    assert_eq!(step(&mut bench, READ_AHEAD_TICKS), Some(WitnessStep::Read));
    bench.answer(WitnessAnswer::Found { version: 1, record: Record::default() });
    assert_eq!(step(&mut bench, READ_AHEAD_TICKS + 1), None, "once for each silence");
    let pre_vote = Message { term: TERM + 1, log_term: TERM, index: 20, ..Message::default() };
    bench.seat.take(0, MessageType::MsgRequestPreVote, &pre_vote);
    let (words, call) = bench.seat.act(&Moment { role: StateRole::PreCandidate, ..follower(0, 0) });
    assert!(call.is_none() && matches!(words.as_slice(), [granted] if !granted.reject), "{words:?} {call:?}");
}
