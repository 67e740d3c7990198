//! The release of a host: on lease expiry, on the death of its service, by its guard, and on a graceful stop (leases 7
//! to 9).

use crate::support::{Host, Node, TEST_TIMEOUT, eventually, groups, is_running, shell, signal, start, status};
use host_proto::host::Start;
use model::ReleaseCause;
use rustix::fs::{CWD, Mode, OFlags, mkfifoat};
use rustix::process::{Pid, Signal, getpgid};
use std::fs;

/// A process with one child in its group and one in a new session. None of them exits on SIGTERM.
const IGNORES_SIGTERM: &str = "trap '' TERM HUP INT; sleep 1000 & echo $! > $D/child; \
                        (setsid sh -c 'echo $$ > '$D'/stray; exec sleep 1000') & echo $$ > $D/pid; \
                        while :; do sleep 0.01; done";

fn application_pids(node: &Node) -> [i32; 3] {
    [node.number("pid"), node.number("child"), node.number("stray")]
}

#[tokio::test(flavor = "current_thread")]
async fn nothing_survives_the_death_of_the_host() {
    for without_cgroups in [false, true] {
        let node = Node::new();
        let mut host = Host::start_in(&node, without_cgroups).await;
        host.bring_online(shell(&node, 1, 1, IGNORES_SIGTERM)).await;
        let pids = application_pids(&node);
        host.kill();
        eventually("everything is gone", || pids.map(is_running) == [false; 3]);
        node.expect_nothing_left();
        expect_no_cgroup_left(&node);
        node.peer.set_nonblocking(true).unwrap();
        assert!(node.peer.recv(&mut [0; 16]).is_err(), "there was no Released");
    }
}

fn expect_no_cgroup_left(node: &Node) {
    for path in node.text("resource-host.cgroups").lines() {
        eventually("the cgroup is removed", || !fs::exists(path).unwrap());
    }
}

#[tokio::test(flavor = "current_thread")]
async fn service_death_sends_released_to_the_peers() {
    for without_cgroups in [false, true] {
        let node = Node::new();
        let mut host = Host::start_in(&node, without_cgroups).await;
        host.bring_online(shell(&node, 1, 1, IGNORES_SIGTERM)).await;
        let pids = application_pids(&node);
        let refused = Start { group: group_bytes(2), epoch: 9, ..start(2, 1, "No Such Type", &[]) };
        host.send_start(refused).await;
        host.report(2).await;
        let earlier = Start { group: group_bytes(2), epoch: 8, ..start(3, 1, "Network Name", &[]) };
        host.send_start(earlier).await;
        host.report(3).await;
        let mut child = host.close();
        let (signed, from) = node.released();
        assert_eq!(pids.map(is_running), [false; 3], "Released is said when nothing is left");
        assert_eq!(signed.released.cause, ReleaseCause::ServiceDied);
        assert_eq!(signed.released.groups, groups(&[(1, 5), (2, 9)]));
        // The message is repeated until a node that received it acknowledges it.
        assert_eq!(node.released().0, signed);
        node.peer.send_to(b"rwrong", from).unwrap();
        assert_eq!(node.released().0, signed);
        assert!(child.try_wait().unwrap().is_none());
        node.peer.send_to(&signed.acknowledgement(), from).unwrap();
        eventually("it ends when it was heard", || child.try_wait().unwrap().is_some());
        node.expect_nothing_left();
        expect_no_cgroup_left(&node);
    }
}

pub fn group_bytes(number: u8) -> bytes::Bytes {
    bytes::Bytes::copy_from_slice(&crate::support::group(number).0.0)
}

#[tokio::test(flavor = "current_thread")]
async fn uncut_lease_expires() {
    let node = Node::new();
    let host = Host::start_without_lease(&node, false).await;
    let _guard = node.freeze_guard();
    let until = host.lease_ms(200);
    assert_eq!(node.released().0.released.cause, ReleaseCause::LeaseEnded);
    assert!(resource_host::boot_now() >= until);
}

#[tokio::test(flavor = "current_thread")]
async fn host_releases_when_the_lease_expires() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(shell(&node, 1, 1, IGNORES_SIGTERM)).await;
    let pids = application_pids(&node);
    let until = host.renew_for_the_last_time().await;
    let guard = node.freeze_guard();
    let (signed, _) = node.released();
    assert!(resource_host::boot_now() >= until, "a renewal prolongs the lease");
    assert_eq!(pids.map(is_running), [false; 3]);
    assert_eq!(signed.released.cause, ReleaseCause::LeaseEnded);
    assert_eq!(host.release_message().await, signed);
    drop(guard);
    // Expiry is final.
    host.lease_ms(60_000);
    host.send_start(start(2, 1, "Network Name", &[])).await;
    let report = host.report(2).await;
    assert_eq!(status(&report), "failed, gone");
    assert!(report.message.contains("no lease"), "{report:?}");
    host.send_finish().await;
    host.expect_exit(true);
    node.expect_nothing_left();
}

/// Loading the programs reads the offsets of the time namespace, which this test replaces with a FIFO that nobody writes
/// to.
#[tokio::test(flavor = "current_thread")]
async fn lease_is_renewed_while_gate_programs_load() {
    let Some(()) = lab::root_or_skip("mount over a file in /proc") else { return };
    let node = Node::new();
    let offsets = node.file("offsets");
    mkfifoat(CWD, &offsets, Mode::RWXU).unwrap();
    let script = format!("mount --bind {} /proc/$$/timens_offsets && exec \"$0\" \"$@\"", offsets.display());
    let mut host = Host::start_wrapped(&node, &format!("unshare --mount sh -c '{script}'")).await;
    let first = host.lease_ms(3_000);
    // Opening succeeds once the host has started to read.
    let open = || rustix::fs::open(&offsets, OFlags::WRONLY | OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty()).ok();
    let _unwritten = lab::wait::until("the host loads the programs", TEST_TIMEOUT, open);
    host.lease_ms(3_600_000);
    eventually("the first lease is over", || resource_host::boot_now() > first.plus_ms(100));
    host.bring_online(shell(&node, 1, 1, "exec sleep 1000")).await;
}

#[tokio::test(flavor = "current_thread")]
async fn nothing_starts_without_a_lease() {
    let node = Node::new();
    let mut host = Host::start_without_lease(&node, false).await;
    host.send_start(shell(&node, 1, 1, "echo x > $D/started; exec sleep 1000")).await;
    let report = host.report(1).await;
    assert_eq!((status(&report), report.code), ("failed, gone", 5052));
    // The attempt stays used up even after a lease arrives.
    host.lease_ms(60_000);
    host.send_start(shell(&node, 1, 1, "echo x > $D/started; exec sleep 1000")).await;
    assert_eq!(host.report(1).await, report);
    host.bring_online(start(1, 2, "Network Name", &[])).await;
    assert!(!node.file("started").exists());
}

#[tokio::test(flavor = "current_thread")]
async fn finish_stops_in_reverse_start_order() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let script = "trap 'echo $QUORATE_RESOURCE >> $D/order; exit 0' TERM; echo $$ > $D/pid-$QUORATE_ATTEMPT; \
                 while :; do sleep 0.01; done";
    for number in 1..=3 {
        host.bring_online(shell(&node, number, u64::from(number), script)).await;
        node.number(&format!("pid-{number}"));
    }
    host.send_finish().await;
    let signed = host.release_message().await;
    assert_eq!(signed.released.cause, ReleaseCause::Stopped);
    assert_eq!(node.text("order"), "resource 3\nresource 2\nresource 1\n");
    for number in 1..=3 {
        assert_eq!(status(&host.report(number).await), "offline");
    }
    assert_eq!(node.released().0, signed);
    host.send_finish().await;
    host.expect_exit(true);
    node.expect_nothing_left();
}

#[tokio::test(flavor = "current_thread")]
async fn guard_kills_a_frozen_host_when_the_lease_expires() {
    for without_cgroups in [false, true] {
        let node = Node::new();
        let mut host = Host::start_in(&node, without_cgroups).await;
        host.bring_online(shell(&node, 1, 1, IGNORES_SIGTERM)).await;
        let pids = application_pids(&node);
        let until = host.renew_for_the_last_time().await;
        signal(host.pid(), Signal::STOP);
        eventually("everything is gone", || pids.map(is_running) == [false; 3]);
        assert!(resource_host::boot_now() >= until, "not before the lease has ended");
        host.expect_exit(false);
        node.expect_nothing_left();
    }
}

#[tokio::test(flavor = "current_thread")]
async fn dead_guard_is_replaced_with_full_state() {
    let node = Node::new();
    let mut host = Host::start_in(&node, true).await;
    host.bring_online(shell(&node, 1, 1, IGNORES_SIGTERM)).await;
    let pids = application_pids(&node);
    let first = node.guard();
    signal(first, Signal::KILL);
    host.line("another one is started").await;
    eventually("another guard runs", || node.guard() != first);
    host.bring_online(start(2, 1, "Network Name", &[])).await;
    assert_eq!(pids.map(is_running), [true; 3]);
    host.kill();
    eventually("everything is gone", || pids.map(is_running) == [false; 3]);
    node.expect_nothing_left();
}

/// Returns whether the process has handlers for SIGHUP, SIGINT and SIGTERM.
fn catches_signals(pid: i32) -> bool {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap();
    let mask = 1 << 0 | 1 << 1 | 1 << 14;
    u64::from_str_radix(caught.trim(), 16).unwrap() & mask == mask
}

#[tokio::test(flavor = "current_thread")]
async fn host_and_guard_ignore_terminal_signals() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let guard = node.guard();
    eventually("the guard has begun its watch", || catches_signals(guard));
    for kind in [Signal::INT, Signal::TERM, Signal::HUP] {
        signal(host.pid(), kind);
        signal(guard, kind);
    }
    host.bring_online(start(1, 1, "Network Name", &[])).await;
    assert!(is_running(guard));
    // The test's own process group may have no id here, if it was created outside the container.
    for pid in [guard, host.pid()].map(|pid| Pid::from_raw(pid).unwrap()) {
        assert_eq!(getpgid(Some(pid)), Ok(pid), "each leads a process group of its own");
    }
}

/// A lease is cut after a hand-over, when the long lease is no longer needed.
#[tokio::test(flavor = "current_thread")]
async fn cut_lease_expires_early_even_for_a_frozen_host() {
    for frozen in [false, true] {
        let node = Node::new();
        let mut host = Host::start(&node).await;
        host.bring_online(shell(&node, 1, 1, IGNORES_SIGTERM)).await;
        let pids = application_pids(&node);
        host.lease_ms(3_000_000);
        host.cut_lease(resource_host::boot_now().plus_ms(600_000)).await;
        let until = resource_host::boot_now().plus_ms(3_000);
        host.cut_lease(until).await;
        assert_eq!(pids.map(is_running), [true; 3]);
        let _guard = (!frozen).then(|| node.freeze_guard());
        if frozen {
            signal(host.pid(), Signal::STOP);
        }
        eventually("everything is gone", || pids.map(is_running) == [false; 3]);
        assert!(resource_host::boot_now() >= until, "not before the lease has ended");
        if !frozen {
            assert_eq!(host.release_message().await.released.cause, ReleaseCause::LeaseEnded);
        }
    }
}
