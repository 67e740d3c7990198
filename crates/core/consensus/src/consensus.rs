//! One voter's side of the log.

use bytes::Bytes;
use model::{VOTERS_MAX, VoterId};
use raft::eraftpb;
use raft::prelude::{EntryType, MessageType};
use raft::{ProgressState, RawNode, SnapshotStatus, StateRole};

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
use crate::validation::{LocalState, validate};
use crate::witness::ExtraVoterState;

/// An offered snapshot that nobody took for this many longest election timeouts is let go.
const OFFER_TIMEOUTS: usize = 20;
/// Reads of other nodes that wait for a new leader's first commit.
const POSTPONED_READS_MAX: usize = 1024;

/// See [`Consensus::skips_heartbeat`].
const LEARNER_HEARTBEAT_DIVISOR: u64 = 5;
const MANY_LEARNERS_HEARTBEAT_DIVISOR: u64 = 15;

/// Times are in ticks; the caller decides how long a tick is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    pub me: VoterId,
    /// A follower that hears nothing campaigns after a time drawn from `[min, max)`. `min` is also the time after
    /// which a leader without a quorum steps down. More than `heartbeat_ticks`.
    pub election_ticks_min: usize,
    pub election_ticks_max: usize,
    pub heartbeat_ticks: usize,
    /// Decides every election timeout. Another one in each life of the node: it also tells the life's reads apart.
    pub seed: u64,
    /// Bytes of entries in one append message (at least one entry goes).
    pub max_message_bytes: u64,
    /// Append messages sent to one follower without an answer.
    pub max_inflight: usize,
    /// The disk says that this voter has never voted. A founder with an empty log of which that is not known may have lost one: it gives
    /// its vote only to who has no more, until a leader has sent it something.
    pub has_never_voted: bool,
}

/// What the engine may change on its own in any call.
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
    reads: PendingReads,
    /// Reads that came before this leader's first commit, for which the engine has no answer yet.
    postponed_reads: Vec<eraftpb::Message>,
    outbox: Outbox,
    /// Accepted since the last batch went to the engine: one append message for all of them.
    proposals: Vec<Bytes>,
    /// As in the latest batch that was given out.
    issued_vote: Vote,
    term_persisted: u64,
    /// The configuration and the index it holds from; the first is that of the oldest index that may be asked for.
    voters: Vec<(u64, Voters)>,
    install: Option<Snapshot>,
    founding_entry: Option<LogEntry>,
    offer_idle_ticks: usize,
    offer_idle_ticks_max: usize,
    /// This voter takes part no more.
    loss: Option<LogLoss>,
    has_never_voted: bool,
    ticks: u64,
    pub(crate) extra: ExtraVoterState,
}

impl Consensus {
    /// `initial_voters` count only where `stored` has no snapshot: they must be the same on every founding node, in every
    /// start. A joining node gives none: it gets them with its first snapshot.
    /// Entries up to `stored.vote.commit` come out in `committed` again, from the snapshot on.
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
            reads: PendingReads::new(config.me, config.seed, min),
            postponed_reads: Vec::new(),
            outbox: Outbox::default(),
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
            has_never_voted: config.has_never_voted,
            ticks: 0,
            extra: ExtraVoterState::default(),
        };
        consensus.update_extra_voter();
        Ok(consensus)
    }

    /// Others have proved that this voter has lost what it acknowledged: from then on it hears and says nothing.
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
        self.engine.tick();
        self.election_timer.tick();
        let timed_out = self.engine.raft.election_elapsed >= self.election_timer.timeout_ticks();
        let may_campaign = || self.engine.raft.promotable() && self.may_campaign() && self.may_request_extra_vote();
        if timed_out && !self.is_leader() && may_campaign() && !self.awaits_witness() {
            self.engine.raft.election_elapsed = 0;
            self.election_timer.randomize_timeout();
            // Refused by the engine while a committed change of voters is not applied; the next timeout asks again.
            let _ = self.engine.campaign();
        }
        self.handle_role_change();
        self.reads.tick();
        self.tick_offer();
    }

    /// A message from a peer. What makes no sense is dropped.
    pub fn step(&mut self, mut message: Message) {
        let local_state = self.local_state();
        let Some(kind) = validate(&mut message, &local_state) else { return };
        self.loss = self.loss.or_else(|| log_loss::detect(kind, &message, &local_state));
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
        if kind == MessageType::MsgReadIndex && !self.engine.raft.commit_to_current_term() {
            if self.postponed_reads.len() < POSTPONED_READS_MAX {
                self.postponed_reads.push(message);
            }
            return;
        }
        // An error means that the engine had no use for it.
        let _ = self.engine.step(message);
        if kind == MessageType::MsgRequestPreVote
            && self.engine.raft.msgs.last().is_some_and(|response| !response.reject)
        {
            self.election_timer.defer_to_candidate(self.engine.raft.election_elapsed);
        }
        self.handle_role_change();
    }

    /// Appends to the log if this node leads. Accepted is not committed: the entry may still be lost with the leadership.
    pub fn propose(&mut self, data: Bytes) -> Result<(), NotLeader> {
        self.check_can_propose()?;
        self.proposals.push(data);
        Ok(())
    }

    /// Proposes one change. A leader hands over first if it is itself to be removed: a leader that is gone costs
    /// an election.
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

    /// Asks for an index at which a linearizable read may be answered (Raft 6.4). `ticket` comes back exactly once, in
    /// `Ready::reads` or `Ready::failed_reads`; any node may ask. Never the same ticket twice while it is out.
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

    /// If this node leads: stop taking proposals until `to` has caught up and leads, or an election timeout has passed. Not while the
    /// majority needs a vote that `to` cannot have (witness 9).
    pub fn transfer_leader(&mut self, to: VoterId) {
        if self.is_leader() && !self.depends_on_extra() {
            self.flush_proposals();
            self.engine.transfer_leader(to.as_u64());
        }
    }

    /// The connection to the leader broke: the leader is probably dead, campaign within a few ticks instead of an election
    /// timeout. A false alarm does no harm: a pre-vote is not answered by a node that still hears the leader.
    pub fn hasten_election(&mut self) {
        let old_leader = VoterId::from_u64(self.role_state.leader);
        if self.role_state.role != StateRole::Follower || self.role_state.leader == 0 || !self.engine.raft.promotable()
        {
            return;
        }
        // Forgetting the leader ends this node's own refusal to vote (Raft thesis 4.2.3). The vote of this term stays given.
        self.engine.raft.become_follower(self.role_state.term, raft::INVALID_ID);
        self.handle_role_change();
        let me = self.me;
        let rank = self.current_voters().voters.iter().filter(|id| **id < me && **id != old_leader).count();
        self.election_timer.hasten(rank);
    }

    /// What is to be done now. Call until it is empty.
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
        ready.failed_reads = self.reads.take_failed();
        ready.snapshot_wanted = self.engine.mut_store().take_snapshot_wanted();
        ready
    }

    /// The batch `number`, and all before it, are on disk.
    pub fn persisted(&mut self, number: u64) {
        let Some(persisted) = self.outbox.persisted(number) else { return };
        self.engine.on_persist_ready(persisted.engine_number);
        self.term_persisted = persisted.term.unwrap_or(self.term_persisted);
        if let Some(snapshot) = persisted.snapshot {
            // The caller installs it before anything else.
            self.applied(snapshot.index);
            self.install = Some(snapshot);
        }
        self.handle_role_change();
    }

    /// The caller has applied everything up to `index`.
    pub fn applied(&mut self, index: u64) {
        let log = &self.engine.raft.raft_log;
        let index = index.min(log.committed).min(log.persisted);
        if index > log.applied {
            self.engine.advance_apply_to(index);
        }
    }

    /// The applied state, for followers that are too far behind for the log. Answers `snapshot_wanted`; may be offered
    /// unasked. An older one than offered before is ignored. Let go when nobody took it for a while.
    pub fn offer_snapshot(&mut self, snapshot: Snapshot) {
        let valid = snapshot.index > 0 && crate::validation::are_valid_voters(&snapshot.voters);
        if valid && self.term_at(snapshot.index) == Some(snapshot.term) {
            self.engine.mut_store().offer(convert::snapshot_to_engine(snapshot));
        }
    }

    /// Forgets entries up to `upto_index`, which a snapshot on disk must cover. Keep some for slow followers.
    pub fn compact(&mut self, upto_index: u64) {
        let applied = self.engine.raft.raft_log.applied;
        self.engine.mut_store().compact(upto_index.min(applied));
        let first = self.engine.store().first_held_index();
        let oldest_needed = self.voters.iter().rposition(|(from, _)| *from < first).unwrap_or(0);
        self.voters.drain(..oldest_needed);
    }

    /// The connection to this peer broke, or a message to it was lost.
    pub fn report_unreachable(&mut self, peer: VoterId) {
        self.extra.presence.mark_absent(peer.as_u64());
        let state = self.engine.raft.prs().get(peer.as_u64()).map(|progress| progress.state);
        if state == Some(ProgressState::Snapshot) {
            self.engine.report_snapshot(peer.as_u64(), SnapshotStatus::Failure);
        } else {
            self.engine.report_unreachable(peer.as_u64());
        }
    }

    /// A message with a snapshot was handed over to (`ok`), or could not be brought to, this peer. Must be called once
    /// for each such message, or the peer gets nothing more.
    pub fn report_snapshot(&mut self, peer: VoterId, ok: bool) {
        let status = if ok { SnapshotStatus::Finish } else { SnapshotStatus::Failure };
        self.engine.report_snapshot(peer.as_u64(), status);
    }

    pub fn status(&self) -> Status {
        let raft = &self.engine.raft;
        // The only voter has elected itself before its vote is on disk.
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
            extra: self.extra_status(),
        }
    }

    /// The voters as of `index`, for a snapshot taken there; `None` if that is not known any more, or not yet.
    pub fn voters_at(&self, index: u64) -> Option<Voters> {
        self.term_at(index)?;
        self.voters.iter().rfind(|(from, _)| *from <= index).map(|(_, voters)| voters.clone())
    }

    /// The term of the entry at `index`, for a snapshot taken there; `None` if it was compacted or does not exist.
    pub fn term_at(&self, index: u64) -> Option<u64> {
        // The engine says 0 for what it has not.
        self.engine.raft.raft_log.term(index).ok().filter(|term| *term > 0)
    }

    /// Bytes of entries in memory after `index`: when to take a snapshot.
    pub fn entries_bytes_since(&self, index: u64) -> u64 {
        self.engine.store().bytes_since(index)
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

    /// A candidate's whole log is on disk: it may become leader with the next message, and the engine takes that for granted.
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

    /// Before anything that may end the leadership under which the proposals were taken.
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

    /// After each call of the engine: what follows from another term, role or leader.
    pub(crate) fn handle_role_change(&mut self) {
        let raft = &self.engine.raft;
        let now = RoleState { term: raft.term, role: raft.state, leader: raft.leader_id };
        let before = std::mem::replace(&mut self.role_state, now);
        if now != before {
            if now.term != before.term || now.leader != 0 && now.leader != before.leader {
                self.election_timer.reset();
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

    /// One batch of the engine: entries into the window, what has to be written into `ready`, messages into the outbox.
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
        for message in messages {
            if self.skips_heartbeat(&message) {
                continue;
            }
            let message = convert::message_from_engine(message);
            let wait = if is_leader || convert::promises_nothing(message.kind) { Wait::ForVote } else { Wait::ForAll };
            self.outbox.send(message, wait);
        }
        for entry in committed {
            ready.committed.push(self.commit(entry));
        }
    }

    /// Who does not vote misses no leader: of the heartbeats that carry nothing, he hears one in [`LEARNER_HEARTBEAT_DIVISOR`], and where there are many of them,
    /// one in [`MANY_LEARNERS_HEARTBEAT_DIVISOR`].
    fn skips_heartbeat(&self, message: &eraftpb::Message) -> bool {
        let is_plain = message.get_msg_type() == MessageType::MsgHeartbeat && message.context.is_empty();
        let beat = self.ticks / self.engine.raft.heartbeat_timeout() as u64;
        let learners = &self.current_voters().learners;
        let divisor =
            if learners.len() > VOTERS_MAX { MANY_LEARNERS_HEARTBEAT_DIVISOR } else { LEARNER_HEARTBEAT_DIVISOR };
        is_plain && !beat.is_multiple_of(divisor) && learners.contains(&VoterId::from_u64(message.to))
    }

    /// A commit index alone is not worth a write: it goes with the next batch, and is learned again after a restart. But who forgot that others
    /// vote too would wait for one that is lost.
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

    /// What the caller gets of a committed entry; a change of voters takes effect here.
    fn commit(&mut self, entry: eraftpb::Entry) -> LogEntry {
        let mut entry = convert::entry_from_engine(entry);
        if entry.kind == EntryKind::Voters {
            let change = convert::decode_change(&std::mem::take(&mut entry.data));
            let change = change.expect("no change of voters came into the log unread");
            // Every node has the same voters here, and so the same refusal of a change that makes no sense.
            if let Ok(voters) = self.engine.apply_conf_change(&convert::change_to_engine(change)) {
                self.voters.push((entry.index, convert::voters_from_engine(&voters)));
                self.update_extra_voter();
            }
            if self.is_leader() && !self.current_voters().voters.contains(&self.me) {
                let term = self.engine.raft.term;
                self.engine.raft.become_follower(term, raft::INVALID_ID);
            }
        }
        entry
    }
}
