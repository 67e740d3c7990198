//! A temporary one-node cluster for the duration of a test: a `quorate dev` in its own directory.

use crate::exit_status::Failure;
use model::Win32Code;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value as Json;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

const FORM_TIMEOUT: Duration = Duration::from_secs(60);
const STOP_TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Error of a CLI command run against the test cluster.
#[derive(thiserror::Error, Debug)]
pub(super) enum CommandError {
    #[error(transparent)]
    Spawn(#[from] std::io::Error),
    /// Holds the error message that the command printed.
    #[error("{0}")]
    Failed(String),
}

pub(super) struct TestCluster {
    program: PathBuf,
    dir: PathBuf,
    cluster: Child,
}

impl TestCluster {
    pub(super) const GROUP: &'static str = "Tested";

    /// Starts the cluster and creates a group. The cluster is ready when this returns.
    pub(super) fn create() -> Result<TestCluster, Failure> {
        let to_failure = |error: std::io::Error| Failure::io("Cannot create the test cluster", &error);
        let program = std::env::current_exe().map_err(to_failure)?;
        // Use a random name rather than the pid: a killed test leaves its directory behind, and pids are reused.
        let dir = std::env::temp_dir().join(format!("quorate-test-{:08x}", uuid::Uuid::new_v4().as_fields().0));
        std::fs::DirBuilder::new().mode(0o700).create(&dir).map_err(to_failure)?;
        let mut command = Command::new(&program);
        command.args(["dev", "--no-demo", "--nodes", "1", "--dir"]).arg(&dir);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let cluster = command.spawn().map_err(to_failure)?;
        let mut test_cluster = TestCluster { program, dir, cluster };
        let started_at = Instant::now();
        while let Err(why) = test_cluster.try_run(&["group", "create", TestCluster::GROUP]) {
            if started_at.elapsed() > FORM_TIMEOUT || !matches!(test_cluster.cluster.try_wait(), Ok(None)) {
                let message = format!("The test cluster did not start: {why}");
                let failure = Failure::refused(Win32Code::ERROR_CLUSTER_NODE_NOT_READY, message);
                return Err(failure.next("quorate dev"));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(test_cluster)
    }

    fn run(&self, args: &[&str]) -> std::io::Result<Output> {
        let mut command = Command::new(&self.program);
        command.arg("--cluster").arg(&self.dir).args(args).stdin(Stdio::null()).output()
    }

    /// Runs a CLI command and discards its output.
    pub(super) fn try_run(&self, args: &[&str]) -> Result<(), CommandError> {
        let output = self.run(args)?;
        if output.status.success() { Ok(()) } else { Err(CommandError::Failed(error_message(&output.stderr))) }
    }

    /// Runs a setup command that the test cannot continue without.
    pub(super) fn require(&self, args: &[&str]) -> Result<(), Failure> {
        self.try_run(args).map_err(|error| Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, error.to_string()))
    }

    fn json(&self, args: &[&str]) -> Option<Json> {
        serde_json::from_slice(&self.run(&[&["-o", "json"], args].concat()).ok()?.stdout).ok()
    }

    /// Returns the attempt number of the resource's current start, or `None` while it is not online.
    pub(super) fn online_attempt(&self, resource: &str) -> Option<u64> {
        let shown = self.json(&["resource", "show", resource])?;
        shown["attempt"].as_u64().filter(|_| shown["state"] == "Online")
    }

    /// Returns the last line of the resource's log.
    pub(super) fn last_log_line(&self, resource: &str) -> Option<String> {
        let log = self.run(&["resource", "log", resource, "--lines", "1"]).ok()?;
        String::from_utf8_lossy(&log.stdout).lines().next().filter(|line| !line.is_empty()).map(str::to_owned)
    }
}

/// Extracts the error from stderr, which may begin with progress messages.
fn error_message(stderr: &[u8]) -> String {
    let stderr = String::from_utf8_lossy(stderr);
    let error = stderr.lines().find_map(|line| line.strip_prefix("error: "));
    error.or_else(|| stderr.lines().next()).unwrap_or_default().to_owned()
}

impl Drop for TestCluster {
    fn drop(&mut self) {
        if let Some(pid) = i32::try_from(self.cluster.id()).ok().and_then(Pid::from_raw) {
            // Stop it gracefully, as Ctrl-C does.
            let _ = kill_process(pid, Signal::INT);
        }
        let started_at = Instant::now();
        while matches!(self.cluster.try_wait(), Ok(None)) && started_at.elapsed() < STOP_TIMEOUT {
            std::thread::sleep(POLL_INTERVAL);
        }
        let _ = self.cluster.kill();
        let _ = self.cluster.wait();
        let _ = std::fs::remove_dir_all(&self.dir);
    }
}
