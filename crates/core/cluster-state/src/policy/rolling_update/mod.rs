//! Rolling updates (policies 37). The run is in the hive ([`api::rolling_update`]), where clients start and cancel it.
//!
//! `decision` says how it continues, and this module carries that out after every entry. The node whose turn it is
//! makes the `preflight` checks and runs the commands, and reports how each of those steps has ended.

mod decision;
mod preflight;

use crate::runtime::UpdateProgress;
use decision::UpdateDecision;

use super::events::name_of_node;
use crate::apply::Apply;
use crate::command::{Command, StepOutcome, UpdateStepReport};
use crate::config::truncate;
use crate::outcome::{Level, Reply};
use crate::runtime::Timer;
use crate::state::State;
use api::keys::Object;
use api::rolling_update::{KEY, UpdateRun, UpdateStep};
use model::{Message, Refused, message, secret};

const COMMAND_CHARS_MAX: usize = 300;

impl State {
    /// Returns the run that is in progress.
    pub fn active_update(&self) -> Option<UpdateRun> {
        let read = || UpdateRun::read(|name| self.hive.value(KEY, name).cloned());
        UpdateRun::is_stored_as_active(&self.hive).then(read).flatten()
    }

    /// Returns whether the entry that is being applied has started or cancelled a run.
    pub(crate) fn is_update_requested(&self) -> bool {
        !self.config.old_logs.service_runs_updates && self.runtime.update.is_some() != self.active_update().is_some()
    }

    /// Returns when the run has to be looked at again, at the latest.
    pub fn update_due(&self) -> Option<model::ClusterTime> {
        self.runtime.update.as_ref()?.gate.due
    }
}

impl Apply<'_> {
    pub(crate) fn apply_update_step_report(&mut self, report: &UpdateStepReport) -> Result<Reply, Refused> {
        let is_awaited = |run: &UpdateRun| {
            run.revision == report.revision
                && !matches!(run.step, UpdateStep::Drain | UpdateStep::Resume)
                && self.state.node_in_turn(run) == Some(report.node)
                && self.state.is_active(report.node, report.incarnation)
        };
        if let Some(run) = self.state.active_update().filter(is_awaited) {
            self.take_update_step(&run, Some(report.outcome.clone()));
        }
        Ok(Reply::Done)
    }

    /// Continues the run as far as it can go now.
    pub(crate) fn advance_update(&mut self) {
        self.record_update_request();
        // No node gets through its steps without a report.
        for _ in UpdateStep::ALL {
            let Some(run) = self.state.active_update() else { return self.set_update_progress(None) };
            if !self.take_update_step(&run, None) {
                return;
            }
            self.reconcile_dirty();
        }
    }

    pub(super) fn update_timer_expired(&mut self) {
        let mut progress = self.state.runtime.update.clone();
        progress.iter_mut().for_each(|progress| progress.gate.due = None);
        self.set_update_progress(progress);
    }

    /// The events get the requester of the entry, which is the one that has written the run.
    fn record_update_request(&mut self) {
        if !self.state.is_update_requested() {
            return;
        }
        match self.state.active_update() {
            // The functional level was raised in the middle of the run.
            Some(run) if !run.done.is_empty() || run.step != UpdateStep::Check => {}
            Some(run) => {
                let command = truncate(&secret::mask_embedded(&run.command), COMMAND_CHARS_MAX);
                let nodes = truncate(&run.pending.join(", "), COMMAND_CHARS_MAX);
                self.record_update(message!(UpdateWasStarted { nodes, command }), "policies 37.1");
            }
            None => self.record_update(message!(UpdateWasCancelled), "policies 37.1"),
        }
    }

    /// Returns whether anything was done.
    fn take_update_step(&mut self, run: &UpdateRun, outcome: Option<StepOutcome>) -> bool {
        let mut progress = self.state.runtime.update.clone().unwrap_or_default();
        let decision = self.state.decide_update(run, &mut progress, outcome, self.state.time);
        self.set_update_progress(Some(progress));
        match decision {
            UpdateDecision::Wait => return false,
            UpdateDecision::Execute(command) => {
                if let Err(refused) = self.apply_client_command(&Command::Node(command)) {
                    return self.take_update_step(run, Some(StepOutcome::Failed(refused.message.to_string())));
                }
            }
            UpdateDecision::Continue(next) => {
                self.store_update(&next);
                if let Some(node) = self.state.node_in_turn(run).filter(|_| next.done.len() > run.done.len()) {
                    let text = message!(NodeWasUpdated { node: name_of_node(self.state, node) });
                    self.record_node(Level::Information, node, "policies 37.3", text, Vec::new());
                }
                if next.pending.is_empty() {
                    self.record_update(message!(UpdateIsComplete), "policies 37.3");
                }
            }
            UpdateDecision::Stop { run, commands } => {
                self.store_update(&run);
                let (cluster, text) =
                    (self.state.subject(&Object::Cluster), message!(UpdateHasStopped { error: run.error }));
                self.record(Level::Error, cluster, "policies 37.2", text, Vec::new());
                for command in &commands {
                    // The run has stopped either way, and failover still applies to a group that cannot be moved.
                    drop(self.apply_client_command(command));
                    self.reconcile_dirty();
                }
            }
        }
        true
    }

    fn store_update(&mut self, run: &UpdateRun) {
        self.write_update_run(run);
        if self.state.active_update().is_none() {
            self.set_update_progress(None);
        }
    }

    fn set_update_progress(&mut self, progress: Option<UpdateProgress>) {
        let before = self.state.update_due();
        self.state.runtime.update = progress;
        self.move_timer(Timer::Update, before, self.state.update_due());
    }

    fn record_update(&mut self, text: Message, rule: &str) {
        self.record(Level::Information, self.state.subject(&Object::Cluster), rule, text, Vec::new());
    }
}
