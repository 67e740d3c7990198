//! The state of a rolling update, as the cluster database stores it. A client starts or cancels a run with a write that
//! is conditional on the previous revision, and the cluster advances it.

use crate::command::{BatchStep, Command, RegistryCommand};
use model::Value;
use model::hive::Hive;

pub const KEY: &str = "ClusterUpdateRun";
/// Id of the health fault that reports a failed run.
pub const FAULT_ID: &str = "cluster update";
pub const ERROR: &str = "Error";
const REVISION: &str = "Revision";

/// The steps for one node, in order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
#[non_exhaustive]
pub enum UpdateStep {
    #[default]
    Check,
    Before,
    Drain,
    Update,
    Reboot,
    Resume,
    After,
}

impl UpdateStep {
    pub const ALL: [UpdateStep; 7] =
        [Self::Check, Self::Before, Self::Drain, Self::Update, Self::Reboot, Self::Resume, Self::After];

    pub fn name(self) -> &'static str {
        ["check", "before", "drain", "update", "reboot", "resume", "after"][self as usize]
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct UpdateRun {
    /// Counts the writes, across runs.
    pub revision: u64,
    /// Shell commands. A step whose command is empty is skipped.
    pub before: String,
    pub command: String,
    pub reboot: String,
    pub after: String,
    /// How often a failed `command` is repeated on one node.
    pub retries: u64,
    pub step_timeout_ms: u64,
    pub reboot_timeout_ms: u64,
    /// How long the workloads of a node have to run without a failure; `None` for [`UpdateRun::DEFAULT_SETTLE_MS`].
    pub settle_ms: Option<u64>,
    /// Names of the nodes that are updated, and of those to come, beginning with the current one.
    pub done: Vec<String>,
    pub pending: Vec<String>,
    pub step: UpdateStep,
    /// Number of failures of the current step.
    pub failures: u64,
    /// Ids of the groups that ran on the current node, and have to run after its drain and its resumption.
    pub groups: Vec<String>,
    /// Why the run has stopped before its end; empty otherwise.
    pub error: String,
}

pub fn changes_run(command: &crate::command::Command) -> bool {
    crate::record::writes_key(command, |path| model::fold::equals(path.trim_matches('\\'), KEY))
}

impl UpdateRun {
    pub const DEFAULT_REBOOT: &str = "systemctl reboot";
    pub const DEFAULT_SETTLE_MS: u64 = 10_000;

    /// Returns whether a run is in progress. Unlike [`UpdateRun::read`], this copies nothing.
    pub fn is_stored_as_active(hive: &Hive) -> bool {
        let texts = |name: &str| hive.value(KEY, name).map_or(&[][..], Value::texts);
        !texts("Pending").is_empty() && texts(ERROR).iter().all(String::is_empty)
    }

    /// Returns the node whose turn it is, unless the run has ended.
    pub fn current_node(&self) -> Option<&str> {
        self.pending.first().filter(|_| self.error.is_empty()).map(String::as_str)
    }

    /// Returns the shell command of a step, or `None` if the cluster performs that step itself.
    pub fn command_of(&self, step: UpdateStep) -> Option<&str> {
        match step {
            UpdateStep::Before => Some(&self.before),
            UpdateStep::Update => Some(&self.command),
            UpdateStep::Reboot => Some(&self.reboot),
            UpdateStep::After => Some(&self.after),
            UpdateStep::Check | UpdateStep::Drain | UpdateStep::Resume => None,
        }
    }

    pub fn steps(&self) -> impl Iterator<Item = UpdateStep> {
        UpdateStep::ALL.into_iter().filter(|step| self.command_of(*step) != Some(""))
    }

    /// Continues with the next step, or the next node.
    pub fn advance(&mut self) {
        let next = self.steps().find(|step| *step > self.step);
        if next.is_none() && !self.pending.is_empty() {
            self.done.push(self.pending.remove(0));
        }
        (self.step, self.failures) = (next.unwrap_or_default(), 0);
    }

    /// Parses the values of [`KEY`]. Returns `None` if no run was ever started.
    pub fn read(value: impl Fn(&str) -> Option<Value>) -> Option<UpdateRun> {
        let number = |name: &str| if let Some(Value::Qword(number)) = value(name) { Some(number) } else { None };
        let list = |name: &str| value(name).map(|value| value.texts().to_vec()).unwrap_or_default();
        let text = |name: &str| list(name).concat();
        Some(UpdateRun {
            revision: number(REVISION)?,
            before: text("Before"),
            command: text("Command"),
            reboot: text("Reboot"),
            after: text("After"),
            retries: number("Retries")?,
            step_timeout_ms: number("StepTimeout")?,
            reboot_timeout_ms: number("RebootTimeout")?,
            settle_ms: number("SettleTime"),
            done: list("Done"),
            pending: list("Pending"),
            step: UpdateStep::ALL.into_iter().find(|step| step.name() == text("Step"))?,
            failures: number("Failures")?,
            groups: list("Groups"),
            error: text(ERROR),
        })
    }

    /// Returns the values of [`KEY`] for the next revision.
    pub fn values(&self) -> Vec<(&'static str, Value)> {
        vec![
            (REVISION, Value::Qword(self.revision.wrapping_add(1))),
            ("Before", Value::Sz(self.before.clone())),
            ("Command", Value::Sz(self.command.clone())),
            ("Reboot", Value::Sz(self.reboot.clone())),
            ("After", Value::Sz(self.after.clone())),
            ("Retries", Value::Qword(self.retries)),
            ("StepTimeout", Value::Qword(self.step_timeout_ms)),
            ("RebootTimeout", Value::Qword(self.reboot_timeout_ms)),
            ("SettleTime", Value::Qword(self.settle_ms.unwrap_or(Self::DEFAULT_SETTLE_MS))),
            ("Done", Value::MultiSz(self.done.clone())),
            ("Pending", Value::MultiSz(self.pending.clone())),
            ("Step", Value::Sz(self.step.name().into())),
            ("Failures", Value::Qword(self.failures)),
            ("Groups", Value::MultiSz(self.groups.clone())),
            (ERROR, Value::Sz(self.error.clone())),
        ]
    }

    /// Returns the command that stores the run, unless somebody else has written it since `revision`.
    #[doc(hidden)]
    pub fn store_command(&self) -> Command {
        let is_unchanged = match self.revision {
            0 => BatchStep::ValueNotExists { name: REVISION.into() },
            revision => BatchStep::ValueEquals { name: REVISION.into(), value: Value::Qword(revision) },
        };
        let mut steps = vec![BatchStep::CreateKey { path: KEY.into() }, is_unchanged];
        steps.extend(self.values().into_iter().map(|(name, value)| BatchStep::SetValue { name: name.into(), value }));
        Command::Registry(RegistryCommand::Batch { root: String::new(), steps })
    }
}
