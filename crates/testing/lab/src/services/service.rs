//! One node's service.

use super::{DEADLINE, command};
use crate::process::{kill, processes_mentioning};
use crate::wait;
use rustix::process::Signal;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

/// EX_TEMPFAIL: this life is over, and the service wants another (a lease that ran out on a busy machine).
const EXIT_RESTART: i32 = 75;

/// Runs for as long as it is wanted, in as many lives as it takes.
pub struct Service {
    files: PathBuf,
    pub program: PathBuf,
    /// Added to its command line.
    pub arguments: Vec<String>,
    /// Added to its environment.
    pub environment: Vec<(String, String)>,
    enabled: Arc<AtomicBool>,
    pid: Arc<AtomicU32>,
    exit_status: Arc<Mutex<Option<ExitStatus>>>,
    supervisor: Mutex<Option<JoinHandle<()>>>,
}

impl Service {
    /// `files` holds its `node.toml`, and will hold its log.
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
                // Kept open: its end is the service's end, however the test ends.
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

    /// How it ended, once it has, for a reason of its own.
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

    /// SIGKILL to the service alone, and no other life. What it ran lets go by itself.
    pub fn kill(&self) {
        self.signal_until_exit(Signal::KILL);
    }

    /// SIGKILL to the service and to all it ran, in no certain order.
    pub fn kill_all(&self) {
        self.enabled.store(false, Ordering::SeqCst);
        processes_mentioning(&self.files).into_iter().for_each(|pid| kill(pid, Signal::KILL));
        self.kill();
    }

    /// SIGTERM, and waits until it has stopped in order.
    pub fn stop(&self) -> ExitStatus {
        self.signal_until_exit(Signal::TERM);
        self.exit_status().expect("it has ended")
    }

    fn signal_until_exit(&self, signal: Signal) {
        self.enabled.store(false, Ordering::SeqCst);
        let Some(supervisor) = self.supervisor.lock().expect("no thread panics with it").take() else { return };
        let mut signalled_pid = 0;
        wait::until("the service ends", DEADLINE, || {
            // One that ended for a reason of its own just now may have been started once more.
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
