//! What the resource hosts saw.
//!
//! A report is taken only if it speaks of what the state knows to be running: the node's active incarnation, the attempt and
//! the epoch under which it was started, and a sequence number not yet seen. All others are late or doubled and change
//! nothing; words about an attempt that is over are noted, so that they are not repeated.

use super::cause::{name_of_node, name_of_resource};
use super::failures::Seen;
use crate::apply::Apply;
use crate::command::{ReportStatus, Reports, ResourceReport};
use crate::outcome::Level;
use crate::state::State;
use model::Message;
use model::{NodeId, ResourceId, ResourceState, Version, say};

impl Apply<'_> {
    pub(crate) fn apply_reports(&mut self, reports: &Reports) {
        let node = self.state.runtime.nodes.get(&reports.node);
        if node.is_none_or(|node| node.incarnation != Some(reports.incarnation)) {
            return;
        }
        for report in &reports.reports {
            match self.state.standing(reports.node, report) {
                Standing::Taken => self.apply_report(reports.node, report),
                Standing::Over => {
                    self.change_resource(report.resource, |resource| resource.report_sequence = report.sequence);
                }
                Standing::Ignored => {}
            }
        }
        self.leave_cut_off_interfaces();
    }

    fn apply_report(&mut self, node: NodeId, report: &ResourceReport) {
        let id = report.resource;
        self.change_resource(id, |resource| resource.report_sequence = report.sequence);
        match report.status {
            ReportStatus::Progress { checkpoint } => self.progressed(id, checkpoint),
            ReportStatus::Online => self.came_online(report),
            ReportStatus::Offline => self.let_go(id, report, say!(ItStoppedByItself)),
            ReportStatus::HandedOver => {
                self.handed_over(id);
                self.let_go(id, report, say!(ItStoppedByItself));
            }
            ReportStatus::Gone => self.let_go(id, report, say!(ItEnded)),
            ReportStatus::Failed { gone } => self.reported_failed(id, report, gone),
            ReportStatus::Locked { locked } => self.locked_by_its_type(id, locked),
            ReportStatus::Health { good } => self.health_changed(report, good),
            ReportStatus::Saved => report.file.iter().for_each(|file| self.save_checkpoint(node, id, file)),
        }
    }

    /// Still alive: the silence starts again (policies 3).
    fn progressed(&mut self, id: ResourceId, checkpoint: u32) {
        let limit = self.state.pending_limit(id);
        self.change_resource(id, |resource| {
            resource.checkpoint = checkpoint;
            if resource.state.is_pending() && !resource.terminating {
                resource.pending_until = limit;
            }
        });
    }

    /// A start that is no longer wanted has become OfflinePending meanwhile; its success means nothing.
    fn came_online(&mut self, report: &ResourceReport) {
        let id = report.resource;
        if self.state.resource(id).state == ResourceState::OnlinePending {
            let text = (!report.message.is_empty()).then(|| Message::words(&report.message));
            let start_ms = self.state.resource(id).pace.start_ms;
            self.change_resource(id, |resource| {
                resource.state = ResourceState::Online;
                resource.status_text = text;
                resource.pending_until = None;
            });
            self.note_start(id, report.ages);
            self.machine_has_arrived(id, start_ms);
        }
    }

    /// Nothing of the attempt is left. Without having been asked to stop, that is a failure.
    fn let_go(&mut self, id: ResourceId, report: &ResourceReport, unasked: Message) {
        if matches!(self.state.resource(id).state, ResourceState::Online | ResourceState::OnlinePending) {
            let message = if report.message.is_empty() { unasked } else { Message::words(&report.message) };
            self.resource_failed(id, Seen { gone: true, code: report.code, message });
            return;
        }
        self.tell_what_was_killed(report);
        let keeps_pace = self.state.version() >= Version::SECOND && report.status != ReportStatus::HandedOver;
        let now = self.state.time;
        self.change_resource(id, |resource| {
            if keeps_pace && resource.state == ResourceState::OfflinePending && !resource.terminating {
                resource.pace.stopped(now);
            }
            resource.residue = false;
            resource.terminating = false;
            resource.locked = false;
            resource.pending_until = None;
            if resource.state == ResourceState::OfflinePending {
                resource.state = ResourceState::Offline;
            }
        });
    }

    /// It had to be killed although it was to stop in order. Programs of the first level say nothing of it.
    fn tell_what_was_killed(&mut self, report: &ResourceReport) {
        let id = report.resource;
        let was_to_stop = self.state.resource(id).state == ResourceState::OfflinePending;
        let is_told = report.status == ReportStatus::Offline && !report.message.is_empty();
        if !was_to_stop || !is_told || self.state.version() < Version::SECOND {
            return;
        }
        let owner = self.state.group(self.state.config.resource(id).group).owner;
        let (resource, node) = (name_of_resource(self.state, id), name_of_node(self.state, owner));
        let text = say!(ResourceWasKilled { resource, node, why: Message::words(&report.message).without_stop() });
        self.record_resource(Level::Warning, id, "policies 3.9", text, Vec::new());
    }

    fn reported_failed(&mut self, id: ResourceId, report: &ResourceReport, gone: bool) {
        let seen = Seen { gone, code: report.code, message: Message::words(&report.message) };
        let resource = self.state.resource(id);
        match resource.state {
            ResourceState::Online | ResourceState::OnlinePending => self.resource_failed(id, seen),
            ResourceState::OfflinePending if !resource.terminating => self.failed_to_stop(id, seen),
            // It was being terminated anyway.
            _ if gone => self.let_go(id, report, say!(ItEnded)),
            _ => {}
        }
    }

    /// A failure while it is taken offline starts no recovery (policies 3): what is left is terminated.
    pub(super) fn failed_to_stop(&mut self, id: ResourceId, seen: Seen) {
        let owner = self.state.group(self.state.config.resource(id).group).owner;
        let (name, node) = (name_of_resource(self.state, id), name_of_node(self.state, owner));
        let left = if seen.gone { say!(NothingIsLeft) } else { say!(TheRestIsTerminated) };
        let message = if seen.message.is_empty() { say!(ItFailed) } else { seen.message.clone().without_stop() };
        let text = say!(ResourceDidNotStopCleanly { resource: name, node, message, left });
        self.record_resource(Level::Warning, id, "policies 3", text, Vec::new());
        self.mark_failed(id, &seen);
    }
}

/// What a report is to the state.
enum Standing {
    Taken,
    /// New, but of an attempt of which nothing is left.
    Over,
    Ignored,
}

impl State {
    fn standing(&self, node: NodeId, report: &ResourceReport) -> Standing {
        let Some(config) = self.config.resources.get(&report.resource) else { return Standing::Ignored };
        let resource = self.resource(report.resource);
        let is_latest = resource.epoch == report.epoch && resource.attempt == report.attempt;
        if !is_latest || report.sequence <= resource.report_sequence {
            return Standing::Ignored;
        }
        match (resource.residue, self.group(config.group).owner == node) {
            (false, _) => Standing::Over,
            (true, true) => Standing::Taken,
            (true, false) => Standing::Ignored,
        }
    }
}
