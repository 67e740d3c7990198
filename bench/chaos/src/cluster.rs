//! The cluster under test: its machines, their daemons, and the ways to talk to them.

use crate::judge::status::Status;
use crate::options::Options;
use crate::witness::Witness;
use crate::workload::Workload;
use client::{Client, Endpoint, Refusal};
use lab::quorate::{Cluster, STATE_DIR};
use lab::sql_clients::SqlClients;
use lab::{Lab, Node, Skip, SyncLatency, wait};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;
use tokio::runtime::Runtime;

/// Timeout for one request to a node. A change on slow disks waits for several syncs.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Ends a command that hangs. Creating the database takes more than a minute on a busy machine.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(180);
/// The time that the cluster gets for anything that is demanded of it.
pub const DEADLINE: Duration = Duration::from_secs(60);

pub struct TestCluster {
    runtime: Runtime,
    binary: PathBuf,
    pub lease: Duration,
    pub workloads: Vec<Workload>,
    pub sql_clients: Option<SqlClients>,
    pub witness: Option<Witness>,
    pub sync_latency: SyncLatency,
    pub daemons: Cluster,
    pub lab: Lab,
}

impl TestCluster {
    /// Starts the services of a new cluster, without waiting for them.
    pub fn bootstrap(options: &Options) -> Result<TestCluster, Skip> {
        let lab = Lab::with_nodes(options.nodes.into())?;
        lab.nodes().iter().try_for_each(|node| node.add_disk(STATE_DIR))?;
        let sync_latency = SyncLatency::build(&lab, STATE_DIR)?;
        Ok(TestCluster {
            daemons: Cluster::launch(&lab, &options.quorate, &[sync_latency.variable()])?,
            runtime: tokio::runtime::Builder::new_current_thread().enable_all().build()?,
            binary: options.quorate.canonicalize()?,
            lease: options.lease(),
            workloads: options.workloads(),
            sql_clients: None,
            witness: Witness::start(options.witness(), &lab)?,
            sync_latency,
            lab,
        })
    }

    pub fn nodes(&self) -> Vec<&'static str> {
        self.lab.nodes().iter().map(Node::name).collect()
    }

    /// Returns the path of a file that all nodes share.
    pub fn file(&self, name: &str) -> String {
        self.lab.dir().join(name).display().to_string()
    }

    pub fn socket(&self, node: &str) -> PathBuf {
        self.daemons.socket(self.lab.node(node))
    }

    /// Connects to a node's service and runs `call` with the client.
    pub fn request<T>(&self, node: &str, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Result<T, Refusal> {
        self.runtime.block_on(async {
            let client = Client::connect(&Endpoint::unix(self.socket(node))).await?;
            call(client.with_request_timeout(REQUEST_TIMEOUT)).await
        })
    }

    /// Returns a `quorate` command for a node's service. It runs outside of the node, where no fault stops it.
    pub fn command(&self, node: &str, arguments: &[&str]) -> Command {
        let mut command = Command::new("timeout");
        command.arg(COMMAND_TIMEOUT.as_secs().to_string()).arg(&self.binary);
        command.arg("--cluster").arg(self.socket(node)).args(["-o", "json"]).args(arguments);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    /// Runs `quorate` for a node's service, and returns its output.
    pub fn run_on(&self, node: &str, arguments: &[&str]) -> Result<String, Skip> {
        let output = self.command(node, arguments).output()?;
        if !output.status.success() {
            let error = String::from_utf8_lossy(&output.stderr);
            return Err(Skip(format!("quorate {}: {}: {}", arguments.join(" "), output.status, error.trim())));
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Runs a command that a damaged cluster may refuse, and prints the refusal.
    pub fn attempt(&self, node: &str, arguments: &[&str]) {
        if let Err(error) = self.run_on(node, &[&["--timeout", "5s"], arguments].concat()) {
            println!("    {error}");
        }
    }

    pub fn status(&self, node: &str) -> Result<Status, Skip> {
        serde_json::from_str(&self.run_on(node, &["status"])?).map_err(|error| Skip(format!("quorate status: {error}")))
    }

    /// Runs `quorate` on any member.
    pub fn run(&self, arguments: &[&str]) -> Result<(), Skip> {
        self.run_on(self.member(), arguments).map(drop)
    }

    /// Returns a member, or else the first node, whose refusal will say what is wrong.
    pub fn member(&self) -> &'static str {
        let is_member =
            |node: &&str| self.request(node, async |client| client.status().await).is_ok_and(|status| status.member);
        self.nodes().into_iter().find(is_member).unwrap_or("n1")
    }

    /// Repeats an idempotent action until it succeeds. Call it only while no fault is in effect.
    pub fn retry<T>(&self, mut action: impl FnMut() -> Result<T, Skip>) -> Result<T, Skip> {
        let succeeded = wait::within(DEADLINE, || {
            self.start_services(&self.nodes());
            action().ok()
        });
        succeeded.map_or_else(action, Ok)
    }

    pub fn is_witness_vote_free(&self) -> bool {
        let findings = self.request(self.member(), async |client| client.validate_recently().await);
        findings.is_ok_and(|findings| {
            !findings.iter().any(|it| ["witness vote", "validation"].contains(&it.check.as_str()))
        })
    }

    pub fn set_witness(&self) -> Result<(), Skip> {
        let Some(witness) = &self.witness else { return Ok(()) };
        self.retry(|| {
            let set = self.request(self.member(), async |client| witness.set(client, DEADLINE / 2).await);
            set.map_err(|refusal| Skip(format!("the cluster gets no witness: {}", refusal.message)))
        })
    }

    /// Starts each of these nodes' services that is not running, as a service manager would.
    pub fn start_services(&self, nodes: &[&str]) {
        for node in nodes {
            if !self.lab.node(node).processes().iter().any(|process| self.daemons.is_supervisor(process)) {
                self.daemons.start(&self.lab, node);
            }
        }
    }

    /// Starts the daemon that the script controls.
    pub fn start_engine(&self, node: &str) -> Result<(), Skip> {
        let ledger = self.file(&Workload::Script.group());
        self.lab.node(node).spawn("engine", &[&std::env::current_exe()?.to_string_lossy(), "engine", &ledger]);
        Ok(())
    }

    /// Boots a machine, and starts everything on it but the service.
    pub fn power_on(&self, node: &str) -> Result<(), Skip> {
        self.lab.power_on(node);
        self.start_engine(node)?;
        self.sql_clients.iter().try_for_each(|clients| clients.start_on(&self.lab, node))
    }
}
