//! Queries the state and settings of a DRBD resource's replicas with `drbdadm` and `drbdsetup`.

use crate::settings::{is_own_handler, missing_setting, replica_count};
use model::{Refusal, Win32Code};
use os::{Program, ProgramError};
use resource_types::DrbdReplicas;

pub(crate) fn replica_states(resource: &str) -> Result<DrbdReplicas, Refusal> {
    Ok(DrbdReplicas::parse(&drbdadm(&["dstate", resource])?))
}

/// Refuses a resource whose settings could lose writes silently.
pub fn check_settings(resource: &str) -> Result<(), Refusal> {
    let refuse = |message: String, next: String| {
        Err(Refusal::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message).next(next))
    };
    let volumes = drbdadm(&["sh-dev", resource])?.lines().filter(|line| !line.trim().is_empty()).count();
    if volumes != 1 {
        let message = format!("{resource} has {volumes} volumes; create a separate DRBD resource for each");
        return refuse(message, format!("drbdadm dump {resource}"));
    }
    let replicas = replica_count(&drbdadm(&["dump", resource])?);
    if replicas != 2 {
        let message = format!("{resource} has {replicas} replicas, but the cluster can keep track of exactly two");
        return refuse(message, format!("drbdadm dump {resource}"));
    }
    // A dry run prints the handler that applies, which may come from the section `common`.
    if !is_own_handler(&drbdadm(&["--dry-run", "fence-peer", resource])?, resource) {
        let message = format!(
            "writes to {resource} could be lost without the handler `fence-peer \"quorate drbd fence-peer\"` in \
             /etc/drbd.d"
        );
        return refuse(message, format!("drbdadm dump {resource}"));
    }
    let Ok(settings) = run("drbdsetup", &["show", resource]) else {
        return refuse(format!("{resource} is not up on this node"), format!("drbdadm up {resource}"));
    };
    match missing_setting(&settings) {
        Some(setting) => {
            let message = format!("writes to {resource} could be lost without `{setting}` in /etc/drbd.d");
            refuse(message, format!("drbdadm adjust {resource}"))
        }
        None => Ok(()),
    }
}

pub(crate) fn drbdadm(args: &[&str]) -> Result<String, Refusal> {
    run("drbdadm", args)
}

fn run(program: &str, args: &[&str]) -> Result<String, Refusal> {
    let refuse = |message: String| Refusal::new(Win32Code::ERROR_INVALID_STATE, message);
    let combined_output = match Program::new(program).args(args).blocking_output() {
        Ok(output) => return Ok(output.stdout),
        Err(ProgramError::Failed(output)) => output.stdout + &output.stderr,
        Err(error @ ProgramError::NotInstalled { .. }) => {
            return Err(refuse(format!("{error}; install the package drbd-utils")).next("quorate drbd --help"));
        }
        Err(error) => return Err(refuse(error.to_string())),
    };
    // Skip the noise around the reason: DRBD's version numbers and the trace of its programs calling each other.
    let is_reason = |line: &&str| !line.is_empty() && !line.starts_with("Command '");
    let reason = combined_output.lines().map(str::trim).rfind(is_reason).unwrap_or("no reason given");
    Err(refuse(format!("`{program} {}` failed: {reason}", args.join(" "))))
}
