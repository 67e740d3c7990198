//! The event loop, the only place that feeds inputs to the core (`node::Node`). [`effects`] executes the core's
//! effects, and the other submodules add one concern each to [`EventLoop`].
//!
//! Disk writes and network sends are queued, so that the loop does not wait for them.

pub(crate) mod effects;
mod group_commit;
pub(crate) mod hand_over;
pub(crate) mod health;
pub(crate) mod host_exit;
pub(crate) mod leader_transfer;
mod long_steps;
pub(crate) mod membership_status;
pub(crate) mod network_adapters;
pub(crate) mod peer_addresses;
pub(crate) mod split_brain;
pub(crate) mod unreachable_interfaces;

use crate::heartbeat::Heartbeats;
use crate::host::Host;
use crate::peers::Peers;
use crate::peers::extra_listeners::ExtraListeners;
use crate::peers::public_keys::PeerKeys;
use crate::runtime::event::{Event, EventSender};
use crate::runtime::log_writer::LogWriter;
use crate::runtime::notifications::StepUpdates;
use crate::runtime::published_state::{PublishedState, Publisher};
use crate::system::clock::{self, ZoneOffset};
use crate::witness::WitnessCaller;
use hand_over::{HandOverAssets, HandOverState};
use health::HealthState;
use long_steps::LongSteps;
use model::{NodeId, VOTERS_MAX};
use network_adapters::AdapterReporter;
use node::timing::HEARTBEAT_TICKS;
use node::{ClientResponse, EndCause, Input, LinkState, Node, Now, Ticket};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;
use tokio::sync::{broadcast, oneshot};
use unreachable_interfaces::UnreachableTracker;

/// Maximum number of inputs handled before effects are executed; bounds the delay of outgoing messages.
const INPUT_BATCH_MAX: usize = 1_024;
/// Maximum time that a request waits for others to share its write to the log.
const GROUP_COMMIT_DELAY: Duration = Duration::from_millis(2);
/// Maximum number of requests and reads in flight; further callers are told to retry.
const PENDING_REQUESTS_MAX: usize = 65_536;
/// Factor by which learners in a large cluster stretch their tick interval. See [`EventLoop::tick_interval`].
const LEARNER_TICK_FACTOR: u32 = 4;
/// If a request was queued this long, the wait is added to the age that its client reported.
const LONG_WAIT_MS: u64 = 1_000;

/// Reason why the event loop exited.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ExitReason {
    /// The service was asked to stop and has shut down.
    Stopped,
    /// This incarnation is over; the service should be restarted.
    IncarnationEnded(EndCause),
    /// The cluster was destroyed and none of its resources run here any more; this machine must be reset.
    Destroyed,
    /// The cluster was shut down and none of its resources run here any more.
    ShutDown,
    Fatal(String),
}

/// The components that the loop drives, and its state between iterations.
pub struct EventLoop {
    pub node: Node,
    pub log_writer: LogWriter,
    pub heartbeats: Heartbeats,
    pub peers: Peers,
    pub extra_listeners: ExtraListeners,
    /// See [`EventLoop::start_serving_peers`].
    pub primary_hold: Option<oneshot::Sender<()>>,
    pub keys: PeerKeys,
    pub host: Host,
    pub vault: std::sync::Arc<crate::vault::Vault>,
    pub publisher: Publisher,
    pub witness: WitnessCaller,
    pub notifications: broadcast::Sender<StepUpdates>,
    pub events: EventSender,
    pub hand_over_assets: HandOverAssets,
    /// Until it has recorded that the log is up to date.
    pub restore_marker: Option<crate::restore_marker::RestoreMarker>,
    pub zone: ZoneOffset,
    /// Address at which this node listens for its peers.
    pub peer_address: SocketAddr,
    pub tick: Duration,
    pub loop_state: LoopState,
}

/// State of the loop between iterations. Starts empty.
#[derive(Default)]
pub struct LoopState {
    /// The state that watchers know, while a newer one is published but not yet announced.
    announced: Option<Arc<PublishedState>>,
    /// What watchers know of [`EventLoop::is_leaving_in_order`].
    is_leaving: bool,
    pub(crate) pending: BTreeMap<Ticket, oneshot::Sender<ClientResponse>>,
    next_ticket: Ticket,
    pub(crate) exit_reason: Option<ExitReason>,
    /// A Raft heartbeat was sent since the start of the last tick.
    pub(crate) sent_heartbeat: bool,
    /// The loop sleeps until the next Raft heartbeat is due.
    skips_ticks: bool,
    pub(crate) health: HealthState,
    pub(crate) adapters: AdapterReporter,
    pub(crate) unreachable: UnreachableTracker,
    pub(crate) hand_over: HandOverState,
    long_steps: LongSteps,
}

impl LoopState {
    pub fn start(links: Arc<transport::Links>, runtime: &tokio::runtime::Handle) -> LoopState {
        let state = LoopState::default();
        runtime.spawn(state.long_steps.clone().repeat_beats(links));
        state
    }
}

impl EventLoop {
    /// Runs until the service stops or its incarnation is over.
    pub fn run(mut self, inbox: &Receiver<Event>) -> ExitReason {
        let mut next_tick = clock::boot_time() + self.tick;
        self.step(Vec::new());
        self.start_serving_peers();
        loop {
            let timeout = Duration::from_nanos(next_tick.since_ns(clock::boot_time()));
            let mut events = Vec::new();
            match inbox.recv_timeout(timeout) {
                Ok(event) => {
                    events.push(event);
                    events.extend(inbox.try_iter().take(INPUT_BATCH_MAX));
                    if self.node.is_leader() && !self.is_log_flushed() {
                        let is_request = |event: &Event| matches!(event, Event::Request { .. });
                        group_commit::extend_batch(&mut events, inbox, is_request, GROUP_COMMIT_DELAY);
                    }
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return ExitReason::Stopped,
            }
            let now = clock::boot_time();
            let is_tick = now >= next_tick;
            if is_tick {
                self.loop_state.sent_heartbeat = false;
                events.push(Event::Tick);
            }
            self.step(events);
            if is_tick {
                self.loop_state.skips_ticks = self.can_skip_ticks();
                // One tick is enough after a stall: a burst would make this node campaign against a live leader.
                next_tick = now + self.tick_interval();
            }
            self.advance_hand_over(inbox);
            if let Some(exit_reason) = self.loop_state.exit_reason.take() {
                self.host.close();
                return exit_reason;
            }
        }
    }

    /// Returns the time until the next tick. In a large cluster most nodes are learners, which have no election timer
    /// and can tick less often.
    fn tick_interval(&self) -> Duration {
        let (learners, me) = (&self.node.status().voters.learners, self.host.node());
        let is_learner = learners.len() > VOTERS_MAX && learners.iter().any(|learner| learner.node == me);
        if is_learner { self.tick * LEARNER_TICK_FACTOR } else { self.tick * self.ticks_per_wake() }
    }

    fn ticks_per_wake(&self) -> u32 {
        if self.loop_state.skips_ticks { HEARTBEAT_TICKS as u32 } else { 1 }
    }

    /// Returns whether this node is a leader that needs no tick before its next heartbeat. Between heartbeats a leader
    /// only times the state's deadlines and the silence of a voter that a witness may replace. In a large cluster these
    /// are deferred too, because checking all nodes is expensive.
    fn can_skip_ticks(&self) -> bool {
        let voters = &self.node.status().voters;
        let is_idle = || self.node.state().next_due().is_none() && !voters.voters.iter().any(|voter| voter.is_extra());
        self.node.is_leader() && (voters.learners.len() > VOTERS_MAX || self.loop_state.sent_heartbeat && is_idle())
    }

    pub(crate) fn step(&mut self, events: Vec<Event>) {
        let now = self.zone.now();
        self.loop_state.long_steps.begin_step(now.boot, self.tick);
        // Do this before a tick, which measures how long each node has been silent.
        for response in self.heartbeats.take_responses() {
            self.node.handle(now, Input::Message(response));
        }
        for event in events {
            self.handle_event(now, event);
        }
        if self.node.is_stopping() {
            let peers = self.node.state().config().nodes.keys().filter(|node| **node != self.host.node());
            let links = peers.map(|node| (*node, self.link_state(*node))).collect();
            self.node.handle(now, Input::Links(links));
        }
        let effects = self.node.effects(now);
        effects.execute(self);
        let (term, is_leader) = (self.node.status().term, self.node.is_leader());
        self.loop_state.long_steps.end_step(|beat| beat.term == term && beat.is_response != is_leader);
    }

    /// See [`crate::runtime::notifications::WatchUpdate::Leaving`].
    fn is_leaving_in_order(&self) -> bool {
        let state = self.node.state();
        let stays = |node: &NodeId| *node != self.host.node() && state.active_incarnation(*node).is_some();
        (self.node.is_handing_over() || self.node.is_stopping() && state.config().nodes.keys().any(stays))
            && self.heartbeats.contacts().lease_until() > clock::boot_time()
    }

    fn link_state(&self, node: NodeId) -> LinkState {
        match self.peers.links.is_up(node) {
            true => LinkState::Connected,
            false if self.peers.links.refuses_connections(node) => LinkState::Refused,
            false => LinkState::Silent,
        }
    }

    fn handle_event(&mut self, now: Now, event: Event) {
        match event {
            Event::Input(input) => {
                self.track_persisted(&input);
                self.node.handle(now, input);
            }
            Event::Tick => {
                if !self.loop_state.health.has_dialed_all && self.peers.links.have_attempted_all() {
                    self.loop_state.health.has_dialed_all = true;
                    self.node.handle(now, Input::PeersContacted);
                }
                for _ in 0..self.ticks_per_wake() {
                    self.node.handle(now, Input::Tick);
                }
                self.run_tick_checks(now);
                self.update_addresses();
                self.keys.update(self.node.state(), &self.heartbeats);
                self.report_adapters(now);
                self.report_unreachable(now);
            }
            // The caller is gone and may have retried elsewhere.
            Event::Request { responder, .. } if responder.is_closed() => {}
            Event::Request { mut request, command, responder, arrived } => {
                let waited_ms = now.boot.since_ns(arrived) / 1_000_000;
                if waited_ms >= LONG_WAIT_MS {
                    request.age_ms += waited_ms;
                }
                if let Some(ticket) = self.register_request(responder) {
                    self.node.handle(now, Input::Request { ticket, request, command });
                }
            }
            Event::Read { responder } => {
                if let Some(ticket) = self.register_request(responder) {
                    self.node.handle(now, Input::Read { ticket });
                }
            }
            Event::ResourceChanged(start) => self.host.send_change(&start),
            Event::NameServer(server) => self.host.set_name_server(server),
            Event::HostExited => self.handle_host_exited(now),
            Event::CleanedUp if self.node.is_finishing() => self.node.handle(now, Input::HostGone),
            Event::CleanedUp => self.start_host(),
            Event::PeerReturned(node) => self.peers.links.reconnect(node),
            Event::CutLease(until) => self.host.cut_lease(until),
            Event::Control(call) => self.host.control(call, self.node.state()),
            Event::Receive(call) => self.host.prepare_receive(call),
            Event::LeaseCut(until) => self.heartbeats.confirm_lease_cut(until),
            Event::Resolved(resolved) => {
                if self.peers.apply_resolved(resolved, self.node.state()) {
                    self.publish_routes();
                }
            }
            Event::NewAddresses(addresses) => {
                self.peers.use_new_addresses(addresses);
                self.update_addresses();
            }
            Event::AdaptersChanged(seen) => self.handle_adapters_changed(seen),
            Event::Stop(request) => {
                self.refuse_pending_hand_over();
                self.node.handle(now, Input::Stop(request));
            }
            Event::HandOver(call) => self.start_hand_over(call),
            Event::NextProgramProbed(responder) => self.handle_program_probed(now, responder),
            Event::SplitBrain(seen) => self.report_split_brain(now, seen),
            Event::Evicted { by } => self.handle_eviction_report(now, by),
            Event::Fatal(reason) => self.loop_state.exit_reason = Some(ExitReason::Fatal(reason)),
        }
    }

    /// Registers a pending request. Returns `None` if too many are pending; the caller is then told to retry.
    fn register_request(&mut self, responder: oneshot::Sender<ClientResponse>) -> Option<Ticket> {
        let loop_state = &mut self.loop_state;
        if loop_state.pending.len() >= PENDING_REQUESTS_MAX {
            // Many of the callers may be gone.
            loop_state.pending.retain(|_, pending| !pending.is_closed());
        }
        if loop_state.pending.len() >= PENDING_REQUESTS_MAX {
            // Not `Retry`, because it is certain that nothing was proposed.
            drop(responder.send(ClientResponse::NotLeader(None)));
            return None;
        }
        loop_state.next_ticket += 1;
        loop_state.pending.insert(loop_state.next_ticket, responder);
        Some(loop_state.next_ticket)
    }
}
