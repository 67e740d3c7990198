//! Lifecycle test of an OCF agent.

use super::{Contract, Expected, StepAction, TestStep, step};
use crate::exit_status::Failure;
use model::Win32Code;
use ocf::{AgentMetadata, MetadataError, check_allowed, read_metadata};
use resource_schema::ocf::{
    ActionVariables, AgentName, NOT_RUNNING, SUCCESS, action_variables, agent_variables, describe_status, is_running,
};
use resource_types::ocf::{parameter_variables, version_file};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Timeout for actions for which the agent declares none.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);
const LIST_COMMAND: &str = "quorate resource-type list --agents";

pub(super) struct Agent {
    name: AgentName,
    path: PathBuf,
    definition: AgentMetadata,
    parameters: Vec<(String, String)>,
}

impl Agent {
    pub(super) fn new(type_name: &str, parameters: Vec<(String, String)>) -> Result<Agent, Failure> {
        let refused = |code, message: String| Failure::refused(code, message).next(LIST_COMMAND);
        let name =
            AgentName::parse(type_name).map_err(|error| refused(Win32Code::ERROR_INVALID_NAME, error.to_string()))?;
        let path = name.path();
        let definition = read_metadata(&name).map_err(|why| match why {
            MetadataError::NotInstalled => {
                refused(Win32Code::ERROR_FILE_NOT_FOUND, format!("There is no file {}", path.display()))
            }
            MetadataError::Invalid(why) => refused(Win32Code::ERROR_INVALID_DATA, why),
        })?;
        check_allowed(&name).map_err(|why| refused(Win32Code::ERROR_NOT_SUPPORTED, why.why))?;
        if ocf::needs_promotion(&name, &definition) {
            return Err(refused(
                Win32Code::ERROR_NOT_SUPPORTED,
                format!("{name} can be tested only in a cluster that runs copies of it and promotes one"),
            ));
        }
        let is_known = |name: &str| definition.parameters.iter().any(|parameter| parameter.name == name);
        if let Some((unknown, _)) = parameters.iter().find(|(name, _)| !is_known(name)) {
            return Err(refused(Win32Code::ERROR_INVALID_PARAMETER, format!("{name} has no parameter {unknown:?}")));
        }
        Ok(Agent { name, path, definition, parameters })
    }
}

const ADVICE_PARAMETERS: &str = "pass the parameters it needs as PARAMETER=VALUE after its name. If it starts despite this, it also starts in a cluster";
const ADVICE_IDEMPOTENT_STOP: &str =
    "return 0 when there is nothing to stop; after any other status, the cluster does not start it anywhere";
const ADVICE_NOT_RUNNING: &str = "return 7 (not running) when nothing is running; any other status counts as a failure";

impl Contract for Agent {
    fn steps(&self) -> Vec<TestStep> {
        let mut steps = vec![
            step(
                "is not running yet",
                "monitor",
                Expected::Stopped,
                "stop the service first and keep anything else from starting it, because the test would stop it",
            )
            .required(),
            step("accepts a stop before any start", "stop", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step("starts", "start", Expected::Done, "pass the parameters it needs as PARAMETER=VALUE after its name")
                .required(),
            step(
                "reports running after the start",
                "monitor",
                Expected::Running,
                "return 0 as soon as `start` has returned",
            ),
            step("accepts a start while running", "start", Expected::Done, "return 0 if it is already running"),
            step(
                "stops",
                "stop",
                Expected::Done,
                "wait until all of its processes have exited, and only then return 0",
            ),
            step("reports stopped after the stop", "monitor", Expected::Stopped, ADVICE_NOT_RUNNING),
            step("stops again", "stop", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step("starts again", "start", Expected::Done, "clean up after the previous run, such as its pid file"),
            TestStep { action: StepAction::Kill, ..step("is killed", "", Expected::Done, "") },
            step("reports stopped after the kill", "monitor", Expected::Dead, ADVICE_NOT_RUNNING).after_kill(),
            step("stops after the kill", "stop", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step("starts after the kill", "start", Expected::Done, "clean up after a killed run, such as its pid file"),
            step(
                "stops at the end",
                "stop",
                Expected::Done,
                "wait until all of its processes have exited, and only then return 0",
            ),
            step("rejects an unknown action", "no-such-action", Expected::Refused, "return 3 for an unknown action"),
        ];
        if self.definition.has_action("validate-all") {
            steps.insert(0, step("validates its parameters", "validate-all", Expected::Done, ADVICE_PARAMETERS));
        }
        steps
    }

    fn program(&self) -> &Path {
        &self.path
    }

    fn variables(&self, call: &str) -> Vec<(String, String)> {
        let action = ActionVariables { timeout: self.timeout(call), interval: Duration::ZERO, depth: 0 };
        let version = version_file(&self.name, &self.parameters).and_then(|file| std::fs::read_to_string(file).ok());
        let parameters = parameter_variables(self.parameters.clone(), version.as_deref());
        let standard = [agent_variables(&self.name, "quorate-test"), action_variables(call, &action)].concat();
        standard.into_iter().chain(parameters).collect()
    }

    fn timeout(&self, call: &str) -> Duration {
        self.definition.timeout(&[call]).unwrap_or(DEFAULT_TIMEOUT)
    }

    fn matches(&self, expected: Expected, status: i32) -> bool {
        match expected {
            Expected::Done => status == SUCCESS,
            Expected::Running => is_running(status),
            Expected::Stopped => status == NOT_RUNNING,
            Expected::Dead => !is_running(status),
            Expected::Refused => status != SUCCESS,
        }
    }

    fn describe_expected(&self, expected: Expected) -> &'static str {
        match expected {
            Expected::Done | Expected::Running => "0 (success)",
            Expected::Stopped | Expected::Dead => "7 (not running)",
            Expected::Refused => "3 (not implemented)",
        }
    }

    fn describe_status(&self, status: i32) -> String {
        describe_status(status)
    }

    fn cleanup_call(&self) -> &'static str {
        "stop"
    }
}
