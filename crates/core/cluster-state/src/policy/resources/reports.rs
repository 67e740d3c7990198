//! Applies the reports of resource hosts.
//!
//! A report is accepted only if it matches what the state knows to be running: the node's active incarnation, the
//! attempt and its epoch, and a new sequence number. Stale and duplicate reports change nothing. A report about a
//! finished attempt is acknowledged, so that it is not resent.

use super::failures::ObservedFailure;
use crate::apply::Apply;
use crate::command::{ReportStatus, Reports, ResourceReport};
use crate::outcome::Level;
use crate::policy::events::{name_of_node, name_of_resource};
use crate::state::State;
use model::Message;
use model::{NodeId, ResourceId, ResourceState, message};

impl Apply<'_> {
    pub(crate) fn apply_reports(&mut self, reports: &Reports) {
        let node = self.state.runtime.nodes.get(&reports.node);
        if node.is_none_or(|node| node.incarnation != Some(reports.incarnation)) {
            return;
        }
        for report in &reports.reports {
            match self.state.report_relevance(reports.node, report) {
                ReportRelevance::Current => self.apply_report(reports.node, report),
                ReportRelevance::Finished => {
                    self.change_resource(report.resource, |resource| resource.report_sequence = report.sequence);
                }
                ReportRelevance::Ignored => {}
            }
        }
        self.move_cut_off_addresses();
    }

    fn apply_report(&mut self, node: NodeId, report: &ResourceReport) {
        let id = report.resource;
        self.change_resource(id, |resource| resource.report_sequence = report.sequence);
        if report.status == ReportStatus::Online {
            self.use_up_takeover(id);
        }
        match report.status {
            ReportStatus::Progress { checkpoint } => self.progressed(id, checkpoint),
            ReportStatus::Online if self.state.is_shared_volume(id) => self.change_volumes(|it| it.came_online(report)),
            ReportStatus::Online => self.came_online(report),
            ReportStatus::Offline => self.attempt_ended(id, report, message!(ItStoppedByItself)),
            ReportStatus::HandedOver => {
                self.mark_handed_over(id);
                self.attempt_ended(id, report, message!(ItStoppedByItself));
            }
            ReportStatus::Gone => self.attempt_ended(id, report, message!(ItEnded)),
            ReportStatus::Aborted => {
                self.restart_aborted(id);
                self.attempt_ended(id, report, message!(ItEnded));
            }
            ReportStatus::Failed { gone } => self.reported_failed(id, report, gone),
            ReportStatus::Locked { locked } => self.set_resource_locked(id, locked),
            ReportStatus::Health { good } => self.health_changed(report, good),
            ReportStatus::Saved => report.file.iter().for_each(|file| self.save_checkpoint(node, id, file)),
        }
    }

    /// Resets the pending timeout after a progress report (policies 3).
    fn progressed(&mut self, id: ResourceId, checkpoint: u32) {
        let limit = self.state.pending_deadline(id);
        self.change_resource(id, |resource| {
            resource.checkpoint = checkpoint;
            if resource.state.is_pending() && !resource.terminating {
                resource.pending_until = limit;
            }
        });
    }

    /// Handles a successful start. It is ignored if the start was cancelled meanwhile, which made the resource
    /// OfflinePending.
    fn came_online(&mut self, report: &ResourceReport) {
        let id = report.resource;
        if self.state.resource(id).state == ResourceState::OnlinePending {
            let text = (!report.message.is_empty()).then(|| Message::from_text(&report.message));
            let start_ms = self.state.resource(id).durations.start_ms;
            self.change_resource(id, |resource| {
                resource.state = ResourceState::Online;
                resource.status_text = text;
                resource.pending_until = None;
            });
            self.time_first_start(id, report.ages);
            self.finish_migration(id, start_ms);
            if self.state.config.resource(id).demands.needs.memory_mb > 0 {
                self.schedule_balancing();
            }
        }
    }

    /// Handles an attempt that is completely gone. If no stop was requested, that is a failure.
    fn attempt_ended(&mut self, id: ResourceId, report: &ResourceReport, default_reason: Message) {
        if matches!(self.state.resource(id).state, ResourceState::Online | ResourceState::OnlinePending) {
            let message = if report.message.is_empty() { default_reason } else { Message::from_text(&report.message) };
            self.resource_failed(id, ObservedFailure { gone: true, code: report.code, message });
            return;
        }
        self.record_forced_stop(report);
        let records_duration = !matches!(report.status, ReportStatus::HandedOver | ReportStatus::Aborted);
        let now = self.state.time;
        self.change_resource(id, |resource| {
            if records_duration && resource.state == ResourceState::OfflinePending && !resource.terminating {
                resource.durations.record_stop(now);
            }
            resource.may_be_running = false;
            resource.terminating = false;
            resource.locked = false;
            resource.pending_until = None;
            if resource.state == ResourceState::OfflinePending {
                resource.state = ResourceState::Offline;
            }
        });
    }

    /// Records that a resource had to be killed during a graceful stop.
    fn record_forced_stop(&mut self, report: &ResourceReport) {
        let id = report.resource;
        let was_to_stop = self.state.resource(id).state == ResourceState::OfflinePending;
        let has_reason = report.status == ReportStatus::Offline && !report.message.is_empty();
        if !was_to_stop || !has_reason {
            return;
        }
        let owner = self.state.group(self.state.config.resource(id).group).owner;
        let (resource, node) = (name_of_resource(self.state, id), name_of_node(self.state, owner));
        let text = message!(ResourceWasKilled {
            resource,
            node,
            why: Message::from_text(&report.message).without_full_stop()
        });
        self.record_resource(Level::Warning, id, "policies 3.9", text, Vec::new());
    }

    fn reported_failed(&mut self, id: ResourceId, report: &ResourceReport, gone: bool) {
        let failure = ObservedFailure { gone, code: report.code, message: Message::from_text(&report.message) };
        let resource = self.state.resource(id);
        match resource.state {
            ResourceState::Online | ResourceState::OnlinePending => self.resource_failed(id, failure),
            ResourceState::OfflinePending if !resource.terminating => self.failed_to_stop(id, failure),
            // The resource was being terminated anyway.
            _ if gone => self.attempt_ended(id, report, message!(ItEnded)),
            _ => {}
        }
    }

    /// Handles a failure while going offline: leftovers are terminated and no recovery runs (policies 3).
    pub(crate) fn failed_to_stop(&mut self, id: ResourceId, failure: ObservedFailure) {
        let owner = self.state.group(self.state.config.resource(id).group).owner;
        let (name, node) = (name_of_resource(self.state, id), name_of_node(self.state, owner));
        let left = if failure.gone { message!(NothingIsLeft) } else { message!(TheRestIsTerminated) };
        let message =
            if failure.message.is_empty() { message!(ItFailed) } else { failure.message.clone().without_full_stop() };
        let text = message!(ResourceDidNotStopCleanly { resource: name, node, message, left });
        self.record_resource(Level::Warning, id, "policies 3", text, Vec::new());
        self.mark_failed(id, &failure);
    }
}

/// How a report relates to the current state.
enum ReportRelevance {
    Current,
    /// The report is new, but its attempt is already gone.
    Finished,
    Ignored,
}

impl State {
    fn report_relevance(&self, node: NodeId, report: &ResourceReport) -> ReportRelevance {
        let Some(config) = self.config.resources.get(&report.resource) else { return ReportRelevance::Ignored };
        let resource = self.resource(report.resource);
        let is_latest = resource.epoch == report.epoch && resource.attempt == report.attempt;
        if !is_latest || report.sequence <= resource.report_sequence {
            return ReportRelevance::Ignored;
        }
        match (resource.may_be_running, self.group(config.group).owner == node) {
            (false, _) => ReportRelevance::Finished,
            (true, true) => ReportRelevance::Current,
            (true, false) => ReportRelevance::Ignored,
        }
    }
}
