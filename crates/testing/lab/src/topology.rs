//! The lab's network topology: names, addresses, and the `ip -batch` commands that set it up.
//!
//! | machine | eth0: client network | eth1: heartbeat network | switch ports |
//! | --- | --- | --- | --- |
//! | n1, n2, .. | 10.77.0.K/24, fd77::K/64 | 10.78.0.K/24 | c-nK, h-nK |
//! | client | 10.77.0.250/24, fd77::fa/64 | | c-client |
//! | d1, d2, .. | 10.77.0.24K/24, fd77::f1:K/64 | | c-dK |
//!
//! dK is a client with static neighbour entries for the MAC address of nK, so its requests reach only that node.

use std::fmt::Write;
use std::net::Ipv4Addr;

/// Node names of a default lab, ordered by number.
pub const NODES: [&str; 3] = ["n1", "n2", "n3"];
/// Node names of the largest possible lab.
pub(crate) const ALL_NODES: [&str; 5] = ["n1", "n2", "n3", "n4", "n5"];

/// Returns a node's own address on the client network. `number` starts at 1.
pub fn client_address(number: u8) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, number)
}

/// Returns a node's address on the heartbeat network. `number` starts at 1.
pub fn heartbeat_address(number: u8) -> Ipv4Addr {
    Ipv4Addr::new(10, 78, 0, number)
}

pub(crate) fn direct_client(number: u8) -> String {
    format!("d{number}")
}

/// Returns a node's MAC address on the client network. It is stable across reboots, like that of a real NIC.
pub(crate) fn client_mac(number: u8) -> String {
    format!("02:00:00:00:4d:{number:02x}")
}

/// Returns the commands that create the two bridges. With `stp_state 0`, a port forwards as soon as it is up
/// (`ip-link(8)`).
pub(crate) fn switch_commands() -> String {
    let mut lines = String::from("link set lo up\n");
    for bridge in ["brc", "brh"] {
        let _ = writeln!(lines, "link add {bridge} type bridge stp_state 0 forward_delay 0 mcast_snooping 0");
        let _ = writeln!(lines, "link set {bridge} addrgenmode none up");
    }
    lines
}

/// Returns the commands that connect a machine to `network` ("c" or "h"): a veth pair whose other end is `device` in
/// the namespace of `pid`.
pub(crate) fn veth_commands(network: &str, machine: &str, device: &str, mac: &str, pid: u32) -> String {
    let port = format!("{network}-{machine}");
    format!(
        "link add {port} type veth peer name {device} address {mac} netns {pid}\n\
         link set {port} addrgenmode none\nlink set {port} master br{network} up\n"
    )
}

/// Returns the commands that configure a node's interfaces. `nodad` makes the addresses usable at once; no other
/// machine has them.
pub(crate) fn node_commands(number: u8) -> String {
    format!(
        "link set lo up\n\
         link set eth0 addrgenmode none\nlink set eth1 addrgenmode none\n\
         link set eth0 up\nlink set eth1 up\n\
         addr add {}/24 dev eth0\naddr add fd77::{number}/64 dev eth0 nodad\naddr add fe80::{number}/64 dev eth0 nodad\n\
         addr add {}/24 dev eth1\naddr add fe80::{number}/64 dev eth1 nodad\n",
        client_address(number),
        heartbeat_address(number),
    )
}

/// Returns the commands that configure a client's interface.
pub(crate) fn client_commands(v4: &str, v6: &str) -> String {
    format!(
        "link set lo up\nlink set eth0 addrgenmode none\nlink set eth0 up\n\
         addr add {v4}/24 dev eth0\naddr add {v6}/64 dev eth0 nodad\n"
    )
}
