//! Patroni with its shortest timing and quorum commit. Its etcd is on the client's machine, and never fails.

use super::{Database, address_of};
use crate::subject::Failure;
use lab::replicated_database::DEADLINE;
use lab::sql_clients::sql;
use lab::{Lab, NODES, wait};
use serde_json::json;
use std::process::{Child, Stdio};

const ETCD: &str = "10.77.0.250:2379";
const FILE: &str = "/etc/patroni.yml";

pub struct Patroni {
    etcd: Child,
    lab: Lab,
}

impl Patroni {
    pub fn start() -> Result<Patroni, Failure> {
        let (lab, url) = (Lab::new()?, format!("http://{ETCD}"));
        let mut etcd = lab.client("etcd");
        etcd.arg("--data-dir").arg(lab.dir().join("etcd")).args([
            "--listen-client-urls",
            &url,
            "--advertise-client-urls",
            &url,
        ]);
        let patroni = Patroni { etcd: etcd.env("NO_PROXY", "*").stderr(Stdio::null()).spawn()?, lab };
        NODES.iter().try_for_each(|node| patroni.start_member(node))?;
        Ok(patroni)
    }

    fn start_member(&self, node: &str) -> Result<(), Failure> {
        let newest = std::fs::read_dir("/usr/lib/postgresql")?.flatten().map(|entry| entry.path()).max();
        let [api, server] = [8008, 5432].map(|port| format!("{}:{port}", address_of(&self.lab, node)));
        let shared = json!({"ttl": 20, "loop_wait": 1, "retry_timeout": 3, "synchronous_mode": "quorum", "postgresql": {"use_pg_rewind": true}});
        let configuration = json!({
            "scope": "bench", "name": node, "etcd3": {"host": ETCD}, "watchdog": {"mode": "off"},
            "restapi": {"listen": api, "connect_address": api},
            "bootstrap": {"initdb": ["data-checksums"], "dcs": shared},
            "postgresql": {
                "listen": server, "connect_address": server, "data_dir": "/var/lib/postgresql/patroni",
                "bin_dir": newest.ok_or("PostgreSQL is not installed")?.join("bin"),
                "parameters": {"unix_socket_directories": ""}, "basebackup": {"checkpoint": "fast"},
                "pg_hba": ["host all,replication all all trust"],
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
            },
        });
        self.lab.node(node).write(FILE, &configuration.to_string())?;
        self.lab
            .node(node)
            .spawn("patroni", &["runuser", "-u", "postgres", "--", "env", "-C", "/", "python3", "-m", "patroni", FILE]);
        Ok(())
    }
}

impl Database for Patroni {
    fn lab(&self) -> &Lab {
        &self.lab
    }

    fn settle(&self) -> Result<String, Failure> {
        let query = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'";
        let leads = |node: &&str| sql(&self.lab, &address_of(&self.lab, node), query).is_ok_and(|count| count == "2");
        let log = || std::fs::read_to_string(self.lab.node("n1").log("patroni")).unwrap_or_default();
        Ok(wait::within(DEADLINE, || NODES.into_iter().find(leads)).ok_or_else(log)?.into())
    }

    fn hosts(&self, primary: &str) -> Vec<String> {
        [primary]
            .into_iter()
            .chain(NODES.into_iter().filter(|node| *node != primary))
            .map(|node| address_of(&self.lab, node))
            .collect()
    }

    fn switch_over(&self, from: &str, to: &str) -> Result<(), Failure> {
        let (url, body) = (
            format!("http://{}:8008/switchover", address_of(&self.lab, from)),
            json!({"leader": from, "candidate": to}),
        );
        Ok(self
            .lab
            .node(from)
            .run("curl", &["-sS", "--fail", "--noproxy", "*", "--data", &body.to_string(), &url])
            .map(drop)?)
    }

    fn restart(&self, node: &str) -> Result<(), Failure> {
        self.lab.power_on(node);
        self.start_member(node)
    }
}

impl Drop for Patroni {
    fn drop(&mut self) {
        let _ = self.etcd.kill();
        let _ = self.etcd.wait();
    }
}
