//! The cluster under test: sets up its groups and witness, and checks whether it is healthy.

use crate::witness::{Witness, WitnessKind};
use client::{Client, Endpoint, Refusal};
use lab::quorate::Cluster;
use lab::{Lab, Node, Skip, wait};
use std::future::Future;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;

pub const GROUPS: [&str; 3] = ["Ledger1", "Ledger2", "Ledger3"];
/// The services' state directory, which is on a private disk on each node.
const STATE_DIR: &str = "/var/lib/quorate";
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// Timeout for one request to a node.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
pub const VOTE_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Maximum age of a ledger's last line. An online group writes more often than this.
const SILENCE_MAX: Duration = Duration::from_millis(1_000);

/// The lab and the cluster that runs in it.
pub struct TestCluster {
    runtime: Runtime,
    pub witness: Witness,
    pub cluster: Cluster,
    pub lab: Lab,
}

/// The cluster as one node reports it.
pub struct NodeReport {
    pub leader: Option<String>,
    pub owner: Option<String>,
    /// The nodes that are not up and the groups that are not online.
    problems: Vec<String>,
}

impl TestCluster {
    pub fn start(binary: &Path, nodes: usize, witness: WitnessKind) -> Result<TestCluster, Skip> {
        let lab = Lab::with_nodes(nodes)?;
        lab.nodes().iter().try_for_each(|node| node.add_disk(STATE_DIR))?;
        let witness = Witness::start(witness, &lab)?;
        let cluster = Cluster::bootstrap(&lab, binary)?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let target = TestCluster { runtime: runtime.map_err(|error| Skip(error.to_string()))?, witness, cluster, lab };
        target.set_witness(&target.lab.nodes()[0])?;
        target.make_groups()?;
        Ok(target)
    }

    pub fn set_witness(&self, via: &Node) -> Result<(), Skip> {
        let mut refusal = String::new();
        let result = wait::within(VOTE_TIMEOUT, || {
            let set = self.request(via, |client| self.witness.set(client, VOTE_TIMEOUT));
            set.map_err(|refused| refusal = refused.message).ok()
        });
        result.ok_or_else(|| Skip(format!("the cluster gets no witness: {refusal}")))
    }

    fn make_groups(&self) -> Result<(), Skip> {
        let run = |node: &str, arguments: &[&str]| self.cluster.json(&self.lab, node, arguments).map(drop);
        // This test kills nodes and applications repeatedly on purpose.
        run("n1", &["cluster", "set", "QuarantineThreshold=0"])?;
        run("n1", &["db", "set", crate::clients::KEY])?;
        let program = std::env::current_exe().map_err(|error| Skip(error.to_string()))?;
        for (group, node) in GROUPS.iter().zip(self.lab.nodes().iter().cycle()) {
            // A new group is owned by the node that received the request.
            run(node.name(), &["group", "create", group])?;
            run("n1", &["group", "set", group, "FailoverThreshold=1000000"])?;
            run("n1", &["resource", "create", group, "--group", group, "--type", "Generic Application"])?;
            let line = format!("CommandLine={} write {}", program.display(), self.ledger(group).display());
            run("n1", &["resource", "set", group, "--private", &line, "CurrentDirectory=/"])?;
            run("n1", &["resource", "set", group, "RestartThreshold=1000000"])?;
            run("n1", &["group", "online", group])?;
        }
        // A fault lasts up to 6 s, so this group's owner sometimes returns in time, and sometimes does not.
        run("n1", &["group", "set", GROUPS[0], "ResiliencyPeriod=3"])?;
        self.wait_until_healthy(START_TIMEOUT).map(drop).map_err(Skip)
    }

    /// Returns the path of the file that a group's application writes.
    pub fn ledger(&self, group: &str) -> PathBuf {
        self.lab.dir().join(group)
    }

    pub fn sockets(&self) -> Vec<PathBuf> {
        self.lab.nodes().iter().map(|node| self.cluster.socket(node)).collect()
    }

    /// Connects to a node's service and runs `call` with the client.
    pub fn request<T, F>(&self, node: &Node, call: impl FnOnce(Client) -> F) -> Result<T, Refusal>
    where
        F: Future<Output = Result<T, Refusal>>,
    {
        self.runtime.block_on(async {
            let client = Client::connect(&Endpoint::unix(self.cluster.socket(node))).await?;
            call(client.with_request_timeout(REQUEST_TIMEOUT)).await
        })
    }

    pub fn report_from(&self, node: &Node) -> Result<NodeReport, Refusal> {
        let (nodes, groups) =
            self.request(node, |client| async move { Ok((client.nodes().await?, client.groups().await?)) })?;
        let ours = || groups.iter().filter(|group| GROUPS.contains(&group.name.as_str()));
        let down =
            nodes.iter().filter(|node| node.state != "Up").map(|node| format!("{} is {}", node.name, node.state));
        let offline = ours().filter(|group| group.state != "Online");
        Ok(NodeReport {
            leader: nodes.iter().find(|node| node.is_leader).map(|node| node.name.clone()),
            owner: ours().find(|group| group.name == GROUPS[0]).map(|group| group.owner.clone()),
            problems: down.chain(offline.map(|group| format!("{} is {}", group.name, group.state))).collect(),
        })
    }

    /// Waits until every node reports all nodes up and all groups online, and all applications are writing. Returns the
    /// elapsed time.
    pub fn wait_until_healthy(&self, deadline: Duration) -> Result<Duration, String> {
        let started_at = Instant::now();
        let mut problems = Vec::new();
        let healthy = wait::within(deadline, || {
            problems = self.problems();
            if !problems.is_empty() {
                // Also restart services that have exited on their own.
                self.start_services();
                std::thread::sleep(POLL_INTERVAL);
            }
            problems.is_empty().then(|| started_at.elapsed())
        });
        healthy.ok_or_else(|| format!("not whole within {} s: {}", deadline.as_secs(), problems.join("; ")))
    }

    fn problems(&self) -> Vec<String> {
        for node in self.lab.nodes() {
            let problems = match self.report_from(node) {
                Ok(report) => report.problems,
                Err(refusal) => vec![refusal.message],
            };
            if !problems.is_empty() {
                return problems.into_iter().map(|problem| format!("{} says: {problem}", node.name())).collect();
            }
        }
        let is_silent = |group: &&&str| {
            let written = std::fs::metadata(self.ledger(group)).and_then(|file| file.modified());
            written.is_ok_and(|at| at.elapsed().is_ok_and(|silent| silent > SILENCE_MAX))
        };
        GROUPS.iter().filter(is_silent).map(|group| format!("the application of {group} does not write")).collect()
    }
}
