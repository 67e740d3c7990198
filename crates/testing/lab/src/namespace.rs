//! Tests that run in a network namespace of their own, without a whole lab.

use crate::programs::{Skip, find, run};
use std::io::Write;
use std::process::Command;

/// Set in the process that runs the body of a test.
const INSIDE_VARIABLE: &str = "QUORATE_TEST_IN_NAMESPACE";

/// Runs `body` in a new network namespace: the test program starts itself there with only `test`. Skipped where no namespace can be made.
///
/// # Panics
/// If the test fails there.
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

/// The command that makes the namespace, if it works here. Without root, a user namespace gives the right to it.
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
