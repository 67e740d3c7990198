//! The life of a resource library. It has its properties from a cluster, and is called by a resource host: so there is a cluster of one node for the test,
//! which goes with it. Each step is a command as a user gives it, or a fault.

use super::remains::{is_alive, kill, running};
use super::stage::Stage;
use super::{StepView, interruption, told};
use crate::failure::Failure;
use crate::output::Output;
use std::path::Path;
use std::time::{Duration, Instant};

/// How often the library is asked whether its resource is alive.
const CHECKS_MS: u32 = 200;
/// Enough for both checks to be made several times.
const CHECKED: Duration = Duration::from_secs(2);
/// After a fault: checks, the pause before a restart, and the start itself.
const RECOVERY: Duration = Duration::from_secs(60);
const LOOK_AGAIN: Duration = Duration::from_millis(50);

const RESOURCE: &str = "Tested";
/// The cluster restarts it only after a fault of the test. Otherwise a restart would hide a failure, or delay its report.
const NO_RESTART: &str = "RestartAction=0";
const RESTART: &str = "RestartAction=1";

enum Act {
    /// A command about the resource.
    Ask(&'static str),
    /// It is online until both checks were made often.
    Stay,
    /// None of the programs that it had started is there.
    LeavesNothing,
    /// Kills the process that the library runs in.
    KillProcess,
    /// Kills the programs that it has started.
    KillPrograms,
    /// It is declared failed, so its end is the hard one.
    Fail,
}

struct Step {
    what: &'static str,
    act: Act,
    expected: &'static str,
    advice: &'static str,
}

const ONLINE: &str = "Online";
const OFFLINE: &str = "Offline";
const AGAIN: &str = "Online again";
const ENDS: &str = "end all that it has started, and report Offline only then";

const STEPS: &[Step] = &[
    Step {
        what: "starts",
        act: Act::Ask("online"),
        expected: ONLINE,
        advice: "set what it asks for: PROPERTY=VALUE after the file; and give the name that its Startup knows: --name TYPE",
    },
    Step {
        what: "is checked while it runs",
        act: Act::Stay,
        expected: ONLINE,
        advice: "answer TRUE to LooksAlive and IsAlive as soon as Online is reported, and as long as it works",
    },
    Step { what: "stops", act: Act::Ask("offline"), expected: OFFLINE, advice: ENDS },
    Step { what: "has stopped", act: Act::LeavesNothing, expected: "nothing is left", advice: ENDS },
    Step {
        what: "starts again",
        act: Act::Ask("online"),
        expected: ONLINE,
        advice: "have Offline leave the resource as Open did: the same process starts it again",
    },
    Step {
        what: "has its process killed",
        act: Act::KillProcess,
        expected: AGAIN,
        advice: "start whatever a killed process has left behind: files, ports that are still in use",
    },
    Step {
        what: "has its programs killed",
        act: Act::KillPrograms,
        expected: AGAIN,
        advice: "answer FALSE to LooksAlive or IsAlive when they are gone, or give Online an event that says so",
    },
    Step {
        what: "is ended at once",
        act: Act::Fail,
        expected: AGAIN,
        advice: "have Terminate end everything, also while Online or Offline is at work",
    },
    Step { what: "stops at last", act: Act::Ask("offline"), expected: OFFLINE, advice: ENDS },
    Step { what: "is deleted", act: Act::Ask("delete"), expected: "deleted", advice: "return from Close" },
];

/// How many steps went wrong.
pub(super) fn live(
    path: &str,
    type_name: Option<&str>,
    properties: &[(String, String)],
    output: &Output,
) -> Result<usize, Failure> {
    let file = std::fs::canonicalize(path).map_err(|error| Failure::file(format!("{path} cannot be read"), &error))?;
    let type_name = type_name.map_or_else(|| name_of(&file), str::to_owned);
    let stage = Stage::begin()?;
    make(&stage, &file, &type_name, properties)?;
    let (mut wrong, mut programs) = (0, Vec::new());
    for (number, step) in STEPS.iter().enumerate() {
        let begun = Instant::now();
        let came = take(&stage, step, &mut programs);
        if interruption::has_come() {
            break;
        }
        let (good, came) = match came {
            Ok(came) => (true, came),
            Err(came) => (false, came),
        };
        let view = StepView {
            step: step.what,
            call: match step.act {
                Act::Ask(verb) => Some(verb),
                _ => None,
            },
            good,
            expected: step.expected,
            came,
            took_ms: begun.elapsed().as_millis() as u64,
            said: if good { None } else { stage.last_words(RESOURCE) },
            advice: (!good).then_some(step.advice),
        };
        output.stream_item(&view, |_| told(&view));
        wrong += usize::from(!good);
        // Without a first start the others say nothing.
        if !good && number == 0 {
            break;
        }
    }
    Ok(wrong)
}

/// `libgreeter.so` has the type `greeter`; libraries compare it without regard to case.
fn name_of(file: &Path) -> String {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    stem.strip_prefix("lib").unwrap_or(&stem).to_owned()
}

fn make(stage: &Stage, file: &Path, type_name: &str, properties: &[(String, String)]) -> Result<(), Failure> {
    let (file, checks) = (file.display().to_string(), CHECKS_MS.to_string());
    let create = ["resource-type", "create", type_name, "--dll-name", &file];
    stage.need(&[&create[..], &["--looks-alive-ms", &checks, "--is-alive-ms", &checks]].concat())?;
    stage.need(&["resource", "create", RESOURCE, "--group", Stage::GROUP, "--type", type_name])?;
    stage.need(&["resource", "set", RESOURCE, NO_RESTART, "RestartThreshold=1000", "RestartDelay=0"])?;
    if properties.is_empty() {
        return Ok(());
    }
    let set: Vec<String> = properties.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let set = ["resource", "set", RESOURCE, "--private"].into_iter().chain(set.iter().map(String::as_str));
    stage.need(&set.collect::<Vec<_>>())
}

/// What came: good, or not. `programs` are those that it has started.
fn take(stage: &Stage, step: &Step, programs: &mut Vec<i32>) -> Result<String, String> {
    match step.act {
        Act::Ask(verb) => {
            *programs = running().programs;
            stage.ask(&["resource", verb, RESOURCE]).map(|()| step.expected.to_owned())
        }
        Act::Stay => {
            let (first, begun) = (stage.start(RESOURCE), Instant::now());
            while begun.elapsed() < CHECKED {
                if stage.start(RESOURCE) != first || first.is_none() {
                    return Err("it has failed".to_owned());
                }
                std::thread::sleep(LOOK_AGAIN);
            }
            Ok(ONLINE.to_owned())
        }
        Act::LeavesNothing => {
            let left = programs.iter().filter(|program| is_alive(**program)).count();
            if left == 0 { Ok(step.expected.to_owned()) } else { Err(format!("{left} of its processes run on")) }
        }
        Act::KillProcess => recovered_after(stage, || kill(&running().libraries)),
        Act::KillPrograms if running().programs.is_empty() => Ok("it has started none".to_owned()),
        Act::KillPrograms => recovered_after(stage, || kill(&running().programs)),
        Act::Fail => recovered_after(stage, || drop(stage.ask(&["resource", "fail", RESOURCE]))),
    }
}

/// Waits until the resource has been started again, and is online.
fn recovered_after(stage: &Stage, fault: impl FnOnce()) -> Result<String, String> {
    stage.ask(&["resource", "set", RESOURCE, RESTART])?;
    let (before, begun) = (stage.start(RESOURCE), Instant::now());
    fault();
    let is_back = || stage.start(RESOURCE).is_some_and(|now| Some(now) != before);
    let recovered = loop {
        match is_back() {
            true => break Ok(AGAIN.to_owned()),
            false if begun.elapsed() < RECOVERY && !interruption::has_come() => std::thread::sleep(LOOK_AGAIN),
            false => break Err(format!("it was not started again within {} s", RECOVERY.as_secs())),
        }
    };
    stage.ask(&["resource", "set", RESOURCE, NO_RESTART])?;
    recovered
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_has_the_name_of_its_type() {
        for (file, name) in [("/a/libgreeter.so", "greeter"), ("Warden.so", "Warden"), ("/lib/lib.so", "")] {
            assert_eq!(name_of(Path::new(file)), name);
        }
    }
}
