//! Tests that an agent which is misconfigured, lacks its software or cannot stop never blocks its group for good.

use super::ocf_agents::{AgentFixture, assert_ok, assert_refused, create, folder_parameter, state};
use crate::support::{DEADLINE, DevCluster, stderr, stdout, wait_until};

/// Starts a cluster with a resource of the test agent, which runs `prelude` at the start of every action.
fn cluster_with_agent(nodes: &str, prelude: &str, parameters: &[&str]) -> (DevCluster, AgentFixture) {
    let fixture = AgentFixture::new();
    fixture.write_agent("mine/faulty", "note \"$1\"\n", &format!("note \"$1\"\n{prelude}\n"));
    let dev = fixture.cluster(nodes);
    let folder = folder_parameter(&fixture.state_dir());
    assert_ok(&create(&dev, "ocf:mine:faulty", &[&[folder.as_str()], parameters].concat()));
    (dev, fixture)
}

fn wait_until_stuck(dev: &DevCluster) -> String {
    let explanation = || Some(stdout(&dev.run(&["explain", "G"]))).filter(|text| text.contains("confirm-stopped kept"));
    wait_until("explain names the way out", DEADLINE, explanation)
}

#[test]
fn node_without_the_software_passes_the_group_on() {
    let (dev, fixture) = cluster_with_agent("2", "[ $QUORATE_NODE = n1 ] || [ $1 = validate-all ] || exit 5", &[]);
    drop(dev.run(&["group", "online", "G", "--node", "n2"]));
    wait_until("it runs on n1", DEADLINE, || dev.owner("G").filter(|owner| owner == "n1"));
    let calls = fixture.text("calls");
    assert_eq!((calls.matches("start").count(), calls.matches("stop").count()), (1, 0), "{calls}");
}

#[test]
fn rejected_start_needs_no_successful_stop() {
    let (dev, _fixture) = cluster_with_agent("1", "case $1 in start | stop) exit 6 ;; esac", &[]);
    dev.refused(&["group", "online", "G"]);
    dev.json(&["group", "offline", "G"]);
    dev.json(&["resource", "delete", "kept"]);
}

#[test]
fn corrected_parameter_ends_a_stuck_stop() {
    let prelude = "[ $OCF_RESKEY_port = 80 ] || [ $1 = validate-all ] || { echo bad port >&2; exit 1; }";
    let (dev, _fixture) = cluster_with_agent("1", prelude, &["port=8"]);
    dev.json(&["group", "online", "G", "--no-wait"]);
    assert!(wait_until_stuck(&dev).contains("bad port"));
    dev.json(&["resource", "set", "kept", "port=80"]);
    wait_until("it is restarted", DEADLINE, || dev.owner("G"));
}

#[test]
fn stop_of_another_instance_does_not_count_but_a_confirmation_does() {
    let (dev, fixture) = cluster_with_agent("1", "[ $1$OCF_RESKEY_port != stop80 ] || exit 1", &["port=80"]);
    dev.json(&["group", "online", "G"]);
    assert_refused(&dev.run(&["resource", "confirm-stopped", "kept"]), "5023");
    dev.json(&["group", "offline", "G", "--no-wait"]);
    wait_until_stuck(&dev);
    dev.json(&["resource", "set", "kept", "port=81"]);
    let stops = || fixture.text("calls").matches("stop").count();
    let before = stops();
    wait_until("it is retried", DEADLINE, || (stops() >= before + 2).then_some(()));
    assert_ne!(state(&dev).unwrap(), "Offline");
    dev.json(&["resource", "confirm-stopped", "kept"]);
    dev.json(&["resource", "delete", "kept"]);
}

#[test]
fn failed_reload_keeps_the_parameters_in_effect() {
    let prelude = "case $1 in reload-agent) exit 1 ;; stop) echo $OCF_RESKEY_greeting > $folder/stopped ;; esac";
    let (dev, fixture) = cluster_with_agent("1", prelude, &["greeting=old"]);
    dev.json(&["group", "online", "G"]);
    dev.json(&["resource", "set", "kept", "greeting=new"]);
    let has_warning = || (dev.json(&["resource", "show", "kept"])["status_code"] == 5024).then_some(());
    wait_until("its status says that a restart is needed", DEADLINE, has_warning);
    dev.json(&["resource", "restart", "kept"]);
    assert_eq!([fixture.text("stopped"), fixture.text("greeting")], ["old\n", "new\n"]);
}

#[test]
fn value_of_another_type_is_only_a_warning() {
    let (dev, _fixture) = cluster_with_agent("1", "", &[]);
    let set = dev.run(&["resource", "set", "kept", "port=80,443"]);
    assert!(set.status.success() && stderr(&set).contains("whole number"), "{}", stderr(&set));
}
