//! Voters that are no nodes: they have no process and no log, and make a majority possible where the nodes are even. A *witness* has its
//! memory at a place that several nodes can reach, and the node that needs its vote does there what the witness would do. The *second vote*
//! of a node stays with that node. The rules, and why they hold: docs/decisions/0015-witness.md.

mod broken;
mod presence;
pub mod record;
mod seat;

use model::{NodeId, VoterId};
use raft::eraftpb;

use crate::consensus::Consensus;
use crate::convert;
use crate::io::{ExtraStatus, Introduction, Ready, WitnessAnswer, WitnessStep, Word};
pub use broken::BrokenWitness;
use presence::Presence;
use record::{Record, Vote};
use seat::{Moment, Seat};

/// A place that answered so lately can be relied upon for a change of the voters.
const FOUND_TICKS: u64 = 40;

/// This voter's side of them.
#[derive(Default)]
pub(crate) struct Extra {
    /// Of the one that votes.
    seat: Option<Seat>,
    /// Of a witness that is to vote.
    introduced: Option<Seat>,
    /// The last witness whose record this voter has tried to create. It tries once: the record may have been written (witness 10).
    created: Option<VoterId>,
    /// The cluster knows this voter at another address, so it may be a copy (witness 11).
    has_address_mismatch: bool,
    /// Voters that do not answer the rounds of the leases.
    unresponsive: Vec<NodeId>,
    broken: BrokenWitness,
    pub(crate) presence: Presence,
}

impl Consensus {
    #[doc(hidden)]
    pub fn break_witness(&mut self, broken: BrokenWitness) {
        self.extra.broken = broken;
        if let Some(seat) = &mut self.extra.seat {
            seat.break_rules(broken);
        }
    }

    /// Whether this voter listens at another address than the cluster knows.
    pub fn set_address_mismatch(&mut self, has_address_mismatch: bool) {
        self.extra.has_address_mismatch = has_address_mismatch;
    }

    /// Nodes answer a candidate at its known address, where a copy does not hear them. A witness or a second vote would answer the copy too.
    pub(crate) fn may_ask_extra_voter(&self) -> bool {
        !self.extra.has_address_mismatch || self.extra.seat.is_none()
    }

    /// These voters do not answer this leader's rounds, as when a firewall drops UDP. They count as absent, however well they follow the log.
    pub fn set_unresponsive(&mut self, voters: Vec<NodeId>) {
        self.extra.unresponsive = voters;
    }

    /// No other node could be elected: this leader's majority needs the extra vote, which it has or is asking for (witness 9).
    pub(crate) fn depends_on_extra(&self) -> bool {
        let (tick, term) = (self.extra.presence.now(), self.engine.raft.term);
        let depends = |seat: &Seat| matches!(seat.word(term), Word::Given { .. }) || seat.is_asking(tick);
        self.extra.seat.as_ref().is_some_and(depends)
    }

    /// Its place is to be found, or made, before it becomes a voter. What was found before may be gone.
    pub fn introduce_witness(&mut self, witness: VoterId) {
        self.extra.introduced = Some(Seat::new(self.me, witness, self.extra.broken));
    }

    /// The answer to one of [`Ready::witness`]: one for each call, however late.
    pub fn witness_answered(&mut self, witness: VoterId, answer: WitnessAnswer) {
        let (tick, log) = (self.extra.presence.now(), self.log_on_disk());
        let seats = [&mut self.extra.seat, &mut self.extra.introduced];
        if let Some(seat) = seats.into_iter().flatten().find(|seat| seat.voter() == witness) {
            seat.answered(tick, log, answer);
        }
    }

    /// While this node leads, nobody lives from the witness's vote any more: neither a write nor a lease (witness 4).
    pub fn give_witness_back(&mut self) {
        let term = self.engine.raft.term;
        if let Some(seat) = &mut self.extra.seat {
            seat.give_back(term);
        }
    }

    pub(crate) fn extra_status(&self) -> ExtraStatus {
        let (tick, term) = (self.extra.presence.now(), self.engine.raft.term);
        let seat = self.extra.seat.as_ref();
        let is_lost = |seat: &Seat| seat.is_missing() && self.first_record(seat.voter()).is_none();
        let introduction = |seat: &Seat| match (seat.found_at(), seat.is_silent(tick) || is_lost(seat)) {
            (Some(at), _) => (tick < at + FOUND_TICKS).then_some(Introduction::Found),
            (None, true) => Some(Introduction::Silent),
            (None, false) => Some(Introduction::Asked),
        };
        let is_dropped = self.extra.broken == BrokenWitness::DroppedEarly && self.extra.introduced.is_some();
        ExtraStatus {
            word: seat.filter(|_| self.leads()).map_or(Word::None, |seat| seat.word(term)),
            is_silent: seat.is_some_and(|seat| seat.is_silent(tick) || is_dropped),
            has_answered: seat.is_some_and(|seat| seat.found_at().is_some()),
            introduced: self.extra.introduced.as_ref().and_then(|seat| Some((seat.voter(), introduction(seat)?))),
        }
    }

    /// The voters have changed.
    pub(crate) fn seat_extra(&mut self) {
        let voters = self.voters_now().voters.clone();
        let votes = voters.iter().copied().find(|voter| voter.is_extra());
        if self.extra.seat.as_ref().map(Seat::voter) != votes {
            let introduced = self.extra.introduced.take_if(|seat| Some(seat.voter()) == votes);
            self.extra.seat = introduced.or(votes.map(|voter| Seat::new(self.me, voter, self.extra.broken)));
        }
        self.extra.presence.retain(&voters);
    }

    /// Keeps the messages to voters that are no nodes here: they have no connection. True if the engine has heard something.
    pub(crate) fn ask_extra(&mut self, ready: &mut Ready) -> bool {
        self.find_introduced(ready);
        let Some(mut seat) = self.extra.seat.take() else {
            ready.messages.retain(|message| !VoterId::from_u64(message.to).is_extra());
            return false;
        };
        let tick = self.extra.presence.now();
        ready.messages.retain(|message| {
            let to = VoterId::from_u64(message.to);
            if let Some(kind) = convert::kind_to_engine(message.kind).filter(|_| to == seat.voter()) {
                seat.take(tick, kind, message);
            }
            !to.is_extra()
        });
        let now = self.moment();
        let (words, call) = seat.act(&now);
        self.extra.seat = Some(seat);
        ready.witness.extend(call);
        let is_heard = !words.is_empty();
        words.into_iter().for_each(|word| self.hear(word));
        is_heard
    }

    fn find_introduced(&mut self, ready: &mut Ready) {
        let Some(witness) = self.extra.introduced.as_ref().map(Seat::voter).filter(|_| self.leads()) else { return };
        let (tick, first) = (self.extra.presence.now(), self.first_record(witness));
        let Some(call) = self.extra.introduced.as_mut().and_then(|seat| seat.find(tick, first)) else { return };
        if matches!(call.step, WitnessStep::Create(_)) {
            self.extra.created = Some(witness);
        }
        ready.witness.push(call);
    }

    /// The record with which this leader may create the witness (witness 10).
    fn first_record(&self, witness: VoterId) -> Option<Record> {
        let record = Record { term: self.engine.raft.term, vote: Vote::Free(self.log_on_disk()) };
        let may_create = self.extra.created != Some(witness) || self.extra.broken == BrokenWitness::CreatedAgain;
        may_create.then_some(record)
    }

    /// A new campaign would discard the answer of a slow witness, and too few nodes have answered to win without it.
    pub(crate) fn awaits_witness(&self) -> bool {
        if self.extra.broken == BrokenWitness::CandidatesDoNotWait {
            return false;
        }
        let presence = &self.extra.presence;
        let Some(since) = self.extra.seat.as_ref().and_then(|seat| seat.awaited_since(presence.now())) else {
            return false;
        };
        let voters = self.voters_now();
        let answered = voters.nodes().filter(|voter| *voter == self.me || presence.heard_since(voter.as_u64(), since));
        answered.count() <= voters.voters.len() / 2
    }

    fn hear(&mut self, word: eraftpb::Message) {
        // An error means that the engine had no use for it.
        let _ = self.engine.step(word);
        self.observe();
    }

    fn moment(&mut self) -> Moment {
        let voters = self.voters_now();
        let (votes, nodes) = (voters.voters.len(), voters.nodes().collect::<Vec<VoterId>>());
        let (me, log, leads, quorum) = (self.me, self.log_on_disk(), self.leads(), votes / 2 + 1);
        let commit_index = self.engine.raft.raft_log.committed;
        let committed = (self.term_at(commit_index).unwrap_or_default(), commit_index);
        let Extra { presence, unresponsive, broken, .. } = &mut self.extra;
        let progress = self.engine.raft.prs();
        let has = |voter: &VoterId| progress.get(voter.as_u64()).map_or(0, |progress| progress.matched);
        if !leads {
            presence.reset_progress();
        }
        let keeps_up = |voter: &VoterId| *voter == me || presence.keeps_up(voter.as_u64(), has(voter), log.1);
        let mut caught_up: Vec<VoterId> = nodes.iter().copied().filter(keeps_up).collect();
        let is_stalled = |voter: u64| presence.is_stalled(voter) && *broken != BrokenWitness::StalledVotersCount;
        let takes_part = |voter: &VoterId| presence.is_present(voter.as_u64()) && !is_stalled(voter.as_u64());
        let mut present: Vec<VoterId> =
            nodes.iter().copied().filter(|voter| *voter == me || takes_part(voter)).collect();
        // Where the extra vote cannot make up for them, another node may do better as the leader.
        let responds = |voter: &VoterId| !unresponsive.contains(&voter.node);
        let can_replace = present.iter().filter(|voter| responds(voter)).count() + 1 >= quorum;
        if leads && can_replace && *broken != BrokenWitness::UnresponsiveVotersCount {
            present.retain(responds);
            caught_up.retain(responds);
        }
        Moment {
            tick: presence.now(),
            term: self.engine.raft.term,
            role: self.engine.raft.state,
            log,
            committed,
            quorum,
            nodes: nodes.len(),
            present: present.len(),
            caught_up: caught_up.len(),
            leader_silent_ticks: if nodes.contains(&me) { self.engine.raft.election_elapsed } else { 0 },
        }
    }

    fn log_on_disk(&self) -> record::LogEnd {
        let index = self.engine.raft.raft_log.persisted;
        (self.term_at(index).unwrap_or_default(), index)
    }
}
