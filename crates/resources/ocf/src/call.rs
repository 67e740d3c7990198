//! Runs one action of an agent, with a timeout and a cap on its output.

use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Pid, Signal, kill_process_group};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// Maximum size of stdout and of stderr. The largest metadata among Debian's agents is 70 kB.
const OUTPUT_BYTES_MAX: u64 = 1024 * 1024;
const POLL_INTERVAL: Duration = Duration::from_millis(5);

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
        // Use files, not pipes: a daemon that the agent leaves running could hold a pipe open forever.
        let [stdout, stderr] = [output_file()?, output_file()?];
        let mut command = Command::new(self.program);
        command.arg(self.argument).envs(self.variables.iter().map(|(name, value)| (name, value))).current_dir("/");
        command.stdin(Stdio::null()).stdout(stdout.try_clone()?).stderr(stderr.try_clone()?).process_group(0);
        let started_at = Instant::now();
        let mut child = command.spawn()?;
        let exit_status = self.wait(&mut child, started_at, &[&stdout, &stderr]);
        let elapsed = started_at.elapsed();
        Ok(CallOutput { status: exit_status?, stdout: read_output(&stdout)?, stderr: read_output(&stderr)?, elapsed })
    }

    fn wait(&self, child: &mut Child, started_at: Instant, outputs: &[&File]) -> io::Result<Option<ExitStatus>> {
        loop {
            if let Some(status) = child.try_wait()? {
                return Ok(Some(status));
            }
            (self.on_poll)(child.id());
            let timed_out = started_at.elapsed() >= self.timeout;
            let output_too_large =
                outputs.iter().any(|file| file.metadata().is_ok_and(|file| file.len() > OUTPUT_BYTES_MAX));
            if timed_out || output_too_large {
                // An error means that the process group is already gone.
                let _ = kill_process_group(Pid::from_child(child), Signal::KILL);
                child.wait()?;
                return match output_too_large {
                    true => Err(io::Error::other(format!("it wrote more than {OUTPUT_BYTES_MAX} bytes"))),
                    false => Ok(None),
                };
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

fn output_file() -> io::Result<File> {
    Ok(File::from(memfd_create("output", MemfdFlags::CLOEXEC)?))
}

/// Returns the first `OUTPUT_BYTES_MAX` bytes of the file as text.
fn read_output(file: &File) -> io::Result<String> {
    let length = file.metadata()?.len().min(OUTPUT_BYTES_MAX) as usize;
    let mut bytes = vec![0; length];
    file.read_exact_at(&mut bytes, 0)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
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
