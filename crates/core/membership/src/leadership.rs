//! The leader's logic for one term: combines rounds, grants and removals (leases 3 to 6, 9).
//!
//! A leader is Fresh until an entry of its own term is applied and the inherited bound is known, and then Settled. Each
//! term is a new leadership; nothing carries over.

use crate::grantor::{Grantor, RemovalWait};
#[cfg(feature = "fault-injection")]
use crate::injected_faults::InjectedFaults;
use crate::injected_faults::injected;
use crate::input::ConsensusView;
use crate::members::Members;
use crate::message::{Grant, Message, RELAY_BATCH_MAX, Round, RoundAck};
use crate::output::PathPolicy;
use crate::released::PendingReleases;
use crate::renewals::{Renewal, Renewals};
use crate::rounds::{EXTRA, RoundStep, Rounds, quorum};
use crate::timing::{ROUND_SPACING_MS, relayed_round_spacing_ms, shared_round_spacing_ms, unresponsive_after_ms};
use model::{BootTime, Incarnation, NodeId, Released};
use std::collections::BTreeMap;

pub(crate) struct Leadership {
    term: u64,
    rounds: Rounds,
    grantor: Grantor,
    /// No removal is due before this time. Due times only move later unless the members change, so a message from one
    /// node does not require checking all the others.
    none_due_before: BootTime,
    /// Per voter, the arrival of its last heartbeat with a term below this one.
    lower_term_heard_at: BTreeMap<NodeId, BootTime>,
}

/// State outside of the leadership that its decisions depend on.
pub(crate) struct LeaderContext<'a> {
    pub me: NodeId,
    pub view: &'a ConsensusView,
    pub members: &'a Members,
    /// Time at which this node last saw the voters change.
    pub voters_changed: BootTime,
    #[cfg(feature = "fault-injection")]
    pub faults: &'a InjectedFaults,
}

impl LeaderContext<'_> {
    /// Returns all voters whose acknowledgements count, including the extra voter.
    fn voters(&self) -> Vec<NodeId> {
        self.view.voters.iter().copied().chain(self.view.extra.map(|_| EXTRA)).collect()
    }

    /// Leases 18: a node that is behind gets no grants, and its renewals do not count as signs of life.
    fn is_behind(&self, node: NodeId) -> bool {
        self.view.behind.contains(&node) && !injected!(self.faults.grant_to_lagging_node)
    }
}

/// An action that the leader requests. Messages to the node itself are handled in memory.
pub(crate) enum Action {
    Send(NodeId, Message, PathPolicy),
    ProposeDown { node: NodeId, incarnation: Incarnation, restarted: bool, early: bool },
    ProposeReleased(Released),
}

impl Leadership {
    pub(crate) fn new(term: u64, members: &Members) -> Leadership {
        Leadership {
            term,
            rounds: Rounds::new(term),
            grantor: Grantor::new(members),
            none_due_before: BootTime(0),
            lower_term_heard_at: BTreeMap::new(),
        }
    }

    pub(crate) fn term(&self) -> u64 {
        self.term
    }

    /// Returns the number of the last round started. A renewal that arrives now must wait for a later one.
    pub(crate) fn last_round(&self) -> u64 {
        self.rounds.number()
    }

    /// Returns whether the leader is Settled with no round in flight. Nearly all incoming messages are then renewals,
    /// which wait for the next round anyway.
    pub(crate) fn is_idle(&self) -> bool {
        self.grantor.is_settled() && !self.rounds.is_in_flight()
    }

    /// Returns the start time of the latest round that a quorum acknowledged.
    pub(crate) fn quorum_confirmed(&self) -> Option<BootTime> {
        self.rounds.completed_started_at()
    }

    /// Returns whether a round lacks its quorum only because voters have not yet persisted this term (leases 2).
    pub(crate) fn awaits_term_writes(&self, now: BootTime, context: &LeaderContext<'_>) -> bool {
        let is_writing = |voter: &NodeId| {
            let is_recent = |at: &BootTime| now < at.plus_ms(context.members.lease_ms());
            self.lower_term_heard_at.get(voter).is_some_and(is_recent) && !self.rounds.has_acked(*voter, 1)
        };
        let voters = context.voters();
        let writing = voters.iter().filter(|voter| is_writing(voter)).count();
        let acked = voters.iter().filter(|voter| self.rounds.has_acked(**voter, self.rounds.completed() + 1)).count();
        writing > 0 && writing + acked >= quorum(voters.len())
    }

    /// Records the persisted term that a heartbeat of a voter reports.
    pub(crate) fn handle_voter_term(&mut self, now: BootTime, voter: NodeId, term: u64) {
        if term < self.term {
            self.lower_term_heard_at.insert(voter, now);
        }
    }

    /// Returns the voters that do not acknowledge rounds. Empty without a witness or second vote, because then no vote
    /// could replace them.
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

    /// Returns all actions that are possible now. Call again until the result is empty, because a round that the leader
    /// completes alone can be used immediately. A round is sent only if `may_send_round` is set.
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
        let before = (self.rounds.completed(), self.grantor.is_settled());
        self.rounds.count(&voters);
        self.settle(context, &voters);
        if (self.rounds.completed(), self.grantor.is_settled()) != before
            && !injected!(context.faults.skip_grace_period)
        {
            self.grantor.record_quorum(now, context.members);
        }
        self.grant(now, context, renewals, &mut actions);
        self.remove(now, context, renewals, &mut actions);
        actions.extend(releases.take_due(now, context.members).into_iter().map(Action::ProposeReleased));
        if may_send_round && let Some(step) = self.rounds.plan(now, self.next_round_spacing_ms(now, context, renewals))
        {
            self.send_round(now, step, context.view, &mut actions);
        }
        actions
    }

    /// Becomes Settled if possible. Leases 5: the voters are counted only once everything before this term is applied,
    /// and a voter change that this node saw counts as an acknowledgement (leases C2).
    fn settle(&mut self, context: &LeaderContext<'_>, voters: &[NodeId]) {
        if self.grantor.is_settled() || !context.view.own_term_applied {
            return;
        }
        let Some(inherited) = self.rounds.inherited_bound(voters) else { return };
        let voters_changed =
            if injected!(context.faults.ignore_voter_changes) { BootTime(0) } else { context.voters_changed };
        let inherited = inherited.max(voters_changed);
        self.grantor.settle(if injected!(context.faults.skip_inherited_bound) { BootTime(0) } else { inherited });
    }

    /// Returns the pending renewal of `node`, if the next round would allow it to be granted.
    fn pending_renewal(
        &self,
        now: BootTime,
        node: NodeId,
        context: &LeaderContext<'_>,
        renewals: &Renewals,
    ) -> Option<Renewal> {
        let incarnation = self.grantor.grantable(node, injected!(context.faults.grant_while_removing))?;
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
            if self.rounds.completed() <= renewal.after_round && !injected!(context.faults.grant_without_round) {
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
            if !injected!(context.faults.forget_renewals) {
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
            // A node with a pending renewal is not silent.
            let has_renewal = self.pending_renewal(now, node, context, renewals).is_some();
            if !has_renewal && self.rounds.completed_started_at().is_some_and(|started_at| started_at > due) {
                self.grantor.remove(now, node, context.members);
                removed.push((node, incarnation));
            }
        }
        actions.extend(removed.into_iter().map(|(node, incarnation)| Action::ProposeDown {
            node,
            incarnation,
            restarted: renewals.is_superseded(node, incarnation),
            early: self.grantor.is_releasing(now, node),
        }));
    }

    /// Returns, for each incarnation, the instant after which it can be removed. Empty while no removal can be due.
    fn due(
        &self,
        now: BootTime,
        context: &LeaderContext<'_>,
        renewals: &Renewals,
    ) -> Vec<(NodeId, Incarnation, BootTime)> {
        if now < self.none_due_before {
            return Vec::new();
        }
        #[cfg(feature = "fault-injection")]
        let wait = match context.faults {
            InjectedFaults { remove_before_lease_end: true, .. } => RemovalWait::HalfLease,
            InjectedFaults { ignore_own_leases: true, .. } => RemovalWait::ClusterLease,
            InjectedFaults { forget_distance: true, .. } => RemovalWait::NearLease,
            _ => RemovalWait::Full,
        };
        #[cfg(not(feature = "fault-injection"))]
        let wait = RemovalWait::Full;
        self.grantor.due(context.members, renewals, wait)
    }

    /// Returns how long after the previous round the next one should start: for a renewal, a due
    /// removal, the inherited bound, or to detect pauses (leases 31).
    fn next_round_spacing_ms(&self, now: BootTime, context: &LeaderContext<'_>, renewals: &Renewals) -> u64 {
        // There may be more voters now than when the first round was acknowledged.
        let bound_is_missing = !self.grantor.is_settled() && self.rounds.inherited_bound(&context.voters()).is_none();
        let last_started_at = self.rounds.last_started_at();
        let mut dues = self.due(now, context, renewals).into_iter().map(|(_, _, due)| due);
        if bound_is_missing || dues.any(|due| due < now && last_started_at.is_none_or(|started_at| started_at <= due)) {
            return ROUND_SPACING_MS;
        }
        let awaits_round = |node: NodeId| {
            let renewal = self.pending_renewal(now, node, context, renewals)?;
            (renewal.after_round >= self.rounds.number()).then_some((node, renewal))
        };
        let delay_ms = context.members.delay_ms();
        let spacing = |(node, renewal): (NodeId, Renewal)| {
            // A node that contacts the leader directly has missed a grant, so it holds less than was granted.
            let is_batched = context.members.uses_relays() && (renewal.relay.is_some() || node == context.me);
            match self.grantor.has_over_half_lease_left(now, node) {
                true if is_batched => relayed_round_spacing_ms(delay_ms),
                true => shared_round_spacing_ms(delay_ms),
                false => ROUND_SPACING_MS,
            }
        };
        // Without regular rounds, a leader that nobody asks for a lease would take its own idleness for a pause,
        // and would not notice that its datagrams are lost.
        let idle_spacing_ms = (context.members.lease_ms() / 2).max(ROUND_SPACING_MS);
        renewals.unanswered().filter_map(awaits_round).map(spacing).fold(idle_spacing_ms, u64::min)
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
    ) -> BootTime {
        let round = self.rounds.next_wake(self.next_round_spacing_ms(now, context, renewals));
        // A removal that is already due waits for a round, which is covered above.
        let dues = self.due(now, context, renewals).into_iter().map(|(_, _, due)| due).chain([self.none_due_before]);
        let removal = dues.map(|due| due.plus_ns(1)).filter(|due| *due > now).min();
        [removal, self.grantor.next_repeat(), releases.next_wake(context.members)]
            .into_iter()
            .flatten()
            .fold(round, BootTime::min)
    }
}
