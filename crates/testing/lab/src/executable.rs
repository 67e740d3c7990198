//! Installs programs and scripts that a test then runs.
//!
//! A child process writes the files. If the test wrote them itself, a concurrent fork on another thread could inherit
//! the descriptor while it is open for writing, and executing the file would fail with ETXTBSY.

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

/// Writes a script with mode 755. Processes that run an earlier file of that name are unaffected.
pub fn write_script(path: &Path, text: &str) {
    let mut command = install(Path::new("/dev/stdin"), path);
    let mut child = command.stdin(Stdio::piped()).spawn().expect("install is part of every system");
    child.stdin.take().expect("it is a pipe").write_all(text.as_bytes()).expect("it is read to its end");
    assert!(child.wait().expect("it is ours").success(), "{} cannot be written", path.display());
}

/// Copies a program as a package manager would. Processes that run an earlier file of that name are unaffected.
pub fn copy_program(from: &Path, to: &Path) {
    let status = install(from, to).status().expect("install is part of every system");
    assert!(status.success(), "{} cannot be copied to {}", from.display(), to.display());
}

fn install(from: &Path, to: &Path) -> Command {
    let mut command = Command::new("install");
    command.args(["-m", "755"]).arg(from).arg(to);
    command
}
