//! Decides how a rolling update continues, and what is undone when it stops.

use super::preflight::drain_command;
use crate::command::{ClusterCommand, Command, GroupCommand, NodeCommand, StepOutcome};
use crate::config::{GroupKind, truncate};
use crate::policy::health_gate::{Verdict, Workloads};
use crate::runtime::{DrainStatus, HealthGate, UpdateProgress};
use crate::state::State;
use api::rolling_update::{FAULT_ID, UpdateRun, UpdateStep};
use model::flags::{MoveFlags, ResumeFailback};
use model::health::HealthFault;
use model::{ClusterTime, GroupId, NodeId, fold};

const REASON_CHARS_MAX: usize = 400;
/// Their ids have to fit into one value of the hive.
const GROUPS_MAX: usize = 10_000;

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum UpdateDecision {
    Wait,
    /// If this is refused, the step has failed.
    Execute(NodeCommand),
    Continue(UpdateRun),
    /// The commands report the failure, and bring the service back to the nodes that are untouched.
    Stop {
        run: UpdateRun,
        commands: Vec<Command>,
    },
}

impl State {
    pub fn node_in_turn(&self, run: &UpdateRun) -> Option<NodeId> {
        self.resolve_node(run.current_node()?).ok()
    }

    /// `outcome` is given if the current step has just ended.
    pub(crate) fn decide_update(
        &self,
        run: &UpdateRun,
        progress: &mut UpdateProgress,
        outcome: Option<StepOutcome>,
        now: ClusterTime,
    ) -> UpdateDecision {
        if progress.revision != run.revision {
            let checks = std::mem::take(&mut progress.gate.checks);
            progress.revision = run.revision;
            progress.gate = HealthGate { started: now, checks, ..HealthGate::default() };
        }
        let gate = &mut progress.gate;
        gate.due = None;
        let Some(node) = self.node_in_turn(run) else { return self.stop_update(run, "it is not a node") };
        let decision = match outcome {
            Some(StepOutcome::Succeeded) => self.finish_step(run, node, gate),
            Some(StepOutcome::Retryable(_)) if run.failures < run.retries => {
                let mut next = run.clone();
                next.failures += 1;
                UpdateDecision::Continue(next)
            }
            Some(StepOutcome::Retryable(why) | StepOutcome::Failed(why)) => self.stop_update(run, &why),
            None => self.continue_step(run, node, gate, now),
        };
        if decision != UpdateDecision::Wait {
            return decision;
        }
        let timeout_ms = if run.step == UpdateStep::Reboot { run.reboot_timeout_ms } else { run.step_timeout_ms };
        let deadline = gate.started.plus_ms(timeout_ms);
        // A short timeout must not make a healthy node fail while it settles.
        if now >= deadline && gate.due.is_none() {
            return self.stop_update(run, &format!("it has not finished within {} s", timeout_ms / 1_000));
        }
        gate.due = gate.due.or(Some(deadline));
        UpdateDecision::Wait
    }

    fn continue_step(&self, run: &UpdateRun, node: NodeId, gate: &mut HealthGate, now: ClusterTime) -> UpdateDecision {
        if self.active_incarnation(node).is_none() {
            gate.stable_since = None;
            return UpdateDecision::Wait;
        }
        let drain = self.node_runtime(node).and_then(|node| node.drain.as_ref()).map(|drain| drain.status);
        let checked_node = match (run.step, drain) {
            (UpdateStep::Drain, None) => return UpdateDecision::Execute(drain_command(node)),
            (UpdateStep::Drain, Some(DrainStatus::InProgress)) => return UpdateDecision::Wait,
            (UpdateStep::Drain, Some(DrainStatus::Failed)) => {
                return self.stop_update(run, "not all of its groups could leave it");
            }
            // The groups may be on nodes that were idle when they were updated, so this is their first test.
            (UpdateStep::Drain, Some(_)) => None,
            (UpdateStep::Resume, _) if self.config.node(node).paused => {
                return UpdateDecision::Execute(resume_command(node));
            }
            (UpdateStep::Resume, _) => Some(node),
            _ => return UpdateDecision::Wait,
        };
        let settle_ms = run.settle_ms.unwrap_or(UpdateRun::DEFAULT_SETTLE_MS);
        match self.evaluate_gate(
            gate,
            &Workloads { groups: &self.watched_groups(run), node: checked_node, settle_ms },
            now,
        ) {
            Verdict::Pending => UpdateDecision::Wait,
            Verdict::Healthy => self.finish_step(run, node, gate),
            Verdict::Unhealthy(why) => self.stop_update(run, &why),
        }
    }

    /// Where only some nodes run a copy, another node takes the place of this one.
    fn watched_groups(&self, run: &UpdateRun) -> Vec<GroupId> {
        let mut groups = groups_of(run);
        groups.retain(|group| self.config.groups.contains_key(group));
        for group in groups.clone() {
            if let GroupKind::Copy { template, .. } = self.config.kind(group)
                && matches!(self.config.kind(template), GroupKind::Template { count: Some(_) })
            {
                groups.extend(self.config.copies_of(template).map(|(_, copy)| copy).chain([template]));
            }
        }
        groups
    }

    fn finish_step(&self, run: &UpdateRun, node: NodeId, gate: &mut HealthGate) -> UpdateDecision {
        let mut next = run.clone();
        if run.step < UpdateStep::Drain {
            let running = self.groups_owned_by(node).into_iter().filter(|group| self.is_running_workload(*group));
            next.groups = running.take(GROUPS_MAX).map(|group| group.to_string()).collect();
        }
        if run.step == UpdateStep::Check {
            gate.checks = self.passing_checks(node, self.config.checked_groups.iter().copied());
        }
        next.advance();
        UpdateDecision::Continue(next)
    }

    fn stop_update(&self, run: &UpdateRun, why: &str) -> UpdateDecision {
        let (name, why) =
            (model::name::shorten(run.current_node().unwrap_or_default()), truncate(why, REASON_CHARS_MAX));
        let mut stopped = run.clone();
        stopped.error =
            format!("The update stopped at the step \"{}\" of {name}: {why}", run.step.name()).replace('\0', "");
        let fault = HealthFault {
            id: FAULT_ID.into(),
            description: stopped.error.clone(),
            provider: model::health::UPDATE_PROVIDER.into(),
            ..HealthFault::default()
        };
        let mut commands = vec![Command::Cluster(ClusterCommand::AddHealthFault(fault))];
        commands.extend(self.node_in_turn(run).map(|node| self.return_to_untouched(run, node)).unwrap_or_default());
        UpdateDecision::Stop { run: stopped, commands }
    }

    /// After any other step, a drained node stays paused, so that no group returns to a half-updated machine.
    fn return_to_untouched(&self, run: &UpdateRun, node: NodeId) -> Vec<Command> {
        let mut groups = groups_of(run);
        // The copies of a drained node are on standby, and are workloads all the same.
        groups.retain(|group| {
            self.config.groups.contains_key(group) && (self.config.is_copy(*group) || self.is_meant_to_run(*group))
        });
        match run.step {
            // A node without workloads may have been left paused by an earlier run, half updated.
            UpdateStep::Drain if groups.iter().any(|group| !self.config.group(*group).core) => {
                vec![Command::Node(resume_command(node))]
            }
            UpdateStep::Resume => self.evacuate(run, node, groups),
            _ => Vec::new(),
        }
    }

    /// Pauses a node that is unhealthy after its update, unless all others have been updated too.
    fn evacuate(&self, run: &UpdateRun, node: NodeId, groups: Vec<GroupId>) -> Vec<Command> {
        let is_done = |other: NodeId| run.done.iter().any(|name| fold::equals(name, &self.config.node(other).name));
        let targets = Vec::from_iter(self.config.nodes.keys().copied().filter(|it| *it != node && !is_done(*it)));
        if targets.is_empty() {
            return Vec::new();
        }
        let mut commands = vec![Command::Node(NodeCommand::Pause { node: node.to_string() })];
        for group in groups.into_iter().filter(|group| !self.config.is_copy(*group)) {
            let is_suitable = |target: &&NodeId| self.obstacle(group, **target, false).is_none();
            let target = targets.iter().find(is_suitable).filter(|_| !targets.contains(&self.group(group).owner));
            commands.extend(target.map(|target| {
                Command::Group(GroupCommand::Move {
                    group: group.to_string(),
                    node: Some(target.to_string()),
                    flags: MoveFlags::QUEUE_ENABLED.bits(),
                    parameters: Vec::new(),
                })
            }));
        }
        commands
    }
}

fn groups_of(run: &UpdateRun) -> Vec<GroupId> {
    run.groups.iter().filter_map(|id| id.parse().ok()).collect()
}

fn resume_command(node: NodeId) -> NodeCommand {
    NodeCommand::Resume { node: node.to_string(), failback: ResumeFailback::Immediate as u32 }
}
