//! A process that keeps a set of namespaces alive for as long as its stdin pipe stays open.

use crate::programs::{Skip, find, run};
use crate::wait;
use rustix::process::{Pid, Signal, kill_process};
use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const START_TIMEOUT: Duration = Duration::from_secs(20);
const EXIT_TIMEOUT: Duration = Duration::from_secs(10);

/// The kind of machine, which determines the namespaces to create.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MachineKind {
    /// Created first. If the lab has a user namespace, the switch owns it and all other machines are created inside it.
    Switch,
    /// A network namespace only.
    Client,
    /// A full machine: the holder is pid 1, and all its processes die with it. Its boot clock is `clock_ahead` seconds
    /// ahead of the host's.
    Node { clock_ahead: i64 },
}

#[derive(Debug)]
pub(crate) struct Holder {
    child: Child,
    /// Host pid of the first process inside the namespaces.
    pid: u32,
    kind: MachineKind,
    /// Whether there is a user namespace to enter.
    in_user_namespace: bool,
}

impl Holder {
    /// Starts a holder and waits until it is ready. `within` is the switch, or `None` for the switch itself.
    pub(crate) fn start(
        kind: MachineKind,
        in_user_namespace: bool,
        within: Option<&Holder>,
        hold: &[&str],
    ) -> Result<Holder, Skip> {
        let tool = crate::programs::tool()?;
        let mut command = match within.filter(|_| in_user_namespace) {
            None => Command::new(find("unshare")?),
            Some(switch) => {
                let mut command = Command::new(find("nsenter")?);
                command.args(["--preserve-credentials", "--user", "--target", &switch.pid.to_string()]);
                command.arg("--").arg(find("unshare")?);
                command
            }
        };
        if in_user_namespace && kind == MachineKind::Switch {
            command.args(["--user", "--map-root-user"]);
        }
        command.arg("--net");
        if let MachineKind::Node { clock_ahead } = kind {
            if clock_ahead != 0 {
                let seconds = clock_ahead.to_string();
                command.args(["--time", "--boottime", &seconds, "--monotonic", &seconds]);
            }
            command.args(["--mount", "--propagation", "private", "--pid", "--fork", "--kill-child"]);
            command.args(["--uts", "--ipc", "--mount-proc"]);
        }
        command.arg("--").arg(tool).arg("hold").args(hold);
        // Stdin stays open: the holder exits at EOF, however this process terminates.
        let mut child = command
            // It must survive a signal to the test's process group (Ctrl-C) in order to clean up.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(|error| Skip(format!("unshare cannot be run: {error}")))?;
        let mut line = String::new();
        let read = BufReader::new(child.stdout.take().expect("piped")).read_line(&mut line);
        if read.is_err() || line.trim_end() != "ready" {
            drop(child.stdin.take());
            let output = child.wait_with_output().map_err(|error| Skip(error.to_string()))?;
            let stderr = String::from_utf8_lossy(&output.stderr);
            return Err(Skip(format!("namespaces cannot be made ({command:?}): {}", stderr.trim())));
        }
        let pid = if matches!(kind, MachineKind::Node { .. }) { only_child(child.id())? } else { child.id() };
        Ok(Holder { child, pid, kind, in_user_namespace })
    }

    pub(crate) fn pid(&self) -> u32 {
        self.pid
    }

    /// Returns a command that runs in all of the holder's namespaces, with `/` as its working directory.
    pub(crate) fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = Command::new(find("nsenter").unwrap_or_else(|_| "nsenter".into()));
        if self.in_user_namespace {
            command.args(["--preserve-credentials", "--user"]);
        }
        command.args(["--target", &self.pid.to_string(), "--net"]);
        if let MachineKind::Node { clock_ahead } = self.kind {
            command.args(["--mount", "--pid", "--uts", "--ipc"]);
            if clock_ahead != 0 {
                command.arg("--time");
            }
        }
        command.arg("--").arg(program);
        command
    }

    /// Runs `ip -batch` with these lines.
    pub(crate) fn ip(&self, lines: &str) -> Result<(), Skip> {
        use std::io::Write;
        let mut command = self.command(find("ip")?);
        let failed = |error: std::io::Error| Skip(format!("ip cannot be run: {error}"));
        let mut child = command
            .args(["-batch", "-"])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(failed)?;
        child.stdin.take().expect("piped").write_all(lines.as_bytes()).map_err(failed)?;
        let output = child.wait_with_output().map_err(failed)?;
        if output.status.success() {
            return Ok(());
        }
        Err(Skip(format!("ip: {}\n{lines}", String::from_utf8_lossy(&output.stderr).trim())))
    }

    pub(crate) fn run(&self, program: &str, arguments: &[&str]) -> Result<String, Skip> {
        run(self.command(find(program)?).args(arguments))
    }

    /// Sends SIGKILL to the first process inside. In a pid namespace, this kills all other processes too.
    pub(crate) fn kill(&mut self) {
        // If it has already exited, for example because the node was killed earlier, its pid may have been reused.
        let is_running = matches!(self.child.try_wait(), Ok(None));
        if let Some(pid) = Pid::from_raw(self.pid.cast_signed()).filter(|_| is_running) {
            // It may have exited just now.
            let _ = kill_process(pid, Signal::KILL);
        }
        self.wait();
    }

    /// Closes the holder's stdin and waits for it to clean up and exit.
    pub(crate) fn stop(&mut self) {
        drop(self.child.stdin.take());
        self.wait();
    }

    fn wait(&mut self) {
        let exited = wait::within(EXIT_TIMEOUT, || self.child.try_wait().map_or(Some(()), |status| status.map(|_| ())));
        if exited.is_none() {
            let _ = self.child.kill();
            let _ = self.child.wait();
        }
    }
}

/// Returns the only child of `unshare --fork`: pid 1 of the new namespace.
fn only_child(parent: u32) -> Result<u32, Skip> {
    wait::within(START_TIMEOUT, || {
        let children = std::fs::read_to_string(format!("/proc/{parent}/task/{parent}/children")).ok()?;
        children.split_whitespace().next()?.parse().ok()
    })
    .ok_or_else(|| Skip("the first process of a new pid namespace cannot be found".to_owned()))
}
