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
