//! Runs Quorate in the lab: a cluster of the lab's nodes, and a role with an IP address. Uses only what an
//! administrator has: the binary, a settings file per node, and `-o json`.

use crate::lab::Lab;
use crate::node::Node;
use crate::process::Process;
use crate::programs::Skip;
use crate::topology::heartbeat_address;
use crate::{settings, wait};
use serde_json::Value as Json;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

/// Names of the role's group, address resource and application resource.
pub const GROUP: &str = "Role";
pub const ADDRESS: &str = "Role Address";
pub const APPLICATION: &str = "Role Application";
/// The socket address at which clients reach the role.
pub const ROLE: &str = "10.77.0.100:7777";

const SETTINGS: &str = "/etc/quorate/node.toml";
pub const STATE_DIR: &str = "/var/lib/quorate";
const SOCKET: &str = "/run/quorate/quorate.sock";
const PEER_PORT: u16 = 3343;
/// Timeout for cluster operations, generous enough for two cores shared with other tests.
const DEADLINE: Duration = Duration::from_secs(60);

/// The mechanism that adds the role's address on its owner.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Address {
    /// An IP Address resource that the application depends on.
    Resource,
    /// An IP Address resource alone. The caller runs the application on every node, as with keepalived.
    ResourceOnly,
    /// The application adds it with `ip` and never removes it. For binaries without the IP Address type.
    Application,
}

/// Heartbeat settings: `SameSubnetDelay` (ms) and `SameSubnetThreshold`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Profile {
    pub delay_ms: u32,
    pub threshold: u32,
}

/// Heartbeat settings for a failover in well under a second.
pub const FAST: Profile = Profile { delay_ms: 50, threshold: 4 };

/// A cluster on the nodes of a lab. It stops when the lab is dropped.
pub struct Cluster {
    binary: PathBuf,
    /// Extra environment variables for the services, as `NAME=value`.
    environment: Vec<String>,
}

impl Cluster {
    /// Creates a cluster of all the lab's nodes and waits until they are members.
    pub fn bootstrap(lab: &Lab, binary: &Path) -> Result<Cluster, Skip> {
        Cluster::bootstrap_with(lab, binary, &[])
    }

    /// Like [`Cluster::bootstrap`], with extra environment variables (`NAME=value`) for the services.
    pub fn bootstrap_with(lab: &Lab, binary: &Path, environment: &[String]) -> Result<Cluster, Skip> {
        let cluster = Cluster::launch(lab, binary, environment)?;
        cluster.wait_for_members(lab)?;
        Ok(cluster)
    }

    /// Like [`Cluster::bootstrap_with`], but returns as soon as the services are started.
    pub fn launch(lab: &Lab, binary: &Path, environment: &[String]) -> Result<Cluster, Skip> {
        let binary = binary.canonicalize().map_err(|error| Skip(format!("{}: {error}", binary.display())))?;
        let cluster = Cluster { binary, environment: environment.to_vec() };
        let address = |node: &Node| SocketAddr::from((heartbeat_address(node.number()), PEER_PORT));
        let shared = settings::cluster_section("lab", &lab.nodes().iter().map(address).collect::<Vec<_>>());
        for node in lab.nodes() {
            let own =
                settings::node_section(node.number().into(), Path::new(STATE_DIR), Path::new(SOCKET), address(node));
            node.write(SETTINGS, &format!("{own}allow_beyond_loopback = true\n{shared}"))?;
            node.run("mkdir", &["-p", STATE_DIR])?;
            cluster.start(lab, node.name());
        }
        Ok(cluster)
    }

    /// Starts a node's service under a supervisor that restarts it on exit status 75.
    pub fn start(&self, lab: &Lab, node: &str) {
        self.start_with(lab, node, &[]);
    }

    /// Like [`Cluster::start`], with extra environment variables (`NAME=value`) for this service alone.
    pub fn start_with(&self, lab: &Lab, node: &str, environment: &[String]) {
        let node = lab.node(node);
        node.run("mkdir", &["-p", "/run/quorate"]).unwrap_or_else(|error| panic!("{}: {error}", node.name()));
        let tool = crate::tool().ok().and_then(Path::to_str).expect("there is a lab, so there is its program");
        let binary = self.binary.to_str().expect("the path of the binary is text");
        node.expose(SOCKET, &self.socket(node)).unwrap_or_else(|error| panic!("{error}"));
        let environment = self.environment.iter().chain(environment).map(String::as_str);
        let keep = [tool, "keep", binary, "serve", "--settings", SETTINGS];
        node.spawn("service", &std::iter::once("env").chain(environment).chain(keep).collect::<Vec<_>>());
    }

    /// Returns the path of a node's service socket for programs outside the lab. The path is stable across reboots.
    pub fn socket(&self, node: &Node) -> PathBuf {
        node.files().join("quorate.sock")
    }

    /// Waits until the current incarnation of the service on every powered-on node is a member.
    pub fn wait_for_members(&self, lab: &Lab) -> Result<(), Skip> {
        for node in lab.nodes().iter().filter(|node| node.is_on()) {
            wait::within(DEADLINE, || self.is_member(lab, node.name()).then_some(()))
                .ok_or_else(|| Skip(format!("the service of {} is no member within {DEADLINE:?}", node.name())))?;
        }
        Ok(())
    }

    /// Returns whether the node's service reports itself as a member. Works without quorum.
    pub fn is_member(&self, lab: &Lab, node: &str) -> bool {
        self.json(lab, node, &["status"]).is_ok_and(|status| status["member"] == true)
    }

    /// Runs `quorate -o json` with these arguments on a node.
    pub fn output(&self, lab: &Lab, node: &str, arguments: &[&str]) -> std::io::Result<Output> {
        let node = lab.node(node);
        if !node.is_on() {
            return Err(std::io::Error::other(format!("{} is off", node.name())));
        }
        let mut command = node.command(&self.binary);
        command.env_remove("QUORATE_CLUSTER").env_remove("QUORATE_LOG").stdin(Stdio::null());
        command.args(["-o", "json"]).args(arguments).output()
    }

    /// Runs `quorate` on a node and parses its JSON output. The error contains its stderr.
    pub fn json(&self, lab: &Lab, node: &str, arguments: &[&str]) -> Result<Json, Skip> {
        let output = self.output(lab, node, arguments).map_err(|error| Skip(error.to_string()))?;
        if !output.status.success() {
            let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
            return Err(Skip(format!("quorate {} on {node}: {stderr}", arguments.join(" "))));
        }
        serde_json::from_slice(&output.stdout)
            .map_err(|error| Skip(format!("quorate {}: {error}", arguments.join(" "))))
    }

    /// Like [`Cluster::json`], on the first node that succeeds. A short timeout skips isolated or frozen nodes.
    pub fn json_any(&self, lab: &Lab, arguments: &[&str]) -> Result<Json, Skip> {
        let mut last_error = Skip("no node is on".to_owned());
        for node in lab.nodes() {
            match self.json(lab, node.name(), &[&["--timeout", "2s"], arguments].concat()) {
                Ok(response) => return Ok(response),
                Err(error) => last_error = error,
            }
        }
        Err(last_error)
    }

    /// Changes the heartbeat settings. They take effect once every node has applied them, which each node's next lease
    /// proves.
    pub fn set_profile(&self, lab: &Lab, profile: Profile) -> Result<(), Skip> {
        let delay = format!("SameSubnetDelay={}", profile.delay_ms);
        let threshold = format!("SameSubnetThreshold={}", profile.threshold);
        self.json(lab, "n1", &["cluster", "set", &delay, &threshold]).map(drop)
    }

    /// Creates the role and brings it online on any node.
    pub fn create_role(&self, lab: &Lab, address: Address) -> Result<(), Skip> {
        let run = |arguments: &[&str]| self.json(lab, "n1", arguments).map(drop);
        // These tests kill nodes repeatedly on purpose.
        run(&["cluster", "set", "QuarantineThreshold=0"])?;
        run(&["group", "create", GROUP])?;
        let mut echo: Vec<&str> = lab.real_time_prefix().to_vec();
        let tool = crate::tool()?.to_str().expect("the path of the lab's program is text");
        echo.extend([tool, "echo", ROLE]);
        let echo = echo.join(" ");
        let command_line = match address {
            Address::Resource | Address::ResourceOnly => {
                run(&["resource", "create", ADDRESS, "--group", GROUP, "--type", "IP Address"])?;
                let values = ["Address=10.77.0.100", "SubnetMask=255.255.255.0"];
                run(&[&["resource", "set", ADDRESS, "--private"], &values[..]].concat())?;
                echo
            }
            // Setting the MAC address, even to its current value, makes the kernel announce the IP addresses.
            Address::Application => format!(
                "/bin/sh -c 'ip addr replace 10.77.0.100/24 dev eth0; echo 1 > /proc/sys/net/ipv4/conf/eth0/arp_notify; \
                 ip link set eth0 address 02:00:00:00:4d:0${{QUORATE_NODE#n}}; exec {echo}'"
            ),
        };
        if address != Address::ResourceOnly {
            run(&["resource", "create", APPLICATION, "--group", GROUP, "--type", "Generic Application"])?;
            let command_line = format!("CommandLine={command_line}");
            run(&["resource", "set", APPLICATION, "--private", &command_line, "CurrentDirectory=/"])?;
        }
        if address == Address::Resource {
            run(&["resource", "depend", APPLICATION, "--add", ADDRESS])?;
        }
        run(&["group", "online", GROUP])?;
        let online = || self.owner(lab);
        wait::within(DEADLINE, online).map(drop).ok_or_else(|| Skip("the role does not come online".to_owned()))
    }

    /// Returns the role's owner, or `None` unless the role is online.
    pub fn owner(&self, lab: &Lab) -> Option<String> {
        let group = self.json_any(lab, &["group", "show", GROUP]).ok()?;
        (group["state"] == "Online").then(|| group["owner"].as_str().map(str::to_owned))?
    }

    /// Returns the name of the leader.
    pub fn leader(&self, lab: &Lab) -> Option<String> {
        let nodes = self.json_any(lab, &["node", "list"]).ok()?;
        let leads = |node: &&Json| node["is_leader"] == true;
        nodes.as_array()?.iter().find(leads)?["name"].as_str().map(str::to_owned)
    }

    /// Transfers leadership to `to` and waits until it has taken effect.
    pub fn transfer_leader(&self, lab: &Lab, to: &str) -> Result<(), Skip> {
        self.json(lab, to, &["cluster", "transfer-leader", to])?;
        let leads = || {
            if self.leader(lab)? == to {
                return Some(());
            }
            // A stall of the machine can cause another election.
            self.json(lab, to, &["cluster", "transfer-leader", to]).ok().and(None)
        };
        wait::within(DEADLINE, leads).ok_or_else(|| Skip(format!("{to} does not become the leader")))
    }

    /// Returns whether all nodes are Up and members, and the role is online.
    pub fn is_settled(&self, lab: &Lab) -> bool {
        let up = |node: &Json| node["state"] == "Up";
        let nodes = self.json_any(lab, &["node", "list"]).ok();
        nodes.is_some_and(|nodes| {
            nodes.as_array().is_some_and(|list| list.len() == lab.nodes().len() && list.iter().all(up))
        }) && lab.nodes().iter().all(|node| self.is_member(lab, node.name()))
            && self.owner(lab).is_some()
    }

    /// Matches the service process, but not the resource host or the guard.
    pub fn is_service(&self, process: &Process) -> bool {
        self.is_ours(process) && process.arguments.get(1).is_some_and(|argument| argument == "serve")
    }

    /// Matches the resource host.
    pub fn is_resource_host(&self, process: &Process) -> bool {
        self.is_ours(process) && process.arguments.get(1).is_some_and(|argument| argument == "resource-host")
    }

    /// Matches the service, the resource host, the guard and the supervisor.
    pub fn is_daemon(&self, process: &Process) -> bool {
        self.is_ours(process) || self.is_supervisor(process)
    }

    /// Matches the supervisor, which restarts the service on request and exits if it terminates in any other way.
    pub fn is_supervisor(&self, process: &Process) -> bool {
        process.arguments.get(1).is_some_and(|argument| argument == "keep")
    }

    fn is_ours(&self, process: &Process) -> bool {
        process.arguments.first().is_some_and(|program| {
            let program = Path::new(program);
            program == self.binary || program.file_name() == self.binary.file_name()
        })
    }

    /// Returns the events of the role's group, oldest first, as seen by the node `via`.
    pub fn events(&self, lab: &Lab, via: &str) -> Vec<Json> {
        let events = self.json(lab, via, &["events", "--for", &format!("group:{GROUP}")]);
        events.ok().and_then(|events| events.as_array().cloned()).unwrap_or_default()
    }

    /// Returns the phases of the role's latest failover, or null if the binary does not record them.
    pub fn phases(&self, lab: &Lab, via: &str) -> Json {
        let events = self.events(lab, via);
        let phases = events.iter().rev().find_map(|event| {
            event.get("phases").filter(|phases| phases.as_object().is_some_and(|phases| !phases.is_empty()))
        });
        phases.cloned().unwrap_or(Json::Null)
    }

    /// Returns the socket address of the role's application.
    pub fn role() -> SocketAddr {
        ROLE.parse().expect("it is an address")
    }
}

/// Returns whether no node holds the vote of the file share witness in `share`, not even for a change of the votes.
/// Each new witness has its own subdirectory; the newest one is checked.
pub fn witness_is_free(share: &Path) -> bool {
    let paths = |dir: &Path| {
        let entries = std::fs::read_dir(dir).into_iter().flatten();
        entries.filter_map(|entry| Some(entry.ok()?.path())).filter(|path| !path.to_string_lossy().contains("draft"))
    };
    let modified_at = |path: &PathBuf| std::fs::metadata(path).and_then(|metadata| metadata.modified()).ok();
    let is_version = |path: &PathBuf| path.to_string_lossy().ends_with(|last: char| last.is_ascii_digit());
    let latest = paths(share).max_by_key(modified_at).and_then(|witness| paths(&witness).filter(is_version).max());
    latest.is_none_or(|record| std::fs::read_to_string(record).is_ok_and(|text| text.contains("free_after")))
}
