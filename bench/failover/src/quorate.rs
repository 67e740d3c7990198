//! Quorate as a subject: three nodes, or two with a witness, and a group with an IP Address and an application that
//! depends on it.

use crate::application::{Application, CHECK_INTERVAL_S, health_url};
use crate::subject::{Failure, Subject};
use lab::quorate::{Address, Cluster, FAST, GROUP};
use lab::{Lab, NODES, Process};
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::Duration;

pub struct Quorate {
    pub binary: PathBuf,
    pub fast: bool,
    pub address: Address,
    pub application: Application,
    /// Use two nodes, with a bucket on the client's machine as the witness.
    pub witness: bool,
    pub cluster: Option<Cluster>,
    pub bucket: Option<Child>,
}

impl Drop for Quorate {
    fn drop(&mut self) {
        if let Some(bucket) = &mut self.bucket {
            drop(bucket.kill());
            drop(bucket.wait());
        }
    }
}

/// Endpoint of the bucket. It is on the client network, so an isolated node cannot reach it.
const S3: &str = "http://10.77.0.250:5000";

impl Quorate {
    fn set_witness(&mut self, lab: &Lab) -> Result<(), Failure> {
        let mut server = lab.client("moto_server");
        server.args(["--host", "10.77.0.250", "--port", "5000"]).stdout(Stdio::null()).stderr(Stdio::null());
        self.bucket = Some(server.spawn()?);
        let mut make = lab.client("curl");
        make.args(["--silent", "--fail", "--retry", "20", "--retry-connrefused", "-X", "PUT"]);
        if !make.arg(format!("{S3}/witness")).stdout(Stdio::null()).status()?.success() {
            return Err("moto_server makes no bucket".into());
        }
        let mut set = lab.node("n1").command("env");
        set.args(["-u", "QUORATE_CLUSTER", "AWS_ACCESS_KEY_ID=bench", "AWS_SECRET_ACCESS_KEY=bench"])
            .arg(self.binary.canonicalize()?);
        let done = set.args(["quorum", "set", "--cloud", "s3://witness", "--endpoint", S3]).output()?;
        if done.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&done.stderr).into_owned().into()) }
    }

    fn create_proxy_role(&self, lab: &Lab, cluster: &Cluster) -> Result<(), Failure> {
        let (url, interval) = (health_url(), format!("{CHECK_INTERVAL_S}s"));
        let mut create = vec!["role", "create", "address", GROUP, "--address", "10.77.0.100/24"];
        create.extend(["--check", &url, "--interval", &interval, "--rise", "1", "--fall", "1"]);
        let mut command = String::new();
        for node in lab.nodes() {
            command = self.application.install(lab, node.name())?.join(" ");
        }
        // The benchmark kills nodes and proxies more often than the default limits allow.
        cluster.json(lab, "n1", &["cluster", "set", "QuarantineThreshold=0"])?;
        if self.address == Address::Resource {
            create.extend(["--command", &command, "RestartThreshold=1000"]);
        }
        cluster.json(lab, "n1", &create)?;
        Ok(())
    }

    fn cluster(&self) -> &Cluster {
        self.cluster.as_ref().expect("it was started")
    }
}

impl Subject for Quorate {
    fn start(&mut self, lab: &Lab) -> Result<(), Failure> {
        let cluster = Cluster::bootstrap(lab, &self.binary)?;
        if self.fast {
            cluster.set_profile(lab, FAST)?;
        }
        if self.witness {
            self.set_witness(lab)?;
        }
        if self.address == Address::ResourceOnly {
            self.application().start_everywhere(lab)?;
        }
        match self.application {
            Application::Echo => cluster.create_role(lab, self.address)?,
            Application::Haproxy => self.create_proxy_role(lab, &cluster)?,
        }
        self.cluster = Some(cluster);
        Ok(())
    }

    fn application(&self) -> Application {
        self.application
    }

    fn start_application(&self, lab: &Lab, node: &str) -> Result<(), Failure> {
        if self.address == Address::ResourceOnly { self.application.start(lab, node) } else { Ok(()) }
    }

    fn is_daemon(&self, process: &Process) -> bool {
        self.cluster().is_daemon(process)
    }

    fn is_service(&self, process: &Process) -> bool {
        self.cluster().is_service(process)
    }

    fn leader(&self, lab: &Lab) -> Option<String> {
        self.cluster().leader(lab)
    }

    fn arrange(&mut self, lab: &Lab, owner: &str, owner_leads: bool) -> Result<(), Failure> {
        let leader = self.leader(lab).ok_or("no node leads")?;
        if (leader == owner) != owner_leads {
            let other = NODES.into_iter().find(|node| *node != owner).unwrap_or("n1");
            self.cluster().transfer_leader(lab, if owner_leads { owner } else { other })?;
        }
        Ok(())
    }

    fn leaves_no_address(&self) -> bool {
        self.address != Address::Application
    }

    fn is_settled(&self, lab: &Lab) -> bool {
        let passes = |result: &serde_json::Value| result["state"] == "Passing";
        let all_pass = |check: serde_json::Value| check["results"].as_array().is_some_and(|all| all.iter().all(passes));
        let check = || self.cluster().json_any(lab, &["node-check", "show", &format!("{GROUP}-check")]);
        self.cluster().is_settled(lab) && (self.application == Application::Echo || check().is_ok_and(all_pass))
    }

    fn move_away(&mut self, lab: &Lab, owner: &str) -> Result<(), Failure> {
        let to = NODES.into_iter().find(|node| *node != owner).unwrap_or("n1");
        self.cluster().json(lab, to, &["group", "move", GROUP, to])?;
        Ok(())
    }

    fn start_node(&mut self, lab: &Lab, node: &str) -> Result<(), Failure> {
        self.start_application(lab, node)?;
        self.cluster().start(lab, node);
        Ok(())
    }

    fn window(&self) -> Duration {
        Duration::from_millis(if self.fast { 2_000 } else { 4_000 })
    }

    fn heal_window(&self) -> Duration {
        Duration::from_secs(3)
    }

    fn removals(&self, lab: &Lab) -> Option<usize> {
        let events = self.cluster().json(lab, "n1", &["events", "--limit", "2000"]).ok()?;
        let is_removal = |event: &&serde_json::Value| {
            event["subject_kind"] == "node" && event["rule"].as_str().is_some_and(|rule| rule.starts_with("leases"))
        };
        Some(events.as_array()?.iter().filter(is_removal).count())
    }

    fn phases(&self, lab: &Lab, struck: &str) -> serde_json::Value {
        let other = NODES.into_iter().find(|node| *node != struck).unwrap_or("n1");
        self.cluster().phases(lab, other)
    }
}
