//! Lifecycle test of a Generic Script (`crates/resources/resource-types/src/types/generic_script.rs`).

use super::{Contract, Expected, StepAction, TestStep, step};
use crate::exit_status::Failure;
use rustix::fs::{Access, access};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The default PendingTimeout and DeadlockTimeout of a resource.
const PENDING_TIMEOUT: Duration = Duration::from_secs(180);
const CALL_TIMEOUT: Duration = Duration::from_secs(300);

pub(super) struct Script {
    path: PathBuf,
    parameters: Vec<(String, String)>,
}

impl Script {
    pub(super) fn new(path: &str, parameters: Vec<(String, String)>) -> Result<Script, Failure> {
        let found = std::fs::canonicalize(path).and_then(|found| {
            access(&found, Access::EXEC_OK)?;
            Ok(found)
        });
        let path = found.map_err(|error| Failure::io(format!("{path} cannot be run as a script"), &error))?;
        Ok(Script { path, parameters })
    }
}

const ADVICE_START: &str = "write why to standard error, and end with 0 only when the service answers";
const ADVICE_NOT_RUNNING: &str = "ask the service itself, and end with another status than 0 when it does not answer";
const ADVICE_IDEMPOTENT_STOP: &str =
    "end with 0 when there is nothing to end: the cluster calls it again until it does";

impl Contract for Script {
    fn steps(&self) -> Vec<TestStep> {
        vec![
            step(
                "checks its settings",
                "open",
                Expected::Done,
                "end with 0 when all settings are good, and change nothing",
            )
            .required(),
            step(
                "looks closely before the start",
                "is-alive",
                Expected::Stopped,
                "stop the service first: the test would end it. If it is stopped, ask the service itself",
            )
            .required(),
            step("ends what was never started", "terminate", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step("starts", "online", Expected::Done, ADVICE_START).required(),
            step("looks while it runs", "looks-alive", Expected::Running, "end with 0 while the service runs"),
            step("looks closely while it runs", "is-alive", Expected::Running, "end with 0 while the service answers"),
            step("stops", "offline", Expected::Done, "end with 0 when nothing of the service is left"),
            step("looks closely when it has stopped", "is-alive", Expected::Stopped, ADVICE_NOT_RUNNING),
            step("stops again", "offline", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step(
                "starts again",
                "online",
                Expected::Done,
                "remove what an earlier run has left, such as a file with its process id",
            ),
            step("looks closely again", "is-alive", Expected::Running, "end with 0 while the service answers"),
            TestStep { action: StepAction::Kill, ..step("is killed", "", Expected::Done, "") },
            step("looks closely when it was killed", "is-alive", Expected::Dead, ADVICE_NOT_RUNNING).after_kill(),
            step("ends what is left", "terminate", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step(
                "starts after that",
                "online",
                Expected::Done,
                "remove what a killed run has left, such as a file with its process id",
            ),
            step("is ended at once", "terminate", Expected::Done, "end with 0 when nothing of the service is left"),
            step("frees what it took", "close", Expected::Done, "end with 0"),
        ]
    }

    fn program(&self) -> &Path {
        &self.path
    }

    fn variables(&self, _call: &str) -> Vec<(String, String)> {
        let standard =
            [("QUORATE_RESOURCE", "test"), ("QUORATE_GROUP", "test"), ("QUORATE_RESOURCE_TYPE", "Generic Script")];
        let properties = self.parameters.iter();
        let properties =
            properties.map(|(name, value)| (format!("QUORATE_PROPERTY_{}", name.to_uppercase()), value.clone()));
        standard.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).chain(properties).collect()
    }

    fn timeout(&self, call: &str) -> Duration {
        if matches!(call, "online" | "offline") { PENDING_TIMEOUT } else { CALL_TIMEOUT }
    }

    fn matches(&self, expected: Expected, status: i32) -> bool {
        match expected {
            Expected::Done | Expected::Running => status == 0,
            Expected::Stopped | Expected::Dead | Expected::Refused => status != 0,
        }
    }

    fn describe_expected(&self, expected: Expected) -> &'static str {
        if self.matches(expected, 0) { "exit status 0" } else { "another exit status than 0" }
    }

    fn describe_status(&self, status: i32) -> String {
        format!("exit status {status}")
    }

    fn cleanup_call(&self) -> &'static str {
        "terminate"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_entry_point_is_called() {
        let script = Script { path: PathBuf::new(), parameters: Vec::new() };
        let steps = script.steps();
        let calls = |name: &'static str| steps.iter().any(|step| step.action == StepAction::Call(name));
        assert!(["open", "online", "looks-alive", "is-alive", "offline", "terminate", "close"].into_iter().all(calls));
    }
}
