//! A cluster in a lab with a replicated resource, usually PostgreSQL.

use crate::quorate::Cluster;
use crate::{Lab, Skip, wait};
use serde_json::Value as Json;
use std::path::Path;
use std::time::Duration;

pub const ADDRESS: &str = "10.77.0.100";
pub const DATA: &str = "/var/lib/postgresql/DB";
pub const DEADLINE: Duration = Duration::from_secs(90);

pub struct ReplicatedDatabase {
    pub cluster: Cluster,
    pub lab: Lab,
    binary_directory: String,
}

impl ReplicatedDatabase {
    /// Starts a cluster without a database. Two nodes get a witness.
    pub fn bootstrap(binary: &Path, nodes: usize) -> Result<ReplicatedDatabase, Skip> {
        let lab = Lab::with_nodes(nodes)?;
        let cluster = Cluster::bootstrap(&lab, binary)?;
        let binary = binary.canonicalize().map_err(|error| Skip(error.to_string()))?;
        let database =
            ReplicatedDatabase { cluster, lab, binary_directory: binary.with_file_name("").display().to_string() };
        database.shell("n1", "quorate cluster set QuarantineThreshold=0")?;
        if nodes == 2 {
            let share = database.lab.dir().join("witness");
            database.shell("n1", &format!("mkdir {0}; quorate quorum set --file-share {0}", share.display()))?;
        }
        Ok(database)
    }

    /// Creates the role DB, which trusts all clients, and returns its primary.
    pub fn create(&self, options: &str) -> Result<String, Skip> {
        let (replicas, trust) = (self.lab.nodes().len(), "'ClientAuthentication=host all postgres all trust'");
        self.shell(
            "n1",
            &format!("quorate role create database DB --replicas {replicas} --address {ADDRESS} {trust} {options}"),
        )
        .map_err(|why| self.with_diagnosis(&why.0))?;
        self.wait_until_healthy()
    }

    /// Runs shell lines on a node, with `quorate` in the path.
    pub fn shell(&self, node: &str, lines: &str) -> Result<String, Skip> {
        self.lab
            .node(node)
            .run("sh", &["-ec", &format!("cd /; PATH={}:$PATH; unset QUORATE_CLUSTER; {lines}", self.binary_directory)])
    }

    /// Waits until the group DB is online and all other replicas are standbys. Returns the primary.
    pub fn wait_until_healthy(&self) -> Result<String, Skip> {
        let primary = || {
            self.lab.nodes().iter().all(|node| self.cluster.is_member(&self.lab, node.name())).then_some(())?;
            let group =
                self.cluster.json_any(&self.lab, &["group", "show", "DB"]).ok().filter(|it| it["state"] == "Online")?;
            let is_well = |it: &Json| it["role"] == if it["node"] == group["owner"] { "Primary" } else { "Standby" };
            let replicas = self.cluster.json_any(&self.lab, &["replica", "list"]).ok()?;
            group["owner"]
                .as_str()
                .filter(|_| replicas.as_array().is_some_and(|all| all.iter().all(is_well)))
                .map(String::from)
        };
        wait::within(DEADLINE, primary).ok_or_else(|| self.with_diagnosis("the database does not recover"))
    }

    pub fn with_diagnosis(&self, problem: &str) -> Skip {
        let commands = "exec 2>&1; set +e; quorate status; quorate events --limit 25; quorate resource log DB-replica --lines 50; true";
        let node = self.lab.nodes().iter().find(|node| node.is_on());
        Skip(format!("{problem}\n{}", node.and_then(|node| self.shell(node.name(), commands).ok()).unwrap_or_default()))
    }

    /// Powers a node on, and runs shell lines there before its service starts.
    pub fn boot(&self, node: &str, lines: &str) -> Result<(), Skip> {
        self.lab.power_on(node);
        self.shell(node, lines)?;
        self.cluster.start(&self.lab, node);
        Ok(())
    }
}
