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

const ADVICE_START: &str = "exit with 0 only once the service responds; otherwise write the reason to standard error";
const ADVICE_NOT_RUNNING: &str = "ask the service itself, and exit with a non-zero status if it does not respond";
const ADVICE_IDEMPOTENT_STOP: &str = "exit with 0 when there is nothing to stop; the cluster retries until it does";

impl Contract for Script {
    fn steps(&self) -> Vec<TestStep> {
        vec![
            step(
                "checks its settings",
                "open",
                Expected::Done,
                "exit with 0 if all settings are valid, and change nothing",
            )
            .required(),
            step(
                "reports stopped before the start",
                "is-alive",
                Expected::Stopped,
                "stop the service first, because the test would stop it. If it is already stopped, make the script ask the service itself",
            )
            .required(),
            step("accepts a terminate before any start", "terminate", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step("starts", "online", Expected::Done, ADVICE_START).required(),
            step("passes the quick check while running", "looks-alive", Expected::Running, "exit with 0 while the service is running"),
            step("passes the thorough check while running", "is-alive", Expected::Running, "exit with 0 while the service responds"),
            step("stops", "offline", Expected::Done, "exit with 0 once all processes of the service have exited"),
            step("reports stopped after the stop", "is-alive", Expected::Stopped, ADVICE_NOT_RUNNING),
            step("stops again", "offline", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step(
                "starts again",
                "online",
                Expected::Done,
                "clean up after the previous run, such as its pid file",
            ),
            step("passes the thorough check again", "is-alive", Expected::Running, "exit with 0 while the service responds"),
            TestStep { action: StepAction::Kill, ..step("is killed", "", Expected::Done, "") },
            step("reports stopped after the kill", "is-alive", Expected::Dead, ADVICE_NOT_RUNNING).after_kill(),
            step("terminates after the kill", "terminate", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step(
                "starts after the kill",
                "online",
                Expected::Done,
                "clean up after a killed run, such as its pid file",
            ),
            step("terminates while running", "terminate", Expected::Done, "exit with 0 once all processes of the service have exited"),
            step("releases what it holds", "close", Expected::Done, "exit with 0"),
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
        if self.matches(expected, 0) { "exit status 0" } else { "a non-zero exit status" }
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
