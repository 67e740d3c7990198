//! Injects and heals faults: link loss, isolation, power loss, packet loss and frozen processes. All are applied from
//! outside, without the node's cooperation.

use crate::lab::Lab;
use crate::process::Process;
use crate::programs::Skip;
use crate::wait;
use rustix::process::Signal;
use std::fmt::Write;
use std::time::Duration;

/// Machine name of the client, for faults that take one.
pub const CLIENT: &str = "client";

const DEADLINE: Duration = Duration::from_secs(10);

/// The networks that a fault affects.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Networks {
    Client,
    Heartbeat,
    Both,
}

impl Networks {
    fn letters(self) -> &'static [&'static str] {
        match self {
            Networks::Client => &["c"],
            Networks::Heartbeat => &["h"],
            Networks::Both => &["c", "h"],
        }
    }
}

/// # Panics
/// All of these panic if the kernel rejects the change: a fault that never happened must not count as survived.
impl Lab {
    /// Pulls the machine's cable: its interface loses carrier.
    pub fn link_down(&self, machine: &str, networks: Networks) {
        self.configure_ports(machine, networks, |port, _| format!("link set {port} down"));
    }

    /// Isolates the machine without a local symptom: its switch ports leave their bridges, but its interfaces keep
    /// carrier.
    pub fn isolate(&self, machine: &str, networks: Networks) {
        self.configure_ports(machine, networks, |port, _| format!("link set {port} nomaster"));
    }

    /// Undoes [`Lab::link_down`] and [`Lab::isolate`].
    pub fn heal(&self, machine: &str, networks: Networks) {
        self.configure_ports(machine, networks, |port, letter| format!("link set {port} master br{letter} up"));
    }

    fn configure_ports(&self, machine: &str, networks: Networks, line: impl Fn(&str, &str) -> String) {
        let mut lines = String::new();
        for letter in networks.letters().iter().filter(|letter| machine != CLIENT || **letter == "c") {
            let _ = writeln!(lines, "{}", line(&format!("{letter}-{machine}"), letter));
        }
        self.switch.ip(&lines).unwrap_or_else(|error| panic!("{machine}: {error}"));
    }

    /// Cuts the node's power. It is isolated first, because the kernel would otherwise close the connections of its
    /// killed processes, which a machine without power cannot do.
    pub fn power_off(&self, node: &str) {
        self.isolate(node, Networks::Both);
        self.node(node).kill();
    }

    /// Boots the node again, with its files intact, no processes, and its original network connections.
    pub fn power_on(&self, node: &str) {
        assert!(!self.node(node).is_on(), "{node} is on");
        for port in [format!("c-{node}"), format!("h-{node}")] {
            // The kernel keeps the old network namespace, and its veth pairs, while an orphaned connection still waits
            // for an acknowledgement (`tcp(7)`, `tcp_orphan_retries`).
            wait::until("the old cables are gone", DEADLINE, || {
                let _ = self.switch.run("ip", &["link", "delete", &port]);
                self.switch.run("ip", &["link", "show", &port]).is_err().then_some(())
            });
        }
        self.node(node).start(&self.switch).unwrap_or_else(|error| panic!("{node}: {error}"));
    }

    /// Drops this percentage of the packets that cross the switch, at random; 0 disables loss. Requires `nft`.
    pub fn set_packet_loss(&self, percent: u8) -> Result<(), Skip> {
        assert!(percent <= 100, "{percent} % is more than all");
        // `add` before `delete`, because the table may not exist.
        let mut rules = String::from("add table bridge lab; delete table bridge lab;");
        // nft refuses a comparison with 100, which the generator cannot produce.
        if let Some(highest) = percent.checked_sub(1) {
            let _ = write!(
                rules,
                "add table bridge lab; add chain bridge lab loss {{ type filter hook forward priority 0; }}; \
                 add rule bridge lab loss numgen random mod 100 <= {highest} drop"
            );
        }
        self.switch.run("nft", &[&rules]).map(|_| ())
    }

    /// Sends SIGSTOP to the node's processes that match `filter`, except pid 1, and returns them.
    pub fn freeze(&self, node: &str, filter: impl Fn(&Process) -> bool) -> Vec<Process> {
        self.node(node).signal(Signal::STOP, filter)
    }

    /// Sends SIGCONT to all processes of the node.
    pub fn thaw(&self, node: &str) {
        self.node(node).signal(Signal::CONT, |_| true);
    }
}
