//! A simulated service: the node's core and the lease machine, driven in the same order as by the real event loop and
//! heartbeat thread.

pub(crate) mod effects;
pub(crate) mod hand_over;
pub(crate) mod heartbeat;
pub(crate) mod leader_transfer;
pub(crate) mod raft_beats;
pub(crate) mod stop;

use crate::actors::client::request_age_ms;
use crate::canary::Canary;
use crate::event::{Event, HostEvent, HostNumber, LinkItem, ServiceEvent, ServiceId};
use crate::fact::Fact;
use crate::faults::forced_quorum::PEER_WAIT_MS;
use crate::machine::clock::{MS, US};
use crate::network::redundancy::ReceivePath;
use crate::oracle::LogMirror;
use crate::world::World;
use bytes::Bytes;
use cluster_state::command::Form;
use consensus::BeatTracker;
use hand_over::HandOverState;
use membership::input::ConsensusView;
use model::{BootTime, Incarnation, NodeId, Released, RequestId, VoterId};
use node::leader::health::LeaderHealth;
use node::{ClientResponse, Input, Node, Ticket, timing};
use std::collections::{BTreeMap, BTreeSet};

/// Interval for polling a hung write.
const HUNG_DISK_POLL_INTERVAL: u64 = 10 * MS;

pub(crate) struct Service {
    pub service_id: ServiceId,
    pub incarnation: Incarnation,
    pub node: Node,
    pub lease_machine: membership::Machine,
    /// The entries that the node has submitted to its log.
    pub log: LogMirror,
    /// Index up to which the oracle has followed this node's state.
    pub observed_index: u64,
    /// The latest grant that the node's core has received.
    pub grant: Option<(BootTime, u64)>,
    pub host: HostNumber,
    pub host_finished: bool,
    /// The host's release message. It is proposed at each tick until it is applied, as in the daemon's
    /// `service::event_loop::host_exit`.
    pub release_message: Option<Released>,
    pub view: ConsensusView,
    inbox: Vec<Input>,
    step_scheduled: bool,
    /// Time of the lease machine's next wake-up; `u64::MAX` if there is none.
    pub wake_at: u64,
    /// Arrival time of the last message from the heartbeat thread to the event loop, which keeps them in order.
    pub channel_busy_until: u64,
    pub host_busy_until: u64,
    pub tick_ms: u64,
    pub tickets: BTreeMap<Ticket, TicketWaiter>,
    next_ticket: Ticket,
    pub hand_over: HandOverState,
    pub health: LeaderHealth,
    /// Incarnations whose release message had a valid signature.
    pub verified_releases: BTreeSet<(NodeId, Incarnation)>,
    is_leader: bool,
    pub beat_tracker: BeatTracker,
    /// The path on which each peer's last datagram arrived.
    pub last_paths: BTreeMap<NodeId, ReceivePath>,
}

/// The client that waits for a ticket.
#[derive(Clone, Copy)]
pub(crate) struct TicketWaiter {
    pub client: usize,
    pub try_number: u64,
    /// For a read, the lowest index that its response may reflect.
    pub floor: Option<u64>,
}

/// Returns a fake of the key with which only this incarnation's host can sign.
pub(crate) fn release_key(incarnation: Incarnation) -> Bytes {
    Bytes::copy_from_slice(&incarnation.0.to_be_bytes())
}

/// Builds the node's configuration like the daemon's `service::lifecycle::run`.
pub(crate) fn node_config(
    me: VoterId,
    incarnation: Incarnation,
    service_id: ServiceId,
    form: Option<Form>,
) -> node::Config {
    node::Config {
        me,
        incarnation,
        release_key: release_key(incarnation),
        version: "simulated".into(),
        versions: model::level::SUPPORTED_VERSIONS,
        pid: service_id as u32,
        ignore_persistent_state: false,
        lost_lease: false,
        form,
        inherited: None,
        peer_wait_ms: 0,
        consensus: timing::consensus_config(me, incarnation.0, false),
    }
}

impl Service {
    pub(crate) fn new(
        service_id: ServiceId,
        incarnation: Incarnation,
        node: Node,
        lease_machine: membership::Machine,
        log: LogMirror,
    ) -> Service {
        Service {
            service_id,
            incarnation,
            log,
            observed_index: node.state().index(),
            node,
            lease_machine,
            grant: None,
            host: 0,
            host_finished: false,
            release_message: None,
            view: ConsensusView::default(),
            inbox: Vec::new(),
            step_scheduled: false,
            wake_at: u64::MAX,
            channel_busy_until: 0,
            host_busy_until: 0,
            tick_ms: timing::INITIAL_TICK_MS,
            tickets: BTreeMap::new(),
            next_ticket: 0,
            hand_over: HandOverState::default(),
            health: LeaderHealth::default(),
            verified_releases: BTreeSet::new(),
            is_leader: false,
            beat_tracker: BeatTracker::default(),
            last_paths: BTreeMap::new(),
        }
    }

    /// Queues an input for the event loop's next step, without waking it.
    pub(crate) fn queue_input(&mut self, input: Input) {
        self.inbox.push(input);
    }
}

impl World {
    /// Starts a new incarnation on a computer without leftovers of an earlier one.
    pub(crate) fn launch_service(&mut self, node: NodeId) {
        let service_id = self.new_number();
        let incarnation = Incarnation(self.random.number());
        let (now, form) = (self.now, self.form.clone());
        let starts_anyway = self.canary == Canary::StartFromLostDisk;
        let computer = self.computer(node);
        if starts_anyway && computer.disk.is_replaced() {
            computer.disk.lose_mark();
        }
        let stored = match computer.disk.load() {
            Ok(stored) => stored,
            Err(error) if error.is_loss() && computer.disk.is_replaced() => return self.refuse_start(node, &error),
            Err(error) => return self.disk_failed(node, &error),
        };
        let has_never_voted = computer.disk.has_never_voted();
        let started = computer.boot(now);
        let me = computer.voter();
        let form = computer.founder.then_some(form);
        let lost_lease = std::mem::take(&mut computer.lost_lease);
        if lost_lease {
            self.observe(&Fact::RestartedAfterLostLease { incarnation });
        }
        let mut config = node_config(me, incarnation, service_id, form);
        config.lost_lease = lost_lease && self.canary != Canary::ForgetLostLease;
        config.consensus.has_never_voted = has_never_voted;
        config.peer_wait_ms = if self.forced.is_left_behind(node) { PEER_WAIT_MS } else { 0 };
        let mut lease = membership::Config::new(node, incarnation, started);
        lease.faults = self.canary.lease_faults();
        let Some(service) = self.new_service(config, stored, lease, service_id) else { return };
        let index = service.observed_index;
        self.log(format!("node {node}: the service starts as {incarnation}, with the state at {index}"));
        let computer = self.computer(node);
        (computer.starting, computer.is_off) = (false, false);
        computer.service = Some(service);
        self.state_loaded(node);
        self.schedule_contact_survivor(node, service_id);
        self.launch_host(node);
        self.schedule_tick(node);
        self.schedule_step(node);
        self.drive_lease_machine(node, membership::input::Input::Wake);
    }

    pub(crate) fn service(&mut self, node: NodeId) -> Option<&mut Service> {
        self.computers.get_mut(&node)?.service.as_mut()
    }

    pub(crate) fn handle_service(&mut self, node: NodeId, what: ServiceEvent) {
        match what {
            ServiceEvent::Step => self.step_service(node),
            ServiceEvent::Tick => {
                self.feed(node, Input::Tick);
                self.check_leader_health(node);
                self.schedule_tick(node);
            }
            ServiceEvent::Wake => self.wake_lease_machine(node),
            ServiceEvent::Input(input) => self.feed(node, input),
            ServiceEvent::Link { from, item } => self.handle_link(node, from, item),
            ServiceEvent::DiskDone => self.handle_disk_done(node),
            ServiceEvent::SnapshotSaved(snapshot) => {
                if let Err(error) = self.computer(node).disk.save_snapshot(&snapshot) {
                    return self.disk_failed(node, &error);
                }
                self.feed(node, Input::SnapshotTaken(snapshot));
            }
            ServiceEvent::HostFinished(released) => {
                if let Some(service) = self.service(node) {
                    service.host_finished = true;
                    service.release_message = Some(released.clone());
                    self.feed(node, Input::HostFinished(released));
                }
            }
            ServiceEvent::Exec => self.replace_program(node),
            ServiceEvent::LeaseCut(until) => {
                self.drive_lease_machine(node, membership::input::Input::LeaseCut { until });
            }
            ServiceEvent::HostExited(host) => self.handle_host_exited(node, host),
            ServiceEvent::Request { client, try_number, mut request, command, arrived_at } => {
                if self.now > arrived_at + MS {
                    request.age_ms += request_age_ms(arrived_at, self.now);
                }
                let ticket = self.issue_ticket(node, TicketWaiter { client, try_number, floor: None });
                self.feed(node, Input::Request { ticket, request, command });
            }
            ServiceEvent::Read { client, try_number } => {
                let floor = Some(self.oracle.completed());
                let ticket = self.issue_ticket(node, TicketWaiter { client, try_number, floor });
                self.feed(node, Input::Read { ticket });
            }
        }
    }

    /// Queues an input and wakes the event loop, which handles all queued inputs together.
    pub(crate) fn feed(&mut self, node: NodeId, input: Input) {
        if let Some(service) = self.service(node) {
            service.inbox.push(input);
            self.schedule_step(node);
        }
    }

    pub(crate) fn schedule_step(&mut self, node: NodeId) {
        let latency = self.thread_latency();
        let at = self.now + latency;
        let Some(service) = self.service(node) else { return };
        if !service.step_scheduled {
            service.step_scheduled = true;
            let service_id = service.service_id;
            self.schedule(at, Event::Service { node, service_id, what: ServiceEvent::Step });
        }
    }

    /// Returns a random delay until a thread notices its input.
    pub(crate) fn thread_latency(&mut self) -> u64 {
        if self.chaos && self.random.chance(self.profile.busy_percent) {
            self.random.between(US, 40 * MS)
        } else {
            self.random.between(10 * US, 90 * US)
        }
    }

    pub(crate) fn schedule_tick(&mut self, node: NodeId) {
        let computer = &self.computers[&node];
        let Some(service) = &computer.service else { return };
        let due = computer.boot(self.now).plus_ms(service.tick_ms);
        let (at, service_id) = (computer.clock.real(due), service.service_id);
        self.schedule(at, Event::Service { node, service_id, what: ServiceEvent::Tick });
    }

    fn issue_ticket(&mut self, node: NodeId, waiter: TicketWaiter) -> Ticket {
        let Some(service) = self.service(node) else { return 0 };
        service.next_ticket += 1;
        service.tickets.insert(service.next_ticket, waiter);
        service.next_ticket
    }

    pub(crate) fn step_service(&mut self, node: NodeId) {
        let now = self.computers[&node].now(self.now);
        let Some(service) = self.service(node) else { return };
        service.step_scheduled = false;
        for input in std::mem::take(&mut service.inbox) {
            if let Input::Lease { until, index } = input {
                service.grant = Some((until, index));
            }
            service.node.handle(now, input);
        }
        let links = service.node.is_stopping().then(|| self.link_states(node));
        let Some(service) = self.service(node) else { return };
        if let Some(links) = links {
            service.node.handle(now, Input::Links(links));
        }
        let effects = service.node.effects(now);
        self.execute_effects(node, effects);
    }

    pub(crate) fn observe_role(&mut self, node: NodeId) {
        let Some(service) = self.service(node) else { return };
        let (is_leader, term) = (service.node.is_leader(), service.node.status().term);
        let votes = service.node.status().voters.voters.clone();
        if is_leader && votes != self.votes {
            self.log(format!("votes: {votes:?}"));
            self.votes = votes;
        }
        let Some(service) = self.service(node) else { return };
        if is_leader != service.is_leader {
            service.is_leader = is_leader;
            let verb = if is_leader { "leads" } else { "leads no longer" };
            self.log(format!("node {node} {verb} (term {term})"));
            if is_leader {
                self.observe(&Fact::BecameLeader { node, term });
            }
        }
    }

    // Links, disk, host, clients.

    fn handle_link(&mut self, node: NodeId, from: NodeId, item: LinkItem) {
        match item {
            LinkItem::Message(message) => {
                if message.snapshot.is_some() {
                    self.log(format!("node {node} gets a snapshot from node {from}"));
                    self.feed(from, Input::SnapshotSent { to: node, arrived: true });
                }
                self.feed(node, Input::Message(*message));
            }
            LinkItem::Proposal(command) => {
                self.grant_early(node, &command);
                self.feed(node, Input::Proposal(command));
            }
        }
    }

    pub(crate) fn start_disk_write(&mut self, node: NodeId) {
        let slow = self.now < self.computers[&node].disk.slow_until;
        let duration =
            if slow { self.random.between(20 * MS, 700 * MS) } else { self.random.between(100 * US, 3 * MS) };
        let duration = duration + self.disk_latency();
        let service_id = self.computers[&node].service_id();
        match self.computer(node).disk.start_write() {
            Ok(false) => return,
            Ok(true) => {}
            Err(error) => return self.disk_failed(node, &error),
        }
        self.schedule(self.now + duration, Event::Service { node, service_id, what: ServiceEvent::DiskDone });
        if let (Some(number), true) = (self.computers[&node].disk.writing_number(), self.canary.disk_lies()) {
            self.feed(node, Input::Persisted(number));
        }
    }

    fn handle_disk_done(&mut self, node: NodeId) {
        let computer = &self.computers[&node];
        if self.now < computer.disk.hangs_until {
            let (retry_at, service_id) = (self.now + HUNG_DISK_POLL_INTERVAL, computer.service_id());
            return self.schedule(retry_at, Event::Service { node, service_id, what: ServiceEvent::DiskDone });
        }
        match self.computer(node).disk.finish() {
            Ok(Some(number)) if !self.canary.disk_lies() => self.feed(node, Input::Persisted(number)),
            Ok(_) => {}
            Err(error) => return self.disk_failed(node, &error),
        }
        self.start_disk_write(node);
    }

    /// Fails the run. Simulated disks only lose unsynced data, so a storage error is a bug.
    pub(crate) fn disk_failed(&mut self, node: NodeId, error: &raft_log::StorageError) {
        self.fail("starts_from_its_disk", format!("the storage of node {node} fails: {error}"));
    }

    /// Sends an event to the current host, in order.
    pub(crate) fn send_to_host(&mut self, node: NodeId, what: HostEvent) {
        let at = self.now + self.random.between(10 * US, 200 * US);
        let Some(service) = self.service(node) else { return };
        service.host_busy_until = at.max(service.host_busy_until + 1);
        let (at, host) = (service.host_busy_until, service.host);
        self.schedule(at, Event::Host { node, host, what });
    }

    pub(crate) fn observe_acknowledged(&mut self, node: NodeId, request: RequestId, response: &ClientResponse) {
        if let ClientResponse::Applied(reply) = response {
            let index = self.service(node).map_or(0, |service| service.node.state().index());
            self.observe(&Fact::Acknowledged { node, request, reply, index });
        }
    }

    // Exit of the service.

    /// Handles a voluntary exit of the process and schedules its restart.
    pub(crate) fn exit_service(&mut self, node: NodeId, reason: &str) {
        self.log(format!("node {node}: the service ends: {reason}"));
        self.check_exit_is_justified(node, reason);
        self.remove_service(node);
        let soon = self.random.between(15 * MS, 300 * MS);
        self.schedule_start(node, soon);
    }

    /// Removes the process, however it ended. Its host and its peers notice.
    pub(crate) fn remove_service(&mut self, node: NodeId) {
        let World { computers, network, .. } = self;
        let Some(computer) = computers.get_mut(&node) else { return };
        let Some(service) = computer.service.take() else { return };
        computer.disk.lose_process();
        (computer.service_stalled_until, computer.loop_stalled_until) = (0, 0);
        computer.take_backlog();
        network.forget_links(node);
        let detected_at = self.now + self.random.between(20 * US, 400 * US);
        self.schedule(detected_at, Event::Host { node, host: service.host, what: HostEvent::ServiceGone });
        self.reset_links(node);
    }

    pub(crate) fn schedule_start(&mut self, node: NodeId, delay: u64) {
        let at = self.now + delay;
        let computer = self.computer(node);
        if computer.enabled && !computer.starting && computer.service.is_none() {
            computer.starting = true;
            self.schedule(at, Event::Start { node });
        }
    }
}
