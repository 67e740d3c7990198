//! The lease machine, of which the service creates one per start. It connects the sides of the protocol and makes no
//! decisions itself.

use crate::holder::Holder;
#[cfg(feature = "fault-injection")]
use crate::injected_faults::InjectedFaults;
use crate::injected_faults::injected;
use crate::input::{ConsensusView, Input, MembersView};
use crate::leadership::{Action, LeaderContext, Leadership};
use crate::members::Members;
use crate::message::{Grant, Heartbeat, Message, PROBE, Removed, Round, RoundAck};
use crate::output::{Output, PathPolicy};
use crate::relay::{Relay, relay_for};
use crate::released::PendingReleases;
use crate::renewals::Renewals;
use crate::rounds::Promise;
use crate::timing::relay_batch_ms;
use model::{BootTime, Incarnation, NodeId};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug)]
pub struct Config {
    pub me: NodeId,
    /// Chosen at random when the service starts.
    pub incarnation: Incarnation,
    /// The boot clock, read *after* this process acquired the lock on the node's store, so that no earlier incarnation
    /// can have acknowledged anything later (leases C2).
    pub started: BootTime,
    /// Number of the last heartbeat that this incarnation sent under a previous program; 0 for a new incarnation. The
    /// send times of those heartbeats are no longer known, so grants for them are ignored (leases 15).
    pub sent_before: u64,
    /// End of the lease that a previous program left with this incarnation's host; `None` for a new incarnation. If no
    /// grant arrives before then, the host has released everything, and the incarnation ends as if it had held the
    /// lease (leases 15).
    pub lease_before: Option<BootTime>,
    #[cfg(feature = "fault-injection")]
    pub faults: InjectedFaults,
}

impl Config {
    pub fn new(me: NodeId, incarnation: Incarnation, started: BootTime) -> Config {
        Config {
            me,
            incarnation,
            started,
            sent_before: 0,
            lease_before: None,
            #[cfg(feature = "fault-injection")]
            faults: InjectedFaults::default(),
        }
    }
}

/// See [`Machine::batch_delay_ms`].
const BATCH_DELAY_DIVISOR: u64 = 10;
/// Upper limit for the batch delay, because leases from a shorter SameSubnetDelay may still be held.
const BATCH_DELAY_MS_MAX: u64 = 25;
/// The values for clusters that use relays, where renewals wait for the common round anyway.
const RELAYED_BATCH_DELAY_DIVISOR: u64 = 5;
const RELAYED_BATCH_DELAY_MS_MAX: u64 = 50;

/// See [`Machine::heartbeat_recipients`].
const BROADCAST_EVERY: u64 = 8;

pub struct Machine {
    me: NodeId,
    #[cfg(feature = "fault-injection")]
    faults: InjectedFaults,
    /// The latest `now`; time never goes backwards inside the machine.
    now: BootTime,
    view: ConsensusView,
    /// Time at which the voters in `view` last changed (leases C2).
    voters_changed: BootTime,
    members: Members,
    holder: Holder,
    promise: Promise,
    renewals: Renewals,
    releases: PendingReleases,
    leadership: Option<Leadership>,
    relay: Relay,
    /// Number of this node's relayed renewals that got no grant.
    relay_misses: u64,
    /// Set if the relaying and the rounds that the last input triggered are deferred to the next `Wake`.
    is_batching: bool,
    /// The highest term from which a round was received.
    highest_round_term: u64,
    /// Sender of the last accepted grant.
    granted_by: Option<NodeId>,
    contacts: BTreeMap<NodeId, BootTime>,
    /// The voters reported in the last [`Output::Unresponsive`].
    unresponsive: Vec<NodeId>,
}

impl Machine {
    pub fn new(config: Config) -> Machine {
        Machine {
            me: config.me,
            #[cfg(feature = "fault-injection")]
            faults: config.faults,
            now: config.started,
            view: ConsensusView::default(),
            voters_changed: config.started,
            members: Members::unknown(),
            holder: Holder::new(&config),
            promise: Promise::new(config.started),
            renewals: Renewals::default(),
            releases: PendingReleases::default(),
            leadership: None,
            relay: Relay::default(),
            relay_misses: 0,
            is_batching: false,
            highest_round_term: 0,
            granted_by: None,
            contacts: BTreeMap::new(),
            unresponsive: Vec::new(),
        }
    }

    /// Handles one input and appends the resulting outputs. `now` is the boot clock, read *after* the input arrived
    /// (leases 4).
    pub fn handle(&mut self, now: BootTime, input: Input, outputs: &mut Vec<Output>) {
        self.now = self.now.max(now);
        // Check this first, so that nothing that waited in a socket is used after the lease has ended.
        if self.holder.handle_time(self.now, self.members.freeze_timeout_ms()) {
            outputs.push(Output::LeaseEnded);
        }
        // More messages may have arrived with this one, and one round or relayed datagram should serve them all (leases
        // 26).
        self.is_batching = self.members.uses_relays() && matches!(input, Input::Received { .. });
        match input {
            Input::Wake => {}
            Input::Received { from, message } => self.handle_message(from, message, outputs),
            Input::Consensus(view) => self.handle_consensus(view),
            Input::Members(view) => self.handle_members(view, outputs),
            Input::LeaseCut { until } => {
                let lease = self.holder.handle_cut(until);
                outputs.extend(lease.map(|(until, index)| Output::Lease { until, index }));
            }
        }
        self.cut_long_lease(outputs);
        self.send_heartbeat(outputs);
        if !self.is_batching {
            self.forward_renewals(outputs);
        }
        self.advance_leadership(outputs);
        self.report_unresponsive(outputs);
    }

    /// Returns how long the shell may leave incoming messages unread in order to handle them in a batch. The leader of
    /// a large cluster receives a few hundred renewals per second.
    pub fn batch_delay_ms(&self) -> u64 {
        let is_idle = self.has_non_voters() && self.leadership.as_ref().is_some_and(Leadership::is_idle);
        let delay_ms = self.members.delay_ms();
        match self.members.uses_relays() {
            // Renewals that arrive now are forwarded with the pending batch.
            true if self.relay.next_wake().is_some() => relay_batch_ms(delay_ms),
            true if is_idle => (delay_ms / RELAYED_BATCH_DELAY_DIVISOR).min(RELAYED_BATCH_DELAY_MS_MAX),
            false if is_idle => (delay_ms / BATCH_DELAY_DIVISOR).min(BATCH_DELAY_MS_MAX),
            _ => 0,
        }
    }

    /// Returns when `handle` must be called again if nothing arrives earlier. The result is later than the last `now`,
    /// or the maximum time.
    pub fn next_wake(&self) -> BootTime {
        let leading = self
            .leadership
            .as_ref()
            .map(|leadership| leadership.next_wake(self.now, &self.leader_context(), &self.renewals, &self.releases));
        let wakes = [self.holder.next_wake(self.members.freeze_timeout_ms()), self.relay.next_wake(), leading];
        let next = wakes.into_iter().flatten().min().unwrap_or(BootTime(u64::MAX));
        if self.is_batching { next.max(self.now.plus_ns(1)) } else { next }
    }

    /// Returns the end of this node's lease, and the index that must be applied before anything is started (leases 7).
    /// The end may already have passed: compare it with the clock.
    pub fn lease(&self) -> Option<(BootTime, u64)> {
        self.holder.lease()
    }

    /// Returns the commit index from the newest grant, and the time until which it is at most one cluster lease old.
    pub fn confirmed_index(&self) -> Option<(u64, BootTime)> {
        let (index, sent) = self.holder.confirmed()?;
        Some((index, sent.plus_ms(self.members.lease_ms())))
    }

    /// Returns the number of the last heartbeat sent, for passing on in a hand-over (leases 14).
    pub fn last_sent(&self) -> u64 {
        self.holder.last_number()
    }

    /// Returns the time of the last message of any kind from each peer.
    pub fn contacts(&self) -> &BTreeMap<NodeId, BootTime> {
        &self.contacts
    }

    /// On a leader, returns the start time of the latest round that a quorum acknowledged. If that is long ago, the
    /// leader is granting nothing, and should transfer its leadership before all leases expire together with its own.
    pub fn quorum_confirmed(&self) -> Option<BootTime> {
        self.leadership.as_ref().and_then(Leadership::quorum_confirmed)
    }

    /// On a leader, returns whether it can expect a quorum once voters with slow disks have persisted its term. Another
    /// leader would make them write a new one.
    pub fn awaits_term_writes(&self) -> bool {
        let context = self.leader_context();
        self.leadership.as_ref().is_some_and(|leadership| leadership.awaits_term_writes(self.now, &context))
    }

    /// Returns the voters most recently delivered to the machine (leases 11).
    pub fn voters(&self) -> &[NodeId] {
        &self.view.voters
    }

    fn leader_context(&self) -> LeaderContext<'_> {
        LeaderContext {
            me: self.me,
            view: &self.view,
            members: &self.members,
            voters_changed: self.voters_changed,
            #[cfg(feature = "fault-injection")]
            faults: &self.faults,
        }
    }

    fn is_peer(&self, node: NodeId) -> bool {
        node != self.me && (self.members.contains(node) || self.view.voters.contains(&node))
    }

    fn handle_consensus(&mut self, view: ConsensusView) {
        let extra = |view: &ConsensusView| view.extra.map(|extra| extra.voter);
        if view.voters != self.view.voters || extra(&view) != extra(&self.view) {
            self.voters_changed = self.now;
        }
        if view.leader != self.view.leader && self.holder.awaits_first_answer() {
            self.holder.send_soon(self.now);
        }
        let term = view.term;
        self.view = view;
        let led_term = self.leadership.as_ref().map(Leadership::term);
        if !self.view.leading {
            self.leadership = None;
        } else if led_term != Some(term) {
            self.leadership = Some(Leadership::new(term, &self.members));
            self.renewals.handle_new_leadership();
            self.releases.handle_new_leadership();
            self.highest_round_term = self.highest_round_term.max(term);
            self.holder.send_soon(self.now);
        }
        self.forget_unknown_nodes();
    }

    fn handle_members(&mut self, view: MembersView, outputs: &mut Vec<Output>) {
        let is_isolated = view.isolated == Some(self.holder.incarnation());
        if is_isolated && !self.holder.is_isolated() {
            self.expire_lease(outputs);
        }
        self.members = Members::new(view);
        // The route to the leader may be known only now.
        if self.holder.awaits_first_answer() && self.view.leader.is_some() {
            self.holder.send_soon(self.now);
        }
        let active = self.members.is_active(self.me, self.holder.incarnation());
        // The view may have a shorter FreezeTimeout.
        if self.holder.handle_active(self.now, active, is_isolated, self.members.lease_ms_of(self.me))
            || self.holder.handle_time(self.now, self.members.freeze_timeout_ms())
        {
            outputs.push(Output::LeaseEnded);
        }
        if let Some(leadership) = &mut self.leadership {
            leadership.handle_members(self.now, &self.members);
        }
        self.releases.handle_members(self.now, &self.members);
        self.forget_unknown_nodes();
    }

    /// Drops the state of unknown nodes, so that memory is bounded by the size of the cluster.
    fn forget_unknown_nodes(&mut self) {
        let known: BTreeSet<NodeId> = self.members.nodes().chain(self.view.voters.iter().copied()).collect();
        self.contacts.retain(|node, _| known.contains(node));
        self.renewals.retain_nodes(|node| known.contains(&node) || node == self.me);
    }

    fn handle_message(&mut self, from: NodeId, message: Message, outputs: &mut Vec<Output>) {
        if self.is_peer(from) {
            self.contacts.insert(from, self.now);
            // A release comes from the node's host, and says itself what is left there.
            if self.members.is_down(from) && !matches!(message, Message::Released(_) | Message::Removed(_)) {
                let is_probe = matches!(message, Message::Heartbeat(Heartbeat { number: PROBE, .. }));
                outputs.push(Output::HeardFromDown { node: from, is_probe });
            }
        }
        match message {
            Message::Removed(removed) if self.is_peer(from) => self.handle_removed(removed, outputs),
            Message::Heartbeat(heartbeat) if self.is_peer(from) => self.handle_heartbeat(from, heartbeat, outputs),
            Message::Heartbeat(_) | Message::Removed(_) => {}
            Message::Round(round) => {
                if round.term > self.highest_round_term {
                    self.highest_round_term = round.term;
                    self.holder.send_soon(self.now);
                }
                self.handle_round(from, round, outputs);
            }
            Message::RoundAck(ack) => {
                if let Some(leadership) = &mut self.leadership {
                    leadership.handle_ack(self.now, from, ack, &self.view);
                }
            }
            Message::Grant(grant) => self.handle_grant(from, &grant, outputs),
            Message::Renewals(renewals) => self.handle_renewals(from, renewals, outputs),
            Message::Grants(grants) => {
                for (node, grant) in grants {
                    if node == self.me {
                        self.handle_grant(from, &grant, outputs);
                    } else if self.is_peer(node) {
                        outputs.push(Output::Send {
                            to: node,
                            message: Message::Grant(grant),
                            over: PathPolicy::SameAsRequest,
                        });
                    }
                }
            }
            Message::Released(released) => {
                if self.is_peer(released.node) || released.node == self.me {
                    self.releases.handle_released(self.now, released, &self.members);
                }
            }
        }
    }

    fn handle_removed(&mut self, removed: Removed, outputs: &mut Vec<Output>) {
        if removed.incarnation != self.holder.incarnation() {
            return;
        }
        match removed.isolated_in {
            None => outputs.extend(self.holder.end().then_some(Output::LeaseEnded)),
            Some(generation) if generation > self.members.generation(self.me) => self.expire_lease(outputs),
            // This node knows of that isolation, and may have rejoined since.
            Some(_) => {}
        }
    }

    fn expire_lease(&mut self, outputs: &mut Vec<Output>) {
        if let Some(index) = self.holder.expire(self.now) {
            outputs.extend([Output::Lease { until: self.now, index }, Output::CutLease { until: self.now }]);
        }
    }

    /// Tells removed nodes of their removal without waiting for a sign of life, so that the news is among the first
    /// packets that a woken machine reads.
    fn notify_removed(&self, outputs: &mut Vec<Output>) {
        if self.view.voters.contains(&self.me) {
            for to in self.members.nodes().filter(|node| *node != self.me) {
                let message = self.members.removed(to).map(Message::Removed);
                outputs.extend(message.map(|message| Output::Send { to, message, over: PathPolicy::All }));
            }
        }
    }

    fn handle_grant(&mut self, from: NodeId, grant: &Grant, outputs: &mut Vec<Output>) {
        let is_first_answer = self.holder.awaits_first_answer() && grant.incarnation == self.holder.incarnation();
        if let Some((until, index)) = self.holder.handle_grant(self.now, grant, self.members.delay_ms()) {
            self.granted_by = Some(from);
            outputs.push(Output::Lease { until, index });
        }
        if is_first_answer || self.holder.is_isolated() {
            outputs.push(Output::ProbeAnswered);
        }
    }

    fn handle_heartbeat(&mut self, from: NodeId, heartbeat: Heartbeat, outputs: &mut Vec<Output>) {
        let Heartbeat { incarnation, number, sent, term, .. } = heartbeat;
        if let Some(leadership) = self.leadership.as_mut().filter(|_| self.view.voters.contains(&from)) {
            leadership.handle_voter_term(self.now, from, term);
        }
        if number != PROBE {
            self.remember_renewal(from, heartbeat, None);
        } else if self.view.leading {
            let empty = Grant { term: self.view.term, incarnation, number, sent, lease_ms: 0, commit_index: 0 };
            self.send(from, Message::Grant(empty), PathPolicy::SameAsRequest, outputs);
        }
    }

    fn remember_renewal(&mut self, node: NodeId, heartbeat: Heartbeat, relay: Option<NodeId>) {
        let after_round = self.leadership.as_ref().map_or(0, Leadership::last_round);
        self.renewals.handle_heartbeat(self.now, node, heartbeat, after_round, relay);
    }

    /// Handles renewals that a node sent to this voter for relaying, or that a voter relayed to the leader (leases 26).
    fn handle_renewals(&mut self, from: NodeId, renewals: Vec<(NodeId, Heartbeat)>, outputs: &mut Vec<Output>) {
        for (node, renewal) in renewals {
            if !self.is_peer(node) || node != from && !self.view.voters.contains(&from) {
                continue;
            }
            self.contacts.insert(node, self.now);
            self.remember_renewal(node, renewal, Some(from));
            if node == from {
                self.queue_for_relay(node, renewal, outputs);
            }
        }
    }

    /// Queues a renewal for relaying, unless this node is the leader and so already has it.
    fn queue_for_relay(&mut self, node: NodeId, renewal: Heartbeat, outputs: &mut Vec<Output>) {
        if self.view.leading {
            return;
        }
        if injected!(self.faults.grant_relayed_renewals) {
            let Heartbeat { incarnation, number, sent, .. } = renewal;
            let (lease_ms, commit_index) = (self.members.lease_ms_of(node), self.view.commit_index);
            let grant = Grant { term: self.view.term, incarnation, number, sent, lease_ms, commit_index };
            self.send(node, Message::Grant(grant), PathPolicy::SameAsRequest, outputs);
        }
        self.relay.push(self.now, node, renewal, self.members.delay_ms());
    }

    fn forward_renewals(&mut self, outputs: &mut Vec<Output>) {
        for renewals in self.relay.take_due(self.now) {
            // Without a known leader the batch is dropped; a node that gets no grant retries.
            if let Some(to) = self.view.leader.filter(|leader| *leader != self.me) {
                outputs.push(Output::Send { to, message: Message::Renewals(renewals), over: PathPolicy::One });
            }
        }
    }

    fn handle_round(&mut self, from: NodeId, round: Round, outputs: &mut Vec<Output>) {
        let ack = self.promise.acknowledge(self.now, self.view.term, round);
        let is_late = injected!(self.faults.acknowledge_lower_terms) && round.term < self.view.term;
        let late = is_late.then_some(RoundAck { term: round.term, number: round.number, lower_ack_age_ns: 0 });
        if let Some(ack) = ack.or(late) {
            self.send(from, Message::RoundAck(ack), PathPolicy::SameAsRequest, outputs);
        }
    }

    fn cut_long_lease(&mut self, outputs: &mut Vec<Output>) {
        if self.members.handed_over(self.me).is_some()
            && let Some((until, index)) = self.holder.cut(self.now, self.members.longest_lease_ms())
        {
            outputs.extend([Output::Lease { until, index }, Output::CutLease { until }]);
        }
    }

    fn send_heartbeat(&mut self, outputs: &mut Vec<Output>) {
        let over = self.members.handed_over(self.me).map(|number| (number, self.members.longest_lease_ms()));
        let (term, delay_ms) = (self.view.term, self.members.delay_ms());
        let is_granted = self.holder.is_last_granted();
        let is_missed = self.holder.is_relayed() && !is_granted;
        let (leader, relay) = (self.granted_by.filter(|_| is_granted), self.relay_node().filter(|_| is_granted));
        let Some(heartbeat) = self.holder.take_heartbeat(self.now, term, delay_ms, over, relay.is_some()) else {
            return;
        };
        self.notify_removed(outputs);
        self.handle_heartbeat(self.me, heartbeat, outputs);
        if let Some(relay) = relay {
            return self.renew_via_relay(relay, heartbeat, outputs);
        }
        self.relay_misses += u64::from(is_missed);
        for to in self.heartbeat_recipients(leader, heartbeat.number) {
            // A non-voter sends to this voter over all networks, so this voter knows one that works.
            let one_path_suffices = Some(to) == leader || !self.view.voters.contains(&to);
            let over = if one_path_suffices { PathPolicy::One } else { PathPolicy::All };
            outputs.push(Output::Send { to, message: Message::Heartbeat(heartbeat), over });
        }
        // The leader answers no renewal of a node that has not joined.
        if let Some(leader) = self.view.leader.filter(|to| *to != self.me && self.holder.awaits_first_answer()) {
            let probe = Message::Heartbeat(Heartbeat { number: PROBE, ..heartbeat });
            outputs.push(Output::Send { to: leader, message: probe, over: PathPolicy::All });
        }
    }

    /// Returns the voter through which this node renews, if the cluster uses relays.
    fn relay_node(&self) -> Option<NodeId> {
        let leader = self.view.leader.filter(|_| self.members.uses_relays())?;
        Some(relay_for(self.me, &self.view.voters, leader, self.relay_misses))
    }

    fn renew_via_relay(&mut self, relay: NodeId, renewal: Heartbeat, outputs: &mut Vec<Output>) {
        if relay == self.me {
            return self.queue_for_relay(self.me, renewal, outputs);
        }
        let message = Message::Renewals(vec![(self.me, renewal)]);
        outputs.push(Output::Send { to: relay, message, over: PathPolicy::One });
    }

    /// Returns whether some members do not vote.
    fn has_non_voters(&self) -> bool {
        let voters = &self.view.voters;
        !voters.is_empty() && self.members.nodes().any(|node| !voters.contains(&node))
    }

    /// Returns the recipients of a heartbeat: every voter, because any of them may lead next. A voter also sends to
    /// every other member, active or Down, so that they know who is alive.
    ///
    /// If not all members vote, a node's traffic must not grow with their number: while `leader` responds, the others
    /// get only one heartbeat in [`BROADCAST_EVERY`].
    fn heartbeat_recipients(&self, leader: Option<NodeId>, number: u64) -> Vec<NodeId> {
        let (voters, has_non_voters) = (&self.view.voters, self.has_non_voters());
        let others = |node: &NodeId| *node != self.me;
        if has_non_voters && !number.is_multiple_of(BROADCAST_EVERY) && leader.is_some() {
            return leader.into_iter().filter(others).collect();
        }
        let sends_to_all = |_: &NodeId| !has_non_voters || voters.contains(&self.me);
        let recipients: BTreeSet<NodeId> =
            self.members.nodes().filter(sends_to_all).chain(voters.iter().copied()).collect();
        recipients.into_iter().filter(others).collect()
    }

    fn advance_leadership(&mut self, outputs: &mut Vec<Output>) {
        while let Some(mut leadership) = self.leadership.take() {
            let context = LeaderContext {
                me: self.me,
                view: &self.view,
                members: &self.members,
                voters_changed: self.voters_changed,
                #[cfg(feature = "fault-injection")]
                faults: &self.faults,
            };
            let actions =
                leadership.advance(self.now, !self.is_batching, &context, &mut self.renewals, &mut self.releases);
            let term = leadership.term();
            self.leadership = Some(leadership);
            if actions.is_empty() {
                return;
            }
            for action in actions {
                match action {
                    Action::Send(to, message, over) => self.send(to, message, over, outputs),
                    Action::ProposeDown { node, incarnation, restarted, early } => {
                        let generation = self.members.generation(node);
                        outputs.push(Output::ProposeDown { term, node, incarnation, generation, restarted, early });
                    }
                    Action::ProposeReleased(released) => outputs.push(Output::ProposeReleased(released)),
                }
            }
        }
    }

    fn report_unresponsive(&mut self, outputs: &mut Vec<Output>) {
        let leadership = self.leadership.as_ref();
        let voters =
            leadership.map_or_else(Vec::new, |leadership| leadership.unresponsive(self.now, &self.leader_context()));
        if voters != self.unresponsive {
            self.unresponsive.clone_from(&voters);
            outputs.push(Output::Unresponsive(voters));
        }
    }

    /// Sends a message. One addressed to this node is handled in memory.
    fn send(&mut self, to: NodeId, message: Message, over: PathPolicy, outputs: &mut Vec<Output>) {
        if to == self.me {
            self.handle_message(to, message, outputs);
        } else {
            outputs.push(Output::Send { to, message, over });
        }
    }
}
