//! Runs a local program with given input and captures the tail of its standard error. Used for alert commands, fence
//! agents, node checks and hooks.

use rustix::process::{Pid, Signal, kill_process_group};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, ChildStderr, ChildStdin, Command};
use tokio::time::timeout;

/// Number of trailing bytes of standard error that are kept.
const STDERR_BYTES_MAX: usize = 1_024;
/// Timeout for reading what the program wrote just before it exited.
const STDERR_DRAIN_TIMEOUT: Duration = Duration::from_millis(100);

pub struct Program<'a> {
    pub args: Vec<&'a str>,
    pub env: Vec<(&'static str, String)>,
    pub input: Vec<u8>,
}

/// Exit status and error output of a program.
#[derive(Debug)]
pub struct ProgramExit {
    pub status: ExitStatus,
    /// Tail of standard error.
    pub stderr: String,
    /// The start of `stderr` is missing, possibly in the middle of a word.
    pub is_truncated: bool,
}

/// Why a program did not succeed.
#[derive(Debug, thiserror::Error)]
pub enum ProgramError {
    #[error("{program} cannot be run: {source}")]
    Spawn { program: String, source: std::io::Error },
    #[error("its exit status cannot be determined: {0}")]
    Wait(#[source] std::io::Error),
    #[error("it took longer than {} s", .0.as_secs_f32())]
    TimedOut(Duration),
    #[error("{}", describe_failure(.0))]
    Failed(ProgramExit),
}

impl Program<'_> {
    /// Runs the program at low priority and waits for it. Anything but exit status 0 is an error.
    pub async fn run_niced(mut self, limit: Duration) -> Result<(), ProgramError> {
        self.args.splice(..0, ["nice", "-n", "10"]);
        self.run(limit).await
    }

    /// Runs the program and waits for it. Anything but exit status 0 is an error.
    pub async fn run(self, limit: Duration) -> Result<(), ProgramError> {
        let exit = timeout(limit, self.run_to_end()).await;
        let exit = exit.map_err(|_| ProgramError::TimedOut(limit))??;
        if exit.status.success() { Ok(()) } else { Err(ProgramError::Failed(exit)) }
    }

    /// Runs the program and waits for it. Dropping the future kills its whole process group.
    pub async fn run_to_end(self) -> Result<ProgramExit, ProgramError> {
        let program = self.args.first().copied().unwrap_or_default();
        let mut command = Command::new(program);
        command.args(self.args.iter().skip(1)).envs(self.env).current_dir("/").process_group(0);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
        let spawned = command.spawn().map_err(|source| ProgramError::Spawn { program: program.to_owned(), source });
        let mut group = ProcessGroup(spawned?);
        let child = &mut group.0;
        if let Some(pid) = child.id() {
            crate::system::open_files_limit::restore_for_child(pid);
        }
        let (input, pipe, mut captured) = (child.stdin.take(), child.stderr.take(), Vec::new());
        let writing = async {
            write_input(input, self.input).await;
            std::future::pending().await
        };
        let status = tokio::select! {
            status = wait_and_capture(child, pipe, &mut captured) => status,
            status = writing => status,
        };
        let status = status.map_err(ProgramError::Wait)?;
        Ok(ProgramExit {
            status,
            stderr: String::from_utf8_lossy(&captured).into_owned(),
            is_truncated: captured.len() == STDERR_BYTES_MAX,
        })
    }
}

/// Returns the arguments that run a shell command, as `user` unless that is empty.
pub fn shell_args<'a>(line: &'a str, user: &'a str) -> Vec<&'a str> {
    let shell = ["/bin/sh", "-c", line];
    match user {
        "" => shell.to_vec(),
        user => [&["runuser", "-u", user, "--"][..], &shell].concat(),
    }
}

/// A process group leader. Dropping it kills the group, unless the leader has already exited.
struct ProcessGroup(Child);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        if let Some(group) = self.0.id().and_then(|pid| Pid::from_raw(pid.cast_signed())) {
            // It may have just exited.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

/// Writes the input, ignoring errors: if unread input matters, the exit status shows it.
async fn write_input(input: Option<ChildStdin>, text: Vec<u8>) {
    if let Some(mut input) = input {
        drop(input.write_all(&text).await);
    }
}

/// Waits for the child while collecting its standard error. Processes that it leaves behind may hold the pipe open and
/// are not waited for.
async fn wait_and_capture(
    child: &mut Child,
    pipe: Option<ChildStderr>,
    captured: &mut Vec<u8>,
) -> std::io::Result<ExitStatus> {
    let Some(mut pipe) = pipe else { return child.wait().await };
    let status = tokio::select! {
        status = child.wait() => status,
        () = read_tail(&mut pipe, captured) => return child.wait().await,
    };
    let _ = timeout(STDERR_DRAIN_TIMEOUT, read_tail(&mut pipe, captured)).await;
    status
}

async fn read_tail(pipe: &mut ChildStderr, captured: &mut Vec<u8>) {
    let mut chunk = [0; STDERR_BYTES_MAX];
    while let Ok(length @ 1..) = pipe.read(&mut chunk).await {
        captured.extend_from_slice(&chunk[..length]);
        captured.drain(..captured.len().saturating_sub(STDERR_BYTES_MAX));
    }
}

fn describe_failure(ProgramExit { status, stderr, .. }: &ProgramExit) -> String {
    let last = stderr.lines().map(str::trim).rfind(|line| !line.is_empty());
    let detail = last.map_or(String::new(), |last| format!(": {}", model::name::truncate(last, 200)));
    match status.code() {
        Some(code) => format!("it ended with exit status {code}{detail}"),
        None => format!("it was killed{detail}"),
    }
}

/// Runs a program, and returns its standard output, whatever its exit status. Returns `None` if it cannot be started or
/// does not end in time.
pub async fn capture(args: &[&str], input: Vec<u8>, limit: Duration) -> Option<String> {
    let mut command = Command::new(args.first()?);
    command.args(&args[1..]).current_dir("/").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.kill_on_drop(true).spawn().ok()?;
    let running = async { tokio::join!(write_input(child.stdin.take(), input), child.wait_with_output()).1 };
    Some(String::from_utf8_lossy(&timeout(limit, running).await.ok()?.ok()?.stdout).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn run(line: &str, limit: Duration) -> Result<(), ProgramError> {
        let env = vec![("QUORATE_EVENT_TEXT", "it's Größe".to_owned())];
        let args = vec!["/bin/sh", "-c", line];
        Program { args, env, input: b"{\"a\":1}".to_vec() }.run_niced(limit).await
    }

    const LONG: Duration = Duration::from_secs(30);

    #[tokio::test]
    async fn program_receives_environment_and_input() {
        let line = r#"test "$QUORATE_EVENT_TEXT" = "it's Größe" && test "$(cat)" = '{"a":1}' && test "$(nice)" -ge 10"#;
        run(line, LONG).await.unwrap();
    }

    #[tokio::test]
    async fn failure_is_described() {
        assert_eq!(
            run("echo first >&2; echo no route >&2; exit 3", LONG).await.unwrap_err().to_string(),
            "it ended with exit status 3: no route"
        );
        assert_eq!(
            run("exec sleep 1000", Duration::from_secs(1)).await.unwrap_err().to_string(),
            "it took longer than 1 s"
        );
    }

    #[tokio::test]
    async fn background_children_are_not_awaited() {
        let directory = tempfile::tempdir().unwrap();
        // The child outlives the call, however long that takes, and exits when the directory is removed.
        let line = format!("while test -d '{}'; do sleep 0.1; done & exit 0", directory.path().display());
        run(&line, LONG).await.unwrap();
    }
}
