//! Lifecycle test of an OCF agent.

use super::{Contract, Expected, StepAction, TestStep, step};
use crate::exit_status::Failure;
use model::Win32Code;
use ocf::{AgentMetadata, MetadataError, check_allowed, read_metadata};
use resource_types::ocf::{
    ActionVariables, AgentName, NOT_RUNNING, SUCCESS, action_variables, agent_variables, describe_status, is_running,
    parameter_variables, version_file,
};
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
        let name = AgentName::parse(type_name).map_err(|why| refused(Win32Code::ERROR_INVALID_NAME, why))?;
        let path = name.path();
        let definition = read_metadata(&name).map_err(|why| match why {
            MetadataError::NotInstalled => {
                refused(Win32Code::ERROR_FILE_NOT_FOUND, format!("There is no file {}", path.display()))
            }
            MetadataError::Invalid(why) => refused(Win32Code::ERROR_INVALID_DATA, why),
        })?;
        check_allowed(&name, &definition).map_err(|why| refused(Win32Code::ERROR_NOT_SUPPORTED, why.why))?;
        let is_known = |name: &str| definition.parameters.iter().any(|parameter| parameter.name == name);
        if let Some((unknown, _)) = parameters.iter().find(|(name, _)| !is_known(name)) {
            return Err(refused(Win32Code::ERROR_INVALID_PARAMETER, format!("{name} has no parameter {unknown:?}")));
        }
        Ok(Agent { name, path, definition, parameters })
    }
}

const ADVICE_PARAMETERS: &str =
    "set what it asks for: PARAMETER=VALUE after its name. Where it starts all the same, the cluster starts it too";
const ADVICE_IDEMPOTENT_STOP: &str =
    "answer 0 when there is nothing to stop: a cluster that hears anything else starts it nowhere";
const ADVICE_NOT_RUNNING: &str = "answer 7 (not running) when nothing runs: anything else counts as a failure";

impl Contract for Agent {
    fn steps(&self) -> Vec<TestStep> {
        let mut steps = vec![
            step(
                "is not running yet",
                "monitor",
                Expected::Stopped,
                "stop the service first, and keep others from starting it: the test would end it",
            )
            .required(),
            step("stops what was never started", "stop", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step("starts", "start", Expected::Done, "set what it asks for: PARAMETER=VALUE after its name").required(),
            step("is checked while it runs", "monitor", Expected::Running, "answer 0 as soon as `start` has returned"),
            step("is started while it runs", "start", Expected::Done, "answer 0 when it runs already"),
            step("stops", "stop", Expected::Done, "answer 0 only when nothing of it is left, and wait until then"),
            step("is checked when it has stopped", "monitor", Expected::Stopped, ADVICE_NOT_RUNNING),
            step("stops again", "stop", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step(
                "starts again",
                "start",
                Expected::Done,
                "remove what an earlier run has left, such as a file with its process id",
            ),
            TestStep { action: StepAction::Kill, ..step("is killed", "", Expected::Done, "") },
            step("is checked when it was killed", "monitor", Expected::Dead, ADVICE_NOT_RUNNING).after_kill(),
            step("stops what is left", "stop", Expected::Done, ADVICE_IDEMPOTENT_STOP),
            step(
                "starts after that",
                "start",
                Expected::Done,
                "remove what a killed run has left, such as a file with its process id",
            ),
            step(
                "stops at last",
                "stop",
                Expected::Done,
                "answer 0 only when nothing of it is left, and wait until then",
            ),
            step(
                "is asked for what it cannot do",
                "no-such-action",
                Expected::Refused,
                "answer 3 to an action that it does not know",
            ),
        ];
        if self.definition.has_action("validate-all") {
            steps.insert(0, step("checks its parameters", "validate-all", Expected::Done, ADVICE_PARAMETERS));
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
            Expected::Refused => "3 (the agent cannot do that)",
        }
    }

    fn describe_status(&self, status: i32) -> String {
        describe_status(status)
    }

    fn cleanup_call(&self) -> &'static str {
        "stop"
    }
}
