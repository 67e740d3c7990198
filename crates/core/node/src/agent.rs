//! The agent reconciles this node's resource host with the replicated state: it sends commands to the host and proposes
//! the host's reports. It is level-triggered and idempotent, so any resource may be reconciled at any time.

use crate::host::{HostCommand, HostEvent};
#[cfg(feature = "fault-injection")]
use crate::injected_faults::InjectedFaults;
use crate::injected_faults::injected;
use crate::upgrade::hand_over::InheritedAttempt;
use cluster_state::State;
use cluster_state::command::{ReportAges, ReportStatus, ResourceReport};
use cluster_state::outcome::{Assignment, Demand};
use model::{Attempt, BootTime, Epoch, GroupId, Incarnation, NodeId, ResourceId};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Interval for resending reports that have not been applied yet.
const RESEND_MS: u64 = 200;
/// Once an entry carries this many bytes of files, further reports wait for the next entry, because messages between
/// nodes have a size limit.
const ENTRY_FILE_BYTES_MAX: usize = 8 * 1024 * 1024;

pub(crate) struct Agent {
    me: NodeId,
    incarnation: Incarnation,
    lease: Option<(BootTime, u64)>,
    host_ready: bool,
    attempts: BTreeMap<ResourceId, KnownAttempt>,
    /// Resources whose start is not allowed yet, with the time at which each was deferred.
    deferred: BTreeMap<ResourceId, BootTime>,
    unconfirmed: BTreeSet<ResourceId>,
    /// Subset of `unconfirmed` with a report that has never been sent.
    unsent: BTreeSet<ResourceId>,
    resend_at: Option<BootTime>,
    /// Resources whose host died and that run processes outside the host. The next host still has to stop those.
    external_leftovers: BTreeSet<ResourceId>,
    stopping: bool,
    /// Starts are suspended during a hand-over (leases 14).
    paused: bool,
    /// Starts are suspended until the cluster knows whether the watchdog is armed (leases 36).
    pub(crate) awaits_watchdog: bool,
    #[cfg(feature = "fault-injection")]
    faults: InjectedFaults,
}

/// The latest attempt of a resource that this node has handled.
struct KnownAttempt {
    attempt: Attempt,
    epoch: Epoch,
    /// The group that the host associates with the attempt. `None` if the attempt was inherited in a hand-over.
    group: Option<GroupId>,
    starts_elsewhere: bool,
    /// The last demand sent to the host. `None` if the attempt was never started and never will be.
    last_demand: Option<Demand>,
    /// The host was instructed to ignore failing health checks.
    in_maintenance: bool,
    /// Nothing of the attempt is running any more.
    gone: bool,
    /// When this node learned of the attempt. `started_at` is when it sent the start command.
    seen_at: BootTime,
    started_at: BootTime,
    sequence: u64,
    /// Reports from the host that have not been applied yet, oldest first.
    reports: Vec<ResourceReport>,
}

impl Agent {
    pub(crate) fn new(me: NodeId, incarnation: Incarnation) -> Agent {
        Agent {
            me,
            incarnation,
            lease: None,
            host_ready: false,
            attempts: BTreeMap::new(),
            deferred: BTreeMap::new(),
            unconfirmed: BTreeSet::new(),
            unsent: BTreeSet::new(),
            resend_at: None,
            external_leftovers: BTreeSet::new(),
            stopping: false,
            paused: false,
            awaits_watchdog: false,
            #[cfg(feature = "fault-injection")]
            faults: InjectedFaults::default(),
        }
    }

    #[cfg(feature = "fault-injection")]
    pub(crate) fn inject_faults(&mut self, faults: InjectedFaults) {
        self.faults = faults;
    }

    /// Stops starting and reporting. The host is releasing everything, and its release message supersedes the reports
    /// of individual resources.
    pub(crate) fn stop(&mut self) {
        self.stopping = true;
        self.unconfirmed.clear();
        self.unsent.clear();
    }

    /// Creates an agent that takes over a running host after a hand-over (leases 15). It holds no lease yet.
    pub(crate) fn from_inherited(me: NodeId, incarnation: Incarnation, attempts: Vec<InheritedAttempt>) -> Agent {
        let mut agent = Agent::new(me, incarnation);
        agent.host_ready = true;
        for inherited in attempts {
            let InheritedAttempt {
                resource,
                attempt,
                epoch,
                last_demand,
                in_maintenance,
                gone,
                seen_at,
                started_at,
                sequence,
                reports,
            } = inherited;
            if !reports.is_empty() {
                agent.unconfirmed.insert(resource);
                agent.unsent.insert(resource);
            }
            let known = KnownAttempt {
                attempt,
                epoch,
                group: None,
                // Set together with `group`.
                starts_elsewhere: false,
                last_demand,
                in_maintenance,
                gone,
                seen_at,
                started_at,
                sequence,
                reports,
            };
            agent.attempts.insert(resource, known);
        }
        agent
    }

    /// Exports the attempts for [`Agent::from_inherited`].
    pub(crate) fn exported(&self) -> Vec<InheritedAttempt> {
        let attempts = self.attempts.iter();
        let exported = attempts.map(|(resource, known)| InheritedAttempt {
            resource: *resource,
            attempt: known.attempt,
            epoch: known.epoch,
            last_demand: known.last_demand,
            in_maintenance: known.in_maintenance,
            gone: known.gone,
            seen_at: known.seen_at,
            started_at: known.started_at,
            sequence: known.sequence,
            reports: known.reports.clone(),
        });
        exported.collect()
    }

    pub(crate) fn pause(&mut self, paused: bool) {
        self.paused = paused;
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.stopping
    }

    pub(crate) fn lease_until(&self) -> Option<BootTime> {
        self.lease.map(|(until, _)| until)
    }

    /// Returns true if all reports of the host have been applied.
    pub(crate) fn is_confirmed(&self) -> bool {
        self.unconfirmed.is_empty()
    }

    pub(crate) fn host_ready(&self) -> bool {
        self.host_ready
    }

    pub(crate) fn set_lease(&mut self, until: BootTime, index: u64) {
        self.lease = Some((until, index));
    }

    pub(crate) fn handle_host(&mut self, event: HostEvent) {
        match event {
            HostEvent::Ready => {
                self.host_ready = true;
                let ended = std::mem::take(&mut self.external_leftovers);
                self.fail_attempts(ended);
            }
            HostEvent::Report(report) => self.queue_report(report),
            HostEvent::Died => self.handle_host_died(),
            HostEvent::Aborted(attempts) => {
                for (resource, attempt) in attempts {
                    if self.attempts.get(&resource).is_some_and(|known| known.attempt == attempt) {
                        self.synthesize_report(
                            resource,
                            ReportStatus::Aborted,
                            "it was killed when the node's lease expired",
                        );
                    }
                }
            }
            HostEvent::Frozen | HostEvent::Thawed { .. } | HostEvent::Watchdog { .. } | HostEvent::Unterminated(_) => {}
        }
    }

    /// Reconciles `resources`, and the deferred resources if starting is allowed now.
    pub(crate) fn reconcile(
        &mut self,
        state: &State,
        now: BootTime,
        resources: &[ResourceId],
        commands: &mut Vec<HostCommand>,
    ) {
        let first_new = commands.len();
        for &resource in resources {
            self.reconcile_resource(state, now, resource, commands);
        }
        if self.may_start(state, now) {
            for resource in Vec::from_iter(self.deferred.keys().copied()) {
                self.reconcile_resource(state, now, resource, commands);
                self.deferred.remove(&resource);
            }
        }
        // Among simultaneous starts, groups with higher priority go first (policies 8.17).
        commands[first_new..].sort_by_key(|command| match command {
            HostCommand::Start(spec) => Reverse(spec.priority),
            HostCommand::Stop { .. } | HostCommand::Terminate { .. } => Reverse(u32::MAX),
            // Other commands must follow the start of their attempt.
            _ => Reverse(0),
        });
    }

    /// Reconciles every resource that is assigned to this node, and forgets deleted ones. Used after a snapshot or a
    /// hand-over.
    pub(crate) fn reconcile_all(&mut self, state: &State, now: BootTime, commands: &mut Vec<HostCommand>) {
        let known: Vec<ResourceId> = self.attempts.keys().copied().collect();
        known.into_iter().for_each(|resource| self.forget_deleted(state, resource));
        let wanted: Vec<ResourceId> = state.assignments(self.me).into_iter().map(|wanted| wanted.resource).collect();
        self.reconcile(state, now, &wanted, commands);
    }

    /// Starting requires a valid lease, the index of its grant applied, and a ready host (leases 7).
    fn may_start(&self, state: &State, now: BootTime) -> bool {
        let is_suspended = self.stopping || self.paused || self.awaits_watchdog;
        !is_suspended && self.host_ready && self.usable_lease(state, now).is_some()
    }

    /// Returns the end of the lease, if it holds and the index of its grant is applied.
    pub(crate) fn usable_lease(&self, state: &State, now: BootTime) -> Option<BootTime> {
        let (until, index) = self.lease?;
        let is_applied = state.index() >= index || injected!(self.faults.start_before_grant_index);
        (now < until && is_applied).then_some(until)
    }

    /// Returns the attempts that the host may still have, although the state has taken them from this node.
    pub(crate) fn lost_attempts(&self, state: &State) -> Vec<(ResourceId, Attempt)> {
        let is_assigned = |&(resource, attempt): &(ResourceId, Attempt)| {
            state.assignment_for(resource).is_some_and(|(node, wanted)| node == self.me && wanted.attempt == attempt)
        };
        let present =
            self.attempts.iter().filter(|(_, known)| !known.gone && !injected!(self.faults.thaw_lost_attempts));
        present.map(|(resource, known)| (*resource, known.attempt)).filter(|attempt| !is_assigned(attempt)).collect()
    }

    fn reconcile_resource(
        &mut self,
        state: &State,
        now: BootTime,
        resource: ResourceId,
        commands: &mut Vec<HostCommand>,
    ) {
        let Some((node, wanted)) = state.assignment_for(resource) else { return self.forget_deleted(state, resource) };
        if node != self.me || state.active_incarnation(self.me) != Some(self.incarnation) {
            return;
        }
        if self.external_leftovers.contains(&resource) {
            return; // The next host does not know the attempt, and would call it gone before `terminate` has succeeded.
        }
        let known = self.attempts.get(&resource).map(|known| known.attempt);
        if known.is_some_and(|attempt| attempt > wanted.attempt) {
            return; // Defensive: the state never goes back to an older attempt.
        }
        if self.attempts.get(&resource).is_some_and(|known| known.attempt < wanted.attempt && !known.gone) {
            return; // A lost attempt is still frozen. Forgetting it would let it thaw (leases 29).
        }
        match (known == Some(wanted.attempt), wanted.demand) {
            (false, Demand::Run) => self.start(state, now, &wanted, commands),
            // The attempt was stopped before this node started it. Nothing is running, and it must not be started
            // later.
            (false, Demand::Wait | Demand::Stop | Demand::Terminate) => self.never_start(&wanted),
            (true, Demand::Run) => self.sync_group(&wanted, commands),
            (true, Demand::Wait) => {}
            (true, demand) => self.send_stop(&wanted, demand, commands),
        }
        self.sync_maintenance(&wanted, commands);
    }

    /// Sends changes of maintenance mode to the host. Every attempt starts outside maintenance mode.
    fn sync_maintenance(&mut self, wanted: &Assignment, commands: &mut Vec<HostCommand>) {
        let Some(known) = self.attempts.get_mut(&wanted.resource) else { return };
        let runs = known.attempt == wanted.attempt && known.last_demand == Some(Demand::Run) && !known.gone;
        if runs && known.in_maintenance != wanted.in_maintenance {
            known.in_maintenance = wanted.in_maintenance;
            let (resource, attempt, on) = (wanted.resource, wanted.attempt, wanted.in_maintenance);
            commands.push(HostCommand::Maintain { resource, attempt, on });
        }
    }

    /// Forgets a deleted resource. Resources are only deleted once fully stopped, so their attempts no longer matter.
    fn forget_deleted(&mut self, state: &State, resource: ResourceId) {
        if state.last_report(resource).is_none() && self.attempts.get(&resource).is_some_and(|known| known.gone) {
            self.attempts.remove(&resource);
        }
    }

    fn start(&mut self, state: &State, now: BootTime, wanted: &Assignment, commands: &mut Vec<HostCommand>) {
        if !self.may_start(state, now) {
            self.deferred.entry(wanted.resource).or_insert(now);
            return;
        }
        let Some(spec) = state.start_spec(wanted.resource) else { return };
        debug_assert_eq!(spec.attempt, wanted.attempt);
        let seen_at = self.deferred.remove(&wanted.resource).unwrap_or(now);
        self.track_attempt(wanted, Some(Demand::Run), [seen_at, now]);
        commands.push(HostCommand::Start(Box::new(spec)));
    }

    /// Notifies the host of a change of group, because its release message must list the current group (leases 9).
    fn sync_group(&mut self, wanted: &Assignment, commands: &mut Vec<HostCommand>) {
        let Some(known) = self.attempts.get_mut(&wanted.resource) else { return };
        let runs = known.last_demand == Some(Demand::Run) && !known.gone;
        if runs && known.group != Some(wanted.group) {
            known.group = Some(wanted.group);
            known.starts_elsewhere = wanted.starts_elsewhere;
            let Assignment { resource, attempt, group, group_epoch: epoch, .. } = *wanted;
            commands.push(HostCommand::ChangeGroup { resource, attempt, group, epoch });
        }
    }

    fn never_start(&mut self, wanted: &Assignment) {
        self.track_attempt(wanted, None, [BootTime(0); 2]);
        self.synthesize_report(wanted.resource, ReportStatus::Gone, "it was never started");
    }

    fn send_stop(&mut self, wanted: &Assignment, demand: Demand, commands: &mut Vec<HostCommand>) {
        let Some(known) = self.attempts.get_mut(&wanted.resource) else { return };
        let Some(last_demand) = known.last_demand else { return };
        if known.gone || last_demand == demand || demand == Demand::Run || last_demand == Demand::Terminate {
            return;
        }
        known.last_demand = Some(demand);
        let (resource, attempt) = (wanted.resource, wanted.attempt);
        commands.push(match demand {
            Demand::Terminate => HostCommand::Terminate { resource, attempt },
            _ => HostCommand::Stop { resource, attempt },
        });
    }

    fn track_attempt(
        &mut self,
        wanted: &Assignment,
        last_demand: Option<Demand>,
        [seen_at, started_at]: [BootTime; 2],
    ) {
        let known = KnownAttempt {
            attempt: wanted.attempt,
            epoch: wanted.epoch,
            group: Some(wanted.group),
            starts_elsewhere: wanted.starts_elsewhere,
            last_demand,
            in_maintenance: false,
            gone: false,
            seen_at,
            started_at,
            sequence: 0,
            reports: Vec::new(),
        };
        self.attempts.insert(wanted.resource, known);
    }

    fn queue_report(&mut self, report: ResourceReport) {
        let Some(known) = self.attempts.get_mut(&report.resource) else { return };
        // Ignore reports after the attempt is gone: messages from a dead host may still arrive.
        let late = known.gone || report.sequence <= known.sequence;
        if self.stopping || known.attempt != report.attempt || late {
            return;
        }
        known.sequence = report.sequence;
        known.gone = report.status.is_final();
        self.unconfirmed.insert(report.resource);
        self.unsent.insert(report.resource);
        known.reports.push(report);
    }

    /// Creates a report for an attempt on which no host can report.
    fn synthesize_report(&mut self, resource: ResourceId, status: ReportStatus, message: &str) {
        let Some(known) = self.attempts.get(&resource) else { return };
        let report = ResourceReport {
            resource,
            epoch: known.epoch,
            attempt: known.attempt,
            sequence: known.sequence + 1,
            status,
            code: 0,
            message: message.into(),
            ages: ReportAges::default(),
            file: None,
        };
        self.queue_report(report);
    }

    /// Handles the death of the host. Its guard has killed all processes, so the attempts have failed and are never
    /// started again. Processes that run outside the host are stopped by the next host before it reports ready.
    fn handle_host_died(&mut self) {
        self.host_ready = false;
        let running = self.attempts.iter().filter(|(_, known)| !known.gone);
        let (elsewhere, ended): (Vec<_>, Vec<_>) = running.partition(|(_, known)| known.starts_elsewhere);
        self.external_leftovers = elsewhere.into_iter().map(|(resource, _)| *resource).collect();
        self.fail_attempts(ended.into_iter().map(|(resource, _)| *resource).collect());
    }

    fn fail_attempts(&mut self, attempts: BTreeSet<ResourceId>) {
        for resource in attempts {
            self.synthesize_report(
                resource,
                ReportStatus::Failed { gone: true },
                "the resource host died, and everything it ran was stopped",
            );
        }
    }

    /// Returns the reports to propose now. A new report is sent at once, together with the earlier ones of its
    /// resource, because they apply in order. Others are resent only after a delay, so that many reporting resources do
    /// not flood a slow log.
    pub(crate) fn due_reports(&mut self, state: &State, now: BootTime) -> Vec<ResourceReport> {
        let is_resend = self.resend_at.is_some_and(|at| now >= at);
        if !is_resend && self.unsent.is_empty() {
            return Vec::new();
        }
        let unsent = std::mem::take(&mut self.unsent);
        let due: Vec<ResourceId> =
            if is_resend { self.unconfirmed.iter().copied().collect() } else { Vec::from_iter(unsent) };
        let mut reports = Vec::new();
        let mut file_bytes = 0;
        for resource in due {
            if file_bytes >= ENTRY_FILE_BYTES_MAX {
                self.unsent.insert(resource);
                continue;
            }
            let waiting = self.unconfirmed_reports(state, now, resource);
            if waiting.is_empty() {
                self.unconfirmed.remove(&resource);
            }
            file_bytes += waiting.iter().map(ResourceReport::file_bytes).sum::<usize>();
            reports.extend(waiting);
        }
        if is_resend || self.resend_at.is_none() {
            self.resend_at = (!self.unconfirmed.is_empty()).then(|| now.plus_ms(RESEND_MS));
        }
        reports
    }

    /// Drops the reports of `resource` that have been applied, and returns the rest.
    fn unconfirmed_reports(&mut self, state: &State, now: BootTime, resource: ResourceId) -> Vec<ResourceReport> {
        let Some(known) = self.attempts.get_mut(&resource) else { return Vec::new() };
        match state.last_report(resource) {
            Some((attempt, sequence)) if attempt == known.attempt => {
                known.reports.retain(|report| report.sequence > sequence);
            }
            // This node's state is older than the attempt and still has to catch up.
            Some((attempt, _)) if attempt < known.attempt => {}
            // The resource was deleted or has a newer attempt, so these reports are obsolete.
            _ => known.reports.clear(),
        }
        let age = |at: BootTime| u32::try_from(now.since_ns(at) / 1_000_000).unwrap_or(u32::MAX);
        let ages = ReportAges { seen_ms: age(known.seen_at), started_ms: age(known.started_at) };
        known.reports.iter().cloned().map(|report| ResourceReport { ages, ..report }).collect()
    }
}

#[cfg(test)]
mod tests;
