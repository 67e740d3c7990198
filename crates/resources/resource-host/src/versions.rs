//! The host protocols, hand-over formats and functional levels that a binary supports. A service queries the new binary
//! before a hand-over, while it can still back out.

use crate::{PROTOCOLS, VERSIONS_FLAG, subcommands};
use model::level::SUPPORTED_VERSIONS;
use model::{Version, VersionRange};
use std::fmt;
use std::io::{self, Read, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

/// Timeout for the query. A binary that takes longer would not start in time either.
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// Maximum size of the output. Anything longer is not a version list.
const OUTPUT_BYTES_MAX: u64 = 4_096;
/// The keys that start the lines of the output.
const HOST_PROTOCOLS: &str = "host-protocols";
const MEMORY_FORMS: &str = "memory-forms";
const LEVELS: &str = "levels";

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Versions {
    pub host_protocols: Vec<u32>,
    pub hand_over_formats: Vec<u32>,
    /// Functional levels, printed as major << 16 | minor.
    pub levels: VersionRange,
}

impl fmt::Display for Versions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let join = |numbers: &[u32]| numbers.iter().map(|number| format!(" {number}")).collect::<String>();
        writeln!(f, "{HOST_PROTOCOLS}{}", join(&self.host_protocols))?;
        writeln!(f, "{MEMORY_FORMS}{}", join(&self.hand_over_formats))?;
        writeln!(f, "{LEVELS}{}", join(&[self.levels.lowest.as_dword(), self.levels.highest.as_dword()]))
    }
}

/// Returns the versions that this binary supports.
pub fn supported() -> Versions {
    Versions {
        host_protocols: PROTOCOLS.to_vec(),
        hand_over_formats: vec![host_proto::handover::FORMAT_VERSION],
        levels: SUPPORTED_VERSIONS,
    }
}

/// Implements `resource-host --versions`. A service whose host this binary cannot take over is offered no host protocol,
/// so it refuses the hand-over while its resources still run.
pub(crate) fn print() -> ExitCode {
    let mut versions = supported();
    if check_host_of_parent().is_err() {
        versions.host_protocols.clear();
    }
    match io::stdout().write_all(versions.to_string().as_bytes()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

fn check_host_of_parent() -> io::Result<()> {
    let parent = std::os::unix::process::parent_id().cast_signed();
    for process in os::process::all()?.iter().filter(|process| process.parent == parent) {
        let is_argument = |index, word: &str| {
            os::process::argument(process.pid, index).map(|found| found.as_deref() == Some(word.as_bytes()))
        };
        if is_argument(1, subcommands::HOST)? && !is_argument(2, VERSIONS_FLAG)? {
            check_host(process.pid)?;
        }
    }
    Ok(())
}

/// Returns the highest version that a running host supports. Fails unless that is one at which this binary runs.
pub fn check_host(pid: i32) -> io::Result<Version> {
    let program = PathBuf::from(format!("/proc/{pid}/exe"));
    let identity = |path: &Path| std::fs::metadata(path).map(|file| (file.dev(), file.ino()));
    let own = identity(Path::new("/proc/self/exe"))?;
    let queried = identity(&program).and_then(|file| if file == own { Ok(supported()) } else { query(&program) });
    let why = match queried.map(|versions| versions.levels.highest) {
        Ok(version) if version >= SUPPORTED_VERSIONS.lowest => return Ok(version),
        // The host has exited, and the next one runs this binary.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(SUPPORTED_VERSIONS.highest),
        Ok(version) => format!("supports only functional level {version}"),
        Err(error) => format!("does not tell its version ({error})"),
    };
    Err(io::Error::other(format!("the running resource host {why}, and has to be replaced: systemctl restart quorate")))
}

/// Parses the output of `--versions`, and ignores unknown lines.
fn parse(text: &str) -> Option<Versions> {
    let numbers = |key: &str| {
        let line = text.lines().find_map(|line| line.strip_prefix(key))?;
        line.split_whitespace().map(|number| number.parse().ok()).collect::<Option<Vec<u32>>>()
    };
    let [lowest, highest] = numbers(LEVELS)?[..] else { return None };
    let levels = VersionRange { lowest: Version::from_dword(lowest), highest: Version::from_dword(highest) };
    Some(Versions { host_protocols: numbers(HOST_PROTOCOLS)?, hand_over_formats: numbers(MEMORY_FORMS)?, levels })
}

/// Runs the binary at `path` and returns the versions that it supports.
pub fn query(path: &Path) -> io::Result<Versions> {
    let mut command = Command::new(path);
    command.arg(subcommands::HOST).arg(VERSIONS_FLAG).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn()?;
    let started_at = Instant::now();
    let status = loop {
        match child.try_wait()? {
            Some(status) => break status,
            None if started_at.elapsed() > QUERY_TIMEOUT => {
                child.kill()?;
                child.wait()?;
                return Err(io::ErrorKind::TimedOut.into());
            }
            None => std::thread::sleep(POLL_INTERVAL),
        }
    };
    let mut text = String::new();
    if let Some(output) = child.stdout.take() {
        output.take(OUTPUT_BYTES_MAX).read_to_string(&mut text)?;
    }
    let unknown = || io::Error::other("it does not report which versions of a running node it supports");
    if status.success() { parse(&text).ok_or_else(unknown) } else { Err(unknown()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_round_trip_and_ignore_unknown_lines() {
        assert_eq!(parse(&supported().to_string()), Some(supported()));
        let later = "quorate 3\nhost-protocols 1 2\nmemory-forms 2\nlevels 65536 131073\nmore 7\n";
        let version = |level, revision| Version { level, revision };
        let levels = VersionRange { lowest: version(1, 0), highest: version(2, 1) };
        assert_eq!(parse(later), Some(Versions { host_protocols: vec![1, 2], hand_over_formats: vec![2], levels }));
        let others =
            ["", "host-protocols 1\nmemory-forms 1\n", "host-protocols one\nmemory-forms 1\nlevels 65536 65536\n"];
        for other in others {
            assert_eq!(parse(other), None, "{other}");
        }
    }
}
