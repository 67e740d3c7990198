//! Programs and scripts that a test puts in place and then runs.
//!
//! Another process writes them. If the test did so itself, another of its threads that starts a program at that moment would pass the
//! file on, still open for writing, and the kernel runs no such file (ETXTBSY).

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

/// Writes a script that anybody may run. Whatever had this name keeps running.
pub fn write_script(path: &Path, text: &str) {
    let mut command = install(Path::new("/dev/stdin"), path);
    let mut child = command.stdin(Stdio::piped()).spawn().expect("install is part of every system");
    child.stdin.take().expect("it is a pipe").write_all(text.as_bytes()).expect("it is read to its end");
    assert!(child.wait().expect("it is ours").success(), "{} cannot be written", path.display());
}

/// Copies a program, as a package does: whatever had this name keeps running.
pub fn copy_program(from: &Path, to: &Path) {
    let status = install(from, to).status().expect("install is part of every system");
    assert!(status.success(), "{} cannot be copied to {}", from.display(), to.display());
}

fn install(from: &Path, to: &Path) -> Command {
    let mut command = Command::new("install");
    command.args(["-m", "755"]).arg(from).arg(to);
    command
}
