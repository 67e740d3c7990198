//! Runs the programs of util-linux, LVM, cryptsetup and the file systems.

use crate::DiskError;
use crate::operation::PASSPHRASE_VARIABLE;
use std::io::{self, Write};
use std::process::{Command, Stdio};

pub(crate) struct Program<'a> {
    name: &'a str,
    command: Command,
    input: &'a [u8],
}

/// A program that could not be started, or has failed.
#[derive(Debug)]
pub(crate) struct ProgramFailure {
    /// `None` if it has not started, or was killed.
    pub(crate) status: Option<i32>,
    /// Its messages, in one line.
    pub(crate) stderr: String,
    summary: String,
}

impl From<ProgramFailure> for DiskError {
    fn from(ProgramFailure { stderr, summary, .. }: ProgramFailure) -> DiskError {
        DiskError::failed(if stderr.is_empty() { summary } else { format!("{summary}: {stderr}") })
    }
}

impl<'a> Program<'a> {
    pub(crate) fn new(name: &'a str, arguments: &[&str]) -> Program<'a> {
        let mut command = Command::new(name);
        command.args(arguments).env("LC_ALL", "C").env("LVM_SUPPRESS_FD_WARNINGS", "1").env_remove(PASSPHRASE_VARIABLE);
        Program { name, command, input: &[] }
    }

    pub(crate) fn input(self, input: &'a [u8]) -> Program<'a> {
        Program { input, ..self }
    }

    /// Returns the program's output if it succeeds.
    pub(crate) fn run(mut self) -> Result<String, ProgramFailure> {
        let name = self.name;
        let not_run = |error: io::Error| {
            let summary = match error.kind() {
                io::ErrorKind::NotFound => format!("{name} is not installed on this node"),
                _ => format!("{name} cannot be run: {error}"),
            };
            ProgramFailure { status: None, stderr: String::new(), summary }
        };
        let command = self.command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().map_err(not_run)?;
        // A program that does not read its input says why it has failed.
        let _ = child.stdin.take().expect("stdin is a pipe").write_all(self.input);
        let output = child.wait_with_output().map_err(not_run)?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
        }
        let (status, stderr) = (output.status.code(), last_messages(&String::from_utf8_lossy(&output.stderr)));
        let summary = if stderr.is_empty() {
            format!("{name} has failed ({})", output.status)
        } else {
            format!("{name} has failed")
        };
        Err(ProgramFailure { status, stderr, summary })
    }
}

/// Joins the last lines of a program's messages, which give the cause.
fn last_messages(stderr: &str) -> String {
    let lines: Vec<&str> = stderr.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    lines[lines.len().saturating_sub(3)..].join(" ").trim_end_matches('.').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_zero_status_is_success() {
        let run =
            |script| Program::new("sh", &["-c", script]).input(b"in").run().map_err(|it| DiskError::from(it).message);
        assert_eq!(run("cat"), Ok("in".into()));
        assert_eq!(run("echo '  No room.' >&2; exit 5"), Err("sh has failed: No room".into()));
        assert!(run("kill -9 $$").is_err_and(|message| message.contains("SIGKILL")));
        let missing = DiskError::from(Program::new("quorate-missing", &[]).run().unwrap_err());
        assert_eq!(missing.message, "quorate-missing is not installed on this node");
    }
}
