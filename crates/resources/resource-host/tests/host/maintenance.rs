//! Attempts in maintenance mode.

use crate::scripts::{calls, script};
use crate::support::{Host, Node, eventually, start, status, text};
use host_proto::host::Start;
use std::fs;

/// A script whose health checks fail with the content of the file `sick`, if that exists.
const SICK: &str = "case $1 in *-alive) test -e $D/sick && cat $D/sick >&2 && exit 1;; esac; exit 0";

fn check_count(node: &Node) -> usize {
    calls(node).iter().filter(|call| *call == "is-alive").count()
}

fn wait_for_checks(node: &Node, number: usize) {
    let before = check_count(node);
    eventually("it is polled on", || check_count(node) >= before + number);
}

#[tokio::test(flavor = "current_thread")]
async fn unhealthy_and_recovered_are_each_reported_once() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(Start { is_alive_ms: 30, looks_alive_ms: 20, ..script(&node, 1, 1, SICK) }).await;
    host.send_maintain(1, 1, true).await;
    for sequence in [2, 4] {
        wait_for_checks(&node, 2);
        fs::write(node.file("sick"), "it is being repaired\n").unwrap();
        let report = host.report(1).await;
        assert_eq!((status(&report), report.sequence), ("unhealthy", sequence));
        assert_eq!(report.message, "it is being repaired");
        wait_for_checks(&node, 3);
        fs::remove_file(node.file("sick")).unwrap();
        let report = host.report(1).await;
        assert_eq!((status(&report), report.sequence), ("healthy", sequence + 1), "one report for many bad checks");
    }
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
}

#[tokio::test(flavor = "current_thread")]
async fn failed_check_counts_after_maintenance_is_cleared() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    fs::write(node.file("sick"), "does not answer\n").unwrap();
    let start = Start { is_alive_ms: 300, ..script(&node, 1, 1, SICK) };
    host.bring_online(start).await;
    host.send_maintain(1, 1, true).await;
    // Commands for unknown attempts and resources are silently ignored.
    host.send_maintain(1, 2, false).await;
    host.send_maintain(2, 1, false).await;
    assert_eq!(status(&host.report(1).await), "unhealthy");
    wait_for_checks(&node, 2);
    host.send_maintain(1, 1, false).await;
    let report = host.report(1).await;
    assert_eq!((status(&report), report.message.as_str()), ("failed", "does not answer"));
    host.send_terminate(1, 1).await;
    assert_eq!(status(&host.report(1).await), "gone");
    // A new attempt starts outside maintenance mode.
    host.bring_online(Start { is_alive_ms: 300, ..script(&node, 1, 2, SICK) }).await;
    assert!(status(&host.report(1).await).starts_with("failed"));
}

#[tokio::test(flavor = "current_thread")]
async fn clearing_maintenance_triggers_a_check() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(Start { is_alive_ms: 3_600_000, looks_alive_ms: 3_600_000, ..script(&node, 1, 1, SICK) }).await;
    fs::write(node.file("sick"), "was left broken\n").unwrap();
    host.send_maintain(1, 1, true).await;
    host.send_maintain(1, 1, false).await;
    assert_eq!(host.report(1).await.message, "was left broken");
}

#[tokio::test(flavor = "current_thread")]
async fn hung_check_is_aborted_and_ignored() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = is-alive && sleep 1000; exit 0";
    host.bring_online(Start { is_alive_ms: 300, deadlock_timeout_ms: 2_000, ..script(&node, 1, 1, body) }).await;
    host.send_maintain(1, 1, true).await;
    let report = host.report(1).await;
    assert_eq!(status(&report), "unhealthy");
    assert!(report.message.contains("DeadlockTimeout"), "{report:?}");
    wait_for_checks(&node, 2);
    host.send_terminate(1, 1).await;
    assert_eq!(status(&host.report(1).await), "gone");
}

#[tokio::test(flavor = "current_thread")]
async fn application_exit_fails_the_resource_in_maintenance() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let line = format!("/bin/sh -c 'while ! test -e {}; do sleep 0.05; done; exit 3'", node.file("end").display());
    host.bring_online(start(1, 1, "Generic Application", &[("CommandLine", text(line))])).await;
    host.send_maintain(1, 1, true).await;
    fs::write(node.file("end"), "").unwrap();
    let report = host.report(1).await;
    assert_eq!(
        (status(&report), report.message.as_str()),
        ("failed, gone", "the application ended with exit status 3")
    );
}
