//! [`Consensus`], one voter's Raft state machine. `node` feeds it ticks, messages and proposals, and executes each
//! [`Ready`] that it returns.

mod election;
mod log_queries;
mod probes;
mod transfer;

use bytes::Bytes;
use model::{VOTERS_MAX, VoterId};
use raft::eraftpb;
use raft::prelude::{EntryType, MessageType};
use raft::{ProgressState, RawNode, SnapshotStatus, StateRole};
use std::collections::BTreeMap;

use crate::convert;
use crate::election_timer::ElectionTimer;
use crate::error::{ChangeRefused, ConsensusError, NotLeader};
use crate::io::{
    EntryKind, LogEntry, Message, Persist, Ready, Role, Snapshot, Status, Stored, Vote, VoterChange, Voters,
};
use crate::log_loss::{self, LogLoss};
use crate::log_window::LogWindow;
use crate::outbox::{Outbox, Wait};
use crate::read_index::PendingReads;
use crate::restart::{FOUNDING, Restarted, restart};
use crate::restored::Restored;
use crate::validation::{LocalState, validate};
use crate::witness::ExtraVoterState;

/// An offered snapshot is dropped after it has been unused for this many maximum election timeouts.
const OFFER_TIMEOUTS: usize = 20;
/// Maximum number of reads from other nodes that wait for a new leader's first commit.
const POSTPONED_READS_MAX: usize = 1024;
/// Five seconds by default. A disk that is merely busy may take seconds for one write.
const DISK_STALLED_TICKS: u64 = 100;

/// See [`Consensus::skips_heartbeat`].
const LEARNER_HEARTBEAT_DIVISOR: u64 = 5;
const MANY_LEARNERS_HEARTBEAT_DIVISOR: u64 = 15;
/// A learner considers the leader lost after this many heartbeat intervals of silence: three of the rarest heartbeats.
const LEARNER_TIMEOUT_HEARTBEATS: usize = 3 * MANY_LEARNERS_HEARTBEAT_DIVISOR as usize;

/// Raft settings of one voter. Times are in ticks; the caller decides how long a tick is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    pub me: VoterId,
    /// A follower that receives nothing campaigns after a random timeout in `[min, max)`. `min` is also the time after
    /// which a leader without a quorum steps down. Must exceed `heartbeat_ticks`.
    pub election_ticks_min: usize,
    pub election_ticks_max: usize,
    pub heartbeat_ticks: usize,
    /// Seeds all election timeouts. Must differ on each start of the node, because it also distinguishes this start's
    /// reads from earlier ones.
    pub seed: u64,
    /// Maximum bytes of entries in one append message. At least one entry is always sent.
    pub max_message_bytes: u64,
    /// Maximum number of unacknowledged append messages per follower.
    pub max_inflight: usize,
    /// Set if the disk proves that this voter has never voted. Without that proof, a founder with an empty log may have
    /// lost its log: until a leader has sent it something, it votes only for candidates whose log is no longer than its
    /// own.
    pub has_never_voted: bool,
}

/// The state that any call into the engine may change.
#[derive(Clone, Copy, PartialEq, Eq)]
struct RoleState {
    term: u64,
    role: StateRole,
    leader: u64,
}

pub struct Consensus {
    pub(crate) me: VoterId,
    pub(crate) engine: RawNode<LogWindow>,
    role_state: RoleState,
    election_timer: ElectionTimer,
    /// A request since the last tick that got no response, because this node still believed in its leader.
    ignored_pre_vote: Option<eraftpb::Message>,
    reads: PendingReads,
    /// Reads received before this leader's first commit, which the engine cannot serve yet.
    postponed_reads: Vec<eraftpb::Message>,
    outbox: Outbox,
    /// For each follower that is being probed, the term and the previous index of the last append.
    last_probes: BTreeMap<u64, (u64, u64)>,
    /// Proposals accepted since the last batch went to the engine. They share one append message.
    proposals: Vec<Bytes>,
    /// The hard state as of the latest batch handed to the caller.
    issued_vote: Vote,
    term_persisted: u64,
    /// Each configuration with the index from which it applies. The first covers the oldest index that can be queried.
    voters: Vec<(u64, Voters)>,
    install: Option<Snapshot>,
    founding_entry: Option<LogEntry>,
    offer_idle_ticks: usize,
    offer_idle_ticks_max: usize,
    /// Once set, this voter no longer participates.
    loss: Option<LogLoss>,
    pub(crate) restored: Option<Restored>,
    has_never_voted: bool,
    ticks: u64,
    transfer: transfer::Transfer,
    is_leaving: bool,
    pub(crate) extra: ExtraVoterState,
}

impl Consensus {
    /// Creates a voter from its stored state.
    ///
    /// `initial_voters` apply only if `stored` has no snapshot. They must be the same on every founding node and on
    /// every start. A joining node passes none: it learns the voters from its first snapshot.
    ///
    /// Entries after the snapshot, up to `stored.vote.commit`, are delivered again in `committed`.
    pub fn new(config: Config, initial_voters: Voters, stored: Stored) -> Result<Consensus, ConsensusError> {
        let term_persisted = stored.vote.term;
        let founding = stored.snapshot.is_none() && initial_voters != Voters::default();
        let Restarted { engine, vote, voters_index, voters } = restart(&config, initial_voters, stored)?;
        let (min, max) = (config.election_ticks_min, config.election_ticks_max);
        let mut consensus = Consensus {
            me: config.me,
            role_state: RoleState { term: vote.term, role: StateRole::Follower, leader: 0 },
            engine,
            election_timer: ElectionTimer::new(min, max, config.heartbeat_ticks, config.seed ^ config.me.as_u64()),
            ignored_pre_vote: None,
            reads: PendingReads::new(config.me, config.seed, min),
            postponed_reads: Vec::new(),
            outbox: Outbox::default(),
            last_probes: BTreeMap::new(),
            proposals: Vec::new(),
            issued_vote: vote,
            term_persisted,
            voters: vec![(voters_index, voters)],
            install: None,
            founding_entry: founding.then(|| LogEntry {
                index: FOUNDING.0,
                term: FOUNDING.1,
                kind: EntryKind::Voters,
                data: Bytes::new(),
            }),
            offer_idle_ticks: 0,
            offer_idle_ticks_max: OFFER_TIMEOUTS * max,
            loss: None,
            restored: None,
            has_never_voted: config.has_never_voted,
            ticks: 0,
            transfer: transfer::Transfer::default(),
            is_leaving: false,
            extra: ExtraVoterState::default(),
        };
        consensus.update_extra_voter();
        Ok(consensus)
    }

    /// Returns the proof, if peers have given one, that this voter has lost entries it acknowledged. From then on it
    /// ignores all messages and sends none.
    pub fn loss(&self) -> Option<LogLoss> {
        self.loss
    }

    pub fn tick(&mut self) {
        if self.loss.is_some() {
            return;
        }
        self.flush_proposals();
        self.ticks += 1;
        self.extra.presence.tick();
        self.tick_engine();
        self.outbox.tick();
        self.election_timer.tick(self.outbox.is_writing_vote());
        if self.engine.raft.election_elapsed >= self.election_timer.timeout_ticks() && self.try_campaign() {
            self.election_timer.randomize_timeout();
        }
        self.forget_silent_leader();
        self.ignored_pre_vote = None;
        self.handle_role_change();
        self.reads.tick();
        self.tick_offer();
    }

    /// Handles a message from a peer. Invalid messages are dropped.
    pub fn step(&mut self, mut message: Message) {
        let local_state = self.local_state();
        let Some(kind) = validate(&mut message, &local_state) else { return };
        let loss = log_loss::detect(kind, &message, &local_state);
        if self.loss.is_none() && loss.is_some_and(|loss| self.can_make_up_for(loss)) {
            return self.report_lost_entries(&message);
        }
        self.loss = self.loss.or(loss);
        if self.loss.is_some() {
            return;
        }
        self.extra.presence.record_message(message.from);
        let keeps_leader = matches!(kind, MessageType::MsgAppendResponse | MessageType::MsgHeartbeatResponse)
            && message.term <= self.role_state.term;
        if !keeps_leader {
            self.flush_proposals();
        }
        let message = convert::message_to_engine(kind, message);
        if self.withholds_while_restored(&message) {
            return;
        }
        if kind == MessageType::MsgReadIndex && !self.engine.raft.commit_to_current_term() {
            if self.postponed_reads.len() < POSTPONED_READS_MAX {
                self.postponed_reads.push(message);
            }
            return;
        }
        if kind == MessageType::MsgAppendResponse {
            self.finish_empty_probe(&message);
        }
        self.notice_lost_entries(&message);
        let second_vote = self.second_vote_with(&message);
        match kind {
            MessageType::MsgRequestPreVote => self.step_pre_vote(message),
            MessageType::MsgRequestVote => self.step_vote(message),
            // An error only means that the engine ignored the message.
            _ => drop(self.engine.step(message)),
        }
        self.handle_role_change();
        if let Some(vote) = second_vote {
            self.step_extra_response(vote);
        }
    }

    /// Appends to the log if this node is the leader. Accepted does not mean committed: the entry may still be lost
    /// with the leadership.
    pub fn propose(&mut self, data: Bytes) -> Result<(), NotLeader> {
        self.check_can_propose()?;
        self.proposals.push(data);
        Ok(())
    }

    /// Proposes one voter change. A leader that is to be removed must transfer its leadership first, because losing the
    /// leader costs an election.
    pub fn propose_change(&mut self, change: VoterChange) -> Result<(), ChangeRefused> {
        self.check_can_propose().map_err(ChangeRefused::NotLeader)?;
        self.flush_proposals();
        if self.engine.raft.has_pending_conf() {
            return Err(ChangeRefused::Pending);
        }
        let current = self.current_voters();
        let (is_voter, is_learner) = (|id| current.voters.contains(&id), |id| current.learners.contains(&id));
        match change {
            VoterChange::AddLearner(id) if is_learner(id) => return Err(ChangeRefused::NothingToChange),
            VoterChange::AddVoter(id) if is_voter(id) => return Err(ChangeRefused::NothingToChange),
            VoterChange::Remove(id) if !is_voter(id) && !is_learner(id) => return Err(ChangeRefused::NothingToChange),
            VoterChange::Remove(id) | VoterChange::AddLearner(id) if current.voters == [id] => {
                return Err(ChangeRefused::LastVoter);
            }
            VoterChange::Remove(id) | VoterChange::AddLearner(id) if id == self.me => {
                return Err(ChangeRefused::Leading);
            }
            _ => {}
        }
        let mut entry = eraftpb::Entry::default();
        entry.set_entry_type(EntryType::EntryConfChange);
        entry.context = convert::encode_change(change);
        self.append(vec![entry]);
        Ok(())
    }

    /// Requests an index at which a linearizable read may be served (Raft 6.4). Any node may call this.
    ///
    /// `ticket` comes back exactly once, in `Ready::reads` or `Ready::failed_reads`. Do not reuse a ticket while it is
    /// pending.
    pub fn read(&mut self, ticket: u64) {
        if self.role_state.leader == 0 {
            self.reads.fail(ticket);
            return;
        }
        let entry = eraftpb::Entry { data: self.reads.register(ticket), ..Default::default() };
        let mut message = eraftpb::Message::default();
        message.set_msg_type(MessageType::MsgReadIndex);
        message.set_entries(vec![entry].into());
        if self.is_leader() && !self.engine.raft.commit_to_current_term() {
            self.postponed_reads.push(message);
        } else {
            let _ = self.engine.raft.step(message);
        }
    }

    /// Returns the work that the caller has to do now. Call until the result is empty.
    pub fn ready(&mut self) -> Ready {
        if self.loss.is_some() {
            return Ready::default();
        }
        self.flush_proposals();
        let mut ready = Ready {
            messages: self.outbox.take_released(),
            install: self.install.take(),
            committed: self.founding_entry.take().into_iter().collect(),
            ..Ready::default()
        };
        loop {
            while ready.persist.is_none() && self.engine.has_ready() {
                self.process_batch(&mut ready);
            }
            self.handle_role_change();
            ready.messages.append(&mut self.outbox.take_released());
            if !self.poll_extra_voter(&mut ready) {
                break;
            }
        }
        self.end_restore_if_caught_up();
        ready.failed_reads = self.reads.take_failed();
        ready.snapshot_wanted = self.engine.mut_store().take_snapshot_wanted();
        ready
    }

    /// Reports that batch `number` and all earlier ones are on disk.
    pub fn persisted(&mut self, number: u64) {
        let Some(persisted) = self.outbox.persisted(number) else { return };
        self.engine.on_persist_ready(persisted.engine_number);
        if let Some(term) = persisted.term {
            self.term_persisted = term;
            self.election_timer.vote_written();
        }
        if let Some(snapshot) = persisted.snapshot {
            // The caller installs the snapshot before it does anything else.
            self.applied(snapshot.index);
            self.install = Some(snapshot);
        }
        self.handle_role_change();
    }

    /// Reports that the caller has applied everything up to `index`.
    pub fn applied(&mut self, index: u64) {
        let log = &self.engine.raft.raft_log;
        let index = index.min(log.committed).min(log.persisted);
        if index > log.applied {
            self.engine.advance_apply_to(index);
        }
    }

    /// Offers the applied state to followers that are too far behind for the log, in response to `snapshot_wanted` or
    /// unprompted. A snapshot older than the previous offer is ignored. The offer is dropped after it has been unused
    /// for a while.
    pub fn offer_snapshot(&mut self, snapshot: Snapshot) {
        let valid = snapshot.index > 0 && crate::validation::are_valid_voters(&snapshot.voters);
        if valid && self.term_at(snapshot.index) == Some(snapshot.term) {
            self.engine.mut_store().offer(convert::snapshot_to_engine(snapshot));
        }
    }

    /// Discards entries up to `upto_index`, which a snapshot on disk must cover. The caller should leave some for slow
    /// followers.
    pub fn compact(&mut self, upto_index: u64) {
        let applied = self.engine.raft.raft_log.applied;
        self.engine.mut_store().compact(upto_index.min(applied));
        let first = self.engine.store().first_held_index();
        let oldest_needed = self.voters.iter().rposition(|(from, _)| *from < first).unwrap_or(0);
        self.voters.drain(..oldest_needed);
    }

    /// Reports that the connection to this peer broke, or that a message to it was lost.
    pub fn report_unreachable(&mut self, peer: VoterId) {
        self.extra.presence.mark_absent(peer.as_u64());
        let state = self.engine.raft.prs().get(peer.as_u64()).map(|progress| progress.state);
        if state == Some(ProgressState::Snapshot) {
            self.engine.report_snapshot(peer.as_u64(), SnapshotStatus::Failure);
        } else {
            self.engine.report_unreachable(peer.as_u64());
        }
    }

    /// Reports whether a snapshot message was delivered to this peer. Must be called once for each such message, or the
    /// peer receives nothing more.
    pub fn report_snapshot(&mut self, peer: VoterId, ok: bool) {
        let status = if ok { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
        self.engine.report_snapshot(peer.as_u64(), status);
    }

    pub fn status(&self) -> Status {
        let raft = &self.engine.raft;
        // A sole voter elects itself before its vote is on disk.
        let is_leader = self.is_leader() && self.term_persisted == raft.term;
        let mut progress: Vec<(VoterId, u64)> = Vec::new();
        if is_leader {
            let members = raft.prs().iter().map(|(id, progress)| (VoterId::from_u64(*id), progress.matched));
            progress.extend(members.filter(|(id, _)| *id != self.me && !id.is_extra()));
            progress.sort_unstable();
        }
        Status {
            role: match raft.state {
                StateRole::Follower => Role::Follower,
                StateRole::PreCandidate => Role::PreCandidate,
                StateRole::Candidate => Role::Candidate,
                StateRole::Leader if is_leader => Role::Leader,
                StateRole::Leader => Role::Candidate,
            },
            term: self.term_persisted,
            leader: self.leader().filter(|leader| is_leader || *leader != self.me),
            last_index: raft.raft_log.last_index(),
            commit_index: raft.raft_log.committed,
            own_term_committed: is_leader && raft.commit_to_current_term(),
            voters: self.current_voters().clone(),
            progress,
            is_disk_stalled: self.outbox.stalled_ticks() >= DISK_STALLED_TICKS,
            extra: self.extra_status(),
        }
    }
}

impl Consensus {
    pub(crate) fn is_leader(&self) -> bool {
        self.engine.raft.state == StateRole::Leader
    }

    fn leader(&self) -> Option<VoterId> {
        Some(self.engine.raft.leader_id).filter(|id| *id != 0).map(VoterId::from_u64)
    }

    pub(crate) fn current_voters(&self) -> &Voters {
        let (_, voters) = self.voters.last().expect("the list of voters has its start");
        voters
    }

    /// A candidate's whole log must be on disk: the next message may make it the leader, and the engine assumes that it
    /// is.
    fn may_campaign(&self) -> bool {
        let log = &self.engine.raft.raft_log;
        self.outbox.is_idle() && self.engine.snap().is_none() && log.persisted == log.last_index()
    }

    fn local_state(&self) -> LocalState {
        let last_index = self.engine.raft.raft_log.last_index();
        LocalState {
            withholds_vote: last_index == FOUNDING.0 && !self.has_never_voted,
            me: self.me.as_u64(),
            term: self.engine.raft.term,
            leader: self.engine.raft.leader_id,
            is_leader: self.is_leader(),
            last_index,
            may_campaign: self.may_campaign(),
        }
    }

    fn check_can_propose(&self) -> Result<(), NotLeader> {
        let member = self.engine.raft.prs().get(self.me.as_u64()).is_some();
        if self.is_leader() && member && self.engine.raft.lead_transferee.is_none() {
            return Ok(());
        }
        Err(NotLeader { leader: self.leader().filter(|leader| *leader != self.me) })
    }

    /// Passes the queued proposals to the engine. Must run before anything that may end the leadership under which they
    /// were accepted.
    fn flush_proposals(&mut self) {
        if self.proposals.is_empty() {
            return;
        }
        let entry = |data| eraftpb::Entry { data, ..Default::default() };
        let entries = std::mem::take(&mut self.proposals).into_iter().map(entry).collect();
        self.append(entries);
    }

    fn append(&mut self, entries: Vec<eraftpb::Entry>) {
        let mut message = eraftpb::Message::default();
        message.set_msg_type(MessageType::MsgPropose);
        message.from = self.me.as_u64();
        message.set_entries(entries.into());
        self.engine.raft.step(message).expect("a leader takes what was checked before");
    }

    /// Reacts to a change of term, role or leader. Must run after each call into the engine.
    pub(crate) fn handle_role_change(&mut self) {
        let raft = &self.engine.raft;
        let now = RoleState { term: raft.term, role: raft.state, leader: raft.leader_id };
        let before = std::mem::replace(&mut self.role_state, now);
        if now != before {
            self.extra.is_holder_behind &= now.leader == 0;
            if now.term != before.term || now.leader != 0 && now.leader != before.leader {
                self.election_timer.reset(now.leader != 0);
            }
            if now.term != before.term || now.leader != before.leader {
                self.reads.fail_all();
                self.postponed_reads.clear();
            }
        }
        if !self.postponed_reads.is_empty() && self.is_leader() && self.engine.raft.commit_to_current_term() {
            for message in std::mem::take(&mut self.postponed_reads) {
                let _ = self.engine.raft.step(message);
            }
        }
    }

    fn tick_offer(&mut self) {
        let was_used = self.engine.mut_store().take_offer_used();
        self.offer_idle_ticks = if was_used { 0 } else { self.offer_idle_ticks.saturating_add(1) };
        if self.offer_idle_ticks > self.offer_idle_ticks_max && self.engine.store().has_offer() {
            self.engine.mut_store().drop_offer();
        }
    }

    /// Processes one batch of the engine: entries go into the window, pending writes into `ready`, and messages into
    /// the outbox.
    fn process_batch(&mut self, ready: &mut Ready) {
        let is_leader = self.is_leader();
        let mut batch = self.engine.ready();
        let number = batch.number();
        let mut messages = batch.take_messages();
        messages.append(&mut batch.take_persisted_messages());
        let committed = batch.take_committed_entries();
        let entries = batch.take_entries();
        let snapshot = (!batch.snapshot().is_empty()).then(|| convert::snapshot_from_engine(batch.snapshot().clone()));
        for state in batch.take_read_states() {
            ready.reads.extend(self.reads.complete(&state.request_ctx).map(|ticket| (ticket, state.index)));
        }
        if let Some(snapshot) = &snapshot {
            self.engine.mut_store().restart_at(snapshot.index, snapshot.term);
            self.voters = vec![(snapshot.index, snapshot.voters.clone())];
            self.update_extra_voter();
        }
        self.engine.mut_store().append(&entries);
        self.engine.advance_append_async(batch);
        let voters_change = committed.iter().any(|entry| entry.get_entry_type() != eraftpb::EntryType::EntryNormal);
        ready.persist = self.start_batch(number, snapshot, entries, voters_change);
        for mut message in messages {
            if self.skips_heartbeat(&message) {
                continue;
            }
            if message.get_msg_type() == MessageType::MsgAppend {
                self.trim_repeated_probe(&mut message);
            }
            let message = convert::message_from_engine(message);
            let wait = if is_leader || convert::promises_nothing(message.kind) { Wait::ForVote } else { Wait::ForAll };
            self.outbox.send(message, wait);
        }
        for entry in committed {
            ready.committed.push(self.commit(entry));
        }
    }

    /// Returns whether this heartbeat can be skipped. A learner never campaigns, so it gets only one in
    /// [`LEARNER_HEARTBEAT_DIVISOR`] of the heartbeats that carry nothing, or one in
    /// [`MANY_LEARNERS_HEARTBEAT_DIVISOR`] if there are many learners.
    fn skips_heartbeat(&self, message: &eraftpb::Message) -> bool {
        let is_plain = message.get_msg_type() == MessageType::MsgHeartbeat && message.context.is_empty();
        let beat = self.ticks / self.engine.raft.heartbeat_timeout() as u64;
        let learners = &self.current_voters().learners;
        let divisor =
            if learners.len() > VOTERS_MAX { MANY_LEARNERS_HEARTBEAT_DIVISOR } else { LEARNER_HEARTBEAT_DIVISOR };
        is_plain && !beat.is_multiple_of(divisor) && learners.contains(&VoterId::from_u64(message.to))
    }

    /// Starts a disk batch if there is anything to persist.
    ///
    /// A new commit index alone is not worth a write: it goes with the next batch, and is learned again after a
    /// restart. A committed voter change is the exception, because a node that restarted without knowing the added
    /// voters could wait for a voter that is lost.
    fn start_batch(
        &mut self,
        engine_number: u64,
        snapshot: Option<Snapshot>,
        entries: Vec<eraftpb::Entry>,
        voters_change: bool,
    ) -> Option<Persist> {
        let vote = convert::vote_from_engine(&self.engine.raft.hard_state());
        let voted = (vote.term, vote.voted_for) != (self.issued_vote.term, self.issued_vote.voted_for);
        if !voted && snapshot.is_none() && entries.is_empty() && !voters_change {
            if !self.outbox.attach_empty_batch(engine_number) {
                self.engine.on_persist_ready(engine_number);
            }
            return None;
        }
        let number = self.outbox.start(engine_number, voted.then_some(vote.term), snapshot.clone());
        let changed = vote != self.issued_vote;
        self.issued_vote = vote;
        Some(Persist {
            number,
            vote: changed.then_some(vote),
            snapshot,
            entries: entries.into_iter().map(convert::entry_from_engine).collect(),
        })
    }

    /// Converts a committed entry for the caller. A voter change takes effect here.
    fn commit(&mut self, entry: eraftpb::Entry) -> LogEntry {
        let mut entry = convert::entry_from_engine(entry);
        if entry.kind == EntryKind::Voters {
            let change = convert::decode_change(&std::mem::take(&mut entry.data));
            let change = change.expect("no change of voters came into the log unread");
            // All nodes have the same voters at this point, so they all reject an invalid change alike.
            if let Ok(voters) = self.engine.apply_conf_change(&convert::change_to_engine(change)) {
                self.voters.push((entry.index, convert::voters_from_engine(&voters)));
                self.update_extra_voter();
            }
            if self.is_leader() {
                // A new voter got few heartbeats as a learner, so it needs a full interval before the next quorum check.
                self.engine.raft.election_elapsed = 0;
            }
            if self.is_leader() && !self.current_voters().voters.contains(&self.me) {
                let term = self.engine.raft.term;
                self.engine.raft.become_follower(term, raft::INVALID_ID);
            }
        }
        entry
    }
}
