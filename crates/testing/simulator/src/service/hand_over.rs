//! Simulates a hand-over (leases 12 to 17) in the same order as the daemon's `service::event_loop::hand_over`. Once
//! ready, the program is replaced atomically, and the successor takes some time to start. The resource host keeps
//! running.

use crate::canary::Canary;
use crate::event::{Event, ServiceEvent};
use crate::machine::clock::MS;
use crate::machine::computer::Computer;
use crate::network::{Channel, Route};
use crate::service::{Service, node_config};
use crate::world::World;
use cluster_state::command::{LogCommand, MemberCommand};
use consensus::io::Stored;
use membership::input::{MembersView, OwnLease};
use model::{NodeId, VoterId};
use node::{HandOverStep, Input, Node};

/// Interval of the state comparison, short enough for several in each run.
const COMPARISON_INTERVAL_MS: u64 = 2_000;

/// Longest gap between two hand-overs.
const GAP_MS_MAX: u64 = 5_000;
/// Choices for the hand-over lease H. They are shorter than in the real service, so that their consequences fit into a
/// run.
const LEASES_MS: [u64; 3] = [1_500, 3_000, 6_000];
const FAULT_PERCENT: u64 = 30;
/// Probability that `execve` fails.
const EXEC_FAILURE_PERCENT: u64 = 8;

/// A service's state for its own hand-over.
#[derive(Default)]
pub(crate) struct HandOverState {
    /// Number of the last heartbeat when the hand-over became ready. The program is replaced right after the next
    /// heartbeat, so that the successor receives its grant.
    ready_at_heartbeat: Option<u64>,
    /// Test-only fault: the log as the successor read it while its predecessor kept running.
    stale_log: Option<Stored>,
    /// The last view of the members that was sent to the lease machine.
    pub(crate) members: MembersView,
    lease_ms: u64,
}

/// A fault that hits the leader or the node that is handing over.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum HandOverFault {
    LosePower,
    Isolate,
    KillService,
    Stall,
}

impl World {
    pub(crate) fn schedule_hand_over(&mut self) {
        let gap = self.random.between(200, GAP_MS_MAX) * MS;
        self.schedule(self.now + gap, Event::HandOver);
    }

    pub(crate) fn start_hand_over(&mut self) {
        if !self.chaos {
            return;
        }
        self.schedule_hand_over();
        if self.forced.is_protected(self.now) {
            return;
        }
        let (node, lease_ms) = (self.pick_victim(), self.random.pick(&LEASES_MS));
        let Some(service) = self.service(node) else { return };
        if service.node.is_stopping() || !service.node.is_member() {
            return;
        }
        service.hand_over.lease_ms = lease_ms;
        self.log(format!("node {node} is asked to hand over, with leases of {lease_ms} ms"));
        self.feed(node, Input::HandOver { lease_ms });
        if self.profile.faults && (self.canary == Canary::GrantBeforeApplied || self.random.chance(FAULT_PERCENT)) {
            self.schedule_hand_over_fault(node);
        }
    }

    /// Schedules a fault at a random time between the request and the successor's first lease.
    fn schedule_hand_over_fault(&mut self, node: NodeId) {
        use HandOverFault::{Isolate, KillService, LosePower, Stall};
        let leader = self.leader().unwrap_or(node);
        let delay_max_ms = self.random.pick(&[30, 300, 1_500, 3_000]);
        let delay_ms = self.random.between(1, delay_max_ms);
        let kind = if self.canary == Canary::GrantBeforeApplied { 7 } else { self.random.below(8) };
        let faults: &[(NodeId, HandOverFault, u64)] = match kind {
            0 => &[(node, LosePower, delay_ms)],
            1 => &[(node, Isolate, delay_ms)],
            2 => &[(node, KillService, delay_ms)],
            3 => &[(leader, KillService, delay_ms)],
            4 => &[(node, Stall, delay_ms)],
            // The leader grants but cannot commit. Then another node becomes leader and cannot reach the node.
            _ => {
                self.isolate_temporarily(leader, &[Channel::Links], Some(node));
                let before_another_leads = self.random.between(150, 330);
                &[(node, Isolate, before_another_leads)]
            }
        };
        for (node, fault, after_ms) in faults {
            let (node, fault) = (*node, *fault);
            self.schedule(self.now + after_ms * MS, Event::HandOverFault { node, fault });
        }
    }

    pub(crate) fn inject_hand_over_fault(&mut self, node: NodeId, fault: HandOverFault) {
        if !self.chaos {
            return;
        }
        self.log(format!("fault at a hand-over: {fault:?} at node {node}"));
        self.counts.faults += 1;
        match fault {
            HandOverFault::LosePower => self.lose_power(node),
            HandOverFault::KillService => self.kill_service(node),
            HandOverFault::Isolate => self.isolate_temporarily(node, &[Channel::Datagrams, Channel::Links], None),
            HandOverFault::Stall => {
                let duration = self.random.between(500, 5_000) * MS;
                self.stall_service(node, duration);
            }
        }
    }

    fn isolate_temporarily(&mut self, node: NodeId, channels: &[Channel], except: Option<NodeId>) {
        let others = self.computers.keys().copied().filter(|other| *other != node && Some(*other) != except);
        let others: Vec<NodeId> = others.collect();
        let mut routes: Vec<(Channel, Route)> = Vec::new();
        for channel in channels {
            routes.extend(others.iter().flat_map(|other| [(*channel, (node, *other)), (*channel, (*other, node))]));
        }
        let cut = self.network.cut(routes);
        let length = self.random.between(1_000, 6_000) * MS;
        self.schedule(self.now + length, Event::Heal { cut });
    }

    fn stall_service(&mut self, node: NodeId, duration: u64) {
        let until = self.now + duration;
        let computer = self.computer(node);
        computer.service_stalled_until = computer.service_stalled_until.max(until);
        self.schedule(until, Event::Thaw { node });
    }

    /// Advances the hand-over. Called after each step of the event loop.
    pub(crate) fn advance_hand_over(&mut self, node: NodeId) {
        let Some((step, ready)) = self.hand_over_step(node) else { return };
        if let HandOverStep::GivenUp(awaited) = step {
            self.log(format!("node {node} gives up to hand over: {awaited}"));
            return self.feed(node, Input::HandOverFailed);
        }
        let Some(service) = self.service(node) else { return };
        service.hand_over.ready_at_heartbeat = match service.hand_over.ready_at_heartbeat {
            known @ Some(_) if ready => known,
            None if ready => Some(service.lease_machine.last_sent()),
            _ => None,
        };
    }

    /// Returns the hand-over step, and whether it is ready with no disk write in flight.
    fn hand_over_step(&mut self, node: NodeId) -> Option<(HandOverStep, bool)> {
        let computer = self.computers.get(&node)?;
        let step = computer.service.as_ref()?.node.hand_over_step(computer.boot(self.now));
        Some((step, step == HandOverStep::Ready && computer.disk.is_idle()))
    }

    /// Replaces the program once the awaited heartbeat has been sent. Called after each input of the lease machine.
    pub(crate) fn replace_after_heartbeat(&mut self, node: NodeId) {
        let Some(service) = self.service(node) else { return };
        if service.hand_over.ready_at_heartbeat.is_some_and(|number| service.lease_machine.last_sent() > number) {
            service.hand_over.ready_at_heartbeat = None;
            let service_id = service.service_id;
            self.schedule(self.now, Event::Service { node, service_id, what: ServiceEvent::Exec });
        }
    }

    pub(crate) fn replace_program(&mut self, node: NodeId) {
        // Handle queued inputs first: a host report or a stop request prevents the replacement.
        self.step_service(node);
        let Some((_, ready)) = self.hand_over_step(node) else { return };
        let Some(service) = self.service(node) else { return };
        let (service_id, forked) = (service.service_id, service.hand_over.stale_log.is_some());
        if self.canary == Canary::SecondProcess && !forked {
            let stored = self.computer(node).disk.load().ok();
            if let Some(service) = self.service(node) {
                service.hand_over.stale_log = stored;
            }
            let later = self.now + self.random.between(300, 1_500) * MS;
            return self.schedule(later, Event::Service { node, service_id, what: ServiceEvent::Exec });
        }
        if !ready && !forked {
            return;
        }
        if self.random.chance(EXEC_FAILURE_PERCENT) {
            self.log(format!("node {node} cannot become another program"));
            return self.feed(node, Input::HandOverFailed);
        }
        self.become_successor(node);
    }

    fn become_successor(&mut self, node: NodeId) {
        let (now, form) = (self.now, self.form.clone());
        let service_id = self.new_number();
        let computer = self.computer(node);
        let (started, me) = (computer.boot(now), computer.voter());
        let form = computer.founder.then_some(form);
        let Some(mut predecessor) = computer.service.take() else { return };
        computer.disk.lose_process();
        let stored = match predecessor.hand_over.stale_log.take() {
            Some(stored) => Ok(stored),
            None => computer.disk.load(),
        };
        let stored = match stored {
            Ok(stored) => stored,
            Err(error) => return self.disk_failed(node, &error),
        };
        let (mut inheritance, sent_before) =
            (predecessor.node.state_for_successor(), predecessor.lease_machine.last_sent());
        if self.canary == Canary::ForgetAttempts {
            inheritance.attempts.clear();
        }
        let mut lease = membership::Config::new(node, predecessor.incarnation, started);
        lease.sent_before = sent_before;
        lease.lease_before = Some(inheritance.until);
        lease.faults = self.canary.lease_faults();
        let mut config = node_config(me, predecessor.incarnation, service_id, form);
        config.consensus.seed = node::consensus_seed(predecessor.incarnation, Some(&inheritance));
        config.inherited = Some(inheritance);
        let Some(mut service) = self.new_service(config, stored, lease, service_id) else { return };
        service.host = predecessor.host;
        service.host_finished = predecessor.host_finished;
        service.release_message = predecessor.release_message.clone();
        predecessor
            .release_message
            .iter()
            .for_each(|released| service.queue_input(Input::HostFinished(released.clone())));
        service.host_busy_until = predecessor.host_busy_until;
        self.take_over_host(node, &predecessor, service_id);
        self.computer(node).service = Some(service);
        self.network.forget_links(node);
        self.reset_links(node);
        self.counts.hand_overs += 1;
        let (low, high) = self.random.weighted(&[(6, (2, 40)), (3, (40, 800)), (2, (800, 8_000))]);
        // A slow start counts as a fault: without this voter and a stopped one, the rest may have no majority.
        let high = if self.profile.faults { high } else { 40 };
        let duration = self.random.between(low.min(high), high) * MS;
        self.log(format!("node {node} becomes another program, which takes {} ms to start", duration / MS));
        self.state_loaded(node);
        self.stall_service(node, duration);
        self.schedule_tick(node);
        self.schedule_step(node);
        self.wake_soon(node);
        if self.profile.faults && self.random.chance(6) {
            self.log(format!("node {node}: the successor dies at once"));
            self.kill_service(node);
        }
    }

    /// Redirects messages in flight from the host to the successor, which inherits the connections.
    fn take_over_host(&mut self, node: NodeId, predecessor: &Service, service_id: u64) {
        if let Some(host) = self.host(node, predecessor.host) {
            host.service_id = service_id;
        }
        let from_host = |what: &ServiceEvent| {
            use ServiceEvent::{HostExited, HostFinished, Input as In, LeaseCut};
            matches!(what, HostFinished(_) | HostExited(_) | LeaseCut(_) | In(Input::Host(_)))
        };
        self.update_events(|event| match event {
            Event::Service { node: of, service_id: recipient_id, what }
                if *of == node && *recipient_id == predecessor.service_id && from_host(what) =>
            {
                *recipient_id = service_id;
            }
            _ => {}
        });
    }

    /// Test-only fault: the leader grants the longer lease before the request is committed.
    pub(crate) fn grant_early(&mut self, node: NodeId, command: &LogCommand) {
        let LogCommand::Member(MemberCommand::HandOver { node: of, lease_ms, .. }) = command else { return };
        if self.canary != Canary::GrantBeforeApplied {
            return;
        }
        let Some(service) = self.service(node) else { return };
        let mut members = service.hand_over.members.clone();
        let (lease_ms, longest_lease_ms) = (*lease_ms, *lease_ms);
        members.own_leases.push(OwnLease { node: *of, hand_over: 0, lease_ms, longest_lease_ms });
        self.step_lease_machine(node, membership::input::Input::Members(members));
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        let leads = |computer: &&Computer| computer.service.as_ref().is_some_and(|service| service.node.is_leader());
        self.computers.values().find(leads).map(|computer| computer.node)
    }

    /// Applies `grant_early` to the leader's own hand-over request.
    pub(crate) fn grant_itself_early(&mut self, node: NodeId) {
        let Some(service) = self.service(node) else { return };
        let (number, lease_ms) = (service.node.hand_over_count(), service.hand_over.lease_ms);
        let is_requesting = matches!(self.hand_over_step(node), Some((HandOverStep::Waiting(_), _)));
        let Some(service) = self.service(node) else { return };
        if is_requesting && service.node.is_leader() {
            let incarnation = service.incarnation;
            let command = LogCommand::Member(MemberCommand::HandOver { node, incarnation, number, lease_ms });
            self.grant_early(node, &command);
        }
    }
}

/// Construction of a service, after a start or a hand-over.
impl World {
    pub(crate) fn new_service(
        &mut self,
        config: node::Config,
        stored: Stored,
        lease: membership::Config,
        service_id: u64,
    ) -> Option<Service> {
        let VoterId { node, .. } = config.me;
        let incarnation = config.incarnation;
        let log = crate::oracle::LogMirror::new(&stored);
        let mut core = match Node::new(config, stored) {
            Ok(core) => core,
            Err(error) => {
                self.fail("starts_from_its_disk", format!("node {node} does not start: {error}"));
                return None;
            }
        };
        core.inject_faults(self.canary.node_faults(node));
        // The log has to come to rest between two comparisons.
        core.set_comparison_interval(COMPARISON_INTERVAL_MS + self.disk_allowance_ms());
        core.set_response_retention(self.profile.response_retention());
        if let Some(entries) = self.profile.snapshot_entries {
            core.set_snapshot_interval(entries, entries / 2);
        }
        Some(Service::new(service_id, incarnation, core, membership::Machine::new(lease), log))
    }
}
