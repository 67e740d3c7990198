//! Runs a Quorate cluster on the loopback interface, without namespaces: one service process per node, which the test
//! starts and stops as a service manager would.

mod ports;
mod service;

pub use ports::{free_address, free_ports};
pub use service::Service;

use crate::process::{kill, processes_mentioning};
use crate::{Lease, settings, wait};
use rustix::process::Signal;
use serde_json::Value as Json;
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::Duration;

/// Timeout for anything that a test expects to happen.
pub const DEADLINE: Duration = Duration::from_secs(60);
/// Number of lines printed from each log when a test fails.
const LINES_SHOWN: usize = 60;

/// The services of a local test cluster. All their processes are gone once this is dropped or the test binary exits.
pub struct Services {
    pub dir: PathBuf,
    pub program: PathBuf,
    /// The binary that runs client commands. Set it apart from `program` in tests that replace the services' binary.
    pub client: PathBuf,
    /// TCP address on which the last node accepts clients; empty for unconfigured services.
    pub client_address: String,
    /// The services in order of node id, starting at 1 without gaps.
    pub nodes: Vec<Service>,
}

impl Services {
    /// Creates a cluster of nodes n1, n2, ... and waits until all are up.
    pub fn bootstrap(program: &Path, dir: &Path, count: u32) -> Services {
        let mut services = Services::empty(program, dir);
        let addresses: Vec<SocketAddr> = (0..count).map(|_| free_address()).collect();
        let cluster = settings::cluster_section("tested", &addresses);
        for (id, address) in (1..).zip(&addresses) {
            let files = services.create_files(id);
            let mut text = settings::node_section(id, &files.join("state"), &files.join("quorate.sock"), *address);
            if id == count {
                let address = free_address();
                text.push_str(&format!("client_listen = \"{address}\"\n"));
                services.client_address = address.to_string();
            }
            std::fs::write(files.join("node.toml"), text + &cluster).expect("the folder can be written");
            services.add_node(id);
        }
        services.wait_all_up();
        services
    }

    /// Sets the lease duration of a new cluster.
    #[must_use]
    pub fn with_lease(self, lease: Lease) -> Services {
        lease.set_with_output(|arguments| self.run(1, arguments));
        self.wait_all_up();
        self
    }

    /// Starts `count` services that do not belong to any cluster yet.
    pub fn unconfigured(program: &Path, dir: &Path, count: u32) -> Services {
        let mut services = Services::empty(program, dir);
        for id in 1..=count {
            let files = services.create_files(id);
            let mut service = Service::new(program, &files);
            let listen = free_address().to_string();
            let path = |name: &str| files.join(name).to_str().expect("text").to_owned();
            service.arguments = ["--listen", &listen, "--state-dir", &path("state"), "--socket", &path("quorate.sock")]
                .map(str::to_owned)
                .to_vec();
            service.start();
            services.nodes.push(service);
        }
        for id in 1..=count {
            wait::until("the service answers", DEADLINE, || UnixStream::connect(services.socket(id)).ok());
        }
        services
    }

    fn empty(program: &Path, dir: &Path) -> Services {
        let dir = dir.canonicalize().expect("the folder is there");
        Services {
            dir,
            program: program.to_owned(),
            client: program.to_owned(),
            client_address: String::new(),
            nodes: Vec::new(),
        }
    }

    /// Returns the directory of a node.
    pub fn files(&self, id: u32) -> PathBuf {
        self.dir.join(format!("node{id}"))
    }

    /// Like [`Services::files`], but creates the directory if it is missing.
    pub fn create_files(&self, id: u32) -> PathBuf {
        let files = self.files(id);
        std::fs::create_dir_all(files.join("state")).expect("the folder can be written");
        files
    }

    /// Adds a node whose `node.toml` already exists, and starts its service.
    pub fn add_node(&mut self, id: u32) {
        let service = Service::new(&self.program, &self.create_files(id));
        service.start();
        self.nodes.push(service);
    }

    /// Returns the service of the node with this id.
    pub fn node(&mut self, id: u32) -> &mut Service {
        &mut self.nodes[id as usize - 1]
    }

    /// Sends SIGKILL to a node's service and does not restart it.
    pub fn kill(&self, id: u32) {
        self.nodes[id as usize - 1].kill();
    }

    pub fn socket(&self, id: u32) -> PathBuf {
        self.files(id).join("quorate.sock")
    }

    /// Waits until the current incarnation of every enabled service is a member. (Right after a restart, the cluster
    /// state may still describe the previous incarnations.)
    pub fn wait_all_up(&self) {
        for (id, _) in (1..).zip(&self.nodes).filter(|(_, node)| node.is_enabled()) {
            wait::until("the node is up", DEADLINE, || self.is_member(id).then_some(()));
        }
    }

    /// Returns whether the current incarnation of the node's service is a member, whatever the cluster state says about
    /// earlier ones.
    pub fn is_member(&self, id: u32) -> bool {
        is_member(&self.client, &self.socket(id))
    }

    /// Runs a command against one node.
    pub fn run(&self, id: u32, arguments: &[&str]) -> Output {
        run(&self.client, &self.socket(id), arguments)
    }

    /// Runs a command against one node, asserts that it succeeds, and returns its stdout.
    pub fn text(&self, id: u32, arguments: &[&str]) -> String {
        let output = self.run(id, arguments);
        assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).expect("text")
    }

    /// Like [`Services::text`], parsing the output as JSON.
    pub fn json(&self, id: u32, arguments: &[&str]) -> Json {
        serde_json::from_str(&self.text(id, &[&["-o", "json"], arguments].concat())).expect("it is JSON")
    }

    /// Like [`Services::text`], parsing each line as JSON.
    pub fn json_lines(&self, id: u32, arguments: &[&str]) -> Vec<Json> {
        let text = self.text(id, &[&["-o", "json"], arguments].concat());
        text.lines().map(|line| serde_json::from_str(line).expect("a line is JSON")).collect()
    }

    /// Runs a command against one node, asserts that it is refused, and returns the error as JSON.
    pub fn refused(&self, id: u32, arguments: &[&str]) -> Json {
        let output = self.run(id, &[&["-o", "json"], arguments].concat());
        let [stdout, stderr] = [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
        assert_eq!(output.status.code(), Some(1), "{arguments:?}: {stdout}{stderr}");
        serde_json::from_str(&stderr).expect("it is JSON")
    }

    /// Like [`Services::json`], but returns `None` on failure.
    pub fn try_json(&self, id: u32, arguments: &[&str]) -> Option<Json> {
        let output = self.run(id, &[&["-o", "json", "--timeout", "5s"], arguments].concat());
        serde_json::from_slice(&output.stdout).ok()
    }

    pub fn log(&self, id: u32) -> String {
        std::fs::read_to_string(self.files(id).join("service.log")).unwrap_or_default()
    }

    /// Creates a group with one application that sleeps, and brings it online.
    pub fn bring_sleeper_online(&self, group: &str) {
        self.json(1, &["group", "create", group]);
        self.json(1, &["resource", "create", group, "--group", group, "--type", "Generic Application"]);
        self.json(1, &["resource", "set", group, "--private", "CommandLine=/bin/sleep 10000", "CurrentDirectory=/"]);
        assert_eq!(self.json(1, &["group", "online", group])["state"], "Online");
    }
}

impl Drop for Services {
    fn drop(&mut self) {
        self.nodes.iter().for_each(Service::kill);
        processes_mentioning(&self.dir).into_iter().for_each(|pid| kill(pid, Signal::KILL));
        if std::thread::panicking() {
            for id in 1..=self.nodes.len() as u32 {
                let log = self.log(id);
                let lines: Vec<&str> = log.lines().collect();
                eprintln!("log of node {id}:\n{}", lines[lines.len().saturating_sub(LINES_SHOWN)..].join("\n"));
            }
        }
    }
}

/// Returns a command for `program` that ignores the caller's Quorate environment variables and prints no colours.
pub fn command(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.env_remove("QUORATE_CLUSTER").env_remove("QUORATE_LOG").env("NO_COLOR", "1");
    command
}

fn run(program: &Path, socket: &Path, arguments: &[&str]) -> Output {
    let mut command = command(program);
    command.arg("--cluster").arg(socket).args(arguments).stdin(Stdio::null());
    command.output().expect("the program runs")
}

/// See [`Services::is_member`].
pub fn is_member(program: &Path, socket: &Path) -> bool {
    let output = run(program, socket, &["-o", "json", "node", "status"]);
    serde_json::from_slice::<Json>(&output.stdout).is_ok_and(|status| status["member"] == true)
}
