//! The cluster's witness: a shared directory, or a fake S3 bucket with high latency and occasional failures.

use clap::ValueEnum;
use client::{Client, CloudPlace, CloudSecret, Refusal};
use lab::fake_s3::{self, FakeBucket};
use lab::{Lab, Skip};
use rustix::process::{Pid, Signal, kill_process};
use std::cell::RefCell;
use std::io;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;

/// Address of the fake S3 server, on the lab's client machine.
const BUCKET_ADDRESS: &str = "10.77.0.250:9000";

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub enum WitnessKind {
    /// No witness
    None,
    /// A directory that all nodes share
    Share,
    /// An S3 bucket that takes 50 to 400 ms per request and fails 2 % of them
    Bucket,
}

pub enum Witness {
    Share(PathBuf),
    Bucket(Box<RefCell<BucketServer>>),
}

pub struct BucketServer {
    command: Command,
    process: Child,
}

impl Witness {
    pub fn start(kind: WitnessKind, lab: &Lab) -> Result<Option<Witness>, Skip> {
        let started = match kind {
            WitnessKind::None => return Ok(None),
            WitnessKind::Share => {
                let share = lab.dir().join("witness");
                std::fs::create_dir(&share).map(|()| Witness::Share(share))
            }
            WitnessKind::Bucket => BucketServer::start(lab).map(|server| Witness::Bucket(Box::new(server.into()))),
        };
        started.map(Some).map_err(skip)
    }

    /// Configures the cluster to use this witness.
    pub async fn set(&self, client: Client, timeout: Duration) -> Result<(), Refusal> {
        if let Witness::Share(share) = self {
            return client.set_file_share_witness(&share.display().to_string(), timeout).await;
        }
        let location = CloudPlace {
            provider: "S3".into(),
            account: "id".into(),
            name: fake_s3::NAME.into(),
            endpoint: format!("http://{BUCKET_ADDRESS}"),
            region: "lab".into(),
        };
        client.set_cloud_witness(&location, CloudSecret::Key("key".into()), timeout).await
    }

    pub fn set_reachable(&self, is_reachable: bool) -> Result<(), Skip> {
        let result = match (self, is_reachable) {
            (Witness::Share(share), false) => std::fs::rename(share, hidden(share)),
            (Witness::Share(share), true) => std::fs::rename(hidden(share), share),
            (Witness::Bucket(server), false) => server.borrow().signal(Signal::STOP),
            (Witness::Bucket(server), true) => server.borrow().signal(Signal::CONT),
        };
        result.map_err(skip)
    }

    pub fn wipe(&self) -> Result<(), Skip> {
        let result = match self {
            Witness::Share(share) => std::fs::rename(share, hidden(share))
                .and_then(|()| std::fs::create_dir(share))
                .and_then(|()| std::fs::remove_dir_all(hidden(share))),
            Witness::Bucket(server) => server.borrow_mut().restart(),
        };
        result.map_err(skip)
    }
}

fn hidden(share: &Path) -> PathBuf {
    share.with_extension("lost")
}

fn skip(error: io::Error) -> Skip {
    Skip(format!("the witness: {error}"))
}

impl BucketServer {
    fn start(lab: &Lab) -> io::Result<BucketServer> {
        let mut command = lab.client(&std::env::current_exe()?.to_string_lossy());
        let process = command.arg("bucket").spawn()?;
        Ok(BucketServer { command, process })
    }

    fn signal(&self, signal: Signal) -> io::Result<()> {
        Ok(kill_process(Pid::from_child(&self.process), signal)?)
    }

    /// Restarts the server, which loses all objects because they are only in memory.
    fn restart(&mut self) -> io::Result<()> {
        self.stop()?;
        self.process = self.command.spawn()?;
        Ok(())
    }

    fn stop(&mut self) -> io::Result<()> {
        self.process.kill()?;
        self.process.wait().map(drop)
    }
}

impl Drop for BucketServer {
    fn drop(&mut self) {
        let _ = self.stop();
    }
}

/// Runs the fake S3 server until it or the test is killed.
pub fn serve_bucket() -> io::Result<()> {
    rustix::process::set_parent_process_death_signal(Some(Signal::KILL))?;
    let bucket = FakeBucket::default();
    bucket.behavior().latency_ms = Some(50..=400);
    bucket.behavior().failure_percent = 2;
    bucket.serve(&TcpListener::bind(BUCKET_ADDRESS)?);
    Ok(())
}
