//! Queries the state and settings of a DRBD resource's replicas with `drbdadm` and `drbdsetup`.

use model::{Refusal, Win32Code};
use resource_types::DrbdReplicas;
use std::io::ErrorKind;
use std::process::Command;

pub(crate) fn replica_states(resource: &str) -> Result<DrbdReplicas, Refusal> {
    Ok(DrbdReplicas::parse(&drbdadm(&["dstate", resource])?))
}

/// Refuses a resource whose settings could lose writes silently.
pub(crate) fn check_settings(resource: &str) -> Result<(), Refusal> {
    let refuse = |message: String, next: String| {
        Err(Refusal::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message).next(next))
    };
    let volumes = drbdadm(&["sh-dev", resource])?.lines().filter(|line| !line.trim().is_empty()).count();
    if volumes != 1 {
        let message = format!("{resource} has {volumes} volumes; create a separate DRBD resource for each");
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

/// Returns a required setting that is missing from the output of `drbdsetup show`, which omits defaults.
fn missing_setting(settings: &str) -> Option<&'static str> {
    let value = |name: &str| {
        let mut words = settings.split([' ', '\t', '\n', ';']).filter(|word| !word.is_empty());
        words.find(|word| *word == name).and_then(|_| words.next())
    };
    if value("fencing") != Some("resource-and-stonith") {
        return Some("fencing resource-and-stonith");
    }
    value("protocol").is_some_and(|protocol| protocol != "C").then_some("protocol C")
}

pub(crate) fn drbdadm(args: &[&str]) -> Result<String, Refusal> {
    run("drbdadm", args)
}

fn run(program: &str, args: &[&str]) -> Result<String, Refusal> {
    let refuse = |message: String| Refusal::new(Win32Code::ERROR_INVALID_STATE, message);
    let output = Command::new(program).args(args).output().map_err(|error| match error.kind() {
        ErrorKind::NotFound => {
            refuse(format!("{program} is not installed on this node")).next("apt install drbd-utils")
        }
        _ => refuse(format!("cannot run {program}: {error}")),
    })?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() {
        return Ok(text(&output.stdout));
    }
    let combined_output = text(&output.stdout) + &text(&output.stderr);
    // Skip the noise around the reason: DRBD's version numbers and the trace of its programs calling each other.
    let is_reason = |line: &&str| !line.is_empty() && !line.starts_with("Command '");
    let reason = combined_output.lines().map(str::trim).rfind(is_reason).unwrap_or("no reason given");
    Err(refuse(format!("`{program} {}` failed: {reason}", args.join(" "))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsafe_settings_are_detected() {
        let settings = |fencing: &str, protocol: &str| {
            format!(
                "resource r0 {{\n    net {{\n        {protocol}\n    }}\n    disk {{\n        {fencing}\n    }}\n}}\n"
            )
        };
        let fencing = "fencing         \tresource-and-stonith;";
        assert_eq!(missing_setting(&settings(fencing, "")), None);
        assert_eq!(missing_setting(&settings(fencing, "protocol C;")), None);
        assert_eq!(missing_setting(&settings(fencing, "protocol A;")), Some("protocol C"));
        assert_eq!(missing_setting(&settings("fencing resource-only;", "")), Some("fencing resource-and-stonith"));
        assert_eq!(missing_setting(&settings("", "")), Some("fencing resource-and-stonith"));
    }
}
