//! Generic Script.

use crate::support::{Host, Node, eventually, group, groups, is_running, resource, signal, start, status, text};
use host_proto::host::Start;
use model::Value;
use proto::log::resource_report::Status;
use rustix::fs::{CWD, Mode, mkfifoat};
use rustix::io::ioctl_fionread;
use rustix::process::Signal;
use std::fs;
use std::time::{Duration, Instant};

/// Builds a script resource that appends each call to the file `calls` and then runs `body`. `$D` is the state
/// directory.
pub fn script(node: &Node, number: u8, attempt: u64, body: &str) -> Start {
    let path = node.file(&format!("script-{number}.sh"));
    let head = format!("#!/bin/sh\nD='{}'\necho $1 >> $D/calls\n", node.path().display());
    lab::write_script(&path, &format!("{head}{body}\n"));
    let properties = [("ScriptFilepath", text(path.display().to_string())), ("Colour", Value::Dword(7))];
    start(number, attempt, "Generic Script", &properties)
}

pub fn calls(node: &Node) -> Vec<String> {
    node.text("calls").lines().map(str::to_owned).collect()
}

#[tokio::test(flavor = "current_thread")]
async fn entry_points_are_called_in_order() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "echo $QUORATE_PROPERTY_COLOUR > $D/colour; test -e $D/sick -a $1 = looks-alive && exit 1; exit 0";
    let start = Start { looks_alive_ms: 20, is_alive_ms: 3_600_000, ..script(&node, 1, 1, body) };
    host.bring_online(start).await;
    eventually("it is polled", || calls(&node).iter().filter(|call| *call == "looks-alive").count() >= 3);
    assert!(!calls(&node).contains(&"is-alive".to_owned()));
    // A failed `looks-alive` alone does not fail the resource: `is-alive` decides.
    fs::write(node.file("sick"), "").unwrap();
    eventually("the thorough check follows", || calls(&node).iter().filter(|call| *call == "is-alive").count() >= 2);
    fs::remove_file(node.file("sick")).unwrap();
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
    let calls = calls(&node);
    assert_eq!(calls[..2], ["open", "online"]);
    assert_eq!(calls[calls.len() - 2..], ["offline", "close"]);
    assert_eq!(node.text("colour"), "7\n");
}

#[tokio::test(flavor = "current_thread")]
async fn last_stderr_line_is_the_failure_message() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = online || exit 0; echo one >&2; echo 'the disk is missing' >&2; echo >&2; exit 4";
    host.send_start(script(&node, 1, 1, body)).await;
    let report = host.report(1).await;
    assert!(status(&report).starts_with("failed"), "{report:?}");
    assert_eq!(report.message, "the disk is missing");
    if status(&report) == "failed" {
        assert_eq!(status(&host.report(1).await), "gone");
    }
    assert_eq!(calls(&node), ["open", "online", "terminate", "close"]);

    host.send_start(script(&node, 2, 1, "test $1 = open && exit 9; exit 0")).await;
    let report = host.report(2).await;
    assert_eq!((status(&report), report.message.as_str()), ("failed, gone", "`open` ended with exit status 9"));
}

#[tokio::test(flavor = "current_thread")]
async fn failed_is_alive_waits_for_the_cluster_to_terminate() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = is-alive || exit 0; echo 'does not answer' >&2; exit 1";
    host.bring_online(Start { is_alive_ms: 30, ..script(&node, 1, 1, body) }).await;
    let report = host.report(1).await;
    assert_eq!((status(&report), report.message.as_str()), ("failed", "does not answer"));
    // It is not terminated yet, because dependents may be using it, as a database uses a disk.
    assert!(calls(&node).ends_with(&["is-alive".to_owned()]));
    host.send_terminate(1, 1).await;
    assert_eq!(status(&host.report(1).await), "gone");
    assert!(calls(&node).ends_with(&["is-alive".to_owned(), "terminate".to_owned(), "close".to_owned()]));
}

/// Each change is reported once, and no lock remains after the attempt.
#[tokio::test(flavor = "current_thread")]
async fn script_locks_and_unlocks_its_resource() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = looks-alive || exit 0; test -e $D/busy && echo quorate:lock || echo quorate:unlock; exit 0";
    let start = Start { looks_alive_ms: 20, is_alive_ms: 3_600_000, ..script(&node, 1, 1, body) };
    host.bring_online(start).await;
    fs::write(node.file("busy"), "").unwrap();
    assert_eq!(status(&host.report(1).await), "locked");
    let polls = || calls(&node).len();
    let seen = polls();
    eventually("it is polled again", || polls() >= seen + 3);
    fs::remove_file(node.file("busy")).unwrap();
    assert_eq!(status(&host.report(1).await), "unlocked");
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
}

/// A check costs only its own process.
#[tokio::test(flavor = "current_thread")]
async fn subreapers_are_reused_across_checks() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    for number in 1..=3 {
        host.bring_online(Start { looks_alive_ms: 5, ..script(&node, number, 1, "exit 0") }).await;
    }
    let polled = |times: usize| calls(&node).iter().filter(|call| *call == "looks-alive").count() >= times;
    eventually("they are polled", || polled(20));
    let first = node.subreapers();
    eventually("they are polled again", || polled(100));
    let later = node.subreapers();
    // At most one subreaper for each concurrent check, plus the fork server.
    assert!(later.is_superset(&first) && later.len() <= 4, "{first:?} {later:?}");
}

#[tokio::test(flavor = "current_thread")]
async fn polling_can_be_disabled() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let off = 0xFFFF_FFFF;
    host.bring_online(Start { looks_alive_ms: off, is_alive_ms: off, ..script(&node, 1, 1, "exit 0") }).await;
    // Wait until another resource has been polled several times.
    let polled = "test $1 = looks-alive && echo x >> $D/other; exit 0";
    host.bring_online(Start { looks_alive_ms: 10, ..script(&node, 2, 1, polled) }).await;
    eventually("the other is polled", || node.text("other").lines().count() >= 5);
    host.send_stop(2, 1).await;
    assert_eq!(status(&host.report(2).await), "offline");
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
    assert_eq!(calls(&node).iter().filter(|call| *call == "is-alive").count(), 0);
}

#[tokio::test(flavor = "current_thread")]
async fn output_lines_count_as_progress() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = online || exit 0; for i in $(seq 30); do echo progress; sleep 0.1; done; exit 0";
    let started_at = Instant::now();
    host.send_start(Start { pending_timeout_ms: 2_000, ..script(&node, 1, 1, body) }).await;
    let mut checkpoints = Vec::new();
    loop {
        let report = host.report(1).await;
        match report.status.unwrap() {
            Status::Progress(checkpoint) => checkpoints.push(checkpoint),
            Status::Online(_) => break,
            other => panic!("{other:?} {}", report.message),
        }
    }
    assert!(started_at.elapsed() > Duration::from_millis(2_900), "it took longer than the timeout of silence");
    assert!(checkpoints.len() >= 3 && checkpoints.is_sorted(), "{checkpoints:?}");
}

#[tokio::test(flavor = "current_thread")]
async fn online_without_progress_times_out() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = online || exit 0; echo $$ > $D/pid; exec sleep 1000";
    host.send_start(Start { pending_timeout_ms: 2_000, ..script(&node, 1, 1, body) }).await;
    let report = host.report(1).await;
    assert_eq!(report.code, 1460, "{report:?}");
    assert!(report.message.contains("PendingTimeout"));
    if status(&report) == "failed" {
        assert_eq!(status(&host.report(1).await), "gone");
    }
    assert!(!is_running(node.number("pid")));
}

#[tokio::test(flavor = "current_thread")]
async fn hung_call_is_killed_at_the_deadlock_timeout() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = is-alive || exit 0; sleep 1000 & echo $$ > $D/pid; wait";
    let start = Start { is_alive_ms: 10, deadlock_timeout_ms: 2_000, ..script(&node, 1, 1, body) };
    host.bring_online(start).await;
    let pid = node.number("pid");
    let report = host.report(1).await;
    assert_eq!(report.code, 5910, "{report:?}");
    assert!(report.message.contains("`is-alive`") && report.message.contains("DeadlockTimeout"));
    eventually("the call is gone", || !is_running(pid));
    host.send_terminate(1, 1).await;
    assert_eq!(status(&host.report(1).await), "gone");
    assert!(calls(&node).ends_with(&["terminate".to_owned(), "close".to_owned()]));
    node.expect_only_host_and_guard(host.pid());
}

#[tokio::test(flavor = "current_thread")]
async fn stop_interrupts_a_pending_online() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = online || exit 0; echo $$ > $D/pid; exec sleep 1000";
    host.send_start(script(&node, 1, 1, body)).await;
    let pid = node.number("pid");
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
    assert!(!is_running(pid));
    assert_eq!(calls(&node), ["open", "online", "terminate", "close"]);
}

#[tokio::test(flavor = "current_thread")]
async fn daemons_started_by_online_belong_to_the_resource() {
    for without_cgroups in [false, true] {
        let node = Node::new();
        let mut host = Host::start_in(&node, without_cgroups).await;
        let body = "test $1 = online || exit 0; sleep 1000 > /dev/null 2>&1 & echo $! > $D/same; \
                    setsid sh -c 'echo $$ > '$D'/own; exec sleep 1000' > /dev/null 2>&1 & exit 0";
        host.bring_online(Start { looks_alive_ms: 10, ..script(&node, 1, 1, body) }).await;
        let pids = [node.number("same"), node.number("own")];
        eventually("it is polled", || calls(&node).len() > 4);
        assert_eq!(pids.map(is_running), [true; 2], "it runs on after `online` has returned");
        host.send_stop(1, 1).await;
        assert_eq!(status(&host.report(1).await), "offline");
        assert_eq!(pids.map(is_running), [false; 2]);
    }
}

#[tokio::test(flavor = "current_thread")]
async fn late_output_of_a_daemon_is_logged() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = online || exit 0; (until test -e $D/speak; do sleep 0.01; done; echo late) & exit 0";
    host.bring_online(script(&node, 1, 1, body)).await;
    fs::write(node.file("speak"), "").unwrap();
    assert_eq!(host.line("late").await, (1, "late".to_owned()));
}

/// A script whose external state is a file, which no signal can remove. `terminate` fails while the file `stuck`
/// exists.
const EXTERNAL_STATE: &str = "case $1 in online) touch $D/elsewhere-$QUORATE_RESOURCE_ID;; \
                         terminate) test ! -e $D/stuck || { echo stuck >&2; exit 1; }; rm -f $D/elsewhere-$QUORATE_RESOURCE_ID;; \
                         offline) rm -f $D/elsewhere-$QUORATE_RESOURCE_ID;; esac; exit 0";

fn has_external_state(node: &Node, number: u8) -> bool {
    node.file(&format!("elsewhere-{}", resource(number))).exists()
}

#[tokio::test(flavor = "current_thread")]
async fn external_state_is_terminated_before_release() {
    for without_cgroups in [false, true] {
        let node = Node::new();
        let mut host = Host::start_in(&node, without_cgroups).await;
        let body = format!("test $1 = terminate && echo $QUORATE_RESOURCE >> $D/order; {EXTERNAL_STATE}");
        for number in 1..=3 {
            host.bring_online(script(&node, number, 1, &body)).await;
        }
        host.send_stop(2, 1).await;
        assert_eq!(status(&host.report(2).await), "offline");
        assert!(has_external_state(&node, 1) && !has_external_state(&node, 2) && has_external_state(&node, 3));
        drop(host.close());
        let (signed, from) = node.released();
        assert!([1, 2, 3].iter().all(|number| !has_external_state(&node, *number)));
        assert_eq!(signed.released.groups, groups(&[(1, 5)]));
        assert_eq!(node.text("order"), "resource 3\nresource 1\n", "what started last ends first");
        node.peer.send_to(&signed.acknowledgement(), from).unwrap();
        node.expect_nothing_left();
    }
}

#[tokio::test(flavor = "current_thread")]
async fn slow_guard_spares_terminate_calls() {
    for without_cgroups in [false, true] {
        let node = Node::new();
        let mut host = Host::start_in(&node, without_cgroups).await;
        let body = "case $1 in online) sleep 1000 >/dev/null 2>&1 & ;; \
                    terminate) until test -e $D/go; do sleep 0.01; done;; esac; exit 0";
        host.bring_online(script(&node, 1, 1, body)).await;
        // The guard reads this file when it starts a kill round, and blocks on it while this end is open.
        let addresses = node.file("resource-host.addresses");
        mkfifoat(CWD, &addresses, Mode::RWXU).unwrap();
        let blocker = fs::File::options().read(true).write(true).open(&addresses).unwrap();
        let to_guard = fs::File::open(format!("/proc/{}/fd/0", node.guard())).unwrap();
        // The host waits one second for the stopped subreaper, and the lease expires in that time.
        signal(node.busy_subreaper(), Signal::STOP);
        host.cut_lease(resource_host::boot_now().plus_ms(900)).await;
        drop(host.close());
        eventually("it is called", || calls(&node).contains(&"terminate".to_owned()));
        fs::remove_file(&addresses).unwrap();
        drop(blocker);
        eventually("the guard listens again", || ioctl_fionread(&to_guard) == Ok(0));
        fs::write(node.file("go"), "").unwrap();
        assert_eq!(node.released().0.released.groups, groups(&[(1, 5)]));
    }
}

#[tokio::test(flavor = "current_thread")]
async fn failed_terminate_blocks_release_until_the_next_host() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(script(&node, 1, 1, EXTERNAL_STATE)).await;
    fs::write(node.file("stuck"), "").unwrap();
    drop(host.close());
    let (signed, from) = node.released();
    assert_eq!(signed.released.groups, [(group(1), model::NOT_RELEASED)]);
    assert!(has_external_state(&node, 1));
    node.peer.send_to(&signed.acknowledgement(), from).unwrap();
    node.expect_nothing_left();

    let mut next = Host::launch(&node);
    let hello = next.hello(&node);
    next.send(host_proto::host::to_host::Message::Hello(hello)).await;
    next.line("`terminate` of resource `resource 1` failed").await;
    assert!(!next.ready && has_external_state(&node, 1));
    fs::remove_file(node.file("stuck")).unwrap();
    while !next.ready {
        assert!(next.receive().await);
    }
    assert!(!has_external_state(&node, 1));
}

#[tokio::test(flavor = "current_thread")]
async fn next_host_terminates_after_host_and_guard_are_killed() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(script(&node, 1, 1, EXTERNAL_STATE)).await;
    let guard = node.guard();
    signal(host.pid(), Signal::STOP);
    signal(guard, Signal::KILL);
    host.kill();
    resource_host::leftovers::clean_up(node.dir.path()).unwrap();
    assert!(has_external_state(&node, 1));
    let mut next = Host::start(&node).await;
    assert!(!has_external_state(&node, 1), "it is ready when nothing is left");
    next.bring_online(script(&node, 1, 2, EXTERNAL_STATE)).await;
    assert!(has_external_state(&node, 1));
}

#[tokio::test(flavor = "current_thread")]
async fn resource_is_not_gone_until_terminate_succeeds() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(script(&node, 1, 1, EXTERNAL_STATE)).await;
    fs::write(node.file("stuck"), "").unwrap();
    host.send_terminate(1, 1).await;
    host.line("it is called again in 1 s: stuck").await;
    assert!(host.reports.is_empty(), "{:?}", host.reports);
    fs::remove_file(node.file("stuck")).unwrap();
    assert_eq!(status(&host.report(1).await), "gone");
    assert!(!has_external_state(&node, 1));
}
