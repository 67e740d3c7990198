//! The cluster that is struck: its groups, and whether it is whole.

use crate::witness::{Witness, WitnessKind};
use client::{Client, Endpoint, Refusal};
use lab::quorate::Cluster;
use lab::{Lab, Node, Skip, wait};
use std::future::Future;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;

pub const GROUPS: [&str; 3] = ["Ledger1", "Ledger2", "Ledger3"];
/// Where the services keep what must not be lost: a disk of its own for each.
const STATE: &str = "/var/lib/quorate";
const START_DEADLINE: Duration = Duration::from_secs(60);
/// A node that does not answer is not waited for longer than this.
const PATIENCE: Duration = Duration::from_secs(2);
pub const VOTE_DEADLINE: Duration = Duration::from_secs(30);
const LOOK_AGAIN: Duration = Duration::from_millis(200);
/// A group that is online writes more often.
const SILENCE_MAX: Duration = Duration::from_millis(1_000);

/// The lab with a cluster in it.
pub struct Struck {
    runtime: Runtime,
    pub witness: Witness,
    pub cluster: Cluster,
    pub lab: Lab,
}

/// What one node says.
pub struct Seen {
    pub leader: Option<String>,
    pub owner: Option<String>,
    /// What is missing to a whole cluster.
    missing: Vec<String>,
}

impl Struck {
    pub fn start(binary: &Path, nodes: usize, witness: WitnessKind) -> Result<Struck, Skip> {
        let lab = Lab::with_nodes(nodes)?;
        lab.nodes().iter().try_for_each(|node| node.add_disk(STATE))?;
        let witness = Witness::start(witness, &lab)?;
        let cluster = Cluster::found(&lab, binary)?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let struck = Struck { runtime: runtime.map_err(|error| Skip(error.to_string()))?, witness, cluster, lab };
        struck.set_witness(&struck.lab.nodes()[0])?;
        struck.make_groups()?;
        Ok(struck)
    }

    pub fn set_witness(&self, asked: &Node) -> Result<(), Skip> {
        let mut refusal = String::new();
        let given = wait::within(VOTE_DEADLINE, || {
            let set = self.ask(asked, |client| self.witness.set(client, VOTE_DEADLINE));
            set.map_err(|refused| refusal = refused.message).ok()
        });
        given.ok_or_else(|| Skip(format!("the cluster gets no witness: {refusal}")))
    }

    fn make_groups(&self) -> Result<(), Skip> {
        let ask = |node: &str, arguments: &[&str]| self.cluster.json(&self.lab, node, arguments).map(drop);
        // Here nodes and applications are killed again and again on purpose.
        ask("n1", &["cluster", "set", "QuarantineThreshold=0"])?;
        ask("n1", &["db", "set", crate::clients::KEY])?;
        let program = std::env::current_exe().map_err(|error| Skip(error.to_string()))?;
        for (group, node) in GROUPS.iter().zip(self.lab.nodes().iter().cycle()) {
            // A group begins its life on the node that is asked for it.
            ask(node.name(), &["group", "create", group])?;
            ask("n1", &["group", "set", group, "FailoverThreshold=1000000"])?;
            ask("n1", &["resource", "create", group, "--group", group, "--type", "Generic Application"])?;
            let line = format!("CommandLine={} write {}", program.display(), self.ledger(group).display());
            ask("n1", &["resource", "set", group, "--private", &line, "CurrentDirectory=/"])?;
            ask("n1", &["resource", "set", group, "RestartThreshold=1000000"])?;
            ask("n1", &["group", "online", group])?;
        }
        self.wait_until_whole(START_DEADLINE).map(drop).map_err(Skip)
    }

    /// The file that a group's application writes.
    pub fn ledger(&self, group: &str) -> PathBuf {
        self.lab.folder().join(group)
    }

    pub fn sockets(&self) -> Vec<PathBuf> {
        self.lab.nodes().iter().map(|node| self.cluster.socket(node)).collect()
    }

    /// Has something asked at the service of a node.
    pub fn ask<T, F>(&self, node: &Node, ask: impl FnOnce(Client) -> F) -> Result<T, Refusal>
    where
        F: Future<Output = Result<T, Refusal>>,
    {
        self.runtime.block_on(async {
            let client = Client::connect(&Endpoint::unix(self.cluster.socket(node))).await?;
            ask(client.with_request_timeout(PATIENCE)).await
        })
    }

    pub fn seen_by(&self, node: &Node) -> Result<Seen, Refusal> {
        let (nodes, groups) =
            self.ask(node, |client| async move { Ok((client.nodes().await?, client.groups().await?)) })?;
        let ours = || groups.iter().filter(|group| GROUPS.contains(&group.name.as_str()));
        let down =
            nodes.iter().filter(|node| node.state != "Up").map(|node| format!("{} is {}", node.name, node.state));
        let offline = ours().filter(|group| group.state != "Online");
        Ok(Seen {
            leader: nodes.iter().find(|node| node.is_leader).map(|node| node.name.clone()),
            owner: ours().find(|group| group.name == GROUPS[0]).map(|group| group.owner.clone()),
            missing: down.chain(offline.map(|group| format!("{} is {}", group.name, group.state))).collect(),
        })
    }

    /// Waits until every node says that all nodes are up and all groups online, and all applications write. Answers how long that took.
    pub fn wait_until_whole(&self, deadline: Duration) -> Result<Duration, String> {
        let begun = Instant::now();
        let mut missing = Vec::new();
        let whole = wait::within(deadline, || {
            missing = self.missing();
            if !missing.is_empty() {
                // One that ended by itself is started again, too.
                self.start_services();
                std::thread::sleep(LOOK_AGAIN);
            }
            missing.is_empty().then(|| begun.elapsed())
        });
        whole.ok_or_else(|| format!("not whole within {} s: {}", deadline.as_secs(), missing.join("; ")))
    }

    fn missing(&self) -> Vec<String> {
        for node in self.lab.nodes() {
            let missing = match self.seen_by(node) {
                Ok(seen) => seen.missing,
                Err(refusal) => vec![refusal.message],
            };
            if !missing.is_empty() {
                return missing.into_iter().map(|what| format!("{} says: {what}", node.name())).collect();
            }
        }
        let is_silent = |group: &&&str| {
            let written = std::fs::metadata(self.ledger(group)).and_then(|file| file.modified());
            written.is_ok_and(|at| at.elapsed().is_ok_and(|silent| silent > SILENCE_MAX))
        };
        GROUPS.iter().filter(is_silent).map(|group| format!("the application of {group} does not write")).collect()
    }
}
