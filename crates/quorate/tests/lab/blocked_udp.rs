//! Tests clusters in which a firewall drops the heartbeats (UDP), while the log (TCP) is replicated.

use crate::fixture::{DEADLINE, RoleFixture, assert_single_owner, start_fixture};
use lab::quorate::{Address, GROUP};
use lab::{Cut, NODES, Traffic, wait};

fn drop_udp_to(fixture: &RoleFixture, to: &str) {
    let others = NODES.into_iter().filter(|from| *from != to);
    fixture.lab.cut(&others.map(|from| Cut { from, to, traffic: Traffic::Udp }).collect::<Vec<_>>()).unwrap();
}

#[test]
fn node_that_receives_no_udp_does_not_join() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let (cluster, lab) = (&fixture.cluster, &fixture.lab);
    let blocked = fixture.settle_with_leader(false);
    let other = fixture.other(&blocked);
    assert_single_owner(&fixture.inject(&blocked, |node| drop_udp_to(&fixture, node), |node| node != blocked));

    wait::until("validation names the cause", DEADLINE, || {
        let findings = cluster.json(lab, other, &["validate"]).ok()?;
        findings.as_array()?.iter().any(|it| it["check"] == "heartbeats" && it["node"] == *blocked).then_some(())
    });
    assert_eq!(cluster.json(lab, other, &["node", "show", &blocked]).unwrap()["state"], "Down");

    lab.cut(&[]).unwrap();
    fixture.settle();
    assert_eq!(cluster.json(lab, other, &["status"]).unwrap().to_string().matches("cannot join").count(), 0);
    cluster.json(lab, other, &["group", "move", GROUP, &blocked]).unwrap();
}

#[test]
fn checks_fail_while_no_node_gets_a_lease() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let (cluster, lab) = (&fixture.cluster, &fixture.lab);
    let status_of = |arguments: &[&str]| cluster.output(lab, "n3", arguments).unwrap().status.code().unwrap();
    drop_udp_to(&fixture, "n1");
    lab.power_off("n2");

    wait::until("the outage is a health fault", DEADLINE, || {
        let faults = cluster.json(lab, "n3", &["health", "list"]).ok()?;
        faults.as_array()?.iter().any(|fault| fault["id"] == "no-leases").then_some(())
    });
    for check in [&["check"][..], &["check", "--group", GROUP], &["check", "--this-node"]] {
        assert_eq!(status_of(check), 2, "{check:?}");
    }
    assert_ne!(status_of(&["status", "--check"]), 0);
    assert_ne!(status_of(&["wait", GROUP, "--timeout", "1s"]), 0);
    let online = cluster.output(lab, "n3", &["group", "online", GROUP]).unwrap();
    assert!(!online.status.success() && String::from_utf8_lossy(&online.stderr).contains("No node gets a lease"));
    let list = lab
        .node("n3")
        .command(env!("CARGO_BIN_EXE_quorate"))
        .env_remove("QUORATE_CLUSTER")
        .args(["group", "list"])
        .output()
        .unwrap();
    assert!(list.status.success() && String::from_utf8_lossy(&list.stderr).contains("no node gets a lease"));

    lab.cut(&[]).unwrap();
    wait::until("the fault is removed", DEADLINE, || (status_of(&["check", "--group", GROUP]) == 0).then_some(()));
}
