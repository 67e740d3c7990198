//! When the watchdog is fed, starved and stopped (leases 35). `system-tests/vm-lab` tests real devices and resets.

use crate::scripts::script;
use crate::support::{Host, Node, all_pids, arguments, cgroups_or_skip, eventually, shell, signal};
use host_proto::host::{SetWatchdog, to_host::Message};
use model::watchdog::{WatchdogStatus, WatchdogTimes};
use proto::watchdog::times_to_wire;
use resource_host::boot_now;
use rustix::process::Signal;
use std::process::Command;
use std::time::Duration;

/// Feeds that take longer than the grace period of one second.
const MANY_FEEDS: usize = 12;

/// A node whose watchdog is a file.
struct Machine(Node);

impl Machine {
    fn new() -> Machine {
        let node = Node::new();
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/host/watchdog_device.c");
        let built = Command::new("cc").args(["-shared", "-fPIC", source, "-o"]).arg(node.file("device.so")).status();
        assert!(built.unwrap().success());
        std::fs::write(node.file("device"), "").unwrap();
        Machine(node)
    }

    async fn armed_host(&self) -> Host {
        let dir = self.0.path().display().to_string();
        let wrapper = format!("env LD_PRELOAD={dir}/device.so QUORATE_WATCHDOG={dir}/device");
        let mut host = Host::start_wrapped(&self.0, &wrapper).await;
        assert_eq!(arm(&mut host).await, WatchdogStatus::Armed(WatchdogTimes::new(2, 0)));
        host
    }

    fn feeds(&self) -> usize {
        self.0.text("device").len()
    }

    fn is_disarmed(&self) -> bool {
        self.0.text("device").ends_with('V')
    }

    fn expect_fed(&self) {
        let before = self.feeds();
        eventually("the watchdog is fed", || self.feeds() > before + MANY_FEEDS);
    }

    fn expect_reset(&self) {
        eventually("the watchdog runs out", || {
            let before = self.feeds();
            lab::wait::within(Duration::from_secs(2), || (self.feeds() > before).then_some(())).is_none()
        });
        assert!(!self.is_disarmed());
    }
}

impl Drop for Machine {
    /// A feeder that waits for the reset never exits.
    fn drop(&mut self) {
        let own = ["resource-watchdog".to_owned(), self.0.path().display().to_string()];
        let feeders = all_pids().into_iter().filter(|pid| arguments(*pid).windows(2).any(|pair| pair == own));
        for pid in feeders.filter_map(rustix::process::Pid::from_raw) {
            let _ = rustix::process::kill_process(pid, Signal::KILL);
        }
    }
}

async fn arm(host: &mut Host) -> WatchdogStatus {
    host.lease_ms(3_600_000);
    let times = Some(times_to_wire(WatchdogTimes::new(2, 0)));
    host.send(Message::SetWatchdog(SetWatchdog { request: 1, times })).await;
    host.receive_until(|host| host.watchdog.is_some()).await;
    host.watchdog.take().unwrap()
}

#[tokio::test(flavor = "current_thread")]
async fn device_that_only_raises_an_alarm_is_not_armed() {
    let machine = Machine::new();
    let dir = machine.0.path().display().to_string();
    let wrapper = format!("env ALARM_ONLY=1 LD_PRELOAD={dir}/device.so QUORATE_WATCHDOG={dir}/device");
    let mut host = Host::start_wrapped(&machine.0, &wrapper).await;
    let why = format!("{dir}/device does not reset the machine: it only raises an alarm");
    assert_eq!(arm(&mut host).await, WatchdogStatus::Failed(why));
}

#[tokio::test(flavor = "current_thread")]
async fn file_that_is_no_watchdog_is_reported_and_left_alone() {
    let machine = Machine::new();
    let device = machine.0.file("device").display().to_string();
    let mut host = Host::start_with_env(&machine.0, "QUORATE_WATCHDOG", &device).await;
    assert_eq!(arm(&mut host).await, WatchdogStatus::Failed(format!("{device} is not a watchdog")));
    assert_eq!(machine.feeds(), 0);
}

#[tokio::test(flavor = "current_thread")]
async fn release_disarms_even_if_terminate_needs_a_retry() {
    let machine = Machine::new();
    let mut host = machine.armed_host().await;
    host.bring_online(script(&machine.0, 1, 1, "[ $1 != terminate ] || ! mkdir $D/failed")).await;
    host.cut_lease(boot_now()).await;
    eventually("the watchdog is stopped", || machine.is_disarmed());
}

#[tokio::test(flavor = "current_thread")]
async fn failed_terminate_ends_in_a_reset_even_if_the_host_exits() {
    let machine = Machine::new();
    let mut host = machine.armed_host().await;
    host.bring_online(script(&machine.0, 1, 1, "test $1 != terminate")).await;
    machine.expect_fed();
    host.cut_lease(boot_now()).await;
    host.release_message().await;
    host.kill();
    machine.expect_reset();
}

#[tokio::test(flavor = "current_thread")]
async fn hung_host_ends_in_a_reset() {
    let machine = Machine::new();
    let mut host = machine.armed_host().await;
    host.bring_online(script(&machine.0, 1, 1, "exit 0")).await;
    host.renew_for_the_last_time().await;
    signal(host.pid(), Signal::STOP);
    machine.expect_reset();
}

#[tokio::test(flavor = "current_thread")]
async fn frozen_node_is_not_reset() {
    let Some(()) = cgroups_or_skip() else { return };
    let machine = Machine::new();
    let mut host = machine.armed_host().await;
    host.bring_online(shell(&machine.0, 1, 1, "exec sleep 1000")).await;
    host.expire().await;
    machine.expect_fed();
}
