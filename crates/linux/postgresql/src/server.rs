//! The server process. It starts without clients, and with commits that wait for a standby which does not exist.

use crate::Config;
use crate::config_files::{RoleSettings, Variant};
use crate::connection::{Connection, Endpoint, within};
use crate::data_directory::{DataDirectory, read_if_present, remove, write};
use crate::error::{Error, Result, WithPath};
use crate::programs::Programs;
use crate::server_log::{self, Lines};
use crate::wal_files::WalFiles;
use rustix::process::{Pid, Signal, kill_process};
use std::process::ExitStatus;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::process::Child;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// Time for a clean shutdown, after which the server is made to exit at once.
pub(crate) const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(60);
const SHUTDOWN_POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Time after the shutdown checkpoint for the standbys and the archive to get the rest of the log.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Mode {
    Standby,
    /// Takes no connections until it is promoted, and so may have lower limits than its last primary.
    ClosedStandby,
    /// Only for an adopted database that was shut down cleanly.
    Primary,
    /// Replays a restored backup from the archive, and begins a new timeline at its recovery target.
    Restore,
}

pub(crate) struct Server {
    process: Child,
    pub mode: Mode,
    pub endpoint: Endpoint,
    connection: Option<Rc<Connection>>,
    log: watch::Receiver<Lines>,
    pub started: Instant,
    /// What the server was last told to load.
    pub role: RoleSettings,
    pub variant: Variant,
    pub client_rules: String,
}

impl Server {
    /// `settings` go on the command line. The main configuration file has to be that of a detached server.
    pub fn start(
        config: &Config,
        data: &DataDirectory,
        programs: &Programs,
        mode: Mode,
        settings: &[String],
    ) -> Result<Server> {
        data.claim()?;
        remove(&config.local_directory().join(format!(".s.PGSQL.{}.lock", config.port)))?;
        let signal = data.path.join("standby.signal");
        match mode {
            Mode::Standby | Mode::ClosedStandby => {
                WalFiles(data.path.join("pg_wal")).remove_unused_histories()?;
                write(&signal, "")?;
            }
            Mode::Primary | Mode::Restore => remove(&signal)?,
        }
        config.write_hba_file("")?;

        let (pipe, stderr) = std::io::pipe().with_path(&data.path)?;
        let mut command = programs.command("postgres");
        command.arg("-D").arg(&data.path).stderr(stderr);
        command.args(settings.iter().flat_map(|setting| ["-c", setting]));
        let process = command.spawn().with_path(command.as_std().get_program().as_ref())?;
        let (lines, log) = watch::channel(Lines::new());
        std::thread::spawn(move || server_log::forward(pipe, &lines));
        Ok(Server {
            process,
            mode,
            endpoint: Endpoint::new(config, data.version()?.parse().unwrap_or_default()),
            connection: None,
            log,
            started: Instant::now(),
            role: RoleSettings::detached(),
            variant: Variant::default(),
            client_rules: String::new(),
        })
    }

    pub fn is_outdated(&self) -> bool {
        self.process.id().is_some_and(crate::processes::is_outdated)
    }

    pub fn has_opened(&self) -> bool {
        self.connection.is_some()
    }

    /// Returns the last line of the lock file, which the postmaster adds when it is ready for signals.
    pub fn status(&self, data: &DataDirectory) -> Result<Option<String>> {
        Ok(read_if_present(&data.path.join("postmaster.pid"))?.lines().nth(7).map(|line| line.trim().into()))
    }

    /// Returns `None` until the server takes connections. A standby may never do that by itself.
    pub async fn connection(&mut self, data: &DataDirectory) -> Result<Option<Rc<Connection>>> {
        let should_connect = match &self.connection {
            Some(connection) => connection.is_closed() || connection.is_elsewhere,
            None => self.status(data)?.is_some_and(|status| status == "ready"),
        };
        if should_connect {
            self.connection = Some(Rc::new(self.endpoint.connect().await?));
        }
        Ok(self.connection.clone())
    }

    /// Returns once the postmaster has passed the signal on to all its processes, which it does before it accepts the
    /// next connection.
    pub async fn reload(&self) -> Result<()> {
        self.signal(Signal::HUP);
        self.endpoint.ping().await
    }

    /// Does what `pg_ctl promote` does. May be repeated.
    pub fn request_promotion(&self, data: &DataDirectory) -> Result<()> {
        if self.status(data)?.is_some() {
            let path = data.path.join("promote");
            std::fs::write(&path, "").with_path(&path)?;
            self.signal(Signal::USR1);
        }
        Ok(())
    }

    /// Returns whether the process that replays the log is neither computing nor waiting for the disk.
    pub fn is_idle(&self) -> bool {
        let children = self.process.id().and_then(|id| os::process::children(id.cast_signed()).ok());
        let is_startup = |pid: &i32| {
            let title = os::process::argument(*pid, 0).ok().flatten().unwrap_or_default();
            title.split(|byte| *byte == b' ').any(|word| word == b"startup")
        };
        let stat = children.into_iter().flatten().find(is_startup).and_then(|pid| os::process::stat(pid).ok()?);
        stat.is_some_and(|stat| stat.sleeping)
    }

    pub fn log(&self, data: &DataDirectory) -> Lines {
        let mut lines = self.log.borrow().clone();
        // Until the postmaster has a status, the list of log files may be that of an earlier start.
        let has_failed_early = !self.has_opened() && server_log::last_error(&lines).is_some();
        lines.extend(server_log::read_collected(&data.path).filter(|_| !has_failed_early).unwrap_or_default());
        lines
    }

    pub async fn exited(&mut self) -> std::io::Result<ExitStatus> {
        self.process.wait().await
    }

    /// Returns the log of a server that has exited. Its other processes may keep the pipe open.
    pub async fn final_log(mut self, data: &DataDirectory) -> Lines {
        // A failover may be waiting.
        let limit = Duration::from_millis(if self.has_opened() { 20 } else { 1_000 });
        let _ = timeout(limit, async { while self.log.changed().await.is_ok() {} }).await;
        self.log(data)
    }

    /// A fast shutdown ends waiting commits without acknowledging them, and sends the standbys the rest of the log. It
    /// would also wait for the whole backlog of the archive, which the supervisor can take over.
    pub async fn stop(mut self, data: &DataDirectory, programs: &Programs, checkpoint_timeout: Duration) -> Result<()> {
        self.signal(Signal::INT);
        let has_checkpointed = async {
            sleep(SHUTDOWN_POLL_INTERVAL).await;
            while !programs.control(data).await.is_ok_and(|control| control.is_shut_down) {
                sleep(SHUTDOWN_POLL_INTERVAL).await;
            }
            sleep(HANDOVER_TIMEOUT).await;
            Ok(())
        };
        tokio::select! {
            _ = self.process.wait() => return Ok(()),
            _ = within(checkpoint_timeout + HANDOVER_TIMEOUT, has_checkpointed) => {}
        }
        self.signal(Signal::QUIT);
        within(SHUTDOWN_TIMEOUT, async { Ok(self.process.wait().await) }).await.map(drop)
    }

    fn signal(&self, signal: Signal) {
        // An error means that it has exited, which `exited` reports.
        let _ = self.process.id().and_then(|id| Pid::from_raw(id.cast_signed())).map(|pid| kill_process(pid, signal));
    }
}

/// Stops a server that an administrator has started in the data directory, if there is one.
pub(crate) async fn stop_foreign(data: &DataDirectory) -> Result<()> {
    for signal in [Signal::INT, Signal::QUIT] {
        let Some(pid) = data.running_server()?.and_then(Pid::from_raw) else { return Ok(()) };
        // An error shows as a server that is still running.
        let _ = kill_process(pid, signal);
        let exits = async {
            while data.running_server()?.is_some() {
                sleep(SHUTDOWN_POLL_INTERVAL).await;
            }
            Ok(())
        };
        if within(SHUTDOWN_TIMEOUT, exits).await.is_ok() {
            return Ok(());
        }
    }
    Err(Error::Unresponsive(SHUTDOWN_TIMEOUT))
}
