//! Tests transfers of the leadership between nodes whose disks are slow.

use crate::fixture::Permit;
use lab::quorate::{Cluster, STATE_DIR};
use lab::{DiskCondition, Lab};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

#[test]
fn node_with_a_slow_disk_takes_the_leadership_while_clients_write() {
    let _permit = Permit::acquire(1);
    let Some(lab) = Lab::new_or_skip() else { return };
    if let Err(why) = lab.node("n3").add_disk(STATE_DIR) {
        return lab::skip(why.0);
    }
    let cluster = Cluster::bootstrap(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap();
    lab.node("n3").set_disk(DiskCondition::Slow).unwrap();
    let is_done = AtomicBool::new(false);
    let transfers = std::thread::scope(|scope| {
        scope.spawn(|| {
            for value in (0..).take_while(|_| !is_done.load(Ordering::Relaxed)) {
                cluster.json(&lab, "n2", &["db", "set", "Test", "a", &value.to_string()]).unwrap();
            }
        });
        let transfer = |to| cluster.json(&lab, "n2", &["cluster", "transfer-leader", to]).map_err(|why| why.0);
        let transfers = ["n1", "n3", "n1", "n3", "n1", "n3"].map(transfer);
        is_done.store(true, Ordering::Relaxed);
        transfers
    });
    assert!(transfers.iter().all(Result::is_ok), "{transfers:#?}");
}

#[test]
fn transfer_that_times_out_has_an_unknown_outcome() {
    let _permit = Permit::acquire(1);
    let Some(lab) = Lab::new_or_skip() else { return };
    if let Err(why) = lab.node("n3").add_disk(STATE_DIR) {
        return lab::skip(why.0);
    }
    let cluster = Cluster::bootstrap(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap();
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
