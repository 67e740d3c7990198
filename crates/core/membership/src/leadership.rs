//! What a leader does, from its election to its fall: rounds, grants and removals put together (leases 3 to 6, 9).
//!
//! Fresh until an entry of its own term is applied and the inherited bound is known, then Settled. A new term is a new
//! leadership: nothing is carried over.

use crate::grantor::{Grantor, RemovalWait};
use crate::input::ConsensusView;
use crate::machine::InjectedFaults;
use crate::members::Members;
use crate::message::{Grant, Message, RELAY_BATCH_MAX, Round, RoundAck};
use crate::output::PathPolicy;
use crate::released::PendingReleases;
use crate::renewals::{Renewal, Renewals};
use crate::rounds::{EXTRA, RoundStep, Rounds};
use crate::timing::{ROUND_SPACING_MS, relayed_round_spacing_ms, shared_round_spacing_ms, unresponsive_after_ms};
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
pub(crate) struct LeaderContext<'a> {
    pub me: NodeId,
    pub view: &'a ConsensusView,
    pub members: &'a Members,
    /// When this node last saw the voters change.
    pub voters_changed: BootTime,
    pub faults: &'a InjectedFaults,
}

impl LeaderContext<'_> {
    /// All whose answers count.
    fn voters(&self) -> Vec<NodeId> {
        self.view.voters.iter().copied().chain(self.view.extra.map(|_| EXTRA)).collect()
    }

    /// Leases 18: it is answered no more, and what it asks does not count as being there.
    fn is_behind(&self, node: NodeId) -> bool {
        self.view.behind.contains(&node) && !self.faults.grant_to_lagging_node
    }
}

/// What a leader wants done. Messages to the node itself are handled in memory.
pub(crate) enum Action {
    Send(NodeId, Message, PathPolicy),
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
    pub(crate) fn is_idle(&self) -> bool {
        self.grantor.is_settled() && !self.rounds.is_in_flight()
    }

    /// When the latest round that a quorum answered began.
    pub(crate) fn quorum_confirmed(&self) -> Option<BootTime> {
        self.rounds.completed_started_at()
    }

    /// Voters that do not answer rounds. Empty without a witness or second vote, because then no vote could replace them.
    pub(crate) fn unresponsive(&self, now: BootTime, context: &LeaderContext<'_>) -> Vec<NodeId> {
        let timeout_ms = unresponsive_after_ms(context.members.lease_ms());
        let voters = context.view.voters.iter().copied().filter(|_| context.view.extra.is_some());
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
        may_send_round: bool,
        context: &LeaderContext<'_>,
        renewals: &mut Renewals,
        releases: &mut PendingReleases,
    ) -> Vec<Action> {
        let mut actions = Vec::new();
        let voters = context.voters();
        if let Some(ack) = context.view.extra.and_then(|extra| extra.ack) {
            self.rounds.handle_extra_ack(context.me, ack);
        }
        self.rounds.count(&voters);
        self.settle(context, &voters);
        self.grant(now, context, renewals, &mut actions);
        self.remove(now, context, renewals, &mut actions);
        actions.extend(releases.take_due(now, context.members).into_iter().map(Action::ProposeReleased));
        if may_send_round && let Some(step) = self.rounds.plan(now, self.next_round_spacing_ms(now, context, renewals))
        {
            self.send_round(now, step, context.view, &mut actions);
        }
        actions
    }

    /// Leases 5: the voters are counted only now, when everything before this term is applied, and a change of voters that
    /// this node saw counts like an acknowledgement (leases C2).
    fn settle(&mut self, context: &LeaderContext<'_>, voters: &[NodeId]) {
        if self.grantor.is_settled() || !context.view.own_term_applied {
            return;
        }
        let Some(inherited) = self.rounds.inherited_bound(voters) else { return };
        let voters_changed = if context.faults.ignore_voter_changes { BootTime(0) } else { context.voters_changed };
        let inherited = inherited.max(voters_changed);
        self.grantor.settle(if context.faults.skip_inherited_bound { BootTime(0) } else { inherited });
    }

    /// The renewal of this node that waits, and that the next round lets be answered.
    fn pending_renewal(
        &self,
        now: BootTime,
        node: NodeId,
        context: &LeaderContext<'_>,
        renewals: &Renewals,
    ) -> Option<Renewal> {
        let incarnation = self.grantor.grantable(node, context.faults.grant_while_removing)?;
        let renewal = renewals.pending(now, node, incarnation, context.members.lease_ms_of(node))?;
        (!context.is_behind(node)).then_some(*renewal)
    }

    fn grant(
        &mut self,
        now: BootTime,
        context: &LeaderContext<'_>,
        renewals: &mut Renewals,
        actions: &mut Vec<Action>,
    ) {
        if !self.grantor.is_settled() || context.members.lease_ms() == 0 {
            return;
        }
        let mut relayed: BTreeMap<NodeId, Vec<(NodeId, Grant)>> = BTreeMap::new();
        let pending =
            renewals.unanswered().filter_map(|node| Some((node, self.pending_renewal(now, node, context, renewals)?)));
        for (node, renewal) in pending.collect::<Vec<_>>() {
            if self.rounds.completed() <= renewal.after_round && !context.faults.grant_without_round {
                continue;
            }
            let (incarnation, lease_ms) = (renewal.heartbeat.incarnation, context.members.lease_ms_of(node));
            let grant = Grant {
                term: self.term,
                incarnation,
                number: renewal.heartbeat.number,
                sent: renewal.heartbeat.sent,
                lease_ms,
                commit_index: context.view.commit_index,
            };
            renewals.mark_granted(node, incarnation);
            if !context.faults.forget_renewals {
                self.grantor.record_grant(node, renewal.arrived, lease_ms);
            }
            match renewal.relay {
                Some(relay) => relayed.entry(relay).or_default().push((node, grant)),
                None => actions.push(Action::Send(node, Message::Grant(grant), PathPolicy::SameAsRequest)),
            }
        }
        for (relay, grants) in relayed {
            let chunks = grants.chunks(RELAY_BATCH_MAX).map(|chunk| Message::Grants(chunk.to_vec()));
            actions.extend(chunks.map(|grants| Action::Send(relay, grants, PathPolicy::SameAsRequest)));
        }
    }

    fn remove(&mut self, now: BootTime, context: &LeaderContext<'_>, renewals: &Renewals, actions: &mut Vec<Action>) {
        let mut removed = self.grantor.take_repeats(now);
        let dues = self.due(now, context, renewals);
        if self.grantor.is_settled() && !context.members.any_handed_over() {
            self.none_due_before = dues.iter().map(|(_, _, due)| *due).min().unwrap_or(self.none_due_before);
        }
        for (node, incarnation, due) in dues {
            // Who asks is not silent.
            let has_renewal = self.pending_renewal(now, node, context, renewals).is_some();
            if !has_renewal && self.rounds.completed_started_at().is_some_and(|started_at| started_at > due) {
                self.grantor.remove(now, node);
                removed.push((node, incarnation));
            }
        }
        actions.extend(removed.into_iter().map(|(node, incarnation)| Action::ProposeDown {
            node,
            incarnation,
            restarted: renewals.is_superseded(node, incarnation),
        }));
    }

    /// Per incarnation, after which instant it can be removed; empty while none is due.
    fn due(
        &self,
        now: BootTime,
        context: &LeaderContext<'_>,
        renewals: &Renewals,
    ) -> Vec<(NodeId, Incarnation, BootTime)> {
        if now < self.none_due_before {
            return Vec::new();
        }
        let wait = match context.faults {
            InjectedFaults { remove_before_lease_end: true, .. } => RemovalWait::HalfLease,
            InjectedFaults { ignore_own_leases: true, .. } => RemovalWait::ClusterLease,
            InjectedFaults { forget_distance: true, .. } => RemovalWait::NearLease,
            _ => RemovalWait::Full,
        };
        self.grantor.due(context.members, renewals, wait)
    }

    /// A renewal, a removal that is due or the inherited bound waits for a round that has not begun: how long after the last one it begins.
    fn next_round_spacing_ms(&self, now: BootTime, context: &LeaderContext<'_>, renewals: &Renewals) -> Option<u64> {
        // More voters than there were when the first round was answered.
        let bound_is_missing = !self.grantor.is_settled() && self.rounds.inherited_bound(&context.voters()).is_none();
        let last_started_at = self.rounds.last_started_at();
        let mut dues = self.due(now, context, renewals).into_iter().map(|(_, _, due)| due);
        if bound_is_missing || dues.any(|due| due < now && last_started_at.is_none_or(|started_at| started_at <= due)) {
            return Some(ROUND_SPACING_MS);
        }
        let awaits_round = |node: NodeId| {
            let renewal = self.pending_renewal(now, node, context, renewals)?;
            (renewal.after_round >= self.rounds.number()).then_some((node, renewal))
        };
        let delay_ms = context.members.delay_ms();
        let spacing = |(node, renewal): (NodeId, Renewal)| {
            // Who asks the leader itself has missed an answer, and holds less than was granted.
            let is_batched = context.members.uses_relays() && (renewal.relay.is_some() || node == context.me);
            match self.grantor.has_over_half_lease_left(now, node) {
                true if is_batched => relayed_round_spacing_ms(delay_ms),
                true => shared_round_spacing_ms(delay_ms),
                false => ROUND_SPACING_MS,
            }
        };
        renewals.unanswered().filter_map(awaits_round).map(spacing).min()
    }

    fn send_round(&mut self, now: BootTime, step: RoundStep, view: &ConsensusView, actions: &mut Vec<Action>) {
        let last = self.rounds.number();
        let round: Round = self.rounds.execute(now, step);
        for voter in &view.voters {
            if self.rounds.has_acked(*voter, round.number) {
                continue;
            }
            self.rounds.record_sent(now, *voter);
            let is_responsive = step == RoundStep::Start && last > 0 && self.rounds.has_acked(*voter, last);
            let over = if is_responsive { PathPolicy::One } else { PathPolicy::All };
            actions.push(Action::Send(*voter, Message::Round(round), over));
        }
    }

    pub(crate) fn next_wake(
        &self,
        now: BootTime,
        context: &LeaderContext<'_>,
        renewals: &Renewals,
        releases: &PendingReleases,
    ) -> Option<BootTime> {
        let round = self.rounds.next_wake(self.next_round_spacing_ms(now, context, renewals));
        // A removal whose instant has passed waits for a round, which is counted above.
        let dues = self.due(now, context, renewals).into_iter().map(|(_, _, due)| due).chain([self.none_due_before]);
        let removal = dues.map(|due| due.plus_ns(1)).filter(|due| *due > now).min();
        [round, removal, self.grantor.next_repeat(), releases.next_wake(context.members)].into_iter().flatten().min()
    }
}
