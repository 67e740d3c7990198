//! Runs a single test in its own network namespace, without a full lab.

use crate::programs::{Skip, find, run};
use std::io::Write;
use std::process::Command;

/// Environment variable that marks the child process, which runs the test body.
const INSIDE_VARIABLE: &str = "QUORATE_TEST_IN_NAMESPACE";

/// Runs `body` in a new network namespace by re-executing the test binary there with `test` as its filter. Skips if no
/// namespace can be created.
///
/// # Panics
/// If the test fails in the namespace.
pub fn in_network_namespace(test: &str, body: impl FnOnce()) {
    if std::env::var_os(INSIDE_VARIABLE).is_some() {
        return body();
    }
    let Some(mut unshare) = crate::or_skip(unshare()) else { return };
    unshare.arg(std::env::current_exe().expect("a test is a program"));
    unshare.args([test, "--exact", "--include-ignored", "--nocapture", "--test-threads=1"]).env(INSIDE_VARIABLE, "1");
    let output = unshare.output().expect("unshare starts");
    let (stdout, stderr) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(stdout.contains("1 passed") && output.status.success(), "{test}:\n{stdout}\n{stderr}");
    stdout.lines().filter(|line| line.starts_with("measured: ")).for_each(|line| println!("{line}"));
    for line in stderr.lines().filter(|line| line.starts_with("skipped: ")) {
        let _ = writeln!(std::io::stderr(), "{line}");
    }
}

/// Returns the command that creates the namespace, after checking that it works. Without root it also creates a user
/// namespace.
fn unshare() -> Result<Command, Skip> {
    find("ip")?;
    let program = find("unshare")?;
    let flags = if rustix::process::geteuid().is_root() { "-n" } else { "-Urn" };
    run(Command::new(&program).args([flags, "true"]))
        .map_err(|error| Skip(format!("run it as root to make a network namespace ({error})")))?;
    let mut command = Command::new(program);
    command.arg(flags).env("PATH", crate::programs::search_path());
    Ok(command)
}
