//! Tests that a resource library gets the internal control codes of WSFC, each once and in order.

use crate::libraries::compile_library;
use crate::services::{start_cluster, wait_until};
use std::fs;
use std::path::Path;
use windows::Win32::Foundation::ERROR_CLUSTER_RESOURCE_VETOED_CALL;

#[test]
fn a_library_is_notified_of_changes() {
    let cluster = start_cluster("library-notifications", 3);
    let log = cluster.dir.join("notifications");
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/c/recorder.c");
    let library = compile_library(&source, "gcc", &["-Wno-unused-parameter", &format!("-DLOG={log:?}")]);
    let mut expected = Vec::new();
    let mut step = |command: &str, notifications: &'static str| {
        cluster.text(1, &command.split(' ').collect::<Vec<_>>());
        expected.extend(notifications.split_whitespace());
        let is_complete = |text: &String| text.lines().count() >= expected.len();
        let recorded = wait_until(command, || Some(fs::read_to_string(&log).unwrap_or_default()).filter(is_complete));
        assert_eq!(recorded.lines().collect::<Vec<_>>(), expected, "{command}");
    };
    cluster.text(1, &["resource-type", "create", "Recorder", "--dll-name", library.to_str().expect("text")]);
    step("group create G", "");
    step("resource create first --group G --type Recorder", "INITIALIZE()");
    step("resource create base --group G --type Recorder", "INITIALIZE()");
    step("resource rename first app", "SET_NAME(app)");
    step("resource depend app --add base", "ADD_DEPENDENCY(base)");
    step("resource depend app --remove base", "REMOVE_DEPENDENCY(base)");
    step("resource delete base", "DELETE()");
    step("group online G --node n1", "Online()");
    step("resource owners app --remove n3", "REMOVE_OWNER(n3)");
    step("resource owners app --add n3", "ADD_OWNER(n3)");
    step("cluster rename other", "CLUSTER_NAME_CHANGED(other)");
    step("group move G n2", "STATE_CHANGE_REASON(move) Offline() Online()");
    fs::write(log.with_extension("veto"), "").expect("the folder can be written");
    assert_eq!(cluster.refused(1, &["node", "drain", "n2"])["code"], ERROR_CLUSTER_RESOURCE_VETOED_CALL.0);
    cluster.refused(1, &["resource", "delete", "app"]);
    step("group delete G --force", "Offline() DELETE()");
}
