//! Test fixture: a private network namespace with one interface.

use std::process::Command;

/// The test interface: a veth pair with both ends in the namespace, so that it has carrier.
pub const NIC: &str = "n0";

/// Runs `body` in a new network namespace. `test` must be the name of the calling test.
pub fn in_namespace(test: &str, body: fn()) {
    lab::in_network_namespace(test, || {
        ip("link set lo up");
        ip(&format!("link add {NIC} type veth peer name p0"));
        ip(&format!("link set {NIC} addrgenmode none up"));
        ip("link set p0 addrgenmode none up");
        body();
    });
}

/// Runs `ip(8)` and returns its stdout. Panics if it fails.
pub fn ip(args: &str) -> String {
    let output = Command::new("ip").args(args.split(' ')).output().expect("ip(8) starts");
    assert!(output.status.success(), "ip {args}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}
