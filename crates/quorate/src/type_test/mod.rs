//! `quorate resource-type test`: takes a script, an agent or a library through the life of a resource on this machine, and says of each step what was
//! expected, what came, and what to do.
//!
//! Scripts and agents are programs that are called ([`Contract`]); their steps are in `script` and `agent`. Those of libraries are in `library`.

mod agent;
mod interruption;
mod library;
mod remains;
mod script;
mod stage;

use crate::args::set::Assignment;
use crate::failure::{Exit, Failure};
use crate::output::Output;
use model::Win32Code;
use ocf::{Call, Outcome};
use resource_types::ocf::{AgentName, REASON};
use serde::Serialize;
use std::path::Path;
use std::time::Duration;

/// What a resource type promises, and how it is called.
trait Contract {
    fn steps(&self) -> Vec<Step>;
    fn program(&self) -> &Path;
    fn variables(&self, call: &str) -> Vec<(String, String)>;
    fn limit(&self, call: &str) -> Duration;
    fn fits(&self, expected: Expected, status: i32) -> bool;
    fn in_words(&self, expected: Expected) -> &'static str;
    fn status_in_words(&self, status: i32) -> String;
    /// The call that ends everything of it.
    fn last_call(&self) -> &'static str;
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Expected {
    Done,
    Running,
    /// The check has to see that nothing runs.
    Stopped,
    /// As `Stopped`, of a service that did not end by itself.
    Dead,
    Refused,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Act {
    Call(&'static str),
    /// Kills every process of it.
    Kill,
}

struct Step {
    what: &'static str,
    act: Act,
    expected: Expected,
    advice: &'static str,
    /// Without it the others say nothing.
    is_needed: bool,
    /// Only when there was something to kill.
    is_after_kill: bool,
}

const fn step(what: &'static str, call: &'static str, expected: Expected, advice: &'static str) -> Step {
    Step { what, act: Act::Call(call), expected, advice, is_needed: false, is_after_kill: false }
}

impl Step {
    const fn needed(self) -> Step {
        Step { is_needed: true, ..self }
    }

    const fn after_kill(self) -> Step {
        Step { is_after_kill: true, ..self }
    }
}

/// `resource-type test -o json`: one a line.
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

/// `type_name`: by which a library knows its type.
pub(crate) fn run(
    subject: &str,
    type_name: Option<&str>,
    given: &[Assignment],
    output: &Output,
) -> Result<(), Failure> {
    let parameters = parameters(given)?;
    let is_library = subject.ends_with(".so") && !AgentName::is_one(subject);
    if type_name.is_some() && !is_library {
        return Err(Failure::usage("--name is for libraries: the name of a script or an agent says which it is"));
    }
    let contract: Option<Box<dyn Contract>> = if AgentName::is_one(subject) {
        Some(Box::new(agent::Agent::new(subject, parameters.clone())?))
    } else if is_library {
        None
    } else {
        Some(Box::new(script::Script::new(subject, parameters.clone())?))
    };
    remains::collect().map_err(|error| Failure::file("What it leaves running cannot be followed", &error))?;
    interruption::watch()?;
    let output = &output.outlasting_its_reader();
    let wrong = match contract {
        Some(contract) => Ok(live(contract.as_ref(), output)),
        None => library::live(subject, type_name, &parameters, output),
    };
    remains::kill_all();
    if interruption::has_come() {
        let message = format!("The test of {subject} was interrupted, and what it had started is ended");
        return Err(Failure::refused(Win32Code::ERROR_CANCELLED, message));
    }
    match wrong? {
        0 => {
            output.note(&format!("{subject} keeps its promises"));
            Ok(())
        }
        wrong => {
            let message = format!("{subject}: {wrong} of the steps went wrong");
            output.note(&message);
            Err(Failure { exit: Exit::NotAsWanted, ..Failure::refused(Win32Code::ERROR_RESOURCE_FAILED, message) })
        }
    }
}

fn parameters(given: &[Assignment]) -> Result<Vec<(String, String)>, Failure> {
    let pair = |assignment: &Assignment| match &assignment.text {
        Some(text) => Ok((assignment.name.clone(), text.clone())),
        None => Err(Failure::usage(format!("{0} needs a value: {0}=VALUE", assignment.name))),
    };
    given.iter().map(pair).collect()
}

/// How many steps went wrong.
fn live(contract: &dyn Contract, output: &Output) -> usize {
    let (mut wrong, mut was_killed, mut was_started) = (0, false, false);
    for step in &contract.steps() {
        if step.is_after_kill && !was_killed {
            continue;
        }
        let view = match step.act {
            Act::Call(call) => take(contract, step, call),
            Act::Kill => {
                was_killed = remains::kill_all();
                killed(step, was_killed)
            }
        };
        was_started |= matches!(step.act, Act::Call("start" | "online"));
        if interruption::has_come() {
            break;
        }
        output.stream_item(&view, |_| told(&view));
        wrong += usize::from(!view.good);
        if step.is_needed && !view.good {
            break;
        }
    }
    // What ran before the test is not touched.
    if was_started && (wrong > 0 || interruption::has_come()) {
        // Whatever it answers: the user has seen what is wrong.
        let _ = call(contract, contract.last_call());
    }
    wrong
}

fn call(contract: &dyn Contract, argument: &str) -> std::io::Result<Outcome> {
    let (variables, limit) = (contract.variables(argument), contract.limit(argument));
    Call { program: contract.program(), argument, variables: &variables, limit, meanwhile: &remains::reap }.run()
}

fn take(contract: &dyn Contract, step: &Step, argument: &'static str) -> StepView {
    let expected = contract.in_words(step.expected);
    let view = |good, came, took: Duration, said| StepView {
        step: step.what,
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
    let said = said.map(|line| line.strip_prefix(REASON).unwrap_or(line).to_owned());
    match outcome.status {
        None => {
            view(false, format!("it did not end within {} s", contract.limit(argument).as_secs()), outcome.took, said)
        }
        Some(status) => match status.code() {
            Some(code) => view(contract.fits(step.expected, code), contract.status_in_words(code), outcome.took, said),
            None => view(false, status.to_string(), outcome.took, said),
        },
    }
}

fn killed(step: &Step, was_killed: bool) -> StepView {
    let came = if was_killed { "nothing of it is left" } else { "others run it, so there was nothing to kill" };
    StepView {
        step: step.what,
        call: None,
        good: true,
        expected: "",
        came: came.to_owned(),
        took_ms: 0,
        said: None,
        advice: None,
    }
}

fn told(view: &StepView) -> String {
    let call = view.call.map_or(String::new(), |call| format!(" ({call})"));
    if view.good {
        return format!("good   {}{call}: {}", view.step, view.came);
    }
    let said = view.said.as_ref().map_or(String::new(), |said| format!("\n       it said: {said}"));
    let advice = view.advice.unwrap_or_default();
    format!("WRONG  {}{call}: expected {}, came {}{said}\n       to do: {advice}", view.step, view.expected, view.came)
}
