//! A host whose lease expires while FreezeTimeout is set: what is frozen, aborted, thawed and killed (leases 27 to 29).

use crate::release::group_bytes;
use crate::scripts::{calls, script};
use crate::support::{
    Host, Node, cgroups_or_skip, eventually, is_running, resource, shell, signal, status, text, with_property,
};
use host_proto::attempts_to_wire;
use host_proto::host::{Start, to_host::Message};
use model::{Attempt, NOT_RELEASED, ReleaseCause};
use proto::log::Nothing;
use resource_host::boot_now;
use rustix::process::Signal;
use std::fs;
use std::path::{Path, PathBuf};

const HOUR_MS: u64 = 3_600_000;
const WRITER: &str = "echo $$ > $D/pid; while :; do echo >> $D/written; sleep 0.01; done";

impl Host {
    pub async fn receive_until(&mut self, condition: impl Fn(&Host) -> bool) {
        while !condition(self) {
            assert!(self.receive().await, "the host went away");
        }
    }

    /// Lets the lease expire, and waits until the host has frozen everything.
    pub async fn expire(&mut self) {
        self.send(Message::FreezeTimeoutMs(HOUR_MS)).await;
        self.cut_lease(boot_now()).await;
        self.receive_until(|host| host.is_frozen).await;
    }

    async fn thaw(&mut self) {
        self.send(Message::ThawUntilNs(boot_now().plus_ms(HOUR_MS).0)).await;
        self.receive_until(|host| !host.is_frozen).await;
    }
}

fn cgroup_of(pid: i32) -> PathBuf {
    let memberships = fs::read_to_string(format!("/proc/{pid}/cgroup")).unwrap();
    let mounts = fs::read_to_string("/proc/self/mounts").unwrap();
    let mount = mounts.lines().find(|line| line.contains(" cgroup2 ")).unwrap().split(' ').nth(1).unwrap();
    Path::new(mount).join(memberships.lines().find_map(|line| line.strip_prefix("0::/")).unwrap())
}

fn is_frozen(pid: i32) -> bool {
    fs::read_to_string(cgroup_of(pid).join("cgroup.events")).is_ok_and(|events| events.contains("frozen 1"))
}

/// Starts a host with one application that keeps writing, and returns its pid.
async fn writer() -> Option<(Node, Host, i32)> {
    cgroups_or_skip()?;
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(shell(&node, 1, 1, WRITER)).await;
    let pid = node.number("pid");
    Some((node, host, pid))
}

fn expect_writes(node: &Node) {
    let before = node.text("written").len();
    eventually("the application writes", || node.text("written").len() > before);
}

fn needs_terminate(node: &Node, body: &str) -> Start {
    Start { group: group_bytes(2), freezable: false, ..script(node, 2, 1, body) }
}

/// The backstop has real-time priority, and kills what is not frozen in time.
#[tokio::test(flavor = "current_thread")]
async fn guard_has_the_priority_of_the_backstop() {
    let is_permitted = std::thread::spawn(resource_host::realtime::set_thread_priority).join().unwrap();
    let Some((node, _host, _)) = writer().await else { return };
    let policy = || std::process::Command::new("chrt").args(["--pid", &node.guard().to_string()]).output().unwrap();
    eventually("the guard has it", || String::from_utf8_lossy(&policy().stdout).contains("SCHED_FIFO") == is_permitted);
}

#[tokio::test(flavor = "current_thread")]
async fn only_an_order_with_a_valid_lease_thaws() {
    let Some((node, mut host, pid)) = writer().await else { return };
    for _ in 0..2 {
        host.expire().await;
        eventually("the application is frozen", || is_frozen(pid));
        let (written, guard) = (node.text("written"), node.guard());
        signal(pid, Signal::CONT);
        host.lease_ms(HOUR_MS);
        host.send(Message::ThawUntilNs(boot_now().0)).await;
        signal(guard, Signal::KILL);
        eventually("the guard is replaced", || node.guard() != guard);
        host.cut_lease(boot_now()).await;
        assert!(host.is_frozen && node.text("written") == written);
        host.thaw().await;
        expect_writes(&node);
    }
    assert!(is_running(pid) && host.reports.is_empty() && host.finished.is_none());
}

#[tokio::test(flavor = "current_thread")]
async fn frozen_application_is_killed_without_running_again() {
    for end in ["abort", "timeout", "finish", "service", "host", "host and guard"] {
        let Some((node, mut host, pid)) = writer().await else { return };
        host.expire().await;
        eventually("the application is frozen", || is_frozen(pid));
        let written = node.text("written");
        match end {
            "abort" => host.send(Message::Abort(attempts_to_wire([(resource(1), Attempt(1))]))).await,
            "timeout" => host.send(Message::FreezeTimeoutMs(1)).await,
            "finish" => host.send_finish().await,
            "service" => tokio::io::AsyncWriteExt::shutdown(&mut host.writer).await.unwrap(),
            "host" => host.kill(),
            _ => {
                signal(host.pid(), Signal::STOP);
                signal(node.guard(), Signal::KILL);
                host.kill();
            }
        }
        eventually(end, || !is_running(pid));
        assert_eq!(node.text("written"), written, "{end}");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn guard_freezes_for_a_hung_host_and_then_kills_both() {
    let Some((_node, mut host, pid)) = writer().await else { return };
    host.send(Message::FreezeTimeoutMs(HOUR_MS)).await;
    host.renew_for_the_last_time().await;
    signal(host.pid(), Signal::STOP);
    eventually("the application is frozen", || is_frozen(pid));
    host.expect_exit(false);
    eventually("the application is killed", || !is_running(pid));
}

#[tokio::test(flavor = "current_thread")]
async fn group_that_needs_terminate_is_aborted() {
    let Some((node, mut host, pid)) = writer().await else { return };
    host.bring_online(needs_terminate(&node, "exit 0")).await;
    host.bring_online(Start { group: group_bytes(2), ..shell(&node, 3, 1, "echo $$ > $D/other; exec sleep 1000") })
        .await;
    let other = node.number("other");
    host.expire().await;
    host.send(Message::StayFrozen(Nothing {})).await;
    host.receive_until(|host| !host.aborted.is_empty()).await;
    assert_eq!(host.aborted.iter().map(|id| id[0]).collect::<Vec<_>>(), [3, 2]);
    assert_eq!(calls(&node).last().unwrap(), "terminate");
    assert!(is_running(pid) && !is_running(other));
    host.thaw().await;
    host.bring_online(Start { attempt: 2, ..needs_terminate(&node, "exit 0") }).await;
}

#[tokio::test(flavor = "current_thread")]
async fn service_that_was_just_stopped_in_maintenance_is_reported_before_its_abort() {
    let Some((node, mut host, _)) = writer().await else { return };
    let start = needs_terminate(&node, "test $1 != is-alive || test ! -e $D/stopped");
    host.bring_online(Start { is_alive_ms: 3_600_000, looks_alive_ms: 3_600_000, ..start }).await;
    host.send_maintain(2, 1, true).await;
    fs::write(node.file("stopped"), "").unwrap();
    host.expire().await;
    host.send(Message::StayFrozen(Nothing {})).await;
    assert_eq!(status(&host.report(2).await), "unhealthy");
    host.receive_until(|host| !host.aborted.is_empty()).await;
    assert!(calls(&node).ends_with(&["is-alive".into(), "terminate".into()]));
}

#[tokio::test(flavor = "current_thread")]
async fn frozen_check_does_not_prevent_the_last_check_in_maintenance() {
    let Some((node, mut host, _)) = writer().await else { return };
    let body = "case $1 in
        looks-alive) exec 9>$D/lock; flock 9; echo $$ >$D/check; sleep 1000;;
        is-alive) flock $D/lock false;;
    esac";
    host.bring_online(Start { is_alive_ms: 3_600_000, looks_alive_ms: 20, ..needs_terminate(&node, body) }).await;
    host.send_maintain(2, 1, true).await;
    assert!(is_running(node.number("check")));
    host.expire().await;
    host.send(Message::StayFrozen(Nothing {})).await;
    host.receive_until(|host| !host.aborted.is_empty()).await;
    assert!(calls(&node).ends_with(&["looks-alive", "is-alive", "terminate"].map(String::from)), "{:?}", calls(&node));
    assert_eq!(status(&host.report(2).await), "unhealthy");
}

#[tokio::test(flavor = "current_thread")]
async fn frozen_daemon_is_not_checked_in_maintenance() {
    let Some((node, mut host, _)) = writer().await else { return };
    let start = needs_terminate(&node, "test $1 != online || { sleep 1000 & }");
    host.bring_online(Start { is_alive_ms: 3_600_000, looks_alive_ms: 3_600_000, ..start }).await;
    host.send_maintain(2, 1, true).await;
    host.expire().await;
    host.send(Message::StayFrozen(Nothing {})).await;
    host.receive_until(|host| !host.aborted.is_empty()).await;
    assert!(calls(&node).ends_with(&["online".into(), "terminate".into()]), "{:?}", calls(&node));
}

#[tokio::test(flavor = "current_thread")]
async fn host_releases_if_others_wait_and_its_service_hangs() {
    let Some((node, mut host, pid)) = writer().await else { return };
    host.bring_online(needs_terminate(&node, "exit 0")).await;
    host.expire().await;
    assert_eq!(node.released().0.released.cause, ReleaseCause::LeaseEnded);
    host.line("the service does not respond").await;
    assert!(!is_running(pid));
}

#[tokio::test(flavor = "current_thread")]
async fn host_releases_if_terminate_fails() {
    let Some((node, mut host, _)) = writer().await else { return };
    host.bring_online(needs_terminate(&node, "test $1 != terminate")).await;
    host.expire().await;
    host.send(Message::StayFrozen(Nothing {})).await;
    assert_eq!(host.release_message().await.released.groups[1].1, NOT_RELEASED);
    assert!(host.aborted.is_empty());
}

#[tokio::test(flavor = "current_thread")]
async fn without_cgroups_everything_is_aborted() {
    let node = Node::new();
    let mut host = Host::start_in(&node, true).await;
    host.bring_online(shell(&node, 1, 1, WRITER)).await;
    let pid = node.number("pid");
    host.expire().await;
    host.receive_until(|host| !host.aborted.is_empty()).await;
    assert!(!is_running(pid) && host.reports.is_empty());
    host.thaw().await;
    host.bring_online(shell(&node, 1, 2, WRITER)).await;
}

#[tokio::test(flavor = "current_thread")]
async fn process_that_left_its_cgroup_is_killed() {
    let Some((_node, mut host, pid)) = writer().await else { return };
    fs::write(cgroup_of(host.pid()).join("cgroup.procs"), pid.to_string()).unwrap();
    host.expire().await;
    eventually("the process is killed", || !is_running(pid));
}

#[tokio::test(flavor = "current_thread")]
async fn start_during_a_freeze_waits_for_the_thaw() {
    let Some((node, mut host, _)) = writer().await else { return };
    host.expire().await;
    host.send_start(shell(&node, 2, 1, "exec sleep 1000")).await;
    host.cut_lease(boot_now()).await;
    assert!(host.reports.is_empty());
    host.thaw().await;
    assert_eq!(status(&host.outcome(2).await), "online");
}

#[tokio::test(flavor = "current_thread")]
async fn health_check_that_fails_across_a_freeze_is_repeated() {
    let Some((node, mut host, _)) = writer().await else { return };
    let check = "#!/bin/sh\ncd $(dirname $0); echo >> checks; rm hang 2>/dev/null || exit 0; echo $$ > check; exec sleep 1000\n";
    lab::write_script(&node.file("check.sh"), check);
    let start = Start { looks_alive_ms: u32::MAX, is_alive_ms: 50, ..shell(&node, 2, 1, "exec sleep 1000") };
    host.send_start(with_property(start, "HealthCheck", text(node.file("check.sh").display().to_string()))).await;
    assert_eq!(status(&host.outcome(2).await), "online");
    fs::write(node.file("hang"), "").unwrap();
    let check = node.number("check");
    host.expire().await;
    signal(check, Signal::KILL);
    let before = node.text("checks").len();
    host.thaw().await;
    eventually("the checks continue", || node.text("checks").len() > before + 2);
}

#[tokio::test(flavor = "current_thread")]
async fn service_stays_frozen_when_systemd_thaws_its_unit() {
    let Some((node, _systemd, mut host)) = crate::services::online().await else { return };
    let pid = node.number("pid");
    let unit = cgroup_of(pid);
    host.expire().await;
    eventually("the guard has frozen the unit", || fs::read_to_string(unit.join("cgroup.freeze")).unwrap() == "1\n");
    fs::write(unit.join("cgroup.freeze"), "0").unwrap();
    eventually("the service is frozen", || is_frozen(pid));
    host.thaw().await;
    assert!(cgroup_of(pid) == unit && !is_frozen(pid));
    host.expire().await;
    host.send(Message::Abort(attempts_to_wire([(resource(1), Attempt(1))]))).await;
    host.receive_until(|host| !host.aborted.is_empty()).await;
    assert!(!is_running(pid));
}

#[tokio::test(flavor = "current_thread")]
async fn release_lets_a_running_terminate_finish() {
    let Some((node, mut host, _)) = writer().await else { return };
    let slow = "[ $1 != terminate ] || until [ -e $D/go ]; do sleep 0.01; done";
    host.bring_online(needs_terminate(&node, slow)).await;
    host.expire().await;
    eventually("terminate has begun", || calls(&node).last().unwrap() == "terminate");
    host.line("the service does not respond").await;
    fs::write(node.file("go"), "").unwrap();
    assert_ne!(host.release_message().await.released.groups[1].1, NOT_RELEASED);
    assert_eq!(calls(&node).iter().filter(|call| *call == "terminate").count(), 1);
}

/// Starts a script that is declared to leave nothing, and kills its daemon. `rest` decides the results of its calls.
async fn replaced_daemon(rest: &str) -> Option<(Node, Host)> {
    let (node, mut host, _) = writer().await?;
    let online = "[ $1 != online ] || { sleep 1000 >/dev/null 2>&1 & echo $! >$D/daemon; }";
    let daemon = script(&node, 2, 1, &format!("{online}\n{rest}"));
    let daemon = with_property(daemon, "TerminateTimeout", model::Value::Dword(0));
    host.bring_online(Start { group: group_bytes(2), looks_alive_ms: 20, ..daemon }).await;
    let wait_for_checks = || {
        let before = calls(&node).len();
        eventually("it is checked", || calls(&node).len() > before + 20);
    };
    wait_for_checks();
    signal(node.number("daemon"), Signal::KILL);
    wait_for_checks();
    Some((node, host))
}

#[tokio::test(flavor = "current_thread")]
async fn replaced_daemon_that_survives_terminate_is_not_released() {
    let Some((_node, mut host)) = replaced_daemon("test $1 != terminate").await else { return };
    host.cut_lease(boot_now()).await;
    assert_eq!(host.release_message().await.released.groups[1].1, NOT_RELEASED);
}

#[tokio::test(flavor = "current_thread")]
async fn crashed_daemon_is_released_although_terminate_fails() {
    let fails = "[ $1 != terminate ] || touch $D/stopped; test ! -e $D/stopped";
    let Some((node, mut host)) = replaced_daemon(fails).await else { return };
    host.cut_lease(boot_now()).await;
    assert_ne!(host.release_message().await.released.groups[1].1, NOT_RELEASED);
    assert!(node.file("stopped").exists());
}

#[tokio::test(flavor = "current_thread")]
async fn daemon_that_may_have_been_restarted_by_hand_is_terminated() {
    let Some((node, mut host)) = replaced_daemon("").await else { return };
    host.expire().await;
    eventually("it is terminated", || calls(&node).contains(&"terminate".to_owned()));
}
