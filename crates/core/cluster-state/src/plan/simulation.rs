//! Runs a copy of the state against simulated resource hosts. Every start and stop succeeds, and takes as long as it
//! did last time.

use super::changes::ChangeTracker;
use crate::command::{DownCause, LogCommand, MemberCommand, ReportAges, ReportStatus, Reports, ResourceReport};
use crate::outcome::{Demand, Reply};
use crate::runtime::Timer;
use crate::state::State;
use crate::view::power_agents::FENCING_DELAY_MS;
use imbl::OrdSet;
use model::{Attempt, ClusterTime, Epoch, GroupId, NodeId, Refusal, ReleaseCause, ResourceId, ResourceState};
use std::collections::{BTreeMap, BTreeSet};

/// How far ahead to wait for a timer that starts something, once nothing else is pending.
const SETTLE_TIMEOUT_MS: u64 = 15 * 60_000;
/// A simulation that needs more entries than this is considered endless.
const ENTRIES_MAX: usize = 50_000;

/// A report that a simulated host will send for a resource.
#[derive(Clone, Copy, PartialEq, Eq)]
struct PendingReport {
    at: ClusterTime,
    node: NodeId,
    attempt: Attempt,
    status: ReportStatus,
}

#[derive(Clone)]
pub(super) struct Simulation {
    pub state: State,
    pub changes: ChangeTracker,
    now: ClusterTime,
    pending: BTreeMap<ResourceId, PendingReport>,
    /// The pending reports in the order in which they are sent.
    order: BTreeSet<(ClusterTime, NodeId, ResourceId)>,
    /// Failed machines, which send no more reports.
    failed_nodes: BTreeSet<NodeId>,
    /// Timers that were set before the simulation started. They fire regardless, so they are not waited for.
    initial_timers: OrdSet<(ClusterTime, Timer)>,
    entries: usize,
}

/// The next event of the simulation.
#[derive(Clone, Copy)]
enum NextEvent {
    Report(ClusterTime),
    Tick(ClusterTime),
}

impl NextEvent {
    fn at(self) -> ClusterTime {
        match self {
            NextEvent::Report(at) | NextEvent::Tick(at) => at,
        }
    }
}

impl Simulation {
    pub fn new(state: &State) -> Simulation {
        let mut simulation = Simulation {
            state: state.clone(),
            changes: ChangeTracker::new(state),
            now: state.time,
            pending: BTreeMap::new(),
            order: BTreeSet::new(),
            failed_nodes: BTreeSet::new(),
            initial_timers: state.runtime.timers.clone(),
            entries: 0,
        };
        let resources = state.runtime.resources.iter();
        let in_progress = resources.filter(|(_, it)| it.may_be_running && it.state != ResourceState::Online);
        in_progress.for_each(|(id, _)| simulation.reschedule(*id));
        simulation
    }

    pub fn now(&self) -> ClusterTime {
        self.now
    }

    pub fn apply(&mut self, command: impl Into<LogCommand>) -> Option<Result<Reply, Refusal>> {
        self.entries += 1;
        let entry = self.state.hypothetical_entry(self.now, command.into());
        let index = self.state.index + 1;
        let outcome = self.state.apply(index, &entry);
        outcome.touched.iter().for_each(|id| self.reschedule(*id));
        self.changes.observe(&self.state, &outcome.touched, self.now);
        self.complete_memory_copies();
        outcome.reply
    }

    /// Completes all memory copies instantly. The machines keep running during a copy, so its duration does not matter.
    fn complete_memory_copies(&mut self) {
        for (node, resource, attempt) in self.state.memory_copies() {
            if let Some(incarnation) =
                self.state.active_incarnation(node).filter(|_| !self.failed_nodes.contains(&node))
            {
                let problem = self.state.expected_copy_failure(resource).unwrap_or_default().to_owned();
                self.apply(MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem });
            }
        }
    }

    /// Runs until the cluster is stable. Returns `false` if it never is.
    pub fn settle(&mut self) -> bool {
        while self.entries < ENTRIES_MAX {
            let expected = self.state.expected_replica_commands().find(|(node, _)| !self.failed_nodes.contains(node));
            if let Some((_, command)) = expected {
                self.apply(MemberCommand::Replica(command));
                continue;
            }
            match self.next() {
                Some(next) if !self.pending.is_empty() || self.is_waiting() => self.process(next),
                _ => return true,
            }
        }
        false
    }

    /// Simulates the failure of these machines, which is detected after `noticed_ms`.
    pub fn fail_nodes(&mut self, nodes: &[NodeId], noticed_ms: u64) {
        self.failed_nodes.extend(nodes);
        let unsent: Vec<ResourceId> =
            self.pending.iter().filter(|(_, report)| nodes.contains(&report.node)).map(|(id, _)| *id).collect();
        unsent.into_iter().for_each(|id| self.unschedule(id));
        for node in nodes {
            let mut lost = self.state.groups_owned_by(*node);
            lost.retain(|group| !self.state.config.is_template(*group));
            self.changes.mark_lost(&self.state, &lost, self.now);
        }
        self.advance(self.now.plus_ms(noticed_ms));
        let (cause, silent_ms) = (DownCause::LeaseExpired, u32::try_from(noticed_ms).unwrap_or(u32::MAX));
        for node in nodes {
            if let Some(incarnation) = self.state.active_incarnation(*node) {
                let generation = self.state.generation(*node);
                self.apply(MemberCommand::Down { node: *node, incarnation, generation, cause, silent_ms });
            }
        }
        self.fence(nodes, self.now.plus_ms(FENCING_DELAY_MS.saturating_sub(noticed_ms)));
    }

    /// Simulates the power agents of the failed nodes for which groups wait.
    fn fence(&mut self, nodes: &[NodeId], silent_at: ClusterTime) {
        for &node in nodes {
            if !self.state.has_proven_agent(node) {
                continue;
            }
            if self.state.isolated_incarnation(node).is_some() {
                self.advance(silent_at);
            }
            let incarnation = self.state.live_incarnation(node);
            if incarnation.is_some() || self.state.waits_for_leftovers_on(node, FENCING_DELAY_MS) {
                self.apply(MemberCommand::PoweredOff { node, incarnation });
            }
        }
    }

    /// Simulates an orderly stop: the service drains what it can, then releases the remaining groups.
    pub fn stop_service(&mut self, node: NodeId) {
        let Some(incarnation) = self.state.active_incarnation(node) else { return };
        self.apply(MemberCommand::Stopping { node, incarnation });
        self.settle();
        let left: BTreeSet<(GroupId, Epoch)> =
            self.state.assignments(node).iter().map(|wanted| (wanted.group, wanted.group_epoch)).collect();
        let (cause, groups) = (ReleaseCause::Stopped, left.into_iter().collect());
        self.apply(MemberCommand::Released { node, incarnation, cause, groups });
    }

    /// Advances time to `to`, processing all reports and timers on the way.
    fn advance(&mut self, to: ClusterTime) {
        while let Some(next) = self.next().filter(|next| next.at() <= to && self.entries < ENTRIES_MAX) {
            self.process(next);
        }
        self.now = self.now.max(to);
    }

    fn next(&self) -> Option<NextEvent> {
        let report_at = self.order.first().map(|(at, ..)| *at);
        match (report_at, self.state.next_due()) {
            // A report that arrives exactly at the deadline is in time.
            (Some(at), due) if due.is_none_or(|due| at <= due) => Some(NextEvent::Report(at)),
            (_, due) => due.map(NextEvent::Tick),
        }
    }

    fn process(&mut self, next: NextEvent) {
        self.now = self.now.max(next.at());
        match next {
            NextEvent::Report(at) => self.send_reports(at),
            NextEvent::Tick(_) => drop(self.apply(LogCommand::Tick)),
        }
    }

    /// Returns whether a timer set by this simulation will start something within the timeout.
    fn is_waiting(&self) -> bool {
        let until = self.now.plus_ms(SETTLE_TIMEOUT_MS);
        let soon = self.state.runtime.timers.iter().take_while(|(at, _)| *at <= until);
        soon.into_iter().any(|due| may_start_something(due.1) && !self.initial_timers.contains(due))
    }

    /// Applies all reports that one host sends at this time.
    fn send_reports(&mut self, at: ClusterTime) {
        let Some(&(_, node, _)) = self.order.first() else { return };
        let of_host = self.order.iter().take_while(|(when, of, _)| (*when, *of) == (at, node));
        let due_resources: Vec<ResourceId> = of_host.map(|(.., id)| *id).collect();
        let mut reports = Vec::with_capacity(due_resources.len());
        for id in due_resources {
            if let Some(report) = self.pending.get(&id).copied() {
                reports.extend(self.build_report(id, report));
            }
            self.unschedule(id);
        }
        if let Some(incarnation) = self.state.active_incarnation(node) {
            self.apply(LogCommand::Reports(Reports { node, incarnation, reports }));
        }
    }

    fn build_report(&self, resource: ResourceId, report: PendingReport) -> Option<ResourceReport> {
        let runtime = self.state.resource_runtime(resource)?;
        Some(ResourceReport {
            resource,
            epoch: runtime.epoch,
            attempt: report.attempt,
            sequence: runtime.report_sequence + 1,
            status: report.status,
            code: 0,
            message: String::new(),
            ages: ReportAges::default(),
            file: None,
        })
    }

    /// Reschedules the resource's pending report, because the demand on its host may have changed.
    fn reschedule(&mut self, id: ResourceId) {
        let report = self.next_report(id);
        let same =
            |known: &PendingReport| report.is_some_and(|report| PendingReport { at: known.at, ..report } == *known);
        if self.pending.get(&id).is_some_and(same) {
            return;
        }
        self.unschedule(id);
        if let Some(report) = report {
            self.pending.insert(id, report);
            self.order.insert((report.at, report.node, id));
        }
    }

    fn unschedule(&mut self, id: ResourceId) {
        if let Some(report) = self.pending.remove(&id) {
            self.order.remove(&(report.at, report.node, id));
        }
    }

    fn next_report(&mut self, id: ResourceId) -> Option<PendingReport> {
        let (node, wanted) = self.state.assignment_for(id)?;
        let runtime = self.state.resource_runtime(id)?;
        let (status, took_ms) = match (wanted.demand, runtime.state) {
            (Demand::Run, ResourceState::OnlinePending) if self.state.resumes_migration(id, wanted.attempt, node) => {
                (ReportStatus::Online, Some(0))
            }
            (Demand::Stop, _) if self.state.is_copied(id) => (ReportStatus::HandedOver, Some(0)),
            (Demand::Run, ResourceState::OnlinePending) => (ReportStatus::Online, runtime.durations.start_ms),
            (Demand::Run | Demand::Wait, _) => return None,
            (Demand::Stop, _) => (ReportStatus::Offline, runtime.durations.stop_ms),
            (Demand::Terminate, _) => (ReportStatus::Gone, Some(0)),
        };
        if self.failed_nodes.contains(&node) {
            return None;
        }
        if took_ms.is_none() {
            self.changes.mark_untimed(wanted.group);
        }
        let at = runtime.durations.pending_since.plus_ms(took_ms.unwrap_or(0).into());
        // The operation succeeded last time, so assume that it meets its deadline.
        let at = runtime.pending_until.map_or(at, |until| at.min(until)).max(self.now);
        Some(PendingReport { at, node, attempt: wanted.attempt, status })
    }
}

/// Returns whether the timer may start groups or resources when it fires.
fn may_start_something(timer: Timer) -> bool {
    match timer {
        Timer::Recovery(_)
        | Timer::ProviderWait(_)
        | Timer::SetReady(_)
        | Timer::PreferredWait
        | Timer::StartLevel
        | Timer::StartDelay(_)
        | Timer::Resiliency(_)
        | Timer::LeaveOwner(_)
        | Timer::RestartGate(_)
        | Timer::LeftoverWait(_) => true,
        Timer::Pending(_)
        | Timer::LeaseLength
        | Timer::HandOverLease(_)
        | Timer::Quarantine(_)
        | Timer::LocalHour
        | Timer::Balancing
        | Timer::Update => false,
    }
}
