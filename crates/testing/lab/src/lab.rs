//! Creates the lab, and tears it down whatever happens to the test.

use crate::holder::{Holder, MachineKind};
use crate::node::Node;
use crate::programs::{Skip, find, permitted_real_time, tool};
use crate::topology::{self, ALL_NODES, NODES};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The source of the privileges that the lab needs to create namespaces.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Privilege {
    /// Real root, without a user namespace: real-time priorities and all kernel objects are available.
    Root,
    /// A user namespace, which works for any user if the machine allows it.
    UserNamespace,
}

/// A set of nodes (three by default) with their switch and clients. Dropping it removes everything.
#[derive(Debug)]
pub struct Lab {
    dir: PathBuf,
    privilege: Privilege,
    nodes: Vec<Node>,
    client: Holder,
    /// The clients d1, d2, ..., each pinned to one node: see [`crate::Probe`].
    pub(crate) direct_clients: Vec<Holder>,
    pub(crate) switch: Holder,
}

impl Lab {
    /// Creates a lab of three nodes, in a user namespace unless running as root. The error says what this machine
    /// lacks.
    pub fn new() -> Result<Lab, Skip> {
        Lab::with_nodes(NODES.len())
    }

    /// Like [`Lab::new`], with `count` nodes named n1, n2 and so on.
    ///
    /// # Panics
    /// If `count` is zero or greater than five.
    pub fn with_nodes(count: usize) -> Result<Lab, Skip> {
        let is_root = rustix::process::geteuid().is_root();
        Lab::create(if is_root { Privilege::Root } else { Privilege::UserNamespace }, count)
    }

    /// Creates a lab for a test, or calls [`crate::skip()`] and returns `None`.
    pub fn new_or_skip() -> Option<Lab> {
        Lab::with_nodes_or_skip(NODES.len())
    }

    /// Like [`Lab::new_or_skip`], with `count` nodes.
    pub fn with_nodes_or_skip(count: usize) -> Option<Lab> {
        // A missing helper binary is a build mistake, not a reason to skip.
        tool().unwrap_or_else(|error| panic!("{error}"));
        crate::or_skip(Lab::with_nodes(count))
    }

    pub fn with_privilege(privilege: Privilege) -> Result<Lab, Skip> {
        Lab::create(privilege, NODES.len())
    }

    fn create(privilege: Privilege, count: usize) -> Result<Lab, Skip> {
        assert!((1..=ALL_NODES.len()).contains(&count), "{count} nodes");
        for program in ["unshare", "nsenter", "ip"] {
            find(program)?;
        }
        tool()?;
        let in_user_namespace = privilege == Privilege::UserNamespace;
        let dir = tempfile::Builder::new().prefix("quorate-lab-").tempdir().map_err(|e| Skip(e.to_string()))?;
        let text = dir.path().to_str().ok_or_else(|| Skip("the temporary folder's name is no text".to_owned()))?;
        let switch = Holder::start(MachineKind::Switch, in_user_namespace, None, &["switch", text])?;
        // From here on the switch's holder removes the directory, which may contain files that only it can delete.
        let dir = dir.keep();
        switch.ip(&topology::switch_commands())?;
        let client = start_client(&switch, in_user_namespace, "client", "10.77.0.250", "fd77::fa")?;
        let mut direct_clients = Vec::new();
        for number in 1..=count as u8 {
            let (name, v4, v6) =
                (topology::direct_client(number), format!("10.77.0.24{number}"), format!("fd77::f1:{number}"));
            direct_clients.push(start_client(&switch, in_user_namespace, &name, &v4, &v6)?);
        }
        let named = ALL_NODES.iter().zip(1u8..).take(count);
        let nodes = named.map(|(name, number)| Node::new(name, number, &dir, in_user_namespace)).collect();
        let lab = Lab { privilege, nodes, client, direct_clients, switch, dir };
        for node in lab.nodes() {
            node.start(&lab.switch)?;
        }
        Ok(lab)
    }

    pub fn privilege(&self) -> Privilege {
        self.privilege
    }

    /// Returns the node with this name.
    ///
    /// # Panics
    /// If there is no such node.
    pub fn node(&self, name: &str) -> &Node {
        self.nodes.iter().find(|node| node.name() == name).unwrap_or_else(|| panic!("there is no node {name}"))
    }

    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// Returns a command that runs in the client's network namespace (10.77.0.250, fd77::fa) and shares everything else
    /// with the host.
    pub fn client(&self, program: &str) -> Command {
        self.client.command(program)
    }

    pub(crate) fn client_holder(&self) -> &Holder {
        &self.client
    }

    /// Returns the command prefix that runs a program at real-time priority, or nothing if that is not permitted.
    pub fn real_time_prefix(&self) -> &'static [&'static str] {
        // Real-time priority needs a privilege on the host, which no process in a user namespace has (`sched(7)`).
        if self.privilege == Privilege::Root { permitted_real_time() } else { &[] }
    }

    /// Returns the lab's temporary directory. It has the same path on all nodes and is removed with the lab.
    pub fn dir(&self) -> &Path {
        &self.dir
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.print_logs();
        }
        for node in &self.nodes {
            node.kill();
            node.remove_disk();
        }
        self.client.stop();
        self.direct_clients.iter_mut().for_each(Holder::stop);
        self.switch.stop();
    }
}

impl Lab {
    /// Prints the last lines of every daemon's log, for a failed test.
    fn print_logs(&self) {
        const LINES: usize = 60;
        for node in &self.nodes {
            let Ok(entries) = std::fs::read_dir(node.files()) else { continue };
            for path in entries.filter_map(|entry| Some(entry.ok()?.path())) {
                if path.extension().is_none_or(|extension| extension != "log") {
                    continue;
                }
                let text = String::from_utf8_lossy(&std::fs::read(&path).unwrap_or_default()).into_owned();
                let lines: Vec<&str> = text.lines().collect();
                let tail = lines[lines.len().saturating_sub(LINES)..].join("\n");
                eprintln!("{} of {}:\n{tail}", path.file_name().unwrap_or_default().display(), node.name());
            }
        }
    }
}

fn start_client(switch: &Holder, in_user_namespace: bool, name: &str, v4: &str, v6: &str) -> Result<Holder, Skip> {
    let holder = Holder::start(MachineKind::Client, in_user_namespace, Some(switch), &["client"])?;
    let last = v4.rsplit('.').next().and_then(|number| number.parse::<u8>().ok()).unwrap_or(0);
    let mac = format!("02:00:00:00:4c:{last:02x}");
    switch.ip(&topology::veth_commands("c", name, "eth0", &mac, holder.pid()))?;
    holder.ip(&topology::client_commands(v4, v6))?;
    Ok(holder)
}
