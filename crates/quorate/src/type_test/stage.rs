//! A cluster of one node on this machine, for as long as a test lasts: a `quorate dev` in a folder of its own.

use crate::failure::Failure;
use model::Win32Code;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value as Json;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

const FORM_DEADLINE: Duration = Duration::from_secs(60);
const END_DEADLINE: Duration = Duration::from_secs(20);
const LOOK_AGAIN: Duration = Duration::from_millis(50);

pub(super) struct Stage {
    program: PathBuf,
    dir: PathBuf,
    cluster: Child,
}

impl Stage {
    pub(super) const GROUP: &'static str = "Tested";

    /// Ready when this returns, with a group.
    pub(super) fn begin() -> Result<Stage, Failure> {
        let cannot = |error: std::io::Error| Failure::file("A cluster for the test cannot be made", &error);
        let program = std::env::current_exe().map_err(cannot)?;
        // Not named by the pid: a test that was killed has left its folder, and its pid comes again.
        let dir = std::env::temp_dir().join(format!("quorate-test-{:08x}", uuid::Uuid::new_v4().as_fields().0));
        std::fs::DirBuilder::new().mode(0o700).create(&dir).map_err(cannot)?;
        let mut start = Command::new(&program);
        start.args(["dev", "--no-demo", "--nodes", "1", "--dir"]).arg(&dir);
        start.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let cluster = start.spawn().map_err(cannot)?;
        let mut stage = Stage { program, dir, cluster };
        let begun = Instant::now();
        while let Err(why) = stage.ask(&["group", "create", Stage::GROUP]) {
            if begun.elapsed() > FORM_DEADLINE || !matches!(stage.cluster.try_wait(), Ok(None)) {
                let message = format!("A cluster for the test does not start: {why}");
                let failure = Failure::refused(Win32Code::ERROR_CLUSTER_NODE_NOT_READY, message);
                return Err(failure.next("quorate dev"));
            }
            std::thread::sleep(LOOK_AGAIN);
        }
        Ok(stage)
    }

    fn run(&self, arguments: &[&str]) -> std::io::Result<Output> {
        let mut command = Command::new(&self.program);
        command.arg("--cluster").arg(&self.dir).args(arguments).stdin(Stdio::null()).output()
    }

    /// A command, and why it was not done.
    pub(super) fn ask(&self, arguments: &[&str]) -> Result<(), String> {
        match self.run(arguments) {
            Ok(output) if output.status.success() => Ok(()),
            Ok(output) => Err(reason(&output.stderr)),
            Err(error) => Err(error.to_string()),
        }
    }

    /// What the test itself needs.
    pub(super) fn need(&self, arguments: &[&str]) -> Result<(), Failure> {
        self.ask(arguments).map_err(|why| Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, why))
    }

    fn json(&self, arguments: &[&str]) -> Option<Json> {
        serde_json::from_slice(&self.run(&[&["-o", "json"], arguments].concat()).ok()?.stdout).ok()
    }

    /// Which start of the resource it is that has brought it online; `None` while it is not.
    pub(super) fn start(&self, resource: &str) -> Option<u64> {
        let shown = self.json(&["resource", "show", resource])?;
        shown["attempt"].as_u64().filter(|_| shown["state"] == "Online")
    }

    /// The last line in its log.
    pub(super) fn last_words(&self, resource: &str) -> Option<String> {
        let log = self.run(&["resource", "log", resource, "--lines", "1"]).ok()?;
        String::from_utf8_lossy(&log.stdout).lines().next().filter(|line| !line.is_empty()).map(str::to_owned)
    }
}

/// A command may say what it begins before it says why that has failed.
fn reason(said: &[u8]) -> String {
    let said = String::from_utf8_lossy(said);
    let error = said.lines().find_map(|line| line.strip_prefix("error: "));
    error.or_else(|| said.lines().next()).unwrap_or_default().to_owned()
}

impl Drop for Stage {
    fn drop(&mut self) {
        if let Some(pid) = i32::try_from(self.cluster.id()).ok().and_then(Pid::from_raw) {
            // In order, as Ctrl-C does.
            let _ = kill_process(pid, Signal::INT);
        }
        let begun = Instant::now();
        while matches!(self.cluster.try_wait(), Ok(None)) && begun.elapsed() < END_DEADLINE {
            std::thread::sleep(LOOK_AGAIN);
        }
        let _ = self.cluster.kill();
        let _ = self.cluster.wait();
        let _ = std::fs::remove_dir_all(&self.dir);
    }
}
