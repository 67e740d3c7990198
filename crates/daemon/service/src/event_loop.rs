//! The event loop: the one place where the core is fed. What comes of that is in [`crate::performing`].

use crate::adapters::Adapters;
use crate::clock::{self, ZoneOffset};
use crate::disk::Disk;
use crate::event::{Event, Events};
use crate::hand_over::{HandingOver, Legacy};
use crate::heartbeat::Heartbeats;
use crate::host::Host;
use crate::known_keys::KnownKeys;
use crate::other_addresses::OtherAddresses;
use crate::peers::Peers;
use crate::published::Publisher;
use crate::told::Step;
use crate::unreached::Unreached;
use crate::watch::Watch;
use crate::witness::WitnessCaller;
use consensus::io::Role;
use model::{VOTES_MOST, VoterId};
use node::timing::HEARTBEAT_TICKS;
use node::{Answer, EndCause, Input, Node, Now, Ticket};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;
use tokio::sync::{broadcast, oneshot};

/// Inputs taken before the effects are looked at: bounds the time until a message is sent.
const INPUTS_AT_ONCE: usize = 1_024;
/// Requests and reads under way at once; more are asked to come again.
const WAITING_MAX: usize = 65_536;
/// See [`EventLoop::rest`].
const FOLLOWERS_REST: u32 = 4;
/// A request that waited longer for the loop is older than its client said.
const LONG_WAIT_MS: u64 = 1_000;

/// Why the loop ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Ended {
    /// Asked to stop, and everything was handed over.
    Stopped,
    /// This incarnation is over; the service should be started again.
    Incarnation(EndCause),
    /// The cluster was destroyed, and nothing of it runs here any more: this machine is to forget it.
    Destroyed,
    /// The cluster was shut down, and nothing of it runs here any more.
    ShutDown,
    Fatal(String),
}

/// The parts that the loop drives, and what it remembers between two rounds.
pub struct EventLoop {
    pub node: Node,
    pub disk: Disk,
    pub heartbeats: Heartbeats,
    pub peers: Peers,
    pub other_addresses: OtherAddresses,
    pub keys: KnownKeys,
    pub host: Host,
    pub publisher: Publisher,
    pub witness: WitnessCaller,
    pub notifications: broadcast::Sender<Step>,
    pub events: Events,
    pub legacy: Legacy,
    pub zone: ZoneOffset,
    /// Where this node is for the others.
    pub peer_address: SocketAddr,
    pub tick: Duration,
    pub memory: Memory,
}

/// Empty at the beginning.
#[derive(Default)]
pub struct Memory {
    pub(crate) waiting: BTreeMap<Ticket, oneshot::Sender<Answer>>,
    next_ticket: Ticket,
    /// What was published last.
    pub(crate) standing: (u64, Role, Option<VoterId>, bool),
    pub(crate) ended: Option<Ended>,
    /// A heartbeat of the log has left since the last tick began.
    pub(crate) has_beaten: bool,
    /// The loop rests until the next heartbeat.
    skips_a_tick: bool,
    pub(crate) watch: Watch,
    pub(crate) adapters: Adapters,
    pub(crate) unreached: Unreached,
    pub(crate) handing_over: HandingOver,
}

impl EventLoop {
    /// Runs until the service stops or its incarnation is over.
    pub fn run(mut self, inbox: &Receiver<Event>) -> Ended {
        let mut next_tick = clock::boot_time() + self.tick;
        self.step(Vec::new());
        loop {
            let left = Duration::from_nanos(next_tick.since_ns(clock::boot_time()));
            let mut events = Vec::new();
            match inbox.recv_timeout(left) {
                Ok(event) => {
                    events.push(event);
                    events.extend(inbox.try_iter().take(INPUTS_AT_ONCE));
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return Ended::Stopped,
            }
            let now = clock::boot_time();
            let is_tick = now >= next_tick;
            if is_tick {
                self.memory.has_beaten = false;
                events.push(Event::Tick);
            }
            self.step(events);
            if is_tick {
                self.memory.skips_a_tick = self.has_nothing_to_time();
                // After a stall one tick is enough: a burst would make this node campaign against a living leader.
                next_tick = now + self.rest();
            }
            self.watch_hand_over(inbox);
            if let Some(ended) = self.memory.ended.take() {
                self.host.close();
                return ended;
            }
        }
    }

    /// Until the next tick. In a large cluster most nodes only follow, and have no election to time.
    fn rest(&self) -> Duration {
        let (learners, me) = (&self.node.status().voters.learners, self.host.node());
        let follows = learners.len() > VOTES_MOST && learners.iter().any(|learner| learner.node == me);
        if follows { self.tick * FOLLOWERS_REST } else { self.tick * self.ticks_at_once() }
    }

    fn ticks_at_once(&self) -> u32 {
        if self.memory.skips_a_tick { HEARTBEAT_TICKS as u32 } else { 1 }
    }

    /// Between two heartbeats a leader only has to time what the state waits for, and the silence of a voter for which a witness may stand in. In a large
    /// cluster these wait too, because looking at all nodes is work.
    fn has_nothing_to_time(&self) -> bool {
        let voters = &self.node.status().voters;
        let is_calm = || self.node.state().next_due().is_none() && !voters.voters.iter().any(|voter| voter.is_extra());
        self.node.is_leader() && (voters.learners.len() > VOTES_MOST || self.memory.has_beaten && is_calm())
    }

    pub(crate) fn step(&mut self, events: Vec<Event>) {
        let now = self.zone.now();
        // Before a tick, which counts the time since a node was heard.
        for answer in self.heartbeats.take_answers() {
            self.node.handle(now, Input::Message(answer));
        }
        for event in events {
            self.take(now, event);
        }
        let effects = self.node.effects(now);
        effects.perform(self);
        self.watch_end_of_cluster(now);
        self.watch_leaving(now);
        self.watch_stop(now.boot);
    }

    fn take(&mut self, now: Now, event: Event) {
        match event {
            Event::Input(input) => {
                self.watch_input(&input);
                self.node.handle(now, input);
            }
            Event::Tick => {
                if !self.memory.watch.has_called && self.peers.have_called() {
                    self.memory.watch.has_called = true;
                    self.node.handle(now, Input::HasCalled);
                }
                for _ in 0..self.ticks_at_once() {
                    self.node.handle(now, Input::Tick);
                }
                self.watch_tick(now);
                self.follow_addresses();
                self.keys.follow(self.node.state(), &self.heartbeats);
                self.tell_adapters(now);
                self.tell_unreached(now);
            }
            // The caller has gone, and may have asked elsewhere.
            Event::Request { answer, .. } if answer.is_closed() => {}
            Event::Request { mut request, command, answer, arrived } => {
                let waited_ms = now.boot.since_ns(arrived) / 1_000_000;
                if waited_ms >= LONG_WAIT_MS {
                    request.asked_ms_ago += waited_ms;
                }
                if let Some(ticket) = self.ticket(answer) {
                    self.node.handle(now, Input::Request { ticket, request, command });
                }
            }
            Event::Read { answer } => {
                if let Some(ticket) = self.ticket(answer) {
                    self.node.handle(now, Input::Read { ticket });
                }
            }
            Event::HostFinished(released) => self.host_finished(now, released),
            Event::Changed(start) => self.host.tell_change(&start),
            Event::NameServer(server) => self.host.tell_name_server(server),
            Event::HostExited => self.host_exited(now),
            Event::CutLease(until) => self.host.cut_lease(until),
            Event::Control(asked) => self.host.control(asked),
            Event::Receive(asked) => self.host.receive(asked),
            Event::LeaseCut(until) => self.heartbeats.tell_lease_cut(until),
            Event::Resolved(resolved) => {
                if self.peers.take_resolved(resolved, self.node.state()) {
                    self.tell_ways();
                }
            }
            Event::Adapters(seen) => self.adapters_seen(seen),
            Event::Stop(request) => self.asked_to_stop(now, request),
            Event::HandOver(asked) => self.begin_hand_over(asked),
            Event::NextProgramAsked(answer) => self.next_program_asked(now, answer),
            Event::SplitBrain(seen) => self.report_split_brain(now, seen),
            Event::Evicted { by } => self.called_evicted(now, by),
            Event::Fatal(reason) => self.memory.ended = Some(Ended::Fatal(reason)),
        }
    }

    /// `None`: too many wait already; this one is told to ask again.
    fn ticket(&mut self, answer: oneshot::Sender<Answer>) -> Option<Ticket> {
        let memory = &mut self.memory;
        if memory.waiting.len() >= WAITING_MAX {
            // Many of them may have gone.
            memory.waiting.retain(|_, waiting| !waiting.is_closed());
        }
        if memory.waiting.len() >= WAITING_MAX {
            // Not `Retry`: it is certain that nothing was proposed.
            drop(answer.send(Answer::NotLeader(None)));
            return None;
        }
        memory.next_ticket += 1;
        memory.waiting.insert(memory.next_ticket, answer);
        Some(memory.next_ticket)
    }
}
