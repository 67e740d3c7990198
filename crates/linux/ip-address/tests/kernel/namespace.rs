//! A network namespace that a test makes for itself, with one card.

use std::process::Command;

/// The card: a pair with both ends here, so that it has carrier.
pub const NIC: &str = "n0";

/// Runs `body` in a network namespace of its own.
pub fn in_namespace(test: &str, body: fn()) {
    lab::in_network_namespace(test, || {
        ip("link set lo up");
        ip(&format!("link add {NIC} type veth peer name p0"));
        ip(&format!("link set {NIC} addrgenmode none up"));
        ip("link set p0 addrgenmode none up");
        body();
    });
}

/// `ip(8)` with these words; must succeed. What it says.
pub fn ip(args: &str) -> String {
    let output = Command::new("ip").args(args.split(' ')).output().expect("ip(8) starts");
    assert!(output.status.success(), "ip {args}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}
