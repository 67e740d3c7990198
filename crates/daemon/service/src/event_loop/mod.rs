//! The event loop: the one place where the core is fed. What comes of that is in [`crate::event_loop::effects`].

pub(crate) mod cluster_shutdown;
pub(crate) mod drain;
pub(crate) mod effects;
pub(crate) mod hand_over;
pub(crate) mod health;
pub(crate) mod host_exit;
pub(crate) mod leader_transfer;
pub(crate) mod membership_status;
pub(crate) mod network_adapters;
pub(crate) mod shutdown;
pub(crate) mod unreachable_interfaces;

use crate::heartbeat::Heartbeats;
use crate::host::Host;
use crate::peers::Peers;
use crate::peers::extra_listeners::ExtraListeners;
use crate::peers::public_keys::PeerKeys;
use crate::runtime::event::{Event, EventSender};
use crate::runtime::log_writer::LogWriter;
use crate::runtime::notifications::StepUpdates;
use crate::runtime::published_state::Publisher;
use crate::system::clock::{self, ZoneOffset};
use crate::witness::WitnessCaller;
use consensus::io::Role;
use hand_over::{HandOverAssets, HandOverState};
use health::HealthState;
use model::{VOTERS_MAX, VoterId};
use network_adapters::AdapterReporter;
use node::timing::HEARTBEAT_TICKS;
use node::{ClientResponse, EndCause, Input, Node, Now, Ticket};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;
use tokio::sync::{broadcast, oneshot};
use unreachable_interfaces::UnreachableTracker;

/// Inputs taken before the effects are looked at: bounds the time until a message is sent.
const INPUT_BATCH_MAX: usize = 1_024;
/// Requests and reads under way at once; more are asked to come again.
const PENDING_REQUESTS_MAX: usize = 65_536;
/// See [`EventLoop::rest`].
const LEARNER_TICK_FACTOR: u32 = 4;
/// A request that waited longer for the loop is older than its client said.
const LONG_WAIT_MS: u64 = 1_000;

/// Why the loop ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ExitReason {
    /// Asked to stop, and everything was handed over.
    Stopped,
    /// This incarnation is over; the service should be started again.
    IncarnationEnded(EndCause),
    /// The cluster was destroyed, and nothing of it runs here any more: this machine is to forget it.
    Destroyed,
    /// The cluster was shut down, and nothing of it runs here any more.
    ShutDown,
    Fatal(String),
}

/// The parts that the loop drives, and what it remembers between two rounds.
pub struct EventLoop {
    pub node: Node,
    pub log_writer: LogWriter,
    pub heartbeats: Heartbeats,
    pub peers: Peers,
    pub extra_listeners: ExtraListeners,
    pub keys: PeerKeys,
    pub host: Host,
    pub publisher: Publisher,
    pub witness: WitnessCaller,
    pub notifications: broadcast::Sender<StepUpdates>,
    pub events: EventSender,
    pub hand_over_assets: HandOverAssets,
    pub zone: ZoneOffset,
    /// Where this node is for the others.
    pub peer_address: SocketAddr,
    pub tick: Duration,
    pub loop_state: LoopState,
}

/// Empty at the beginning.
#[derive(Default)]
pub struct LoopState {
    pub(crate) pending: BTreeMap<Ticket, oneshot::Sender<ClientResponse>>,
    next_ticket: Ticket,
    /// What was published last.
    pub(crate) published_status: (u64, Role, Option<VoterId>, bool),
    pub(crate) exit_reason: Option<ExitReason>,
    /// A heartbeat of the log has left since the last tick began.
    pub(crate) sent_heartbeat: bool,
    /// The loop rests until the next heartbeat.
    skips_ticks: bool,
    pub(crate) health: HealthState,
    pub(crate) adapters: AdapterReporter,
    pub(crate) unreachable: UnreachableTracker,
    pub(crate) hand_over: HandOverState,
}

impl EventLoop {
    /// Runs until the service stops or its incarnation is over.
    pub fn run(mut self, inbox: &Receiver<Event>) -> ExitReason {
        let mut next_tick = clock::boot_time() + self.tick;
        self.step(Vec::new());
        loop {
            let timeout = Duration::from_nanos(next_tick.since_ns(clock::boot_time()));
            let mut events = Vec::new();
            match inbox.recv_timeout(timeout) {
                Ok(event) => {
                    events.push(event);
                    events.extend(inbox.try_iter().take(INPUT_BATCH_MAX));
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
                // After a stall one tick is enough: a burst would make this node campaign against a living leader.
                next_tick = now + self.tick_interval();
            }
            self.advance_hand_over(inbox);
            if let Some(exit_reason) = self.loop_state.exit_reason.take() {
                self.host.close();
                return exit_reason;
            }
        }
    }

    /// Until the next tick. In a large cluster most nodes only follow, and have no election to time.
    fn tick_interval(&self) -> Duration {
        let (learners, me) = (&self.node.status().voters.learners, self.host.node());
        let is_learner = learners.len() > VOTERS_MAX && learners.iter().any(|learner| learner.node == me);
        if is_learner { self.tick * LEARNER_TICK_FACTOR } else { self.tick * self.ticks_per_wake() }
    }

    fn ticks_per_wake(&self) -> u32 {
        if self.loop_state.skips_ticks { HEARTBEAT_TICKS as u32 } else { 1 }
    }

    /// Between two heartbeats a leader only has to time what the state waits for, and the silence of a voter for which a witness may stand in. In a large
    /// cluster these wait too, because looking at all nodes is work.
    fn can_skip_ticks(&self) -> bool {
        let voters = &self.node.status().voters;
        let is_idle = || self.node.state().next_due().is_none() && !voters.voters.iter().any(|voter| voter.is_extra());
        self.node.is_leader() && (voters.learners.len() > VOTERS_MAX || self.loop_state.sent_heartbeat && is_idle())
    }

    pub(crate) fn step(&mut self, events: Vec<Event>) {
        let now = self.zone.now();
        // Before a tick, which counts the time since a node was heard.
        for response in self.heartbeats.take_responses() {
            self.node.handle(now, Input::Message(response));
        }
        for event in events {
            self.handle_event(now, event);
        }
        let effects = self.node.effects(now);
        effects.execute(self);
        self.check_cluster_shutdown(now);
        self.advance_drain(now);
        self.advance_shutdown(now.boot);
    }

    fn handle_event(&mut self, now: Now, event: Event) {
        match event {
            Event::Input(input) => {
                self.track_persisted(&input);
                self.node.handle(now, input);
            }
            Event::Tick => {
                if !self.loop_state.health.has_dialed_all && self.peers.have_dialed_all() {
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
            // The caller has gone, and may have asked elsewhere.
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
            Event::HostFinished(released) => self.handle_host_finished(now, released),
            Event::ResourceChanged(start) => self.host.send_change(&start),
            Event::NameServer(server) => self.host.set_name_server(server),
            Event::HostExited => self.handle_host_exited(now),
            Event::CutLease(until) => self.host.cut_lease(until),
            Event::Control(call) => self.host.control(call),
            Event::Receive(call) => self.host.prepare_receive(call),
            Event::LeaseCut(until) => self.heartbeats.confirm_lease_cut(until),
            Event::Resolved(resolved) => {
                if self.peers.apply_resolved(resolved, self.node.state()) {
                    self.publish_routes();
                }
            }
            Event::AdaptersChanged(seen) => self.handle_adapters_changed(seen),
            Event::Stop(request) => self.handle_stop_request(now, request),
            Event::HandOver(call) => self.start_hand_over(call),
            Event::NextProgramProbed(responder) => self.handle_program_probed(now, responder),
            Event::SplitBrain(seen) => self.report_split_brain(now, seen),
            Event::Evicted { by } => self.handle_eviction_report(now, by),
            Event::Fatal(reason) => self.loop_state.exit_reason = Some(ExitReason::Fatal(reason)),
        }
    }

    /// `None`: too many wait already; this one is told to ask again.
    fn register_request(&mut self, responder: oneshot::Sender<ClientResponse>) -> Option<Ticket> {
        let loop_state = &mut self.loop_state;
        if loop_state.pending.len() >= PENDING_REQUESTS_MAX {
            // Many of them may have gone.
            loop_state.pending.retain(|_, pending| !pending.is_closed());
        }
        if loop_state.pending.len() >= PENDING_REQUESTS_MAX {
            // Not `Retry`: it is certain that nothing was proposed.
            drop(responder.send(ClientResponse::NotLeader(None)));
            return None;
        }
        loop_state.next_ticket += 1;
        loop_state.pending.insert(loop_state.next_ticket, responder);
        Some(loop_state.next_ticket)
    }
}
