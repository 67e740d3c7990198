//! Gives the command of one round, and takes it back after the repair.

use crate::cluster::{DEADLINE, TestCluster};
use crate::command::{Command, STOPPED_BY_HAND};
use crate::finding::{Finding, Kind};
use crate::judge;
use crate::observe::snapshot::Snapshot;
use crate::workload::Workload;
use client::{Value, Win32Code};
use lab::{Skip, wait};
use std::process::Child;

/// The key of a value that changes after each backup, and that a restore has to bring back.
const MARKER_KEY: &str = "ChaosRestore";
const EXIT_USAGE: i32 = 2;

pub struct Administrator<'a> {
    cluster: &'a TestCluster,
    command: Command,
    node: &'static str,
    running: Vec<Child>,
}

impl<'a> Administrator<'a> {
    /// Does the part of the command that needs a healthy cluster.
    pub fn prepare(cluster: &'a TestCluster, command: Command, node: &'static str) -> Result<Administrator<'a>, Skip> {
        let administrator = Administrator { cluster, command, node, running: Vec::new() };
        if command.is_maintenance() {
            administrator.set_maintenance("on")?;
        }
        if command == Command::Restore {
            cluster.run(&["db", "set", MARKER_KEY])?;
            administrator.set_marker(true)?;
            cluster.run(&["cluster", "backup", &cluster.file("backup.new")])?;
            std::fs::rename(cluster.file("backup.new"), cluster.file("backup"))?;
            administrator.set_marker(false)?;
        }
        Ok(administrator)
    }

    /// Starts the command without waiting for it, so that it overlaps the faults.
    pub fn begin(&mut self) -> Result<(), Skip> {
        let Administrator { cluster, node, .. } = *self;
        match self.command {
            Command::Moves => {
                let mut applications = cluster.workloads.iter().filter(|workload| workload.is_singleton());
                applications.try_for_each(|workload| self.spawn(&["group", "move", &workload.group(), node]))
            }
            Command::Switchover => self.spawn(&["group", "move", &Workload::Postgres.group()]),
            Command::Drain => self.spawn(&["node", "drain", node]),
            Command::Maintenance | Command::GroupMaintenance => {
                let ledgers =
                    STOPPED_BY_HAND.map(|workload| ["application".to_owned(), cluster.file(&workload.group())]);
                for node in cluster.lab.nodes() {
                    node.kill_at_once(|process| {
                        ledgers.iter().any(|arguments| process.arguments.get(1..) == Some(arguments))
                    });
                }
                Ok(())
            }
            Command::Update => self.spawn(&["cluster", "update", "--nodes", node, "--command", "sleep 1"]),
            Command::Restore => self.spawn(&["cluster", "restore", &cluster.file("backup")]),
            Command::HandOver => self.spawn(&["node", "hand-over"]),
            Command::LeaderTransfer => self.spawn(&["cluster", "transfer-leader", node]),
            Command::TaskRun => self.spawn(&["task", "run", &Workload::Task.group()]),
        }
    }

    fn spawn(&mut self, arguments: &[&str]) -> Result<(), Skip> {
        self.running.push(self.cluster.command(self.node, arguments).args(["--timeout", "30s"]).spawn()?);
        Ok(())
    }

    /// Waits for the command, and returns whether it has succeeded. It may fail during a fault, but not for its syntax.
    pub fn wait(&mut self) -> Result<bool, Skip> {
        let mut first_error = None;
        for child in self.running.drain(..) {
            let output = child.wait_with_output()?;
            let error = String::from_utf8_lossy(&output.stderr).trim().to_owned();
            match output.status.code() {
                Some(0) => {}
                Some(EXIT_USAGE) => return Err(Skip(error)),
                _ => first_error = first_error.or(Some(error)),
            }
        }
        if let Some(error) = &first_error {
            println!("    the command did not succeed: {error}");
        }
        Ok(first_error.is_none())
    }

    /// Ends what the command holds: maintenance mode, an update, or the pause of a node.
    pub fn undo(&self) -> Result<(), Skip> {
        let cluster = self.cluster;
        if self.command.is_maintenance() {
            cluster.retry(|| self.set_maintenance("off"))?;
        }
        if self.command == Command::Update {
            cluster.retry(|| cluster.run(&["cluster", "update", "--cancel"]))?;
        }
        if self.command.drains() {
            cluster.retry(|| match cluster.run(&["node", "resume", self.node]) {
                Err(Skip(error)) if error.contains(Win32Code::ERROR_CLUSTER_NODE_NOT_PAUSED.name()) => Ok(()),
                result => result,
            })?;
        }
        Ok(())
    }

    fn set_maintenance(&self, mode: &str) -> Result<(), Skip> {
        if self.command == Command::Maintenance {
            return self.cluster.run(&["cluster", "maintenance", mode]);
        }
        let mut workloads = self.cluster.workloads.iter().filter(|workload| STOPPED_BY_HAND.contains(workload));
        workloads.try_for_each(|workload| self.cluster.run(&["group", "maintenance", &workload.group(), mode]))
    }

    /// Repeats a restore or a task in the recovered cluster, where nothing excuses a failure.
    pub fn verify(&self, has_succeeded: bool) -> Result<Option<Finding>, Skip> {
        let cluster = self.cluster;
        match self.command {
            Command::Restore if has_succeeded && !self.marker()? => Ok(judge::data::restore(Ok(()), false)),
            Command::Restore => {
                self.set_marker(false)?;
                let result = cluster.run(&["cluster", "restore", &cluster.file("backup")]);
                Ok(judge::data::restore(result, self.marker()?))
            }
            Command::TaskRun => {
                let task = Workload::Task.group();
                let ledger_size = || std::fs::metadata(cluster.file(&task)).map(|file| file.len()).ok();
                let before = ledger_size();
                // The request is refused while a scheduled run is in progress.
                let succeeded = wait::within(DEADLINE, || cluster.run(&["task", "run", &task]).ok());
                let has_run = succeeded.is_some() && ledger_size() > before;
                Ok((!has_run).then(|| Finding::new(Kind::NoRecovery, "the task does not run on request")))
            }
            _ => Ok(None),
        }
    }

    fn set_marker(&self, is_as_saved: bool) -> Result<(), Skip> {
        let value = Value::Dword(is_as_saved.into());
        let set = self
            .cluster
            .request(self.cluster.member(), async |client| client.set_value(MARKER_KEY, "AsSaved", value).await);
        set.map_err(|refusal| Skip(refusal.message))
    }

    fn marker(&self) -> Result<bool, Skip> {
        let value =
            self.cluster.request(self.cluster.member(), async |client| client.value(MARKER_KEY, "AsSaved").await);
        Ok(value.map_err(|refusal| Skip(refusal.message))? == Value::Dword(1))
    }
}

/// Does what an administrator would try on a cluster that has let its clients down.
pub fn force_recovery(cluster: &TestCluster, snapshot: &Snapshot) {
    let member = cluster.member();
    for node in cluster.nodes() {
        cluster.attempt(member, &["node", "clear-quarantine", node]);
    }
    let groups = snapshot.newest_view().into_iter().flat_map(|view| &view.groups);
    for group in groups.filter(|group| !group.core && group.state == "Failed") {
        cluster.attempt(member, &["--no-wait", "group", "online", &group.name]);
    }
}
