//! `quorate resource-type test`: runs a script, OCF agent or library through the lifecycle of a resource on this
//! machine, and reports the expected result, the actual result and advice for each step.
//!
//! Scripts and agents are programs that are invoked ([`Contract`]); their steps are in `script` and `agent`. The steps
//! for libraries are in `library`.

mod agent;
mod interruption;
mod leftovers;
mod library;
mod script;
mod test_cluster;

use crate::args::properties::Assignment;
use crate::exit_status::{Exit, Failure};
use crate::output::Output;
use model::Win32Code;
use ocf::{AgentCall, CallOutput};
use resource_schema::ocf::{AgentName, EXIT_REASON_PREFIX};
use serde::Serialize;
use std::path::Path;
use std::time::Duration;

/// Calling convention and expected behaviour of a kind of program.
trait Contract {
    fn steps(&self) -> Vec<TestStep>;
    fn program(&self) -> &Path;
    fn variables(&self, call: &str) -> Vec<(String, String)>;
    fn timeout(&self, call: &str) -> Duration;
    fn matches(&self, expected: Expected, status: i32) -> bool;
    fn describe_expected(&self, expected: Expected) -> &'static str;
    fn describe_status(&self, status: i32) -> String;
    /// Returns the action that stops everything the program started.
    fn cleanup_call(&self) -> &'static str;
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Expected {
    Done,
    Running,
    /// The health check must report that nothing is running.
    Stopped,
    /// Like `Stopped`, but after the service was killed.
    Dead,
    Refused,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum StepAction {
    Call(&'static str),
    /// Kills all processes of the service.
    Kill,
}

struct TestStep {
    name: &'static str,
    action: StepAction,
    expected: Expected,
    advice: &'static str,
    /// If this step fails, the remaining ones are meaningless and are skipped.
    is_required: bool,
    /// Run this step only if the kill step found something to kill.
    is_after_kill: bool,
}

const fn step(name: &'static str, call: &'static str, expected: Expected, advice: &'static str) -> TestStep {
    TestStep { name, action: StepAction::Call(call), expected, advice, is_required: false, is_after_kill: false }
}

impl TestStep {
    const fn required(self) -> TestStep {
        TestStep { is_required: true, ..self }
    }

    const fn after_kill(self) -> TestStep {
        TestStep { is_after_kill: true, ..self }
    }
}

/// Output of `resource-type test -o json`, one object per line.
#[derive(Serialize, Debug)]
struct StepView {
    step: &'static str,
    call: Option<&'static str>,
    good: bool,
    expected: &'static str,
    came: String,
    took_ms: u64,
    /// The last line of standard error.
    said: Option<String>,
    advice: Option<&'static str>,
}

/// Tests `subject`. `type_name` is the type to request from a library.
pub(crate) fn run(
    subject: &str,
    type_name: Option<&str>,
    given: &[Assignment],
    output: &Output,
) -> Result<(), Failure> {
    let parameters = parameters(given)?;
    let is_library = subject.ends_with(".so") && !AgentName::is_agent_type(subject);
    if type_name.is_some() && !is_library {
        return Err(Failure::usage(
            "--name applies only to libraries; a script or an agent is identified by its own name",
        ));
    }
    let contract: Option<Box<dyn Contract>> = if AgentName::is_agent_type(subject) {
        Some(Box::new(agent::Agent::new(subject, parameters.clone())?))
    } else if is_library {
        None
    } else {
        Some(Box::new(script::Script::new(subject, parameters.clone())?))
    };
    leftovers::become_subreaper()
        .map_err(|error| Failure::io("Cannot track the processes that it leaves running", &error))?;
    interruption::watch()?;
    let output = &output.ignoring_closed_stdout();
    let failures = match contract {
        Some(contract) => Ok(run_steps(contract.as_ref(), output)),
        None => library::run_steps(subject, type_name, &parameters, output),
    };
    leftovers::kill_all();
    if interruption::is_interrupted() {
        let message = format!("The test of {subject} was interrupted, and everything it started has been stopped");
        return Err(Failure::refused(Win32Code::ERROR_CANCELLED, message));
    }
    match failures? {
        0 => {
            output.note(&format!("{subject} passed all steps"));
            Ok(())
        }
        failures => {
            let message = format!("{subject}: {failures} of the steps failed");
            output.note(&message);
            Err(Failure { exit: Exit::CheckFailed, ..Failure::refused(Win32Code::ERROR_RESOURCE_FAILED, message) })
        }
    }
}

fn parameters(given: &[Assignment]) -> Result<Vec<(String, String)>, Failure> {
    let pair = |assignment: &Assignment| match assignment.input.to_text() {
        Some(text) => Ok((assignment.name.clone(), text)),
        None => Err(Failure::usage(format!("{0} needs a value: {0}=VALUE", assignment.name))),
    };
    given.iter().map(pair).collect()
}

/// Runs all steps and returns the number that failed.
fn run_steps(contract: &dyn Contract, output: &Output) -> usize {
    let (mut failures, mut was_killed, mut was_started) = (0, false, false);
    for step in &contract.steps() {
        if step.is_after_kill && !was_killed {
            continue;
        }
        let view = match step.action {
            StepAction::Call(call) => run_step(contract, step, call),
            StepAction::Kill => {
                was_killed = leftovers::kill_all();
                kill_step_view(step, was_killed)
            }
        };
        was_started |= matches!(step.action, StepAction::Call("start" | "online"));
        if interruption::is_interrupted() {
            break;
        }
        output.stream_item(&view, |_| format_step(&view));
        failures += usize::from(!view.good);
        if step.is_required && !view.good {
            break;
        }
    }
    // Do not touch a service that was running before the test.
    if was_started && (failures > 0 || interruption::is_interrupted()) {
        // Ignore the result; the user has already seen what failed.
        let _ = call(contract, contract.cleanup_call());
    }
    failures
}

fn call(contract: &dyn Contract, argument: &str) -> std::io::Result<CallOutput> {
    let (variables, timeout) = (contract.variables(argument), contract.timeout(argument));
    AgentCall { program: contract.program(), argument, variables: &variables, timeout, on_poll: &leftovers::reap }.run()
}

fn run_step(contract: &dyn Contract, step: &TestStep, argument: &'static str) -> StepView {
    let expected = contract.describe_expected(step.expected);
    let view = |good, came, took: Duration, said| StepView {
        step: step.name,
        call: Some(argument),
        good,
        expected,
        came,
        took_ms: took.as_millis() as u64,
        said,
        advice: (!good).then_some(step.advice),
    };
    let outcome = match call(contract, argument) {
        Ok(outcome) => outcome,
        Err(error) => return view(false, error.to_string(), Duration::ZERO, None),
    };
    let said = outcome.stderr.lines().rev().map(str::trim).find(|line| !line.is_empty());
    let said = said.map(|line| line.strip_prefix(EXIT_REASON_PREFIX).unwrap_or(line).to_owned());
    match outcome.status {
        None => {
            view(false, format!("no exit within {} s", contract.timeout(argument).as_secs()), outcome.elapsed, said)
        }
        Some(status) => match status.code() {
            Some(code) => {
                view(contract.matches(step.expected, code), contract.describe_status(code), outcome.elapsed, said)
            }
            None => view(false, status.to_string(), outcome.elapsed, said),
        },
    }
}

fn kill_step_view(step: &TestStep, was_killed: bool) -> StepView {
    let came =
        if was_killed { "no processes are left" } else { "another process manages it, so there was nothing to kill" };
    StepView {
        step: step.name,
        call: None,
        good: true,
        expected: "",
        came: came.to_owned(),
        took_ms: 0,
        said: None,
        advice: None,
    }
}

fn format_step(view: &StepView) -> String {
    let call = view.call.map_or(String::new(), |call| format!(" ({call})"));
    if view.good {
        return format!("ok     {}{call}: {}", view.step, view.came);
    }
    let stderr = view.said.as_ref().map_or(String::new(), |stderr| format!("\n       stderr: {stderr}"));
    let advice = view.advice.unwrap_or_default();
    format!("WRONG  {}{call}: expected {}, got {}{stderr}\n       to do: {advice}", view.step, view.expected, view.came)
}
