//! Tests the example programs without a cluster. `crates/windows/tests` runs `tour` against real clusters.

use std::process::Command;

#[test]
fn roles_fails_without_a_cluster() {
    let mut roles = Command::new(env!("CARGO_BIN_EXE_roles"));
    let output = roles.env("QUORATE_CLUSTER", "/nowhere/quorate.sock").output().expect("it runs");
    assert_eq!((output.status.code(), output.stdout.len()), (Some(1), 0), "{output:?}");
}
