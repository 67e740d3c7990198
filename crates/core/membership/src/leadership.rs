//! What a leader does, from its election to its fall: rounds, grants and removals put together (leases 3 to 6, 9).
//!
//! Fresh until an entry of its own term is applied and the inherited bound is known, then Settled. A new term is a new
//! leadership: nothing is carried over.

use crate::grantor::{Grantor, Wait};
use crate::input::ConsensusView;
use crate::machine::Broken;
use crate::members::Members;
use crate::message::{CARRIED_MOST, Grant, Message, Round, RoundAck};
use crate::output::Over;
use crate::released::LastWords;
use crate::renewals::{Renewal, Renewals};
use crate::rounds::{EXTRA, Rounds, Step};
use crate::timing::{ROUND_SPACING_MS, common_round_spacing_ms, shared_round_spacing_ms, unresponsive_after_ms};
use model::{BootTime, Incarnation, NodeId, Released};
use std::collections::BTreeMap;

pub(crate) struct Leadership {
    term: u64,
    rounds: Rounds,
    grantor: Grantor,
    /// Nobody is due for removal before: what is due moves to later only, unless the members change. So a message of one node costs nothing for the
    /// others.
    none_due_before: BootTime,
}

/// What a leader knows beside its own leadership.
pub(crate) struct Knowledge<'a> {
    pub me: NodeId,
    pub view: &'a ConsensusView,
    pub members: &'a Members,
    /// When this node last saw the voters change.
    pub voters_changed: BootTime,
    pub broken: &'a Broken,
}

impl Knowledge<'_> {
    /// All whose answers count.
    fn voters(&self) -> Vec<NodeId> {
        self.view.voters.iter().copied().chain(self.view.extra.map(|_| EXTRA)).collect()
    }

    /// Leases 18: it is answered no more, and what it asks does not count as being there.
    fn is_behind(&self, node: NodeId) -> bool {
        self.view.behind.contains(&node) && !self.broken.grant_to_who_is_behind
    }
}

/// What a leader wants done. Messages to the node itself are handled in memory.
pub(crate) enum Action {
    Send(NodeId, Message, Over),
    ProposeDown { node: NodeId, incarnation: Incarnation, restarted: bool },
    ProposeReleased(Released),
}

impl Leadership {
    pub(crate) fn new(term: u64, members: &Members) -> Leadership {
        Leadership { term, rounds: Rounds::new(term), grantor: Grantor::new(members), none_due_before: BootTime(0) }
    }

    pub(crate) fn term(&self) -> u64 {
        self.term
    }

    /// The round begun last: a renewal that arrives now waits for a later one.
    pub(crate) fn last_round(&self) -> u64 {
        self.rounds.number()
    }

    /// What comes now is hardly anything but renewals, and those wait for the next round.
    pub(crate) fn rests(&self) -> bool {
        self.grantor.settled() && !self.rounds.under_way()
    }

    /// When the latest round that a quorum answered began.
    pub(crate) fn quorum_confirmed(&self) -> Option<BootTime> {
        self.rounds.completed_begun()
    }

    /// Voters that do not answer rounds. Empty without a witness or second vote, because then no vote could replace them.
    pub(crate) fn unresponsive(&self, now: BootTime, known: &Knowledge<'_>) -> Vec<NodeId> {
        let timeout_ms = unresponsive_after_ms(known.members.lease_ms());
        let voters = known.view.voters.iter().copied().filter(|_| known.view.extra.is_some());
        voters.filter(|voter| self.rounds.is_unresponsive(now, *voter, timeout_ms)).collect()
    }

    pub(crate) fn handle_members(&mut self, now: BootTime, members: &Members) {
        self.grantor.handle_members(now, members);
        self.none_due_before = BootTime(0);
    }

    pub(crate) fn handle_ack(&mut self, now: BootTime, from: NodeId, ack: RoundAck, view: &ConsensusView) {
        if view.voters.contains(&from) {
            self.rounds.handle_ack(now, from, ack);
        }
    }

    /// Everything that can be done now. To be called again until it returns nothing, because a round that the leader
    /// alone completes can be used at once. `may_ask`: a round may begin.
    pub(crate) fn advance(
        &mut self,
        now: BootTime,
        may_ask: bool,
        known: &Knowledge<'_>,
        renewals: &mut Renewals,
        words: &mut LastWords,
    ) -> Vec<Action> {
        let mut actions = Vec::new();
        let voters = known.voters();
        if let Some(speaks) = known.view.extra.and_then(|extra| extra.speaks) {
            self.rounds.hear_extra(known.me, speaks);
        }
        self.rounds.count(&voters);
        self.settle(known, &voters);
        self.grant(now, known, renewals, &mut actions);
        self.remove(now, known, renewals, &mut actions);
        actions.extend(words.take_due(now, known.members).into_iter().map(Action::ProposeReleased));
        if may_ask && let Some(step) = self.rounds.plan(now, self.round_wanted(now, known, renewals)) {
            self.send_round(now, step, known.view, &mut actions);
        }
        actions
    }

    /// Leases 5: the voters are counted only now, when everything before this term is applied, and a change of voters that
    /// this node saw counts like an acknowledgement (leases C2).
    fn settle(&mut self, known: &Knowledge<'_>, voters: &[NodeId]) {
        if self.grantor.settled() || !known.view.own_term_applied {
            return;
        }
        let Some(inherited) = self.rounds.inherited(voters) else { return };
        let voters_changed = if known.broken.ignore_voter_changes { BootTime(0) } else { known.voters_changed };
        let inherited = inherited.max(voters_changed);
        self.grantor.settle(if known.broken.skip_inherited_bound { BootTime(0) } else { inherited });
    }

    /// The renewal of this node that waits, and that the next round lets be answered.
    fn waiting(&self, now: BootTime, node: NodeId, known: &Knowledge<'_>, renewals: &Renewals) -> Option<Renewal> {
        let incarnation = self.grantor.grantable(node, known.broken.grant_while_removing)?;
        let renewal = renewals.waiting(now, node, incarnation, known.members.lease_ms_of(node))?;
        (!known.is_behind(node)).then_some(*renewal)
    }

    fn grant(&mut self, now: BootTime, known: &Knowledge<'_>, renewals: &mut Renewals, actions: &mut Vec<Action>) {
        if !self.grantor.settled() || known.members.lease_ms() == 0 {
            return;
        }
        let mut brought: BTreeMap<NodeId, Vec<(NodeId, Grant)>> = BTreeMap::new();
        let waiting = renewals.unanswered().filter_map(|node| Some((node, self.waiting(now, node, known, renewals)?)));
        for (node, renewal) in waiting.collect::<Vec<_>>() {
            if self.rounds.completed() <= renewal.after_round && !known.broken.grant_without_round {
                continue;
            }
            let (incarnation, lease_ms) = (renewal.heartbeat.incarnation, known.members.lease_ms_of(node));
            let grant = Grant {
                term: self.term,
                incarnation,
                number: renewal.heartbeat.number,
                sent: renewal.heartbeat.sent,
                lease_ms,
                commit_index: known.view.commit_index,
            };
            renewals.answer(node, incarnation);
            if !known.broken.forget_renewals {
                self.grantor.note_granted(node, renewal.arrived, lease_ms);
            }
            match renewal.by {
                Some(by) => brought.entry(by).or_default().push((node, grant)),
                None => actions.push(Action::Send(node, Message::Grant(grant), Over::AsAsked)),
            }
        }
        for (by, grants) in brought {
            let pieces = grants.chunks(CARRIED_MOST).map(|piece| Message::Grants(piece.to_vec()));
            actions.extend(pieces.map(|grants| Action::Send(by, grants, Over::AsAsked)));
        }
    }

    fn remove(&mut self, now: BootTime, known: &Knowledge<'_>, renewals: &Renewals, actions: &mut Vec<Action>) {
        let mut removed = self.grantor.take_repeats(now);
        let dues = self.due(now, known, renewals);
        if self.grantor.settled() && !known.members.any_handed_over() {
            self.none_due_before = dues.iter().map(|(_, _, due)| *due).min().unwrap_or(self.none_due_before);
        }
        for (node, incarnation, due) in dues {
            // Who asks is not silent.
            let waits = self.waiting(now, node, known, renewals).is_some();
            if !waits && self.rounds.completed_begun().is_some_and(|begun| begun > due) {
                self.grantor.remove(now, node);
                removed.push((node, incarnation));
            }
        }
        actions.extend(removed.into_iter().map(|(node, incarnation)| Action::ProposeDown {
            node,
            incarnation,
            restarted: renewals.is_succeeded(node, incarnation),
        }));
    }

    /// Per incarnation, after which instant it can be removed; empty while none is due.
    fn due(&self, now: BootTime, known: &Knowledge<'_>, renewals: &Renewals) -> Vec<(NodeId, Incarnation, BootTime)> {
        if now < self.none_due_before {
            return Vec::new();
        }
        let wait = match known.broken {
            Broken { remove_before_lease_end: true, .. } => Wait::HalfTheLease,
            Broken { ignore_own_leases: true, .. } => Wait::TheClustersLease,
            Broken { forget_distance: true, .. } => Wait::TheNearLease,
            _ => Wait::Whole,
        };
        self.grantor.due(known.members, renewals, wait)
    }

    /// A renewal, a removal that is due or the inherited bound waits for a round that has not begun: how long after the last one it begins.
    fn round_wanted(&self, now: BootTime, known: &Knowledge<'_>, renewals: &Renewals) -> Option<u64> {
        // More voters than there were when the first round was answered.
        let bound_is_missing = !self.grantor.settled() && self.rounds.inherited(&known.voters()).is_none();
        let last_begun = self.rounds.last_begun();
        let mut dues = self.due(now, known, renewals).into_iter().map(|(_, _, due)| due);
        if bound_is_missing || dues.any(|due| due < now && last_begun.is_none_or(|begun| begun <= due)) {
            return Some(ROUND_SPACING_MS);
        }
        let waits = |node: NodeId| {
            let renewal = self.waiting(now, node, known, renewals)?;
            (renewal.after_round >= self.rounds.number()).then_some((node, renewal))
        };
        let delay_ms = known.members.delay_ms();
        let spacing = |(node, renewal): (NodeId, Renewal)| {
            // Who asks the leader itself has missed an answer, and holds less than was granted.
            let comes_with_others = known.members.are_many() && (renewal.by.is_some() || node == known.me);
            match self.grantor.holds_long(now, node) {
                true if comes_with_others => common_round_spacing_ms(delay_ms),
                true => shared_round_spacing_ms(delay_ms),
                false => ROUND_SPACING_MS,
            }
        };
        renewals.unanswered().filter_map(waits).map(spacing).min()
    }

    fn send_round(&mut self, now: BootTime, step: Step, view: &ConsensusView, actions: &mut Vec<Action>) {
        let last = self.rounds.number();
        let round: Round = self.rounds.take(now, step);
        for voter in &view.voters {
            if self.rounds.has_answered(*voter, round.number) {
                continue;
            }
            self.rounds.note_sent(now, *voter);
            let answers = step == Step::Begin && last > 0 && self.rounds.has_answered(*voter, last);
            let over = if answers { Over::One } else { Over::All };
            actions.push(Action::Send(*voter, Message::Round(round), over));
        }
    }

    pub(crate) fn next_wake(
        &self,
        now: BootTime,
        known: &Knowledge<'_>,
        renewals: &Renewals,
        words: &LastWords,
    ) -> Option<BootTime> {
        let round = self.rounds.next_wake(self.round_wanted(now, known, renewals));
        // A removal whose instant has passed waits for a round, which is counted above.
        let dues = self.due(now, known, renewals).into_iter().map(|(_, _, due)| due).chain([self.none_due_before]);
        let removal = dues.map(|due| due.plus_ns(1)).filter(|due| *due > now).min();
        [round, removal, self.grantor.next_repeat(), words.next_wake(known.members)].into_iter().flatten().min()
    }
}
