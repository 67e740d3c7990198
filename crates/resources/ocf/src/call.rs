//! Runs one action of an agent, with a timeout and a cap on its output.

use os::{Program, ProgramError};
use std::io;
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};

/// Maximum size of stdout. The largest metadata among Debian's agents is 70 kB.
const OUTPUT_BYTES_MAX: usize = 1024 * 1024;

pub struct AgentCall<'a> {
    pub program: &'a Path,
    pub argument: &'a str,
    pub variables: &'a [(String, String)],
    pub timeout: Duration,
    /// Called with the PID on every poll while the process runs.
    pub on_poll: &'a dyn Fn(u32),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CallOutput {
    /// `None` if the call timed out and its process group was killed.
    pub status: Option<ExitStatus>,
    pub stdout: String,
    pub stderr: String,
    pub elapsed: Duration,
}

impl AgentCall<'_> {
    /// Runs the program and waits for it to exit. Background processes that it started keep running.
    pub fn run(&self) -> io::Result<CallOutput> {
        let mut command = Command::new(self.program);
        command.arg(self.argument).envs(self.variables.iter().map(|(name, value)| (name, value))).current_dir("/");
        let program = Program::from(command).timeout(self.timeout).stdout_limit(OUTPUT_BYTES_MAX);
        let program = program.trusting(vec![self.program.display().to_string()]);
        let started_at = Instant::now();
        let (status, stdout, stderr) = match program.blocking_output_with(self.on_poll) {
            Ok(output) | Err(ProgramError::Failed(output)) => (Some(output.status), output.stdout, output.stderr),
            Err(ProgramError::TimedOut { stdout, stderr, .. }) => (None, stdout, stderr),
            Err(ProgramError::NotInstalled { .. }) => return Err(rustix::io::Errno::NOENT.into()),
            Err(ProgramError::Io { source, .. } | ProgramError::Untrusted(source)) => return Err(source),
        };
        Ok(CallOutput { status, stdout, stderr, elapsed: started_at.elapsed() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(commands: &str, timeout: Duration) -> io::Result<CallOutput> {
        let dir = tempfile::tempdir().expect("a folder");
        let script = dir.path().join("script");
        std::fs::write(&script, commands).expect("it can be written");
        let script = script.display().to_string();
        let variables = [("A".to_owned(), "b".to_owned())];
        AgentCall { program: Path::new("/bin/sh"), argument: &script, variables: &variables, timeout, on_poll: &|_| () }
            .run()
    }

    #[test]
    fn call_returns_output_while_background_process_runs() {
        let outcome = run("echo $A; echo why >&2; sleep 5 & exit 3", Duration::from_secs(60)).expect("it ran");
        assert_eq!((outcome.stdout.as_str(), outcome.stderr.as_str()), ("b\n", "why\n"));
        assert_eq!(outcome.status.and_then(|status| status.code()), Some(3));
    }

    #[test]
    fn call_enforces_timeout_and_output_limit() {
        let hangs = run("sleep 1000", Duration::from_millis(50)).expect("it ran");
        assert_eq!(hangs.status, None);
        let floods = run("while :; do echo 0123456789012345678901234567890123456789; done", Duration::from_secs(60));
        assert!(floods.unwrap_err().to_string().contains("more than"));
    }
}
