//! Starts, supervises and stops the service process of one node.

use super::{DEADLINE, command};
use crate::process::{kill, processes_mentioning};
use crate::wait;
use rustix::process::Signal;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

/// EX_TEMPFAIL: the service asks to be restarted, for example after its lease expired on a busy machine.
const EXIT_RESTART: i32 = 75;

/// A supervised service, restarted on request until the test stops it.
pub struct Service {
    files: PathBuf,
    pub program: PathBuf,
    /// Extra command-line arguments.
    pub arguments: Vec<String>,
    /// Extra environment variables.
    pub environment: Vec<(String, String)>,
    enabled: Arc<AtomicBool>,
    pid: Arc<AtomicU32>,
    exit_status: Arc<Mutex<Option<ExitStatus>>>,
    supervisor: Mutex<Option<JoinHandle<()>>>,
}

impl Service {
    /// Creates a stopped service. `files` is the directory with its `node.toml`, and receives its log.
    pub fn new(program: &Path, files: &Path) -> Service {
        Service {
            files: files.to_owned(),
            program: program.to_owned(),
            arguments: Vec::new(),
            environment: Vec::new(),
            enabled: Arc::default(),
            pid: Arc::default(),
            exit_status: Arc::default(),
            supervisor: Mutex::default(),
        }
    }

    pub fn start(&self) {
        let mut supervisor = self.supervisor.lock().expect("no thread panics with it");
        assert!(supervisor.as_ref().is_none_or(|supervisor| supervisor.is_finished()), "it runs already");
        self.enabled.store(true, Ordering::SeqCst);
        *self.exit_status.lock().expect("no thread panics with it") = None;
        let (enabled, pid, exit_status) = (self.enabled.clone(), self.pid.clone(), self.exit_status.clone());
        let mut command = self.command();
        *supervisor = Some(std::thread::spawn(move || {
            loop {
                let mut child = command.spawn().expect("the program runs");
                // Stdin stays open: the service stops at EOF, however the test terminates.
                let _input = child.stdin.take();
                pid.store(child.id(), Ordering::SeqCst);
                let status = child.wait().expect("it is our child");
                pid.store(0, Ordering::SeqCst);
                if !enabled.load(Ordering::SeqCst) || status.code() != Some(EXIT_RESTART) {
                    *exit_status.lock().expect("no thread panics with it") = Some(status);
                    return;
                }
            }
        }));
    }

    fn command(&self) -> Command {
        let log = std::fs::OpenOptions::new().create(true).append(true).open(self.files.join("service.log"));
        let log = log.expect("the folder can be written");
        let mut command = command(&self.program);
        command.arg("serve").arg("--settings").arg(self.files.join("node.toml")).arg("--stop-with-input");
        command.args(&self.arguments).env_remove("NOTIFY_SOCKET").envs(self.environment.iter().cloned());
        command.stdin(Stdio::piped()).stdout(log.try_clone().expect("a file can be shared")).stderr(log);
        command
    }

    /// Returns the exit status once the service has exited and will not be restarted.
    pub fn exit_status(&self) -> Option<ExitStatus> {
        *self.exit_status.lock().expect("no thread panics with it")
    }

    pub fn pid(&self) -> u32 {
        wait::until("the service was started", DEADLINE, || {
            Some(self.pid.load(Ordering::SeqCst)).filter(|pid| *pid != 0)
        })
    }

    pub(super) fn is_enabled(&self) -> bool {
        self.enabled.load(Ordering::SeqCst)
    }

    /// Sends SIGKILL to the service only, and does not restart it. Its resource host releases the resources on its own.
    pub fn kill(&self) {
        self.signal_until_exit(Signal::KILL);
    }

    /// Sends SIGKILL to the service and all processes that it started, in no particular order.
    pub fn kill_all(&self) {
        self.enabled.store(false, Ordering::SeqCst);
        processes_mentioning(&self.files).into_iter().for_each(|pid| kill(pid, Signal::KILL));
        self.kill();
    }

    /// Sends SIGTERM and waits for the graceful shutdown.
    pub fn stop(&self) -> ExitStatus {
        self.signal_until_exit(Signal::TERM);
        self.exit_status().expect("it has ended")
    }

    fn signal_until_exit(&self, signal: Signal) {
        self.enabled.store(false, Ordering::SeqCst);
        let Some(supervisor) = self.supervisor.lock().expect("no thread panics with it").take() else { return };
        let mut signalled_pid = 0;
        wait::until("the service ends", DEADLINE, || {
            // The service may have just exited and been restarted under a new pid.
            let pid = self.pid.load(Ordering::SeqCst);
            if pid != 0 && pid != signalled_pid {
                kill(pid, signal);
                signalled_pid = pid;
            }
            supervisor.is_finished().then_some(())
        });
        supervisor.join().expect("the keeper does not panic");
    }
}
