//! Tests services that only `terminate` can stop, when that is slow, fails, or meets a hung disk (leases 20, 34).

use crate::fixture::{DEADLINE, Permit};
use lab::quorate::{Cluster, STATE_DIR};
use lab::{DiskCondition, Lab, Networks, wait, write_script};
use std::fs;
use std::path::Path;

/// The service is a directory that all nodes see, so a second start finds it.
const SCRIPT: &str = r#"#!/bin/sh
cd "${0%/*}"
case $1 in
online) mkdir "$0.runs" || touch twice; echo $QUORATE_NODE >"$0.runs/node" ;;
offline) rm -r "$0.runs" ;;
terminate)
    echo "${0##*/} $QUORATE_NODE" >>terminated
    while [ -e slow ]; do sleep 0.05; done
    [ ! -e stuck ] || exit 1
    if grep -qs $QUORATE_NODE "$0.runs/node"; then rm -r "$0.runs"; fi ;;
esac
"#;
const RESOURCES: [&str; 2] = ["first", "second"];

/// A cluster that n1 leads, with the group Box on n3.
struct Fixture {
    cluster: Cluster,
    lab: Lab,
    _permit: Permit,
}

impl Fixture {
    fn start() -> Option<Fixture> {
        let permit = Permit::acquire(1);
        let lab = Lab::new_or_skip()?;
        lab.node("n3").add_disk(STATE_DIR).map_err(|why| lab::skip(why.0)).ok()?;
        let cluster = Cluster::bootstrap(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap();
        let run = |arguments: &[&str]| cluster.json(&lab, "n3", arguments).unwrap();
        run(&["group", "create", "Box"]);
        for name in RESOURCES {
            write_script(&lab.dir().join(name), SCRIPT);
            let path = format!("ScriptFilepath={}", lab.dir().join(name).display());
            run(&["resource", "create", name, "--group", "Box", "--type", "Generic Script", &path]);
        }
        run(&["resource", "depend", "second", "first"]);
        run(&["group", "online", "Box"]);
        cluster.transfer_leader(&lab, "n1").unwrap();
        Some(Fixture { cluster, lab, _permit: permit })
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.lab.dir().join(file)).unwrap_or_default()
    }

    fn wait_for_output(&self, node: &str, command: &[&str], text: &str) {
        wait::until(text, DEADLINE, || {
            self.cluster.json(&self.lab, node, command).ok()?.to_string().contains(text).then_some(())
        });
    }

    /// Cuts the owner off until the others have removed it.
    fn lose_owner_with(&self, fault: &str) {
        fs::write(self.lab.dir().join(fault), "").unwrap();
        self.lab.isolate("n3", Networks::Both);
        self.wait_for_output("n1", &["node", "show", "n3"], "Down");
        wait::until("terminate has begun", DEADLINE, || (!self.read("terminated").is_empty()).then_some(()));
        self.lab.heal("n3", Networks::Both);
    }

    fn repair(&self, fault: &str) {
        fs::remove_file(self.lab.dir().join(fault)).unwrap();
    }

    fn expect_clean_failover(&self) {
        let has_moved = || ["n1\n", "n2\n"].contains(&self.read("second.runs/node").as_str());
        wait::until("the group runs elsewhere", DEADLINE, || has_moved().then_some(()));
        assert!(!self.lab.dir().join("twice").exists(), "{}", self.read("terminated"));
    }
}

#[test]
fn failed_terminate_blocks_the_group_until_a_retry_succeeds() {
    let Some(fixture) = Fixture::start() else { return };
    fixture.lose_owner_with("stuck");
    fixture.wait_for_output("n1", &["explain", "Box"], "quorate node confirm-off n3");
    fixture.wait_for_output("n1", &["status"], "may still be running there");
    let refusal = fixture.cluster.json(&fixture.lab, "n1", &["node", "confirm-off", "n3"]).unwrap_err();
    assert!(format!("{refusal:?}").contains("n3 is not off"), "{refusal:?}");
    fixture.repair("stuck");
    fixture.expect_clean_failover();
}

#[test]
fn group_of_a_silent_node_waits_until_that_is_confirmed_off() {
    let Some(fixture) = Fixture::start() else { return };
    let run = |arguments: &[&str]| fixture.cluster.json(&fixture.lab, "n1", arguments);
    fixture.wait_for_output("n1", &["status"], "Box cannot leave n1, n2 or n3 by itself");
    fixture.lab.isolate("n3", Networks::Both);
    fixture.wait_for_output("n1", &["group", "show", "Box"], "n3 stopped responding and may still run part of it");
    let refusal = run(&["group", "delete", "Box", "--force"]).unwrap_err();
    assert!(format!("{refusal:?}").contains("ERROR_INVALID_STATE"), "{refusal:?}");
    wait::until("n3 has stopped the services", DEADLINE, || {
        (!fixture.lab.dir().join("first.runs").exists()).then_some(())
    });
    run(&["node", "confirm-off", "n3"]).unwrap();
    fixture.expect_clean_failover();
}

#[test]
fn running_terminate_outlives_the_service() {
    let Some(fixture) = Fixture::start() else { return };
    let pid = || Some(fixture.cluster.json(&fixture.lab, "n3", &["node", "status"]).ok()?["pid"].clone());
    let before = pid().unwrap();
    fixture.lose_owner_with("slow");
    wait::until("the service has restarted", DEADLINE, || pid().filter(|now| *now != before));
    fixture.repair("slow");
    fixture.expect_clean_failover();
    assert_eq!(fixture.read("terminated"), "second n3\nfirst n3\n");
}

#[test]
fn hung_state_disk_delays_no_terminate() {
    let Some(fixture) = Fixture::start() else { return };
    fixture.lab.node("n3").set_disk(DiskCondition::Hung).unwrap();
    fixture.cluster.json(&fixture.lab, "n1", &["db", "set", "Test", "a", "1"]).unwrap();
    fixture.expect_clean_failover();
}
