//! The machine: one for each life of a node's service. It puts the sides of the protocol together and decides nothing itself.

use crate::holder::Holder;
use crate::input::{ConsensusView, Input, MembersView};
use crate::leadership::{Action, LeaderContext, Leadership};
use crate::members::Members;
use crate::message::{Grant, Heartbeat, Message, Round, RoundAck};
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
    /// Drawn at random by this start of the service.
    pub incarnation: Incarnation,
    /// The boot clock, read *after* this process got the lock on the node's store: an earlier life can have acknowledged
    /// nothing later (leases C2).
    pub started: BootTime,
    /// The number of the last heartbeat that this incarnation sent under another program: 0 for a new one. What it sent is not known
    /// any more, so no grant for it is taken (leases 15).
    pub sent_before: u64,
    /// Until when the host of this incarnation may run what it runs, as another program left it; `None` for a new one. If no grant
    /// comes before, the host has let go, and this life is over as if the lease had been held (leases 15).
    pub lease_before: Option<BootTime>,
    #[doc(hidden)]
    pub faults: InjectedFaults,
}

impl Config {
    pub fn new(me: NodeId, incarnation: Incarnation, started: BootTime) -> Config {
        Config { me, incarnation, started, sent_before: 0, lease_before: None, faults: InjectedFaults::default() }
    }
}

/// Rules to break, one at a time, so that a test can prove that its checks would see it. Never set by the service.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InjectedFaults {
    /// A voter answers a leader although it knows a later term (against leases 2).
    pub acknowledge_lower_terms: bool,
    /// Answers a renewal without asking the voters (against leases 3).
    pub grant_without_round: bool,
    /// Grants to an incarnation whose `NodeDown` was proposed (against leases 3, 6).
    pub grant_while_removing: bool,
    /// Removes a node as if it had not renewed its lease since it joined, or since the leader was elected (against leases 4).
    pub forget_renewals: bool,
    /// Takes no account of what earlier leaders may have granted (against leases 5).
    pub skip_inherited_bound: bool,
    /// Takes a bound from voters that may share none with the quorum of an earlier leader (against leases 5).
    pub ignore_voter_changes: bool,
    /// Proposes `NodeDown` half a lease after the bound (against leases 6).
    pub remove_before_lease_end: bool,
    /// Counts the lease from the arrival of the grant (against leases 1).
    pub lease_from_receipt: bool,
    /// Removes an incarnation that hands over as if it had the cluster's L (against leases 12).
    pub ignore_own_leases: bool,
    /// Takes a grant for what its predecessor sent, at a time that it does not know (against leases 15).
    pub accept_predecessors_grant: bool,
    /// Says after a hand-over that no long lease runs, though one does (against leases 17).
    pub forget_long_lease: bool,
    /// Renews the lease of who does not keep up with the log (against leases 18).
    pub grant_to_lagging_node: bool,
    /// Removes a node that is far away as if it had the lease of one that is near (against leases 22).
    pub forget_distance: bool,
    /// A voter answers the renewals that it is to bring to the leader (against leases 26).
    pub grant_relayed_renewals: bool,
}

/// See [`Machine::batch_delay_ms`].
const BATCH_DELAY_DIVISOR: u64 = 10;
/// Leases of a shorter SameSubnetDelay may still be held.
const BATCH_DELAY_MS_MAX: u64 = 25;
/// With many members, whose renewals wait for the common round anyway.
const RELAYED_BATCH_DELAY_DIVISOR: u64 = 5;
const RELAYED_BATCH_DELAY_MS_MAX: u64 = 50;

/// See [`Machine::heartbeat_recipients`].
const BROADCAST_EVERY: u64 = 8;

pub struct Machine {
    me: NodeId,
    faults: InjectedFaults,
    /// The latest `now`; time never goes back in here.
    now: BootTime,
    view: ConsensusView,
    /// When the voters in `view` last changed (leases C2).
    voters_changed: BootTime,
    members: Members,
    holder: Holder,
    promise: Promise,
    renewals: Renewals,
    releases: PendingReleases,
    leadership: Option<Leadership>,
    relay: Relay,
    /// Renewals of this node that went by way of a voter and were not answered.
    relay_misses: u64,
    /// What the last input led to waits for the next `Wake`.
    is_batching: bool,
    /// The highest term of which a round was heard.
    highest_round_term: u64,
    /// Whose grant was the last one to be taken.
    granted_by: Option<NodeId>,
    contacts: BTreeMap<NodeId, BootTime>,
    /// As in the last [`Output::Unresponsive`].
    unresponsive: Vec<NodeId>,
}

impl Machine {
    pub fn new(config: Config) -> Machine {
        Machine {
            me: config.me,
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

    /// Takes one input and appends what is to be done. `now` is the boot clock read *after* the input arrived (leases 4).
    pub fn handle(&mut self, now: BootTime, input: Input, outputs: &mut Vec<Output>) {
        self.now = self.now.max(now);
        // First, so that nothing that waited in a socket is used after the lease's end.
        if self.holder.handle_time(self.now) {
            outputs.push(Output::LeaseEnded);
        }
        // More may have come with it, and what follows is to serve all (leases 26).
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

    /// How long what arrives may wait, so that much of it is looked at together: the leader of a large cluster hears some hundred renewals each second.
    pub fn batch_delay_ms(&self) -> u64 {
        let is_idle = self.has_non_voters() && self.leadership.as_ref().is_some_and(Leadership::is_idle);
        let delay_ms = self.members.delay_ms();
        match self.members.uses_relays() {
            // What comes now leaves with the rest.
            true if self.relay.next_wake().is_some() => relay_batch_ms(delay_ms),
            true if is_idle => (delay_ms / RELAYED_BATCH_DELAY_DIVISOR).min(RELAYED_BATCH_DELAY_MS_MAX),
            false if is_idle => (delay_ms / BATCH_DELAY_DIVISOR).min(BATCH_DELAY_MS_MAX),
            _ => 0,
        }
    }

    /// When `handle` wants to be called again if nothing arrives before: later than the last `now`, or the end of time.
    pub fn next_wake(&self) -> BootTime {
        let leading = self.leadership.as_ref().and_then(|leadership| {
            leadership.next_wake(self.now, &self.leader_context(), &self.renewals, &self.releases)
        });
        let wakes = [self.holder.next_wake(), self.relay.next_wake(), leading];
        let next = wakes.into_iter().flatten().min().unwrap_or(BootTime(u64::MAX));
        if self.is_batching { next.max(self.now.plus_ns(1)) } else { next }
    }

    /// Until when this node holds its lease, and the index that must be applied before anything is started (leases 7). The
    /// instant may have passed: compare it with the clock.
    pub fn lease(&self) -> Option<(BootTime, u64)> {
        self.holder.lease()
    }

    /// The commit index that came with the newest grant, and until when it is no older than one lease of the cluster's.
    pub fn confirmed_index(&self) -> Option<(u64, BootTime)> {
        let (index, sent) = self.holder.confirmed()?;
        Some((index, sent.plus_ms(self.members.lease_ms())))
    }

    /// The number of the last heartbeat that was sent: to be handed over (leases 14).
    pub fn last_sent(&self) -> u64 {
        self.holder.last_number()
    }

    /// Per peer, when it was last heard, whatever it said.
    pub fn contacts(&self) -> &BTreeMap<NodeId, BootTime> {
        &self.contacts
    }

    /// While this node leads: when the latest round that a quorum answered began. A leader for which that is long ago grants
    /// nothing; it had better hand the leadership over before everybody's lease ends with its own.
    pub fn quorum_confirmed(&self) -> Option<BootTime> {
        self.leadership.as_ref().and_then(Leadership::quorum_confirmed)
    }

    /// The voters that the machine was told of last (leases 11).
    pub fn voters(&self) -> &[NodeId] {
        &self.view.voters
    }

    fn leader_context(&self) -> LeaderContext<'_> {
        LeaderContext {
            me: self.me,
            view: &self.view,
            members: &self.members,
            voters_changed: self.voters_changed,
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
        self.members = Members::new(view);
        let active = self.members.is_active(self.me, self.holder.incarnation());
        if self.holder.handle_active(self.now, active) {
            outputs.push(Output::LeaseEnded);
        }
        if let Some(leadership) = &mut self.leadership {
            leadership.handle_members(self.now, &self.members);
        }
        self.releases.handle_members(self.now, &self.members);
        self.forget_unknown_nodes();
    }

    /// Keeps what is remembered as small as the cluster is.
    fn forget_unknown_nodes(&mut self) {
        let known: BTreeSet<NodeId> = self.members.nodes().chain(self.view.voters.iter().copied()).collect();
        self.contacts.retain(|node, _| known.contains(node));
        self.renewals.retain_nodes(|node| known.contains(&node) || node == self.me);
    }

    fn handle_message(&mut self, from: NodeId, message: Message, outputs: &mut Vec<Output>) {
        if self.is_peer(from) {
            self.contacts.insert(from, self.now);
        }
        match message {
            Message::Heartbeat(heartbeat) if self.is_peer(from) => self.handle_heartbeat(from, heartbeat),
            Message::Heartbeat(_) => {}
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

    fn handle_grant(&mut self, from: NodeId, grant: &Grant, outputs: &mut Vec<Output>) {
        if let Some((until, index)) = self.holder.handle_grant(self.now, grant, self.members.delay_ms()) {
            self.granted_by = Some(from);
            outputs.push(Output::Lease { until, index });
        }
    }

    fn handle_heartbeat(&mut self, from: NodeId, heartbeat: Heartbeat) {
        self.remember_renewal(from, heartbeat, None);
    }

    fn remember_renewal(&mut self, node: NodeId, heartbeat: Heartbeat, relay: Option<NodeId>) {
        let after_round = self.leadership.as_ref().map_or(0, Leadership::last_round);
        self.renewals.handle_heartbeat(self.now, node, heartbeat, after_round, relay);
    }

    /// Leases 26: from a node, to be brought to the leader, or to the leader from a voter.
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

    /// Who leads has it already.
    fn queue_for_relay(&mut self, node: NodeId, renewal: Heartbeat, outputs: &mut Vec<Output>) {
        if self.view.leading {
            return;
        }
        if self.faults.grant_relayed_renewals {
            let Heartbeat { incarnation, number, sent, .. } = renewal;
            let (lease_ms, commit_index) = (self.members.lease_ms_of(node), self.view.commit_index);
            let grant = Grant { term: self.view.term, incarnation, number, sent, lease_ms, commit_index };
            self.send(node, Message::Grant(grant), PathPolicy::SameAsRequest, outputs);
        }
        self.relay.push(self.now, node, renewal, self.members.delay_ms());
    }

    fn forward_renewals(&mut self, outputs: &mut Vec<Output>) {
        for renewals in self.relay.take_due(self.now) {
            // Who is not answered asks again.
            if let Some(to) = self.view.leader.filter(|leader| *leader != self.me) {
                outputs.push(Output::Send { to, message: Message::Renewals(renewals), over: PathPolicy::One });
            }
        }
    }

    fn handle_round(&mut self, from: NodeId, round: Round, outputs: &mut Vec<Output>) {
        let ack = self.promise.acknowledge(self.now, self.view.term, round);
        let is_late = self.faults.acknowledge_lower_terms && round.term < self.view.term;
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
        self.handle_heartbeat(self.me, heartbeat);
        if let Some(relay) = relay {
            return self.renew_via_relay(relay, heartbeat, outputs);
        }
        self.relay_misses += u64::from(is_missed);
        for to in self.heartbeat_recipients(leader, heartbeat.number) {
            // Who does not vote is heard by this voter over all of them, and so it knows one that works.
            let one_path_suffices = Some(to) == leader || !self.view.voters.contains(&to);
            let over = if one_path_suffices { PathPolicy::One } else { PathPolicy::All };
            outputs.push(Output::Send { to, message: Message::Heartbeat(heartbeat), over });
        }
    }

    /// The voter by way of which this node renews, where members are many.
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

    /// Not all members vote.
    fn has_non_voters(&self) -> bool {
        let voters = &self.view.voters;
        !voters.is_empty() && self.members.nodes().any(|node| !voters.contains(&node))
    }

    /// Every voter, any of which may lead next; of a voter also every other member, active or Down, that it may know who is there. Where not all
    /// vote, what a node says and hears does not grow with their number: while `leader` answers, the others hear one heartbeat in [`BROADCAST_EVERY`].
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
                    Action::ProposeDown { node, incarnation, restarted } => {
                        outputs.push(Output::ProposeDown { term, node, incarnation, restarted });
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

    /// What this node says to itself never leaves it.
    fn send(&mut self, to: NodeId, message: Message, over: PathPolicy, outputs: &mut Vec<Output>) {
        if to == self.me {
            self.handle_message(to, message, outputs);
        } else {
            outputs.push(Output::Send { to, message, over });
        }
    }
}
