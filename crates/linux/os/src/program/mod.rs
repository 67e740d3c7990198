//! Runs a program to its end, and returns what it has printed.

mod asynchronous;
mod blocking;
mod capture;
#[cfg(test)]
mod tests;

use std::ffi::OsStr;
use std::io;
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

const STDOUT_BYTES_MAX: usize = 64 << 20;
/// Maximum length of the program's own message in an error.
const REASON_BYTES_MAX: usize = 200;

/// A program to run. A timeout kills its whole process group. Processes that it leaves behind when it exits are neither
/// killed nor waited for.
pub struct Program {
    command: Command,
    input: Vec<u8>,
    timeout: Option<Duration>,
    stdout_limit: usize,
    on_spawn: fn(u32),
    trusted_files: Vec<String>,
}

/// The result of a program that has ended. Invalid UTF-8 is replaced.
#[derive(Debug)]
pub struct Output {
    pub status: ExitStatus,
    pub stdout: String,
    /// Tail of standard error.
    pub stderr: String,
    /// The start of `stderr` is missing, possibly in the middle of a word.
    pub is_truncated: bool,
}

/// Why a program did not succeed. Once it has started, the text calls it "it": the caller knows a better name for a hook
/// or a check than `/bin/sh`.
#[derive(Debug, thiserror::Error)]
pub enum ProgramError {
    #[error("{program} is not installed on this node")]
    NotInstalled { program: String },
    #[error("{program} cannot be run: {source}")]
    Io { program: String, source: io::Error },
    #[error(transparent)]
    Untrusted(io::Error),
    #[error("it took longer than {} s", .limit.as_secs_f32())]
    TimedOut { limit: Duration, stdout: String, stderr: String },
    #[error("{}", describe_failure(.0))]
    Failed(Output),
}

/// Keeps the environment of the command, including its locale, as the commands of users need.
impl From<Command> for Program {
    fn from(mut command: Command) -> Program {
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let (input, trusted_files) = Default::default();
        Program { command, input, timeout: None, stdout_limit: STDOUT_BYTES_MAX, on_spawn: |_| (), trusted_files }
    }
}

impl Program {
    /// Selects the C locale, so that the output can be parsed.
    pub fn new(program: impl AsRef<OsStr>) -> Program {
        Program::from(Command::new(program)).envs([("LC_ALL", "C")])
    }

    pub fn args(mut self, args: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Program {
        self.command.args(args);
        self
    }

    pub fn envs(mut self, variables: impl IntoIterator<Item = (impl AsRef<OsStr>, impl AsRef<OsStr>)>) -> Program {
        self.command.envs(variables);
        self
    }

    pub fn env_remove(mut self, name: &str) -> Program {
        self.command.env_remove(name);
        self
    }

    /// Sets standard input. The program need not read it: if that matters, its exit status shows it.
    pub fn input(mut self, input: impl Into<Vec<u8>>) -> Program {
        self.command.stdin(Stdio::piped());
        Program { input: input.into(), ..self }
    }

    pub fn timeout(self, limit: Duration) -> Program {
        Program { timeout: Some(limit), ..self }
    }

    /// Sets the size of standard output beyond which the program is killed, and the run fails.
    pub fn stdout_limit(self, bytes: usize) -> Program {
        Program { stdout_limit: bytes, ..self }
    }

    /// Sets a function that gets the pid as soon as the program has started.
    pub fn on_spawn(self, on_spawn: fn(u32)) -> Program {
        Program { on_spawn, ..self }
    }

    /// Makes a run as root fail if other users can change one of these files ([`crate::trusted_program`]).
    pub fn trusting(self, trusted_files: Vec<String>) -> Program {
        Program { trusted_files, ..self }
    }

    fn name(&self) -> String {
        self.command.get_program().to_string_lossy().into_owned()
    }
}

impl ProgramError {
    /// Returns the exit status, or `None` if the program has not started or was killed.
    pub fn code(&self) -> Option<i32> {
        match self {
            ProgramError::Failed(output) => output.status.code(),
            _ => None,
        }
    }

    fn from_io(program: &str, source: io::Error) -> ProgramError {
        match source.kind() {
            io::ErrorKind::NotFound => ProgramError::NotInstalled { program: program.to_owned() },
            _ => ProgramError::Io { program: program.to_owned(), source },
        }
    }
}

fn describe_failure(Output { status, stderr, .. }: &Output) -> String {
    let last = stderr.lines().map(str::trim).rfind(|line| !line.is_empty());
    let detail =
        last.map_or(String::new(), |last| format!(": {}", &last[..last.floor_char_boundary(REASON_BYTES_MAX)]));
    match status.code() {
        Some(code) => format!("it ended with exit status {code}{detail}"),
        None => format!("it was killed{detail}"),
    }
}
