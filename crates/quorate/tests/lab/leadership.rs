//! Tests transfers of the leadership and of groups to a node whose disk is slow.

use crate::fixture::{Permit, with_writers};
use lab::quorate::{Address, Cluster, GROUP, STATE_DIR};
use lab::{DiskCondition, Lab};
use std::path::Path;

/// Starts a cluster in which the disk of n3 can be slowed down. Skips and returns `None` if no such lab can be created.
fn start_cluster() -> Option<(Lab, Cluster)> {
    let lab = Lab::new_or_skip()?;
    if let Err(why) = lab.node("n3").add_disk(STATE_DIR) {
        lab::skip(why.0);
        return None;
    }
    let cluster = Cluster::bootstrap(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap();
    Some((lab, cluster))
}

/// Runs the commands one after the other, while a client writes without a break.
fn assert_succeed_during_writes(lab: &Lab, cluster: &Cluster, commands: &[&[&str]]) {
    let results: Vec<_> = with_writers(lab, cluster, "n2", 1, || {
        commands.iter().map(|command| cluster.json(lab, "n2", command).map_err(|why| why.0)).collect()
    });
    assert!(results.iter().all(Result::is_ok), "{results:#?}");
}

#[test]
fn node_with_a_slow_disk_takes_the_leadership_while_clients_write() {
    let _permit = Permit::acquire(1);
    let Some((lab, cluster)) = start_cluster() else { return };
    lab.node("n3").set_disk(DiskCondition::Slow).unwrap();
    let [to_n1, to_n3] = ["n1", "n3"].map(|to| ["cluster", "transfer-leader", to]);
    assert_succeed_during_writes(&lab, &cluster, &[&to_n1[..], &to_n3].repeat(3));
}

#[test]
fn node_with_a_slow_disk_starts_a_group_while_clients_write() {
    let _permit = Permit::acquire(1);
    let Some((lab, cluster)) = start_cluster() else { return };
    cluster.create_role(&lab, Address::Resource).unwrap();
    cluster.transfer_leader(&lab, "n1").unwrap();
    cluster.json(&lab, "n2", &["group", "move", GROUP, "n1"]).unwrap();
    lab.node("n3").set_disk(DiskCondition::Slow).unwrap();
    assert_succeed_during_writes(&lab, &cluster, &[&["group", "move", GROUP, "n3"]]);
}

#[test]
fn transfer_that_times_out_has_an_unknown_outcome() {
    let _permit = Permit::acquire(1);
    let Some((lab, cluster)) = start_cluster() else { return };
    cluster.transfer_leader(&lab, "n1").unwrap();
    lab.node("n3").set_disk(DiskCondition::Hung).unwrap();
    // The client gives up first, and then the service.
    for timeout in ["1s", "30s"] {
        let output = cluster.output(&lab, "n2", &["cluster", "transfer-leader", "n3", "--timeout", timeout]).unwrap();
        let error: serde_json::Value = serde_json::from_slice(&output.stderr).unwrap();
        assert_eq!((output.status.code(), &error["outcome"]), (Some(4), &"unknown".into()), "{error}");
    }
    lab.node("n3").set_disk(DiskCondition::Healthy).unwrap();
}
