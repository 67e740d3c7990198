//! Starts and stops attempts for the host's main loop. No attempt is started twice, or beside an earlier one of its
//! resource.

use super::Host;
use super::abort::RunningAttempt;
use crate::libraries::AttemptLibrary;
use crate::monitor::context_factory::AttemptContext;
use crate::monitor::controls::ControlSender;
use crate::monitor::maintenance::Maintenance;
use crate::monitor::property_updates::PropertyUpdates;
use crate::monitor::reporter::{AttemptReporter, Status};
use crate::monitor::{Completion, Monitor, StopCommand};
use crate::process::attempt::no_lease;
use crate::storage::checkpoints::Checkpoints;
use crate::storage::disks::StopRequest;
use host_proto::host::{StopCause, Timeouts};
use model::{Attempt, Epoch, GroupId, ResourceId, Win32Code};
use resource_schema::Start;
use resource_types::Failure;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use tokio::sync::mpsc;
use tokio::task::{JoinSet, spawn_local};

/// eResourceStateChangeReasonUnknown, which the service sends unless the group moves.
const REASON_UNKNOWN: u32 = 0;
/// eResourceStateChangeReasonShutdown.
const REASON_SHUTDOWN: u32 = 4;

/// The host's record of the latest attempt of a resource.
pub(super) struct AttemptRecord {
    /// Position in this host's start order. A dependent starts after its dependencies.
    start_sequence: u64,
    pub(super) group: GroupId,
    epoch: Epoch,
    pub(super) attempt: Attempt,
    commands: mpsc::UnboundedSender<StopCommand>,
    pub(super) reporter: Rc<AttemptReporter>,
    pub(super) completion: Rc<Completion>,
    maintenance: Rc<Maintenance>,
    stop_request: Rc<Cell<Option<StopRequest>>>,
    pub(super) library: Rc<AttemptLibrary>,
    pub(super) property_updates: Rc<PropertyUpdates>,
    pub(super) controls: ControlSender,
    pub(super) checkpoints: Rc<Checkpoints>,
    /// A newer attempt that was refused because this one had not finished.
    refused: Option<Attempt>,
    /// `None` if the attempt was never started, or has been aborted.
    pub(super) running: Option<RunningAttempt>,
}

impl Host {
    pub(super) fn handle_start(&mut self, start: Start) {
        let latest = self.groups.entry(start.group).or_insert(start.epoch);
        *latest = start.epoch.max(*latest);
        if let Some(record) = self.records.get_mut(&start.resource) {
            if start.attempt <= record.attempt {
                if start.attempt == record.attempt {
                    record.group = start.group;
                    self.terminations.change_group(start.resource, start.group);
                }
                if start.attempt == record.attempt && record.completion.is_done() {
                    record.reporter.repeat_last();
                }
                return;
            }
            if !record.completion.is_done() {
                if record.refused < Some(start.attempt) {
                    record.refused = Some(start.attempt);
                    let message = format!("attempt {} is still being stopped on this node", record.attempt.0);
                    // For a lost disk, the cluster tries another node at once, and uses up no restart.
                    let code = if record.reporter.has_lost_disk() {
                        Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED
                    } else {
                        Win32Code::ERROR_INVALID_STATE
                    };
                    let failure = Failure::new(code, message);
                    AttemptReporter::new(Rc::clone(&self.outbox), &start).report_failed(&failure, true);
                }
                return;
            }
            if record.refused >= Some(start.attempt) {
                return;
            }
        }
        self.start_attempt(start);
    }

    fn start_attempt(&mut self, mut start: Start) {
        let reporter = Rc::new(AttemptReporter::new(Rc::clone(&self.outbox), &start));
        let (sender, commands) = mpsc::unbounded_channel();
        let completion = Rc::new(Completion::default());
        let library = Rc::new(AttemptLibrary::new(Rc::clone(&self.libraries)));
        let (maintenance, stop_request, property_updates) =
            (Rc::default(), Rc::default(), Rc::<PropertyUpdates>::default());
        let (controls, control_requests) = ControlSender::for_type(&start.type_name);
        let checkpoints = Rc::new(Checkpoints::new(&std::mem::take(&mut start.checkpoints)));
        self.start_count += 1;
        let record = AttemptRecord {
            start_sequence: self.start_count,
            group: start.group,
            epoch: start.epoch,
            attempt: start.attempt,
            commands: sender,
            reporter: Rc::clone(&reporter),
            completion: Rc::clone(&completion),
            maintenance: Rc::clone(&maintenance),
            stop_request: Rc::clone(&stop_request),
            library: Rc::clone(&library),
            property_updates: Rc::clone(&property_updates),
            controls: controls.clone(),
            checkpoints: Rc::clone(&checkpoints),
            refused: None,
            running: None,
        };
        self.records.insert(start.resource, record);
        // A start that arrives just after the expiry waits for the thaw, like any other attempt.
        let lease = &self.context_factory.spawner.lease;
        if !(lease.is_held() || self.freeze.is_enabled() && lease.has_expired()) || self.finishing.is_some() {
            reporter.report_failed(&no_lease(), true);
            completion.set();
            return;
        }
        let processes = self.processes_of(&start);
        processes.set_priority(start.priority);
        let migration = self.migrations.remove(&start.resource);
        let AttemptContext { context, processes, addresses, services, disks } =
            self.context_factory.build(start, processes, &reporter, stop_request);
        let (terminations, start_sequence) = (Rc::clone(&self.terminations), self.start_count);
        let monitor = Monitor {
            context,
            processes,
            addresses,
            services,
            disks,
            library,
            reporter,
            commands,
            maintenance,
            property_updates,
            control_requests,
            checkpoints,
            terminations,
            stop_retry: controls.stop_retry,
            start_sequence,
            completion,
            migration,
        };
        self.spawn_monitor(monitor);
    }

    fn spawn_monitor(&mut self, monitor: Monitor) {
        let resource = monitor.context.start.resource;
        let running = RunningAttempt::spawn(monitor, &mut self.monitors);
        self.records.entry(resource).and_modify(|record| record.running = Some(running));
    }

    /// Sets or clears maintenance mode. Takes effect with the next health check result.
    pub(super) fn handle_maintain(&mut self, resource: ResourceId, attempt: Attempt, on: bool) {
        if let Some(record) = self.records.get(&resource).filter(|record| record.attempt == attempt) {
            record.maintenance.set(on);
        }
    }

    /// Takes effect with the next call. A resource that was deleted has no timeouts.
    pub(super) fn update_timeouts(&self, resource: ResourceId, timeouts: Option<Timeouts>) {
        if let Some((record, timeouts)) = self.records.get(&resource).zip(timeouts) {
            record.property_updates.publish_timeouts(timeouts);
        }
    }

    pub(super) fn handle_command(
        &mut self,
        resource: ResourceId,
        attempt: Attempt,
        command: StopCommand,
        all_nodes_are_members: bool,
        cause: Option<StopCause>,
    ) {
        match self.records.get(&resource) {
            Some(record) if record.attempt == attempt && record.completion.is_done() => record.reporter.repeat_last(),
            Some(record) if record.attempt == attempt => {
                let is_move = cause.is_some_and(|cause| cause.reason != REASON_UNKNOWN);
                // A Terminate is due to a failure, unless it follows a Stop that has not succeeded.
                let was_plain_offline = record.stop_request.get().is_some_and(|earlier| earlier.is_plain_offline);
                let is_plain_offline = !is_move && (command == StopCommand::Stop || was_plain_offline);
                record.stop_request.set(Some(StopRequest { all_nodes_are_members, is_move, is_plain_offline }));
                record.library.stop_cause.set(cause.unwrap_or_default());
                // The attempt may finish before it reads this. Its final report is then already on its way.
                let _ = record.commands.send(command);
            }
            // The attempt never started here or finished long ago, so nothing of it is left.
            other => {
                let epoch = other.map_or(Epoch(0), |record| record.epoch);
                AttemptReporter::for_attempt(Rc::clone(&self.outbox), resource, epoch, attempt).report(Status::Gone);
            }
        }
    }

    /// Stops all resources: groups in parallel, and each group's resources in reverse start order.
    pub(super) fn handle_finish(&mut self) {
        if self.finishing.is_some() {
            return;
        }
        let mut groups: BTreeMap<GroupId, Vec<_>> = BTreeMap::new();
        for record in self.records.values() {
            record.library.stop_cause.set(StopCause { reason: REASON_SHUTDOWN, is_deleted: false });
            let stop = (record.start_sequence, record.commands.clone(), Rc::clone(&record.completion));
            groups.entry(record.group).or_default().push(stop);
        }
        self.finishing = Some(spawn_local(async move {
            let mut stopping = JoinSet::new();
            for mut members in groups.into_values() {
                members.sort_by_key(|(start_sequence, ..)| std::cmp::Reverse(*start_sequence));
                stopping.spawn_local(async move {
                    for (_, commands, completion) in members {
                        let _ = commands.send(StopCommand::Stop);
                        completion.wait().await;
                    }
                });
            }
            stopping.join_all().await;
        }));
    }
}
