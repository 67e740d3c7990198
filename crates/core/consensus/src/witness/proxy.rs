//! One voter's dealings with another that is no node: when it asks for the vote, what the engine hears in the other's name, and when the vote
//! is given back (decision 0015).

use bytes::Bytes;
use model::VoterId;
use raft::StateRole;
use raft::eraftpb;
use raft::prelude::MessageType;

use crate::io::{ExtraVote, Message, WitnessCall, WitnessRequest, WitnessResponse};
use crate::witness::injected_faults::InjectedWitnessFault;
use crate::witness::record::{LogEnd, Record, Vote};

/// A candidate gives the other voters so long before it takes the witness's vote.
const VOTE_DELAY_TICKS: u64 = 2;
/// A place that did not answer is asked again after this, and after so much more once it counts as silent.
const RETRY_TICKS: u64 = 4;
const UNREACHABLE_RETRY_TICKS: u64 = 100;
/// A witness that has not answered for so long is none.
const UNREACHABLE_TICKS: u64 = 200;
/// How often a leader looks whether the witness would answer.
const HEALTH_CHECK_TICKS: u64 = 1_200;
/// How often it advances the record while there are changes: at least once a minute, also with the longest ticks.
const ADVANCE_TICKS: u64 = 500;
/// So long a leader that lacks its quorum is kept in office while it asks the witness.
const LEADER_GRACE_TICKS: u64 = 30;
/// So long a candidate waits for a call to the witness: three requests of a second each, and a retry.
const CALL_TIMEOUT_TICKS: u64 = 100;
/// A follower that has not heard its leader for so long reads the record, so that it knows it when its election timeout ends.
const READ_AHEAD_TICKS: usize = 5;

/// Where the log and its voters stand.
pub(crate) struct RaftView {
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
struct VoteRequest {
    is_real_vote: bool,
    term: u64,
    log: LogEnd,
    since: u64,
}

pub(crate) struct ExtraVoterProxy {
    me: VoterId,
    voter: VoterId,
    fault: InjectedWitnessFault,
    /// Version and content of a witness's record, as last heard of.
    cached_record: Option<(u64, Record)>,
    /// It was read since the wish came, or since the leader fell silent before that.
    is_fresh: bool,
    reads_ahead: bool,
    /// It was found, and no plain read has shown yet how fast it answers.
    needs_latency_probe: bool,
    /// The last answer said that there is no record.
    is_missing: bool,
    in_flight: Option<WitnessRequest>,
    called_at: u64,
    /// Since when it was asked without an answer, and when it last gave one.
    unanswered_since: Option<u64>,
    responded_at: u64,
    retry_at: u64,
    vote_request: Option<VoteRequest>,
    /// What came with the leader's heartbeats to it.
    heartbeats: Vec<Bytes>,
    no_quorum_since: Option<u64>,
    /// While this voter has the vote: all that was acknowledged with it, and what of that the engine was told.
    acknowledged: LogEnd,
    reported_index: u64,
    /// Nobody had the vote before.
    was_free: bool,
    is_returning: bool,
    /// Enough others are there: the vote is had and not used.
    is_spare: bool,
}

impl ExtraVoterProxy {
    pub(crate) fn new(me: VoterId, voter: VoterId, fault: InjectedWitnessFault) -> ExtraVoterProxy {
        ExtraVoterProxy {
            me,
            voter,
            fault,
            cached_record: None,
            is_fresh: false,
            reads_ahead: false,
            needs_latency_probe: false,
            is_missing: false,
            in_flight: None,
            called_at: 0,
            unanswered_since: None,
            responded_at: 0,
            retry_at: 0,
            vote_request: None,
            heartbeats: Vec::new(),
            no_quorum_since: None,
            acknowledged: (0, 0),
            reported_index: 0,
            was_free: false,
            is_returning: false,
            is_spare: false,
        }
    }

    pub(crate) fn inject_fault(&mut self, fault: InjectedWitnessFault) {
        self.fault = fault;
    }

    pub(crate) fn voter(&self) -> VoterId {
        self.voter
    }

    /// When its record was last read or written.
    pub(crate) fn found_at(&self) -> Option<u64> {
        self.cached_record.map(|_| self.responded_at)
    }

    pub(crate) fn is_unreachable(&self, tick: u64) -> bool {
        self.unanswered_since.is_some_and(|since| tick >= since + UNREACHABLE_TICKS)
    }

    pub(crate) fn is_missing(&self) -> bool {
        self.is_missing
    }

    /// Since when the campaign runs, if it waits for a call that may still be answered.
    pub(crate) fn awaited_since(&self, tick: u64) -> Option<u64> {
        let is_pending = self.in_flight.is_some() && tick < self.called_at + CALL_TIMEOUT_TICKS;
        self.vote_request.filter(|_| is_pending).map(|vote_request| vote_request.since)
    }

    /// This leader lacks a majority of nodes, and the witness may still answer.
    pub(crate) fn is_requesting_vote(&self, tick: u64) -> bool {
        self.voter.second_of().is_none() && self.no_quorum_since.is_some_and(|since| tick < since + CALL_TIMEOUT_TICKS)
    }

    /// What its vote is to this voter, as the leader of `term`.
    pub(crate) fn vote_status(&self, term: u64) -> ExtraVote {
        let was_free = self.was_free;
        match (self.holds_vote(term), self.is_spare) {
            (false, _) => ExtraVote::None,
            (true, true) => ExtraVote::Spare { was_free },
            (true, false) => ExtraVote::InUse { was_free },
        }
    }

    fn is_own_second_vote(&self) -> bool {
        let holder = self.voter.second_of();
        holder == Some(self.me) || holder.is_some() && self.fault == InjectedWitnessFault::SecondVoteIsShared
    }

    /// The leader has the vote, and is not about to give it back.
    fn holds_vote(&self, term: u64) -> bool {
        let is_held = self.cached_record.is_some_and(|(_, record)| record.term == term && record.is_held_by(self.me));
        self.is_own_second_vote() || is_held && !self.is_returning
    }

    /// A message of the engine to it.
    pub(crate) fn handle_message(&mut self, tick: u64, kind: MessageType, message: &Message) {
        match kind {
            MessageType::MsgRequestPreVote | MessageType::MsgRequestVote => {
                let (is_real_vote, log) = (kind == MessageType::MsgRequestVote, (message.log_term, message.index));
                self.vote_request = Some(VoteRequest { is_real_vote, term: message.term, log, since: tick });
                self.is_fresh &= std::mem::take(&mut self.reads_ahead);
            }
            MessageType::MsgHeartbeat => self.heartbeats.push(message.context.clone()),
            // It has no log of its own: what it acknowledges follows from who has its vote.
            _ => {}
        }
    }

    /// No lease depends on the vote any more, and enough others are there.
    pub(crate) fn return_vote(&mut self, term: u64) {
        self.is_returning = self.holds_vote(term) && self.is_spare && !self.is_own_second_vote();
    }

    pub(crate) fn handle_response(&mut self, tick: u64, log: LogEnd, response: WitnessResponse) {
        let request = self.in_flight.take();
        self.is_returning = false;
        self.is_missing = response == WitnessResponse::Missing;
        self.needs_latency_probe = request == Some(WitnessRequest::Find);
        // The record is read at once after these.
        let is_read_next = match request {
            Some(WitnessRequest::Create(_)) => response == WitnessResponse::Written,
            request => matches!(request, Some(WitnessRequest::Advance(_))),
        };
        let found = match (response, request) {
            (WitnessResponse::Written, Some(WitnessRequest::Replace { version, record, .. })) => {
                self.was_free = self.cached_record.is_some_and(|(_, before)| matches!(before.vote, Vote::Free(_)));
                self.reported_index = 0;
                Some((version, record))
            }
            (WitnessResponse::Found { version, record }, _) => {
                // Since when is not known.
                self.was_free = false;
                self.is_fresh = true;
                Some((version, record))
            }
            // What became of a write is not known.
            _ => None,
        };
        self.cached_record = found;
        if found.is_some_and(|(_, record)| record.is_held_by(self.me)) {
            self.acknowledged = self.acknowledged.max(log);
        }
        if found.is_some() {
            (self.unanswered_since, self.responded_at) = (None, tick);
        } else if !is_read_next {
            self.retry_at = tick + if self.is_unreachable(tick) { UNREACHABLE_RETRY_TICKS } else { RETRY_TICKS };
        }
    }

    /// Before it votes. `first`: the record to create if there is none, where that is allowed. A new record is then found like any other.
    pub(crate) fn find(&mut self, tick: u64, initial: Option<Record>) -> Option<WitnessCall> {
        match initial.filter(|_| self.is_missing && self.in_flight.is_none()) {
            Some(record) => {
                (self.is_missing, self.retry_at) = (false, tick);
                self.call(tick, Some(WitnessRequest::Create(record)))
            }
            None => self.call(tick, Some(WitnessRequest::Find).filter(|_| self.cached_record.is_none())),
        }
    }

    /// What the engine is to hear in its name, and what is to be done at its place.
    pub(crate) fn poll(&mut self, view: &RaftView) -> (Vec<eraftpb::Message>, Option<WitnessCall>) {
        let mut responses = Vec::new();
        let desired = match view.role {
            StateRole::Leader => self.poll_as_leader(view, &mut responses),
            role => {
                self.heartbeats.clear();
                (self.no_quorum_since, self.is_spare) = (None, false);
                self.poll_as_candidate(view, role, &mut responses).or_else(|| self.read_ahead(view))
            }
        };
        // The second vote of a node is nowhere to be asked for.
        let call = self.call(view.tick, desired.filter(|_| self.voter.second_of().is_none()));
        (responses, call)
    }

    fn call(&mut self, tick: u64, desired: Option<WitnessRequest>) -> Option<WitnessCall> {
        let request = desired.filter(|_| self.in_flight.is_none() && tick >= self.retry_at)?;
        (self.in_flight, self.called_at) = (Some(request), tick);
        self.unanswered_since.get_or_insert(tick);
        Some(WitnessCall { witness: self.voter, request })
    }

    /// Of two nodes, the follower's own lease ends within one election and two requests to a distant witness.
    fn read_ahead(&mut self, view: &RaftView) -> Option<WitnessRequest> {
        let misses_leader = view.role == StateRole::Follower && view.leader_silent_ticks >= READ_AHEAD_TICKS;
        let reads_ahead = misses_leader && view.nodes == 2;
        if reads_ahead && !self.reads_ahead {
            self.is_fresh = false;
        }
        self.reads_ahead = reads_ahead;
        (reads_ahead && !self.is_fresh).then_some(WitnessRequest::Read)
    }

    fn poll_as_candidate(
        &mut self,
        view: &RaftView,
        role: StateRole,
        responses: &mut Vec<eraftpb::Message>,
    ) -> Option<WitnessRequest> {
        let vote_request = self.vote_request.filter(|vote_request| match role {
            StateRole::PreCandidate => !vote_request.is_real_vote && vote_request.term == view.term + 1,
            StateRole::Candidate => vote_request.is_real_vote && vote_request.term == view.term,
            _ => false,
        });
        self.vote_request = vote_request;
        let vote_request = vote_request?;
        if self.voter.second_of().is_some() {
            if self.is_own_second_vote() {
                self.send_vote(vote_request, true, vote_request.term, responses);
            }
            return None;
        }
        // Where the only other one is gone there is nobody to wait for.
        let is_alone = view.nodes == 2 && view.present < 2;
        if vote_request.is_real_vote && !is_alone && view.tick < vote_request.since + VOTE_DELAY_TICKS {
            return None;
        }
        let Some((version, record)) = self.cached_record.filter(|_| self.is_fresh || vote_request.is_real_vote) else {
            return Some(WitnessRequest::Read);
        };
        let before = record;
        let record = match self.fault {
            InjectedWitnessFault::HeldVoteIsStolen if !record.is_held_by(self.me) => {
                Record { term: record.term, ..Record::default() }
            }
            _ => record,
        };
        match record.grant_to_candidate(self.me, vote_request.term, vote_request.log) {
            Some(next) if vote_request.is_real_vote && next != record => return replace(version, before, next),
            None if !self.is_fresh => return Some(WitnessRequest::Read),
            Some(_) => self.send_vote(vote_request, true, vote_request.term, responses),
            None => self.send_vote(vote_request, false, record.term.max(view.term), responses),
        }
        None
    }

    fn send_vote(
        &mut self,
        vote_request: VoteRequest,
        is_granted: bool,
        term: u64,
        responses: &mut Vec<eraftpb::Message>,
    ) {
        self.vote_request = None;
        let kind = if vote_request.is_real_vote {
            MessageType::MsgRequestVoteResponse
        } else {
            MessageType::MsgRequestPreVoteResponse
        };
        let mut response = self.new_response(kind, term);
        response.reject = !is_granted;
        responses.push(response);
    }

    fn poll_as_leader(&mut self, view: &RaftView, responses: &mut Vec<eraftpb::Message>) -> Option<WitnessRequest> {
        self.vote_request = None;
        self.is_spare = view.caught_up >= view.quorum;
        let lacks_quorum = view.present < view.quorum || self.fault == InjectedWitnessFault::AlwaysNeeded;
        self.is_returning &= !lacks_quorum || self.in_flight.is_some();
        let just_lost_quorum = lacks_quorum && self.no_quorum_since.is_none();
        self.no_quorum_since = self.no_quorum_since.filter(|_| lacks_quorum).or(lacks_quorum.then_some(view.tick));
        let heartbeats = std::mem::take(&mut self.heartbeats);
        if self.holds_vote(view.term) {
            if !self.is_spare {
                self.acknowledge(view, responses);
                responses.extend(heartbeats.into_iter().map(|context| self.heartbeat_response(view.term, context)));
            }
            return None;
        }
        if self.voter.second_of().is_some() {
            // Of another node, which can lead with it.
            return None;
        }
        // The engine may check its quorum before the next heartbeat, so the first answer does not wait for one.
        let is_due = just_lost_quorum || !heartbeats.is_empty();
        if is_due && self.no_quorum_since.is_some_and(|since| view.tick < since + LEADER_GRACE_TICKS) {
            // It promises nothing: no read and no lease rests on it.
            responses.push(self.heartbeat_response(view.term, Bytes::new()));
        }
        let Some((version, record)) = self.cached_record else { return Some(WitnessRequest::Read) };
        if self.is_returning {
            return replace(version, record, record.release(self.acknowledged));
        }
        // Nobody else may need it later and find that the holder is gone.
        if !lacks_quorum && let Vote::Free(end) = record.vote {
            return self.poll_idle(view, end);
        }
        let seen = match self.fault {
            InjectedWitnessFault::StaleLeaderGetsVote => Record { term: 0, ..record },
            _ => record,
        };
        match seen.grant_to_leader(self.me, view.term) {
            Some(next) => replace(version, record, next),
            None if !self.is_fresh => Some(WitnessRequest::Read),
            None => {
                let mut response = self.new_response(MessageType::MsgAppendResponse, record.term);
                response.reject = true;
                responses.push(response);
                None
            }
        }
    }

    /// While the vote is free after `end`, and not needed.
    fn poll_idle(&self, view: &RaftView, end: LogEnd) -> Option<WitnessRequest> {
        let idle_ticks = view.tick - self.responded_at;
        if view.committed > end && idle_ticks >= ADVANCE_TICKS && self.fault != InjectedWitnessFault::NeverAdvanced {
            return Some(WitnessRequest::Advance(view.committed));
        }
        (self.needs_latency_probe || idle_ticks >= HEALTH_CHECK_TICKS).then_some(WitnessRequest::Read)
    }

    fn acknowledge(&mut self, view: &RaftView, responses: &mut Vec<eraftpb::Message>) {
        if self.reported_index == view.log.1 {
            return;
        }
        (self.acknowledged, self.reported_index) = (view.log, view.log.1);
        let mut response = self.new_response(MessageType::MsgAppendResponse, view.term);
        response.index = view.log.1;
        responses.push(response);
    }

    fn heartbeat_response(&self, term: u64, context: Bytes) -> eraftpb::Message {
        let mut response = self.new_response(MessageType::MsgHeartbeatResponse, term);
        response.context = context;
        response
    }

    fn new_response(&self, kind: MessageType, term: u64) -> eraftpb::Message {
        let mut response = eraftpb::Message::default();
        response.set_msg_type(kind);
        (response.from, response.to, response.term) = (self.voter.as_u64(), self.me.as_u64(), term);
        response
    }
}

fn replace(version: u64, before: Record, record: Record) -> Option<WitnessRequest> {
    Some(WitnessRequest::Replace { version: version + 1, before, record })
}

#[cfg(test)]
mod tests;
