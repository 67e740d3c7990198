//! One voter's dealings with another that is no node: when it asks for the vote, what the engine hears in the other's name, and when the vote
//! is given back (decision 0015).

use bytes::Bytes;
use model::VoterId;
use raft::StateRole;
use raft::eraftpb;
use raft::prelude::MessageType;

use crate::io::{Message, WitnessAnswer, WitnessCall, WitnessStep, Word};
use crate::witness::broken::BrokenWitness;
use crate::witness::record::{LogEnd, Record, Vote};

/// A candidate gives the other voters so long before it takes the witness's vote.
const PATIENCE_TICKS: u64 = 2;
/// A place that did not answer is asked again after this, and after so much more once it counts as silent.
const AGAIN_TICKS: u64 = 4;
const SILENT_AGAIN_TICKS: u64 = 100;
/// A witness that has not answered for so long is none.
const SILENT_TICKS: u64 = 200;
/// How often a leader looks whether the witness would answer.
const WATCH_TICKS: u64 = 1_200;
/// How often it advances the record while there are changes: at least once a minute, also with the longest ticks.
const ADVANCE_TICKS: u64 = 500;
/// So long a leader that lacks its quorum is kept in office while it asks the witness.
const KEPT_TICKS: u64 = 30;
/// So long a candidate waits for a call to the witness: three requests of a second each, and a retry.
const CALL_TIMEOUT_TICKS: u64 = 100;
/// A follower that has not heard its leader for so long reads the record, so that it knows it when its election timeout ends.
const READ_AHEAD_TICKS: usize = 5;

/// Where the log and its voters stand.
pub(crate) struct Moment {
    pub tick: u64,
    pub term: u64,
    pub role: StateRole,
    /// What is on this voter's disk.
    pub log: LogEnd,
    /// The last entry that is known to be committed.
    pub committed: LogEnd,
    /// A majority of all voters.
    pub quorum: usize,
    /// Voters that are nodes.
    pub nodes: usize,
    /// Of them, who was heard lately and is not stalled, this one included; and who has all of the log, or gets on with it.
    pub present: usize,
    pub caught_up: usize,
    /// Of a follower that votes.
    pub leader_silent_ticks: usize,
}

/// The engine wants the vote.
#[derive(Clone, Copy)]
struct Wish {
    is_real: bool,
    term: u64,
    log: LogEnd,
    since: u64,
}

pub(crate) struct Seat {
    me: VoterId,
    voter: VoterId,
    broken: BrokenWitness,
    /// Version and content of a witness's record, as last heard of.
    known: Option<(u64, Record)>,
    /// It was read since the wish came, or since the leader fell silent before that.
    is_fresh: bool,
    reads_ahead: bool,
    /// It was found, and no plain read has shown yet how fast it answers.
    is_untimed: bool,
    /// The last answer said that there is no record.
    is_missing: bool,
    under_way: Option<WitnessStep>,
    called_at: u64,
    /// Since when it was asked without an answer, and when it last gave one.
    unanswered_since: Option<u64>,
    answered_at: u64,
    again_at: u64,
    wish: Option<Wish>,
    /// What came with the leader's heartbeats to it.
    heartbeats: Vec<Bytes>,
    lacking_since: Option<u64>,
    /// While this voter has the vote: all that was acknowledged with it, and what of that the engine was told.
    acknowledged: LogEnd,
    told: u64,
    /// Nobody had the vote before.
    was_free: bool,
    gives_back: bool,
    /// Enough others are there: the vote is had and not used.
    is_spare: bool,
}

impl Seat {
    pub(crate) fn new(me: VoterId, voter: VoterId, broken: BrokenWitness) -> Seat {
        Seat {
            me,
            voter,
            broken,
            known: None,
            is_fresh: false,
            reads_ahead: false,
            is_untimed: false,
            is_missing: false,
            under_way: None,
            called_at: 0,
            unanswered_since: None,
            answered_at: 0,
            again_at: 0,
            wish: None,
            heartbeats: Vec::new(),
            lacking_since: None,
            acknowledged: (0, 0),
            told: 0,
            was_free: false,
            gives_back: false,
            is_spare: false,
        }
    }

    pub(crate) fn break_rules(&mut self, broken: BrokenWitness) {
        self.broken = broken;
    }

    pub(crate) fn voter(&self) -> VoterId {
        self.voter
    }

    /// When its record was last read or written.
    pub(crate) fn found_at(&self) -> Option<u64> {
        self.known.map(|_| self.answered_at)
    }

    pub(crate) fn is_silent(&self, tick: u64) -> bool {
        self.unanswered_since.is_some_and(|since| tick >= since + SILENT_TICKS)
    }

    pub(crate) fn is_missing(&self) -> bool {
        self.is_missing
    }

    /// Since when the campaign runs, if it waits for a call that may still be answered.
    pub(crate) fn awaited_since(&self, tick: u64) -> Option<u64> {
        let is_due = self.under_way.is_some() && tick < self.called_at + CALL_TIMEOUT_TICKS;
        self.wish.filter(|_| is_due).map(|wish| wish.since)
    }

    /// This leader lacks a majority of nodes, and the witness may still answer.
    pub(crate) fn is_asking(&self, tick: u64) -> bool {
        self.voter.second_of().is_none() && self.lacking_since.is_some_and(|since| tick < since + CALL_TIMEOUT_TICKS)
    }

    /// What its vote is to this voter, as the leader of `term`.
    pub(crate) fn word(&self, term: u64) -> Word {
        let was_free = self.was_free;
        match (self.holds(term), self.is_spare) {
            (false, _) => Word::None,
            (true, true) => Word::Spare { was_free },
            (true, false) => Word::Given { was_free },
        }
    }

    fn is_mine(&self) -> bool {
        let holder = self.voter.second_of();
        holder == Some(self.me) || holder.is_some() && self.broken == BrokenWitness::AnybodyHasSecondVotes
    }

    /// The leader has the vote, and is not about to give it back.
    fn holds(&self, term: u64) -> bool {
        let is_held = self.known.is_some_and(|(_, record)| record.term == term && record.is_held_by(self.me));
        self.is_mine() || is_held && !self.gives_back
    }

    /// A message of the engine to it.
    pub(crate) fn take(&mut self, tick: u64, kind: MessageType, message: &Message) {
        match kind {
            MessageType::MsgRequestPreVote | MessageType::MsgRequestVote => {
                let (is_real, log) = (kind == MessageType::MsgRequestVote, (message.log_term, message.index));
                self.wish = Some(Wish { is_real, term: message.term, log, since: tick });
                self.is_fresh &= std::mem::take(&mut self.reads_ahead);
            }
            MessageType::MsgHeartbeat => self.heartbeats.push(message.context.clone()),
            // It has no log of its own: what it acknowledges follows from who has its vote.
            _ => {}
        }
    }

    /// No lease depends on the vote any more, and enough others are there.
    pub(crate) fn give_back(&mut self, term: u64) {
        self.gives_back = self.holds(term) && self.is_spare && !self.is_mine();
    }

    pub(crate) fn answered(&mut self, tick: u64, log: LogEnd, answer: WitnessAnswer) {
        let step = self.under_way.take();
        self.gives_back = false;
        self.is_missing = answer == WitnessAnswer::Missing;
        self.is_untimed = step == Some(WitnessStep::Find);
        // The record is read at once after these.
        let is_read_next = match step {
            Some(WitnessStep::Create(_)) => answer == WitnessAnswer::Written,
            step => matches!(step, Some(WitnessStep::Advance(_))),
        };
        let found = match (answer, step) {
            (WitnessAnswer::Written, Some(WitnessStep::Replace { version, record, .. })) => {
                self.was_free = self.known.is_some_and(|(_, before)| matches!(before.vote, Vote::Free(_)));
                self.told = 0;
                Some((version, record))
            }
            (WitnessAnswer::Found { version, record }, _) => {
                // Since when is not known.
                self.was_free = false;
                self.is_fresh = true;
                Some((version, record))
            }
            // What became of a write is not known.
            _ => None,
        };
        self.known = found;
        if found.is_some_and(|(_, record)| record.is_held_by(self.me)) {
            self.acknowledged = self.acknowledged.max(log);
        }
        if found.is_some() {
            (self.unanswered_since, self.answered_at) = (None, tick);
        } else if !is_read_next {
            self.again_at = tick + if self.is_silent(tick) { SILENT_AGAIN_TICKS } else { AGAIN_TICKS };
        }
    }

    /// Before it votes. `first`: the record to create if there is none, where that is allowed. A new record is then found like any other.
    pub(crate) fn find(&mut self, tick: u64, first: Option<Record>) -> Option<WitnessCall> {
        match first.filter(|_| self.is_missing && self.under_way.is_none()) {
            Some(record) => {
                (self.is_missing, self.again_at) = (false, tick);
                self.call(tick, Some(WitnessStep::Create(record)))
            }
            None => self.call(tick, Some(WitnessStep::Find).filter(|_| self.known.is_none())),
        }
    }

    /// What the engine is to hear in its name, and what is to be done at its place.
    pub(crate) fn act(&mut self, now: &Moment) -> (Vec<eraftpb::Message>, Option<WitnessCall>) {
        let mut words = Vec::new();
        let wanted = match now.role {
            StateRole::Leader => self.lead(now, &mut words),
            role => {
                self.heartbeats.clear();
                (self.lacking_since, self.is_spare) = (None, false);
                self.campaign(now, role, &mut words).or_else(|| self.read_ahead(now))
            }
        };
        // The second vote of a node is nowhere to be asked for.
        let call = self.call(now.tick, wanted.filter(|_| self.voter.second_of().is_none()));
        (words, call)
    }

    fn call(&mut self, tick: u64, wanted: Option<WitnessStep>) -> Option<WitnessCall> {
        let step = wanted.filter(|_| self.under_way.is_none() && tick >= self.again_at)?;
        (self.under_way, self.called_at) = (Some(step), tick);
        self.unanswered_since.get_or_insert(tick);
        Some(WitnessCall { witness: self.voter, step })
    }

    /// Of two nodes, the follower's own lease ends within one election and two requests to a distant witness.
    fn read_ahead(&mut self, now: &Moment) -> Option<WitnessStep> {
        let misses_leader = now.role == StateRole::Follower && now.leader_silent_ticks >= READ_AHEAD_TICKS;
        let reads_ahead = misses_leader && now.nodes == 2;
        if reads_ahead && !self.reads_ahead {
            self.is_fresh = false;
        }
        self.reads_ahead = reads_ahead;
        (reads_ahead && !self.is_fresh).then_some(WitnessStep::Read)
    }

    fn campaign(&mut self, now: &Moment, role: StateRole, words: &mut Vec<eraftpb::Message>) -> Option<WitnessStep> {
        let wish = self.wish.filter(|wish| match role {
            StateRole::PreCandidate => !wish.is_real && wish.term == now.term + 1,
            StateRole::Candidate => wish.is_real && wish.term == now.term,
            _ => false,
        });
        self.wish = wish;
        let wish = wish?;
        if self.voter.second_of().is_some() {
            if self.is_mine() {
                self.vote(wish, true, wish.term, words);
            }
            return None;
        }
        // Where the only other one is gone there is nobody to wait for.
        let is_alone = now.nodes == 2 && now.present < 2;
        if wish.is_real && !is_alone && now.tick < wish.since + PATIENCE_TICKS {
            return None;
        }
        let Some((version, record)) = self.known.filter(|_| self.is_fresh || wish.is_real) else {
            return Some(WitnessStep::Read);
        };
        let before = record;
        let record = match self.broken {
            BrokenWitness::AnybodyIsElected if !record.is_held_by(self.me) => {
                Record { term: record.term, ..Record::default() }
            }
            _ => record,
        };
        match record.elect(self.me, wish.term, wish.log) {
            Some(next) if wish.is_real && next != record => return replace(version, before, next),
            None if !self.is_fresh => return Some(WitnessStep::Read),
            Some(_) => self.vote(wish, true, wish.term, words),
            None => self.vote(wish, false, record.term.max(now.term), words),
        }
        None
    }

    fn vote(&mut self, wish: Wish, is_given: bool, term: u64, words: &mut Vec<eraftpb::Message>) {
        self.wish = None;
        let kind =
            if wish.is_real { MessageType::MsgRequestVoteResponse } else { MessageType::MsgRequestPreVoteResponse };
        let mut word = self.word_of(kind, term);
        word.reject = !is_given;
        words.push(word);
    }

    fn lead(&mut self, now: &Moment, words: &mut Vec<eraftpb::Message>) -> Option<WitnessStep> {
        self.wish = None;
        self.is_spare = now.caught_up >= now.quorum;
        let lacks = now.present < now.quorum || self.broken == BrokenWitness::AlwaysNeeded;
        self.gives_back &= !lacks || self.under_way.is_some();
        let is_first_lack = lacks && self.lacking_since.is_none();
        self.lacking_since = self.lacking_since.filter(|_| lacks).or(lacks.then_some(now.tick));
        let heartbeats = std::mem::take(&mut self.heartbeats);
        if self.holds(now.term) {
            if !self.is_spare {
                self.acknowledge(now, words);
                words.extend(heartbeats.into_iter().map(|context| self.heard(now.term, context)));
            }
            return None;
        }
        if self.voter.second_of().is_some() {
            // Of another node, which can lead with it.
            return None;
        }
        // The engine may check its quorum before the next heartbeat, so the first answer does not wait for one.
        let is_due = is_first_lack || !heartbeats.is_empty();
        if is_due && self.lacking_since.is_some_and(|since| now.tick < since + KEPT_TICKS) {
            // It promises nothing: no read and no lease rests on it.
            words.push(self.heard(now.term, Bytes::new()));
        }
        let Some((version, record)) = self.known else { return Some(WitnessStep::Read) };
        if self.gives_back {
            return replace(version, record, record.give_back(self.acknowledged));
        }
        // Nobody else may need it later and find that the holder is gone.
        if !lacks && let Vote::Free(end) = record.vote {
            return self.watch(now, end);
        }
        let seen = match self.broken {
            BrokenWitness::AnyLeaderGetsIt => Record { term: 0, ..record },
            _ => record,
        };
        match seen.follow(self.me, now.term) {
            Some(next) => replace(version, record, next),
            None if !self.is_fresh => Some(WitnessStep::Read),
            None => {
                let mut word = self.word_of(MessageType::MsgAppendResponse, record.term);
                word.reject = true;
                words.push(word);
                None
            }
        }
    }

    /// While the vote is free after `end`, and not needed.
    fn watch(&self, now: &Moment, end: LogEnd) -> Option<WitnessStep> {
        let idle_ticks = now.tick - self.answered_at;
        if now.committed > end && idle_ticks >= ADVANCE_TICKS && self.broken != BrokenWitness::NeverAdvanced {
            return Some(WitnessStep::Advance(now.committed));
        }
        (self.is_untimed || idle_ticks >= WATCH_TICKS).then_some(WitnessStep::Read)
    }

    fn acknowledge(&mut self, now: &Moment, words: &mut Vec<eraftpb::Message>) {
        if self.told == now.log.1 {
            return;
        }
        (self.acknowledged, self.told) = (now.log, now.log.1);
        let mut word = self.word_of(MessageType::MsgAppendResponse, now.term);
        word.index = now.log.1;
        words.push(word);
    }

    fn heard(&self, term: u64, context: Bytes) -> eraftpb::Message {
        let mut word = self.word_of(MessageType::MsgHeartbeatResponse, term);
        word.context = context;
        word
    }

    fn word_of(&self, kind: MessageType, term: u64) -> eraftpb::Message {
        let mut word = eraftpb::Message::default();
        word.set_msg_type(kind);
        (word.from, word.to, word.term) = (self.voter.as_u64(), self.me.as_u64(), term);
        word
    }
}

fn replace(version: u64, before: Record, record: Record) -> Option<WitnessStep> {
    Some(WitnessStep::Replace { version: version + 1, before, record })
}

#[cfg(test)]
mod tests;
