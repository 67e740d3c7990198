//! Lifecycle test of a resource library. A library gets its properties from a cluster and is called by a resource host,
//! so the test runs a temporary one-node cluster. Each step is either an ordinary CLI command or an injected fault.

use super::leftovers::{is_alive, kill, library_processes};
use super::test_cluster::{CommandError, TestCluster};
use super::{StepView, format_step, interruption};
use crate::exit_status::Failure;
use crate::output::Output;
use std::path::Path;
use std::time::{Duration, Instant};

/// Interval of both health checks, in milliseconds.
const CHECK_INTERVAL_MS: u32 = 200;
/// Time for which the resource must stay online, long enough for both checks to run several times.
const STAY_ONLINE_DURATION: Duration = Duration::from_secs(2);
/// Timeout for recovery from a fault, covering the checks, the restart delay and the start itself.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

const RESOURCE: &str = "Tested";
/// Restarts are enabled only around injected faults. Otherwise a restart would hide a failure or delay its report.
const NO_RESTART: &str = "RestartAction=0";
const RESTART: &str = "RestartAction=1";

enum LibraryAction {
    /// Runs this `resource` subcommand.
    Command(&'static str),
    /// Checks that the resource stays online through several health checks.
    StayOnline,
    /// Checks that none of the programs it started is still running.
    CheckNoLeftovers,
    /// Kills the process that the library runs in.
    KillProcess,
    /// Kills the programs that the library has started.
    KillPrograms,
    /// Marks the resource as failed, so that it is terminated instead of stopped gracefully.
    Fail,
}

struct LibraryStep {
    name: &'static str,
    action: LibraryAction,
    expected: &'static str,
    advice: &'static str,
}

const ONLINE: &str = "Online";
const OFFLINE: &str = "Offline";
const ONLINE_AGAIN: &str = "Online again";
const ADVICE_STOP: &str = "stop everything that it started, and only then report Offline";

const STEPS: &[LibraryStep] = &[
    LibraryStep {
        name: "starts",
        action: LibraryAction::Command("online"),
        expected: ONLINE,
        advice: "pass the properties it needs as PROPERTY=VALUE after the file, and the type name that its Startup expects as --name TYPE",
    },
    LibraryStep {
        name: "passes its health checks",
        action: LibraryAction::StayOnline,
        expected: ONLINE,
        advice: "return TRUE from LooksAlive and IsAlive as soon as Online is reported, and for as long as it works",
    },
    LibraryStep { name: "stops", action: LibraryAction::Command("offline"), expected: OFFLINE, advice: ADVICE_STOP },
    LibraryStep {
        name: "leaves no processes",
        action: LibraryAction::CheckNoLeftovers,
        expected: "nothing is left",
        advice: ADVICE_STOP,
    },
    LibraryStep {
        name: "starts again",
        action: LibraryAction::Command("online"),
        expected: ONLINE,
        advice: "make Offline return the resource to its state after Open, because the same process starts it again",
    },
    LibraryStep {
        name: "recovers when its process is killed",
        action: LibraryAction::KillProcess,
        expected: ONLINE_AGAIN,
        advice: "make it start despite what a killed process leaves behind, such as files or ports that are still in use",
    },
    LibraryStep {
        name: "recovers when its programs are killed",
        action: LibraryAction::KillPrograms,
        expected: ONLINE_AGAIN,
        advice: "return FALSE from LooksAlive or IsAlive when they are gone, or have Online provide an event that signals this",
    },
    LibraryStep {
        name: "recovers after Terminate",
        action: LibraryAction::Fail,
        expected: ONLINE_AGAIN,
        advice: "make Terminate stop everything, even while Online or Offline is in progress",
    },
    LibraryStep {
        name: "stops at the end",
        action: LibraryAction::Command("offline"),
        expected: OFFLINE,
        advice: ADVICE_STOP,
    },
    LibraryStep {
        name: "is deleted",
        action: LibraryAction::Command("delete"),
        expected: "deleted",
        advice: "return from Close",
    },
];

/// Runs all steps and returns the number that failed.
pub(super) fn run_steps(
    path: &str,
    type_name: Option<&str>,
    properties: &[(String, String)],
    output: &Output,
) -> Result<usize, Failure> {
    let file = std::fs::canonicalize(path).map_err(|error| Failure::io(format!("Cannot read {path}"), &error))?;
    let type_name = type_name.map_or_else(|| type_name_of(&file), str::to_owned);
    let cluster = TestCluster::create()?;
    create_resource(&cluster, &file, &type_name, properties)?;
    let (mut failures, mut programs) = (0, Vec::new());
    for (number, step) in STEPS.iter().enumerate() {
        let started_at = Instant::now();
        let came = run_step(&cluster, step, &mut programs);
        if interruption::is_interrupted() {
            break;
        }
        let (good, came) = match came {
            Ok(came) => (true, came),
            Err(error) => (false, error.to_string()),
        };
        let view = StepView {
            step: step.name,
            call: match step.action {
                LibraryAction::Command(verb) => Some(verb),
                _ => None,
            },
            good,
            expected: step.expected,
            came,
            took_ms: started_at.elapsed().as_millis() as u64,
            said: if good { None } else { cluster.last_log_line(RESOURCE) },
            advice: (!good).then_some(step.advice),
        };
        output.stream_item(&view, |_| format_step(&view));
        failures += usize::from(!good);
        // The other steps are meaningless if the first start fails.
        if !good && number == 0 {
            break;
        }
    }
    Ok(failures)
}

/// Derives the type name from the file name: `libgreeter.so` gives `greeter`. Libraries compare it case-insensitively.
fn type_name_of(file: &Path) -> String {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    stem.strip_prefix("lib").unwrap_or(&stem).to_owned()
}

fn create_resource(
    cluster: &TestCluster,
    file: &Path,
    type_name: &str,
    properties: &[(String, String)],
) -> Result<(), Failure> {
    let (file, checks) = (file.display().to_string(), CHECK_INTERVAL_MS.to_string());
    let create = ["resource-type", "create", type_name, "--dll-name", &file];
    cluster.require(&[&create[..], &["--looks-alive-ms", &checks, "--is-alive-ms", &checks]].concat())?;
    cluster.require(&["resource", "create", RESOURCE, "--group", TestCluster::GROUP, "--type", type_name])?;
    cluster.require(&["resource", "set", RESOURCE, NO_RESTART, "RestartThreshold=1000", "RestartDelay=0"])?;
    if properties.is_empty() {
        return Ok(());
    }
    let set: Vec<String> = properties.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let set = ["resource", "set", RESOURCE, "--private"].into_iter().chain(set.iter().map(String::as_str));
    cluster.require(&set.collect::<Vec<_>>())
}

/// What was observed instead of the expected result of a step.
#[derive(thiserror::Error, Debug)]
enum StepError {
    #[error(transparent)]
    Command(#[from] CommandError),
    #[error("it failed")]
    ResourceFailed,
    #[error("{0} of its processes are still running")]
    Leftovers(usize),
    #[error("it was not restarted within {} s", RECOVERY_TIMEOUT.as_secs())]
    NotRestarted,
}

/// Executes a step and returns its observed result. `programs` holds the pids of the programs that the library started.
fn run_step(cluster: &TestCluster, step: &LibraryStep, programs: &mut Vec<i32>) -> Result<String, StepError> {
    match step.action {
        LibraryAction::Command(verb) => {
            *programs = library_processes().programs;
            cluster.try_run(&["resource", verb, RESOURCE])?;
            Ok(step.expected.to_owned())
        }
        LibraryAction::StayOnline => {
            let (first, started_at) = (cluster.online_attempt(RESOURCE), Instant::now());
            while started_at.elapsed() < STAY_ONLINE_DURATION {
                if cluster.online_attempt(RESOURCE) != first || first.is_none() {
                    return Err(StepError::ResourceFailed);
                }
                std::thread::sleep(POLL_INTERVAL);
            }
            Ok(ONLINE.to_owned())
        }
        LibraryAction::CheckNoLeftovers => {
            let left = programs.iter().filter(|program| is_alive(**program)).count();
            if left == 0 { Ok(step.expected.to_owned()) } else { Err(StepError::Leftovers(left)) }
        }
        LibraryAction::KillProcess => inject_and_await_recovery(cluster, || kill(&library_processes().libraries)),
        LibraryAction::KillPrograms if library_processes().programs.is_empty() => {
            Ok("it started no programs".to_owned())
        }
        LibraryAction::KillPrograms => inject_and_await_recovery(cluster, || kill(&library_processes().programs)),
        LibraryAction::Fail => {
            inject_and_await_recovery(cluster, || drop(cluster.try_run(&["resource", "fail", RESOURCE])))
        }
    }
}

/// Injects `fault` and waits until the resource has been restarted and is online.
fn inject_and_await_recovery(cluster: &TestCluster, fault: impl FnOnce()) -> Result<String, StepError> {
    cluster.try_run(&["resource", "set", RESOURCE, RESTART])?;
    let (before, started_at) = (cluster.online_attempt(RESOURCE), Instant::now());
    fault();
    let is_restarted = || cluster.online_attempt(RESOURCE).is_some_and(|now| Some(now) != before);
    let recovered = loop {
        match is_restarted() {
            true => break Ok(ONLINE_AGAIN.to_owned()),
            false if started_at.elapsed() < RECOVERY_TIMEOUT && !interruption::is_interrupted() => {
                std::thread::sleep(POLL_INTERVAL)
            }
            false => break Err(StepError::NotRestarted),
        }
    };
    cluster.try_run(&["resource", "set", RESOURCE, NO_RESTART])?;
    recovered
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn type_name_comes_from_the_file_name() {
        for (file, name) in [("/a/libgreeter.so", "greeter"), ("Warden.so", "Warden"), ("/lib/lib.so", "")] {
            assert_eq!(type_name_of(Path::new(file)), name);
        }
    }
}
