//! Notify scripts, run by a real shell.

use super::*;
use std::process::Command;

fn run(command: &Value, node: &str, cause: &str) -> String {
    let environment = [("QUORATE_NODE", node), ("QUORATE_CAUSE", cause)];
    let output = Command::new("/bin/sh").args(["-c", command.as_str().unwrap()]).envs(environment).output().unwrap();
    // The scripts of one state run at the same time.
    let mut lines: Vec<&str> = str::from_utf8(&output.stdout).unwrap().split_inclusive('\n').collect();
    lines.sort_by(|a, b| b.cmp(a));
    lines.concat()
}

#[test]
fn each_node_runs_its_scripts_for_each_state() {
    let a = instance("notify echo\nnotify_master \"echo up; exit\"\nnotify_backup \"echo down\"");
    let properties = properties(&import_pair(&a, &instance("notify_fault \"echo sick\""), &["n1", "n2"]));
    assert_eq!(run(&properties["OnActiveCommand"], "n1", ""), "up\nINSTANCE V MASTER 100\n");
    for (node, cause, expected) in [
        ("n1", "moved", "down\nINSTANCE V BACKUP 100\n"),
        ("n1", "fault", "INSTANCE V FAULT 100\n"),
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

#[test]
fn script_that_stops_keepalived_is_pointed_out() {
    let file = format!(
        "vrrp_script s {{\nscript \"/bin/bash /etc/keepalived/bin/s 80\"\n}}\n{}",
        instance("track_script { s }")
    );
    let import =
        |path, script: &str| import_files(&[("n1/a", file.as_bytes()), (path, script.as_bytes())], 1, &[]).unwrap();
    for line in
        ["/etc/init.d/keepalived stop", "killall -9 keepalived", "kill $(cat /run/keepalived.pid)", "S=keepalived"]
    {
        assert_reports(
            &import("n1/bin/s", &format!("#!/bin/sh\n{line}")),
            "n1/a:1: approximated",
            "line 2 of n1/bin/s",
        );
    }
    assert_reports(&import("n1/s", "# stop keepalived\npidof nginx >/etc/keepalived/log"), "n1/a:1: exact", "");
    assert_reports(&import("other", ""), "n1/a:1: approximated", "cannot be read");
}
