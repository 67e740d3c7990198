//! The server process. It always starts as a standby that follows nobody and admits no clients.

use crate::Config;
use crate::config_files::RoleSettings;
use crate::connection::{Connection, Endpoint, within};
use crate::data_directory::{DataDirectory, read_if_present, remove, write};
use crate::error::{Error, Result, WithPath};
use crate::programs::Programs;
use crate::wal_files::WalFiles;
use rustix::process::{Pid, Signal, kill_process};
use std::io::{BufRead, BufReader, PipeReader};
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::process::Child;
use tokio::sync::watch;
use tokio::time::timeout;

/// Time for a clean shutdown, after which the server is made to exit at once.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(60);
/// These errors turn a client away, and say nothing about the server.
const CLIENT_ERRORS: [&str; 3] = ["the database system is", "no pg_hba.conf entry", "password authentication failed"];

pub(crate) struct Server {
    process: Child,
    pub endpoint: Endpoint,
    connection: Option<Rc<Connection>>,
    last_error: watch::Receiver<String>,
    pub started: Instant,
    /// What the server was last told to load.
    pub role: RoleSettings,
    pub client_rules: String,
}

impl Server {
    pub fn start(config: &Config, data: &DataDirectory, programs: &Programs, overrides: &[String]) -> Result<Server> {
        data.claim()?;
        remove(&config.local_directory().join(format!(".s.PGSQL.{}.lock", config.port)))?;
        WalFiles(data.path.join("pg_wal")).remove_unused_histories()?;
        write(&data.path.join("standby.signal"), "")?;
        let role = RoleSettings::detached();
        config.write_main_file(&role)?;
        config.write_hba_file("")?;

        let (log, stderr) = std::io::pipe().with_path(&data.path)?;
        let mut command = programs.command("postgres");
        command.arg("-D").arg(&data.path).stderr(stderr);
        command.args(config.fixed_settings().iter().chain(overrides).flat_map(|setting| ["-c", setting]));
        let process = command.spawn().with_path(command.as_std().get_program().as_ref())?;
        let (errors, last_error) = watch::channel(String::new());
        std::thread::spawn(move || forward_log(log, &errors));
        Ok(Server {
            process,
            endpoint: Endpoint::new(config),
            connection: None,
            last_error,
            started: Instant::now(),
            role,
            client_rules: String::new(),
        })
    }

    pub fn has_opened(&self) -> bool {
        self.connection.is_some()
    }

    /// Returns `None` until recovery has reached a consistent state.
    pub async fn connection(&mut self, data: &DataDirectory) -> Result<Option<Rc<Connection>>> {
        let should_connect = match &self.connection {
            Some(connection) => connection.is_closed(),
            None => read_if_present(&data.path.join("postmaster.pid"))?.lines().any(|line| line.trim() == "ready"),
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

    pub fn last_error(&self) -> String {
        self.last_error.borrow().clone()
    }

    pub async fn exited(&mut self) -> Error {
        let status = self.process.wait().await.map_or_else(|error| error.to_string(), |status| status.to_string());
        if self.has_opened() {
            return Error::Exited(status);
        }
        let _ = timeout(Duration::from_secs(1), async { while self.last_error.changed().await.is_ok() {} }).await;
        Error::Exited(format!("{} ({status})", self.last_error()))
    }

    /// A fast shutdown ends waiting commits without acknowledging them, and sends the standbys the rest of the log.
    pub async fn stop(mut self) -> Result<()> {
        for signal in [Signal::INT, Signal::QUIT] {
            self.signal(signal);
            if let Ok(Ok(_)) = within(SHUTDOWN_TIMEOUT, async { Ok(self.process.wait().await) }).await {
                return Ok(());
            }
        }
        Err(Error::Unresponsive(SHUTDOWN_TIMEOUT))
    }

    fn signal(&self, signal: Signal) {
        // An error means that it has exited, which `exited` reports.
        let _ = self.process.id().and_then(|id| Pid::from_raw(id.cast_signed())).map(|pid| kill_process(pid, signal));
    }
}

/// Runs on a thread of its own, because the server blocks when nobody reads its log.
fn forward_log(log: PipeReader, errors: &watch::Sender<String>) {
    for line in BufReader::new(log).split(b'\n').map_while(std::io::Result::ok) {
        let line = String::from_utf8_lossy(&line);
        eprintln!("{line}");
        let error = line.split_once("FATAL:").or(line.split_once("PANIC:")).map(|(_, error)| error.trim());
        if let Some(error) = error.filter(|error| !CLIENT_ERRORS.iter().any(|start| error.starts_with(start))) {
            errors.send_replace(error.into());
        }
    }
}
