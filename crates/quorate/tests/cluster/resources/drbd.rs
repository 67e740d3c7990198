//! Tests DRBD's `fence-peer` handler and the resource type on a machine without DRBD. system-tests/drbd covers the real
//! thing.

use crate::support::{bootstrap, stderr};

#[test]
fn only_one_node_may_continue_without_peer_replica() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let fence = |node| services.run(node, &["drbd", "fence-peer", "data"]);
    let exit_codes = || [1, 2].map(|node| fence(node).status.code());
    let current = || services.json(1, &["db", "get", "DRBD", "data"]).to_string();

    // An error must exit with 1: DRBD treats exit statuses 3 to 7 as a decision.
    let unknown = fence(1);
    assert_eq!(unknown.status.code(), Some(1));
    assert!(stderr(&unknown).contains("No cluster resource has the DRBD resource data"), "{}", stderr(&unknown));

    services.json(1, &["group", "create", "Data", "--owner", "n1"]);
    services.json(1, &["resource", "create", "disk", "--group", "Data", "--type", "DRBD", "DrbdResource=data"]);
    assert_eq!(exit_codes(), [Some(4), Some(6)]);
    let first = current();
    assert!(first.contains("n1"), "{first}");
    assert_eq!(exit_codes(), [Some(4), Some(6)]);
    assert_ne!(current(), first, "who forgets the first one must not forget this one");

    services.json(1, &["group", "move", "Data", "n2"]);
    assert_eq!(exit_codes(), [Some(6), Some(6)], "the owner lacks what n1 has");

    services.json(1, &["resource", "set", "disk", "RestartAction=0"]);
    services.refused(2, &["resource", "online", "disk"]);
    let shown = services.json(1, &["resource", "show", "disk"])["status_text"].to_string();
    assert!(shown.contains("drbdadm"), "{shown}");
    services.json(1, &["resource", "offline", "disk"]);
}
