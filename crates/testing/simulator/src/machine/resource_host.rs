//! A simulated resource host and its applications, which are the ground truth of a run. The host has its own copy of
//! the lease and its own timer, and outlives its service. If the host dies, its guard kills the applications (leases
//! 8).

use crate::actors::administrator::SHORTEST_LEASE_MS;
use crate::event::{Datagram, Event, HostEvent, HostNumber, ServiceEvent, ServiceId};
use crate::machine::clock::{MS, US};
use crate::machine::freeze::Freeze;
use crate::machine::watchdog::WatchdogClient;
use crate::world::World;
use cluster_state::command::{ReportAges, ReportStatus, ResourceReport};
use membership::output::PathPolicy;
use membership::timing::release_ms;
use model::release::{
    FREEZE_CONFIRM_TIMEOUT_MS, HOST_GRACE_MS, HOST_KILL_DELAY_MS, RELEASE_RESEND_INTERVAL_MS, RELEASE_RESEND_TIMEOUT_MS,
};
use model::{Attempt, BootTime, Epoch, GroupId, Incarnation, NOT_RELEASED, NodeId, ReleaseCause, Released, ResourceId};
use node::{HostCommand, Input};
use std::collections::BTreeMap;

pub(crate) struct Host {
    pub incarnation: Incarnation,
    /// The service to which the host is connected.
    pub service_id: ServiceId,
    pub phase: Phase,
    pub freeze: Freeze,
    pub watchdog: WatchdogClient,
    /// Expiry of the host's copy of the lease. It starts nothing before its first lease.
    pub until: Option<BootTime>,
    /// Renewals that the host has not read yet.
    pipe: Vec<BootTime>,
    pub stalled_until: u64,
    pub backlog: Vec<Event>,
    pub records: BTreeMap<ResourceId, AttemptRecord>,
    /// Processes that the host has lost track of. Empty except under a test-only fault.
    pub forgotten: Vec<(ResourceId, AttemptRecord)>,
    /// Groups for which the host has received a start, with their latest epochs.
    groups: BTreeMap<GroupId, Epoch>,
    starts: u64,
    repeat_until: u64,
    service_busy_until: u64,
    /// The machine was frozen past the expiry of the lease. Its applications count as frozen until the host acts
    /// (leases C6).
    pub thawed_late: bool,
    /// Earliest time at which the host could know that its lease had expired: when its machine resumed, or its lease
    /// was shortened.
    pub expiry_knowable_at: BootTime,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Phase {
    Serving,
    /// Taking everything offline in order.
    Finishing,
    Releasing(ReleaseCause),
    /// Nothing is running, and the host repeats its release message.
    Finished(ReleaseCause),
    /// The host was killed, and the guard is killing its processes.
    Dead,
}

/// The latest attempt of a resource that the host was asked to start.
pub(crate) struct AttemptRecord {
    pub group: GroupId,
    pub epoch: Epoch,
    pub attempt: Attempt,
    pub order: u64,
    pub freezable: bool,
    pub process: Option<Process>,
    sequence: u64,
    last: Option<ReportStatus>,
}

impl AttemptRecord {
    pub(crate) fn new(group: GroupId, epoch: Epoch, attempt: Attempt, order: u64) -> AttemptRecord {
        AttemptRecord { group, epoch, attempt, order, freezable: true, process: None, sequence: 0, last: None }
    }
}

pub(crate) struct Process {
    pub stage: ProcessStage,
    /// Exit status of an application whose remaining children are being killed.
    pub ended: Option<ReportStatus>,
    /// The process makes no progress by itself.
    pub hangs: bool,
    /// Incremented to cancel the steps that were scheduled earlier.
    pub generation: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ProcessStage {
    Starting,
    Online,
    /// The process has reported a failure.
    Failed,
    Stopping,
    Killed,
}

impl Host {
    fn new(incarnation: Incarnation, service_id: ServiceId) -> Host {
        Host {
            incarnation,
            service_id,
            phase: Phase::Serving,
            freeze: Freeze::default(),
            watchdog: WatchdogClient::default(),
            until: None,
            pipe: Vec::new(),
            stalled_until: 0,
            backlog: Vec::new(),
            records: BTreeMap::new(),
            forgotten: Vec::new(),
            groups: BTreeMap::new(),
            starts: 0,
            repeat_until: 0,
            service_busy_until: 0,
            thawed_late: false,
            expiry_knowable_at: BootTime(0),
        }
    }

    /// Returns true if the host holds a valid lease and has not started to release.
    pub(crate) fn holds_lease(&self, boot: BootTime) -> bool {
        matches!(self.phase, Phase::Serving | Phase::Finishing) && self.until.is_some_and(|until| boot < until)
    }

    pub(crate) fn running(&self) -> impl Iterator<Item = (&ResourceId, &AttemptRecord)> {
        self.records.iter().filter(|(_, record)| record.process.is_some())
    }

    /// Returns all applications that are not frozen, including those that the host has lost track of.
    pub(crate) fn alive(&self) -> impl Iterator<Item = (&ResourceId, &AttemptRecord)> {
        self.running()
            .chain(self.forgotten.iter().map(|(id, record)| (id, record)))
            .filter(|_| !self.freeze.is_frozen())
    }

    /// Returns the time at which the host has to freeze or, if it has done so, to release.
    fn next_deadline(&self) -> Option<BootTime> {
        Some(self.until?.plus_ms(if self.freeze.by_host { self.freeze.timeout_ms } else { 0 }))
    }

    /// Returns the time from which the guard of this stalled host kills instead of freezing.
    fn kill_deadline(&self) -> Option<BootTime> {
        let limit =
            self.until?.plus_ms(if matches!(self.phase, Phase::Releasing(_)) { 0 } else { self.freeze.timeout_ms });
        let unconfirmed_since = self.freeze.by_guard_at.filter(|_| !self.freeze.by_host);
        Some(unconfirmed_since.map_or(limit, |since| limit.min(since.plus_ms(FREEZE_CONFIRM_TIMEOUT_MS))))
    }

    /// Reads renewals from the pipe. They never revive an expired lease or shorten a valid one.
    fn read_renewals(&mut self, boot: BootTime) -> bool {
        let mut renewed = false;
        for until in std::mem::take(&mut self.pipe) {
            if self.until.is_none_or(|known| known > boot && known < until) {
                self.until = Some(until);
                renewed = true;
            }
        }
        renewed
    }

    fn kill_all(&mut self) {
        self.records.values_mut().for_each(|record| record.process = None);
        self.forgotten.clear();
    }

    fn released(&self, node: NodeId, cause: ReleaseCause) -> Released {
        let groups = self.groups.iter().map(|(group, epoch)| (*group, *epoch)).collect();
        Released { node, incarnation: self.incarnation, cause, groups }
    }
}

impl World {
    pub(crate) fn host(&mut self, node: NodeId, host: HostNumber) -> Option<&mut Host> {
        self.computers.get_mut(&node)?.hosts.get_mut(&host)
    }

    /// Starts a host for the service. Any previous host and its processes are gone.
    pub(crate) fn launch_host(&mut self, node: NodeId) {
        let number = self.new_number();
        let boot = self.computers[&node].boot(self.now);
        let Some(service) = self.service(node) else { return };
        service.host = number;
        let (incarnation, service_id) = (service.incarnation, service.service_id);
        let lease = service.lease_machine.lease().filter(|(until, _)| *until > boot);
        let mut host = Host::new(incarnation, service_id);
        host.pipe.extend(lease.map(|(until, _)| until));
        self.computer(node).hosts.insert(number, host);
        let ready = self.now + self.random.between(MS, 12 * MS);
        self.schedule(ready, Event::Host { node, host: number, what: HostEvent::Ready });
    }

    /// Writes a renewal to the pipe of the current host, as the heartbeat thread does.
    pub(crate) fn renew_host(&mut self, node: NodeId, until: BootTime) {
        let Some(service) = self.service(node) else { return };
        let number = service.host;
        let now = self.now;
        let stalled = self.computers[&node].host_stalled(now, number);
        let boot = self.computers[&node].boot(now);
        let Some(host) = self.host(node, number) else { return };
        host.pipe.push(until);
        if !stalled && host.read_renewals(boot) {
            self.schedule_lease_timer(node, number);
        }
    }

    pub(crate) fn schedule_lease_timer(&mut self, node: NodeId, host: HostNumber) {
        let computer = &self.computers[&node];
        let Some(until) = computer.hosts.get(&host).and_then(Host::next_deadline) else { return };
        let at = computer.clock.real(until).max(self.now + 1);
        self.schedule(at, Event::Host { node, host, what: HostEvent::LeaseTimer });
    }

    pub(crate) fn reschedule_lease_timers(&mut self, node: NodeId) {
        let hosts: Vec<HostNumber> = self.computers[&node].hosts.keys().copied().collect();
        hosts.into_iter().for_each(|host| self.schedule_lease_timer(node, host));
    }

    pub(crate) fn handle_host(&mut self, node: NodeId, number: HostNumber, what: HostEvent) {
        let boot = self.computers[&node].boot(self.now);
        let Some(host) = self.host(node, number) else { return };
        if host.phase == Phase::Dead && !matches!(what, HostEvent::GuardDone) {
            return;
        }
        if host.read_renewals(boot) {
            self.schedule_lease_timer(node, number);
        }
        if !matches!(what, HostEvent::Guard { .. } | HostEvent::GuardDone) {
            self.enforce_lease(node, number);
        }
        let Some(host) = self.host(node, number) else { return };
        let is_for_monitor = match &what {
            HostEvent::Command(command) => !matches!(
                command,
                HostCommand::Freeze(_) | HostCommand::SetWatchdog { .. } | HostCommand::ChangeGroup { .. }
            ),
            other => matches!(other, HostEvent::Process { .. }),
        };
        match what {
            _ if is_for_monitor && host.freeze.by_host => host.freeze.suspended.push(what),
            HostEvent::Finish if host.freeze.by_host => self.start_release(node, number, ReleaseCause::Stopped),
            HostEvent::Ready => self.clean_up_after_earlier_hosts(node, number),
            HostEvent::Aborting(attempts) => self.finish_abort(node, number, attempts),
            HostEvent::Command(command) => self.handle_command(node, number, command),
            HostEvent::CutLease(until) => {
                if host.until.is_some_and(|known| until < known && boot < known) {
                    host.until = Some(until);
                    host.expiry_knowable_at = boot;
                    self.schedule_lease_timer(node, number);
                }
                self.send_to_service(node, number, ServiceEvent::LeaseCut(until));
            }
            HostEvent::Finish => self.finish_host(node, number),
            HostEvent::ServiceGone => self.start_release(node, number, ReleaseCause::ServiceDied),
            HostEvent::LeaseTimer => {}
            HostEvent::Process { resource, attempt, generation, step } => {
                self.handle_process(node, number, resource, attempt, generation, step);
            }
            HostEvent::AllKilled => self.finish_release(node, number),
            HostEvent::RepeatReleased => self.repeat_released(node, number),
            HostEvent::Acknowledged => self.remove_host(node, number),
            HostEvent::Guard { host } => self.run_guard(node, number, host),
            HostEvent::GuardDone => self.handle_guard_done(node, number),
        }
    }

    fn handle_command(&mut self, node: NodeId, number: HostNumber, command: HostCommand) {
        match command {
            HostCommand::Start(spec) => {
                let Some(host) = self.host(node, number) else { return };
                let latest = host.groups.entry(spec.group).or_insert(spec.epoch);
                *latest = spec.epoch.max(*latest);
                match host.records.get(&spec.resource) {
                    Some(known) if spec.attempt <= known.attempt => self.repeat_report(node, number, spec.resource),
                    Some(known) if known.process.is_some() => {
                        let text = format!("node {node} was told to start {:?} twice", spec.resource);
                        self.fail("attempt_once", text);
                    }
                    _ => self.start_process(node, number, &spec),
                }
            }
            HostCommand::Stop { resource, attempt } => self.stop_process(node, number, resource, attempt, false),
            HostCommand::Terminate { resource, attempt } => self.stop_process(node, number, resource, attempt, true),
            HostCommand::Freeze(command) => self.handle_freeze_command(node, number, command),
            HostCommand::SetWatchdog { request, times } => {
                let Some(host) = self.host(node, number) else { return };
                host.watchdog.request = Some((request, times));
                self.apply_watchdog_request(node, number);
            }
            // Simulated processes have no health checks and no addresses.
            HostCommand::Maintain { .. } | HostCommand::Announce => {}
            HostCommand::ChangeGroup { resource, group, epoch, .. } => {
                self.computer(node).external_services.entry(resource).and_modify(|service| service.group = group);
                let Some(host) = self.host(node, number) else { return };
                let latest = host.groups.entry(group).or_insert(epoch);
                *latest = epoch.max(*latest);
            }
        }
    }

    fn start_process(&mut self, node: NodeId, number: HostNumber, spec: &resource_schema::Start) {
        let boot = self.computers[&node].boot(self.now);
        let Some(host) = self.host(node, number) else { return };
        host.starts += 1;
        let (resource, attempt) = (spec.resource, spec.attempt);
        let may_start = host.holds_lease(boot) && host.phase == Phase::Serving;
        let process =
            may_start.then_some(Process { stage: ProcessStage::Starting, ended: None, hangs: false, generation: 0 });
        let (group, epoch, order) = (spec.group, spec.epoch, host.starts);
        host.records.insert(
            resource,
            AttemptRecord { process, freezable: spec.freezable, ..AttemptRecord::new(group, epoch, attempt, order) },
        );
        if !may_start {
            return self.report(node, number, resource, ReportStatus::Failed { gone: true });
        }
        self.record_start(node, number, spec);
        self.start_external_service(node, spec);
        self.schedule_process_start(node, number, resource);
    }

    /// Stops a process gracefully, or kills it.
    fn stop_process(&mut self, node: NodeId, number: HostNumber, resource: ResourceId, attempt: Attempt, kill: bool) {
        let Some(host) = self.host(node, number) else { return };
        match host.records.get_mut(&resource) {
            Some(record) if record.attempt == attempt => match &mut record.process {
                None => self.repeat_report(node, number, resource),
                Some(process) if process.stage == ProcessStage::Killed => {}
                Some(process) => {
                    process.stage = if kill { ProcessStage::Killed } else { ProcessStage::Stopping };
                    self.schedule_process_exit(node, number, resource);
                }
            },
            // The attempt never ran here or ended long ago.
            other => {
                let epoch = other.map_or(Epoch(0), |record| record.epoch);
                self.send_report(node, number, resource, epoch, attempt, 1, ReportStatus::Gone);
            }
        }
    }

    pub(crate) fn report(&mut self, node: NodeId, number: HostNumber, resource: ResourceId, status: ReportStatus) {
        let Some(record) = self.host(node, number).and_then(|host| host.records.get_mut(&resource)) else { return };
        record.sequence += 1;
        record.last = Some(status);
        let (epoch, attempt, sequence) = (record.epoch, record.attempt, record.sequence);
        self.send_report(node, number, resource, epoch, attempt, sequence, status);
    }

    fn repeat_report(&mut self, node: NodeId, number: HostNumber, resource: ResourceId) {
        let Some(record) = self.host(node, number).and_then(|host| host.records.get(&resource)) else { return };
        if let (Some(status), true) = (record.last, record.process.is_none()) {
            let (epoch, attempt, sequence) = (record.epoch, record.attempt, record.sequence);
            self.send_report(node, number, resource, epoch, attempt, sequence, status);
        }
    }

    #[expect(clippy::too_many_arguments, reason = "a report is what it is")]
    fn send_report(
        &mut self,
        node: NodeId,
        number: HostNumber,
        resource: ResourceId,
        epoch: Epoch,
        attempt: Attempt,
        sequence: u64,
        status: ReportStatus,
    ) {
        let message = String::new();
        let ages = ReportAges::default();
        let report = ResourceReport { resource, epoch, attempt, sequence, status, code: 0, message, ages, file: None };
        self.notify_agent(node, number, node::HostEvent::Report(report));
    }

    /// Sends an event to the host's service, in order. It is lost if the service is gone.
    pub(crate) fn send_to_service(&mut self, node: NodeId, number: HostNumber, what: ServiceEvent) {
        let at = self.now + self.random.between(10 * US, 200 * US);
        let Some(host) = self.host(node, number) else { return };
        host.service_busy_until = at.max(host.service_busy_until + 1);
        let (at, service_id) = (host.service_busy_until, host.service_id);
        self.schedule(at, Event::Service { node, service_id, what });
    }

    // Release and termination of the host.

    pub(crate) fn start_release(&mut self, node: NodeId, number: HostNumber, cause: ReleaseCause) {
        let boot = self.computers[&node].boot(self.now);
        let Some(host) = self.host(node, number) else { return };
        if !matches!(host.phase, Phase::Serving | Phase::Finishing) {
            return;
        }
        host.phase = Phase::Releasing(cause);
        host.watchdog.release_began_at = Some(boot);
        self.log(format!("node {node}: host {number} lets go of everything: {cause:?}"));
        let at = self.now + self.kill_time();
        self.schedule(at, Event::Host { node, host: number, what: HostEvent::AllKilled });
    }

    /// Returns a random time from the kill signal until the last process is reaped. Together with the guard's timeout,
    /// it stays within the release time.
    pub(crate) fn kill_time(&mut self) -> u64 {
        let longest = release_ms(SHORTEST_LEASE_MS) - HOST_KILL_DELAY_MS;
        if self.random.chance(5) {
            self.random.between(20 * MS, longest * MS)
        } else {
            self.random.between(MS, 20 * MS)
        }
    }

    fn finish_release(&mut self, node: NodeId, number: HostNumber) {
        let until = self.now + RELEASE_RESEND_TIMEOUT_MS * MS;
        let Some(host) = self.host(node, number) else { return };
        let Phase::Releasing(cause) = host.phase else { return };
        host.kill_all();
        let Some(failed) = self.poll_terminate(node, number, HostEvent::AllKilled) else { return };
        let Some(host) = self.host(node, number) else { return };
        host.groups.extend(failed.into_values().map(|group| (group, NOT_RELEASED)));
        host.phase = Phase::Finished(cause);
        host.repeat_until = until;
        let released = host.released(node, cause);
        self.log(format!("node {node}: host {number} has let go of everything"));
        self.send_to_service(node, number, ServiceEvent::HostFinished(released));
        self.repeat_released(node, number);
    }

    fn repeat_released(&mut self, node: NodeId, number: HostNumber) {
        let now = self.now;
        let Some(host) = self.host(node, number) else { return };
        let Phase::Finished(cause) = host.phase else { return };
        if now > host.repeat_until {
            return self.remove_host(node, number);
        }
        let released = host.released(node, cause);
        let peers: Vec<NodeId> = self.computers.keys().copied().filter(|peer| *peer != node).collect();
        for peer in peers {
            let (released, signed_by) = (released.clone(), released.incarnation);
            self.send_datagram(node, peer, Datagram::Released { released, signed_by }, PathPolicy::All);
        }
        self.schedule(
            now + RELEASE_RESEND_INTERVAL_MS * MS,
            Event::Host { node, host: number, what: HostEvent::RepeatReleased },
        );
    }

    /// Handles a peer's acknowledgement that the release has been applied.
    pub(crate) fn acknowledge_hosts(&mut self, node: NodeId, incarnation: Incarnation) {
        let hosts = self.computers.get(&node).into_iter().flat_map(|computer| &computer.hosts);
        let known =
            hosts.filter(|(_, host)| host.incarnation == incarnation && matches!(host.phase, Phase::Finished(_)));
        for host in known.map(|(number, _)| *number).collect::<Vec<_>>() {
            self.schedule(self.now, Event::Host { node, host, what: HostEvent::Acknowledged });
        }
    }

    fn remove_host(&mut self, node: NodeId, number: HostNumber) {
        self.computer(node).hosts.remove(&number);
    }

    /// Kills the host. Its guard notices and kills the applications.
    pub(crate) fn kill_host(&mut self, node: NodeId, number: HostNumber) {
        let Some(host) = self.host(node, number) else { return };
        if host.phase == Phase::Dead {
            return;
        }
        host.phase = Phase::Dead;
        host.backlog.clear();
        let at = self.now + self.kill_time();
        self.schedule(at, Event::Host { node, host: number, what: HostEvent::GuardDone });
    }

    /// Kills a host of an earlier incarnation when a new service starts.
    pub(crate) fn kill_leftover_host(&mut self, node: NodeId, number: HostNumber) {
        self.kill_host(node, number);
    }

    fn handle_guard_done(&mut self, node: NodeId, number: HostNumber) {
        let Some(host) = self.host(node, number) else { return };
        let service_id = host.service_id;
        self.log(format!("node {node}: nothing is left of host {number}"));
        self.remove_host(node, number);
        let soon = self.now + self.random.between(50 * US, 3 * MS);
        self.schedule(soon, Event::Service { node, service_id, what: ServiceEvent::HostExited(number) });
    }

    pub(crate) fn handle_host_exited(&mut self, node: NodeId, number: HostNumber) {
        let Some(service) = self.service(node) else { return };
        if service.host_finished || service.host != number {
            return;
        }
        if service.node.is_finishing() {
            return self.feed(node, Input::HostGone);
        }
        self.feed(node, Input::Host(node::HostEvent::Died));
        self.launch_host(node);
    }

    /// Stalls the host and schedules its guard, which uses the last lease expiry that the host sent it.
    pub(crate) fn stall_host(&mut self, node: NodeId, number: HostNumber, until: u64) {
        let computer = self.computer(node);
        let Some(host) = computer.hosts.get_mut(&number) else { return };
        host.stalled_until = until;
        let Some(lease) = host.until else { return };
        let kill_processes_at = computer.clock.real(lease.plus_ms(HOST_GRACE_MS));
        let kill_host_at = computer.clock.real(lease.plus_ms(HOST_KILL_DELAY_MS));
        self.schedule(
            kill_processes_at.max(self.now),
            Event::Host { node, host: number, what: HostEvent::Guard { host: false } },
        );
        self.schedule(
            kill_host_at.max(self.now),
            Event::Host { node, host: number, what: HostEvent::Guard { host: true } },
        );
    }

    /// Reschedules the guards of stalled hosts after the clock rate has changed.
    pub(crate) fn reschedule_guards(&mut self, node: NodeId) {
        let now = self.now;
        let hosts = self.computer(node).hosts.iter();
        let stalled =
            hosts.filter(|(_, host)| now < host.stalled_until).map(|(number, host)| (*number, host.stalled_until));
        for (number, until) in stalled.collect::<Vec<_>>() {
            self.stall_host(node, number, until);
        }
    }

    fn run_guard(&mut self, node: NodeId, number: HostNumber, kill_host: bool) {
        let (now, boot) = (self.now, self.computers[&node].boot(self.now));
        let Some(host) = self.host(node, number) else { return };
        let timeout_ms = if kill_host { HOST_KILL_DELAY_MS } else { HOST_GRACE_MS };
        // The guard also acts on a host that stalls while it is releasing.
        let is_done = matches!(host.phase, Phase::Finished(_) | Phase::Dead);
        if now >= host.stalled_until || is_done || host.until.is_none() {
            return;
        }
        let mut due = host.until.map(|until| until.plus_ms(HOST_GRACE_MS));
        if due <= Some(boot) {
            if host.kill_deadline() > host.until {
                host.freeze.by_guard_at.get_or_insert(boot);
            }
            due = host.kill_deadline().map(|deadline| deadline.plus_ms(timeout_ms));
        }
        if let Some(due) = due.filter(|due| boot < *due) {
            let later = self.computers[&node].clock.real(due).max(now + 1);
            return self
                .schedule(later, Event::Host { node, host: number, what: HostEvent::Guard { host: kill_host } });
        }
        if kill_host {
            self.log(format!("node {node}: the guard kills host {number}, which stands still"));
            return self.kill_host(node, number);
        }
        // The processes are gone, but the stalled host cannot report that.
        self.log(format!("node {node}: the guard ends what host {number} runs"));
        if let Some(host) = self.host(node, number) {
            host.kill_all();
            // The real host would find them dead after a thaw. This one releases.
            host.freeze.timeout_ms = 0;
        }
    }
}
