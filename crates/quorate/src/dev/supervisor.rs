//! Supervises the services of `quorate dev`: starts each, restarts it when it exits, and stops it gracefully.

use super::directory::DevNode;
use super::leftovers::NODE_DIR_VARIABLE;
use rustix::process::{Pid, Signal, kill_process};
use std::fs::OpenOptions;
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::{Duration, Instant};
use tokio::process::{Child, ChildStdin, Command};
use tokio::sync::{mpsc, watch};

/// Delay before a restart, as with systemd's `Restart=always`.
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// Time that a service gets to stop gracefully.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// EX_TEMPFAIL: the service's incarnation has ended, and it asks to be restarted.
const EXIT_RESTART: i32 = 75;

/// EX_CONFIG: the cluster was shut down.
const EXIT_SHUT_DOWN: i32 = 78;

/// EX_NOPERM: the node was evicted from the cluster.
const EXIT_EVICTED: i32 = 77;

/// Event sent to the main loop of `dev`.
#[derive(Debug)]
pub(super) enum DevEvent {
    Exited {
        node: u32,
        at: Instant,
    },
    /// A line to print for the user.
    Line(String),
}

/// Desired state of the services. It only advances, in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum DesiredState {
    Run,
    Stop,
    /// Kill the services instead of waiting for them.
    Kill,
}

/// Runs one node's service and reports what happens to it.
pub(super) struct Supervisor {
    pub(super) node: DevNode,
    /// Path of this binary.
    pub(super) program: PathBuf,
    pub(super) desired: watch::Receiver<DesiredState>,
    pub(super) events: mpsc::UnboundedSender<DevEvent>,
}

impl Supervisor {
    /// Returns once the service has stopped for good.
    pub(super) async fn run(mut self) {
        while *self.desired.borrow() == DesiredState::Run {
            if !self.node.settings_file().exists() {
                self.report(format!(
                    "{}: the cluster was destroyed; start `quorate dev` again for a new one",
                    self.node.name
                ));
                return;
            }
            let delay = match self.start() {
                // Keep its stdin open while we run; the service stops when it is closed.
                Ok((mut child, _input)) => {
                    match self.wait_for_exit(&mut child).await.and_then(|status| self.report_exit(status)) {
                        Some(delay) => delay,
                        None => return,
                    }
                }
                Err(error) => {
                    self.report(format!("{}: cannot start the service: {error}", self.node.name));
                    RESTART_DELAY
                }
            };
            tokio::select! {
                () = tokio::time::sleep(delay) => {}
                () = wait_for_desired(&mut self.desired, DesiredState::Stop) => {}
            }
        }
    }

    fn start(&self) -> std::io::Result<(Child, Option<ChildStdin>)> {
        let log = OpenOptions::new().create(true).append(true).open(self.node.log_file())?;
        let mut child = Command::new(&self.program)
            .arg("serve")
            .arg("--settings")
            .arg(self.node.settings_file())
            .arg("--stop-with-input")
            .env(NODE_DIR_VARIABLE, self.node.state_dir())
            .env_remove("NOTIFY_SOCKET")
            .stdin(Stdio::piped())
            .stdout(log.try_clone()?)
            .stderr(log)
            // Use a separate process group, so that Ctrl-C reaches only `dev`, which stops the services gracefully.
            .process_group(0)
            .spawn()?;
        let input = child.stdin.take();
        Ok((child, input))
    }

    /// Waits for the service to exit. Returns `None` if it was stopped on request.
    async fn wait_for_exit(&mut self, child: &mut Child) -> Option<ExitStatus> {
        tokio::select! {
            status = child.wait() => return Some(status.unwrap_or_default()),
            () = wait_for_desired(&mut self.desired, DesiredState::Stop) => {}
        }
        self.stop(child).await;
        None
    }

    async fn stop(&mut self, child: &mut Child) {
        // SIGINT, because all nodes stop together and there is no node to move groups to.
        signal(child, Signal::INT);
        // A suspended process would not handle the signal.
        signal(child, Signal::CONT);
        tokio::select! {
            _ = child.wait() => return,
            () = wait_for_desired(&mut self.desired, DesiredState::Kill) => {}
            () = tokio::time::sleep(STOP_TIMEOUT) => {
                let name = &self.node.name;
                self.report(format!("{name}: the service did not stop within {} s; killing it", STOP_TIMEOUT.as_secs()));
            }
        }
        // Ignore the error if it has already exited.
        let _ = child.start_kill();
        let _ = child.wait().await;
    }

    /// Reports the exit to the user. Returns the delay before the restart, or `None` for no restart.
    fn report_exit(&self, status: ExitStatus) -> Option<Duration> {
        let _ = self.events.send(DevEvent::Exited { node: self.node.id, at: Instant::now() });
        let name = &self.node.name;
        if status.code() == Some(EXIT_RESTART) {
            self.report(format!("{name}: the service is restarting as a new incarnation"));
            return Some(Duration::ZERO);
        }
        if status.code() == Some(EXIT_EVICTED) {
            self.report(format!("{name}: the node was evicted; its service will not be restarted"));
            return None;
        }
        if status.code() == Some(EXIT_SHUT_DOWN) {
            self.report(format!("{name}: the cluster was shut down; start `quorate dev` again to bring it back"));
            return None;
        }
        let how = match (status.signal(), status.code()) {
            (Some(signal), _) => format!("was killed by signal {signal}"),
            (None, Some(code)) => format!("exited with status {code} (see {})", self.node.log_file().display()),
            (None, None) => "ended".to_owned(),
        };
        self.report(format!("{name}: the service {how}; restarting it in {} s", RESTART_DELAY.as_secs()));
        Some(RESTART_DELAY)
    }

    fn report(&self, line: String) {
        // The receiver is dropped only at shutdown.
        let _ = self.events.send(DevEvent::Line(line));
    }
}

/// Waits until the desired state has reached `state` or the sender is dropped.
async fn wait_for_desired(desired: &mut watch::Receiver<DesiredState>, state: DesiredState) {
    let _ = desired.wait_for(|now| *now >= state).await;
}

fn signal(child: &Child, signal: Signal) {
    // `id` returns `Some` only until the child is reaped, so the pid cannot belong to another process.
    if let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
        let _ = kill_process(pid, signal);
    }
}
