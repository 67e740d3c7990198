//! The application of the workloads. It writes to its ledger for as long as it runs.

use crate::observe::ledger;
use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};
use tokio::signal::unix::{SignalKind, signal};

#[derive(clap::Args)]
pub struct Application {
    ledger: PathBuf,
    /// Exit unless this file can be locked.
    #[arg(long)]
    lock: Option<PathBuf>,
    /// Answer HTTP requests on this port.
    #[arg(long)]
    port: Option<u16>,
    /// Seconds from the start to the first HTTP response, and from SIGTERM to the exit.
    #[arg(long, default_value_t = 0)]
    delay: u64,
    /// Exit after this many seconds.
    #[arg(long, default_value_t = u64::MAX)]
    lifetime: u64,
}

impl Application {
    pub fn run(&self) -> io::Result<()> {
        let lock = self.lock.as_ref().map(File::create).transpose()?;
        if let Some(file) = &lock {
            file.try_lock().map_err(|error| io::Error::other(format!("cannot lock the file: {error}")))?;
        }
        let delay = Duration::from_secs(self.delay);
        if let Some(port) = self.port {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
            thread::spawn(move || serve_http(&listener, delay));
        }
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
        let mut sigterm = runtime.block_on(async { signal(SignalKind::terminate()) })?;
        let shutdown = thread::spawn(move || {
            runtime.block_on(sigterm.recv());
            thread::sleep(delay);
        });
        let started_at = Instant::now();
        ledger::write_until(&self.ledger, || shutdown.is_finished() || started_at.elapsed().as_secs() >= self.lifetime)
    }
}

fn serve_http(listener: &TcpListener, delay: Duration) {
    thread::sleep(delay);
    for mut client in listener.incoming().flatten() {
        // A probe may have given up while this process was frozen.
        let _ = client.read(&mut [0; 1024]).and_then(|_| client.write_all(b"HTTP/1.1 204 No Content\r\n\r\n"));
    }
}
