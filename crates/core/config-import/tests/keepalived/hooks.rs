//! Notify scripts, run by a real shell.

use super::*;
use std::process::Command;

fn run(command: &Value, node: &str, cause: &str) -> String {
    let environment = [("QUORATE_NODE", node), ("QUORATE_CAUSE", cause)];
    let output = Command::new("/bin/sh").args(["-c", command.as_str().unwrap()]).envs(environment).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn each_node_runs_its_scripts_for_each_state() {
    let a = instance("notify echo\nnotify_master \"echo up; exit\"\nnotify_backup \"echo down\"");
    let properties = properties(&import_pair(&a, &instance("notify_fault \"echo sick\""), &["n1", "n2"]));
    assert_eq!(run(&properties["OnActiveCommand"], "n1", ""), "up\nINSTANCE V MASTER 100\n");
    for (node, cause, expected) in [
        ("n1", "moved", "down\nINSTANCE V BACKUP 100\n"),
        ("n1", "fault", "down\nINSTANCE V FAULT 100\n"),
        ("n1", "stop", "INSTANCE V STOP 100\n"),
        ("n2", "fault", "sick\n"),
        ("n2", "start", ""),
    ] {
        assert_eq!(run(&properties["OnStandbyCommand"], node, cause), expected);
    }
}

#[test]
fn scripts_keep_their_users() {
    let with_user = |lines| properties(&import(&format!("global_defs {{ script_user www }}\n{}", instance(lines))));
    assert_eq!(with_user("notify_master /up")["HookUser"], "www");
    let mixed = with_user("notify_master /up\nnotify_stop /down root");
    assert_eq!(mixed["OnActiveCommand"], "runuser -u www -- /up");
    assert!(mixed["HookUser"].is_null());
}
