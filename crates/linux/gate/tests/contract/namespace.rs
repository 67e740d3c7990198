//! Network namespaces for the tests: one for the node and one for the client, connected by a veth pair.

use crate::actor::Actor;
use gate::Form;
use std::process::Command;

pub const NODE_V4: &str = "10.9.0.1";
pub const NODE_V6: &str = "fd09::1";
pub const CLIENT_V4: &str = "10.9.0.9";
pub const CLIENT_V6: &str = "fd09::9";
pub const NODE_MAC: [u8; 6] = [2, 0, 0, 0, 0, 1];
pub const CLIENT_MAC: [u8; 6] = [2, 0, 0, 0, 0, 9];
pub const NODE_LINK: &str = "n0";
pub const CLIENT_LINK: &str = "c0";

/// Runs `body` in a new network namespace. `test` must be the name of the calling test.
pub fn in_namespace(test: &str, form: Form, body: fn(Form)) {
    // A user namespace is enough for nftables, but not for loading eBPF programs.
    if form == Form::Strict && lab::root_or_skip("load programs into the kernel").is_none() {
        return;
    }
    lab::in_network_namespace(test, || body(form));
}

/// Runs `ip(8)`. Panics if it fails.
pub fn ip(args: &str) {
    let output = Command::new("ip").args(args.split(' ')).output().expect("ip(8) starts");
    assert!(output.status.success(), "ip {args}: {}", String::from_utf8_lossy(&output.stderr));
}

/// Formats a MAC address for `ip(8)`.
pub fn format_mac(mac: [u8; 6]) -> String {
    mac.map(|byte| format!("{byte:02x}")).join(":")
}

/// Starts the client in a new namespace, and connects it to the current one (the node's) with a veth pair.
pub fn connect_client() -> Actor {
    ip("link set lo up");
    let mut client = Actor::start_in_new_netns("client");
    let (node_mac, client_mac) = (format_mac(NODE_MAC), format_mac(CLIENT_MAC));
    ip(&format!("link add {NODE_LINK} address {node_mac} type veth peer name {CLIENT_LINK} address {client_mac}"));
    ip(&format!("link set {NODE_LINK} addrgenmode none"));
    ip(&format!("link set {CLIENT_LINK} addrgenmode none netns {}", client.pid()));
    client.call("up");
    ip(&format!("link set {NODE_LINK} up"));
    ip(&format!("addr add {NODE_V4}/24 dev {NODE_LINK}"));
    ip(&format!("addr add {NODE_V6}/64 dev {NODE_LINK} nodad"));
    // Static entries let the node reply immediately, whatever the gate does to neighbour discovery.
    ip(&format!("neigh add {CLIENT_V4} lladdr {client_mac} dev {NODE_LINK} nud permanent"));
    ip(&format!("neigh add {CLIENT_V6} lladdr {client_mac} dev {NODE_LINK} nud permanent"));
    client.call("listen");
    client
}
