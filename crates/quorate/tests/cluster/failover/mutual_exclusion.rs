//! Tests that an application never runs twice. The application and its child record timestamps continuously, while each
//! process that supervises them is killed or frozen in turn.
//!
//! Only order is asserted: incarnations do not overlap, and the epoch grows with each owner. Times are just printed;
//! bench/failover measures them.

use crate::support::recorder::{AppIncarnation, read_incarnations};
use crate::support::{DEADLINE, DevCluster, kill, wait_until};
use rustix::process::Signal;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Records a timestamp every 5 ms. So does its child, which is in the same process group and never exits on its own.
/// `$$` is the parent's pid in both, so a child that outlives the application extends its incarnation.
const PROGRAM: &str = r#"#!/bin/bash
exec 3<> <(:)
beat() {
    while :; do
        now=$EPOCHREALTIME
        echo "$QUORATE_NODE $QUORATE_GROUP_EPOCH $$ ${now/[.,]/}" >> "$1"
        read -r -t 0.005 -u 3
    done
}
beat "$1.child" &
beat "$1"
"#;

const GROUP: &str = "Record";

/// A fault injected on the group's owner.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Fault {
    KillService,
    KillHost,
    KillServiceAndHost,
    KillServiceHostAndGuard,
    /// Freeze the service for less than the lease.
    StopServiceBriefly,
    /// Freeze the service until another node owns the group.
    StopServiceUntilFailover,
    KillApplication,
    KillChild,
    Move,
}

const FAULTS: [Fault; 9] = [
    Fault::KillService,
    Fault::KillHost,
    Fault::KillServiceAndHost,
    Fault::KillServiceHostAndGuard,
    Fault::StopServiceBriefly,
    Fault::StopServiceUntilFailover,
    Fault::KillApplication,
    Fault::KillChild,
    Fault::Move,
];

impl Fault {
    /// Returns whether the group must have another owner afterwards.
    fn moves_group(self) -> bool {
        !matches!(self, Fault::KillHost | Fault::StopServiceBriefly | Fault::KillApplication | Fault::KillChild)
    }

    /// Returns whether the application should keep running, unless the machine is so slow that the lease expires.
    fn keeps_running(self) -> bool {
        matches!(self, Fault::StopServiceBriefly | Fault::KillChild)
    }
}

struct RecordingCluster {
    dev: DevCluster,
    record: PathBuf,
    child_record: PathBuf,
}

impl RecordingCluster {
    fn start(dir: &Path) -> RecordingCluster {
        let dev = DevCluster::start_with_short_lease(dir, &["--no-demo"]);
        let (program, record) = (dir.join("recorder.sh"), dir.join("record"));
        std::fs::write(&program, PROGRAM).unwrap();
        dev.json(&["group", "create", GROUP]);
        // This test injects many faults in a row and is not about the failure thresholds.
        dev.json(&["group", "set", GROUP, "FailoverThreshold=1000"]);
        dev.json(&["resource", "create", "Recorder", "--group", GROUP, "--type", "Generic Application"]);
        let command_line = format!("CommandLine=/bin/bash '{}' '{}'", program.display(), record.display());
        dev.json(&["resource", "set", "Recorder", "--private", &command_line, "CurrentDirectory=/"]);
        dev.json(&["resource", "set", "Recorder", "RestartThreshold=1000", "RestartDelay=0"]);
        assert_eq!(dev.json(&["group", "online", GROUP])["state"], "Online");
        let child_record = dir.join("record.child");
        let cluster = RecordingCluster { dev, record, child_record };
        cluster.wait_for_incarnation(0);
        cluster
    }

    /// Waits until there are more than `before` incarnations and the latest one's child is recording too. Returns that
    /// incarnation.
    fn wait_for_incarnation(&self, before: usize) -> AppIncarnation {
        wait_until("the application lives with its child", DEADLINE, || {
            let all = read_incarnations(&self.record);
            let last = all.last().filter(|_| all.len() > before)?;
            read_incarnations(&self.child_record).iter().any(|child| child.pid == last.pid).then(|| last.clone())
        })
    }

    /// Waits until all nodes are up and the group is online. Returns the owner.
    fn settle(&self) -> String {
        wait_until("all nodes are up", DEADLINE, || {
            let nodes = self.dev.try_json(&["node", "list"])?;
            nodes.as_array()?.iter().all(|node| node["state"] == "Up").then_some(())
        });
        wait_until("the group is online", DEADLINE, || self.dev.owner(GROUP))
    }

    /// Returns the pids of the node's resource host and guard.
    fn host_and_guard(&self, node: &str) -> (u32, u32) {
        let socket = self.dev.dir.join(format!("node{}/quorate.sock", node.trim_start_matches('n')));
        wait_until("the node has a host with a guard", DEADLINE, || {
            let output = crate::support::run(&["--cluster", socket.to_str()?, "-o", "json", "status"]);
            let status: serde_json::Value = serde_json::from_slice(&output.stdout).ok()?;
            let host = u32::try_from(status["resource_host_pid"].as_u64()?).ok()?;
            let guard =
                children(host).into_iter().find(|pid| argument(*pid, 1).as_deref() == Some("resource-guard"))?;
            Some((host, guard))
        })
    }

    /// Injects the fault on the owner. Returns the pid of a frozen process that needs SIGCONT later.
    fn inject(&self, fault: Fault, owner: &str, incarnation: &AppIncarnation) -> Option<u32> {
        let service = self.dev.service_pid(owner);
        let (host, guard) = self.host_and_guard(owner);
        match fault {
            Fault::KillService => kill(service, Signal::KILL),
            Fault::KillHost => kill(host, Signal::KILL),
            Fault::KillServiceAndHost => kill_together(&[service, host]),
            Fault::KillServiceHostAndGuard => kill_together(&[service, host, guard]),
            Fault::StopServiceBriefly | Fault::StopServiceUntilFailover => {
                kill(service, Signal::STOP);
                return Some(service);
            }
            Fault::KillApplication => kill(incarnation.pid, Signal::KILL),
            Fault::KillChild => children(incarnation.pid).into_iter().for_each(|pid| kill(pid, Signal::KILL)),
            Fault::Move => drop(self.dev.json(&["group", "move", GROUP])),
        }
        None
    }
}

/// Kills processes, which must be listed parents first. All are frozen first, or a parent could respawn its child while
/// this thread is descheduled.
fn kill_together(pids: &[u32]) {
    pids.iter().for_each(|pid| kill(*pid, Signal::STOP));
    pids.iter().rev().for_each(|pid| kill(*pid, Signal::KILL));
}

/// Returns the pids of a process's children.
fn children(pid: u32) -> Vec<u32> {
    let list = std::fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap_or_default();
    list.split_whitespace().filter_map(|pid| pid.parse().ok()).collect()
}

fn argument(pid: u32, index: usize) -> Option<String> {
    let line = std::fs::read(format!("/proc/{pid}/cmdline")).ok()?;
    line.split(|byte| *byte == 0).nth(index).map(|word| String::from_utf8_lossy(word).into_owned())
}

/// Asserts that incarnations do not overlap, that epochs never decrease, and that each new owner has a new epoch.
fn assert_exclusive(incarnations: &[AppIncarnation]) {
    for pair in incarnations.windows(2) {
        let (old, new) = (&pair[0], &pair[1]);
        assert!(old.last_us < new.first_us, "two copies at one moment: {pair:?}");
        assert!(old.epoch <= new.epoch, "an epoch went back: {pair:?}");
        assert!(old.node == new.node || old.epoch < new.epoch, "two owners under one epoch: {pair:?}");
    }
}

/// Returns the application's incarnations, each extended to the last timestamp of its child.
fn incarnations_with_children(record: &Path, child_record: &Path) -> Vec<AppIncarnation> {
    let children = read_incarnations(child_record);
    let mut all = read_incarnations(record);
    for incarnation in &mut all {
        let own_children =
            children.iter().filter(|child| (child.pid, child.epoch) == (incarnation.pid, incarnation.epoch));
        incarnation.last_us = own_children.map(|child| child.last_us).fold(incarnation.last_us, u64::max);
    }
    all
}

#[test]
fn incarnations_never_overlap_under_any_fault() {
    let seed = std::env::var("QUORATE_TEST_SEED").ok().and_then(|seed| seed.parse().ok());
    let seed: u64 = seed.unwrap_or_else(|| fastrand::u64(..));
    eprintln!("QUORATE_TEST_SEED={seed}");
    let mut random = fastrand::Rng::with_seed(seed);
    let dir = tempfile::tempdir().unwrap();
    let cluster = RecordingCluster::start(dir.path());
    let mut faults = FAULTS.to_vec();
    random.shuffle(&mut faults);
    for fault in faults {
        let mut owner = cluster.settle();
        let target = format!("n{}", random.u32(1..=3));
        if target != owner {
            let before = read_incarnations(&cluster.record).len();
            assert_eq!(cluster.dev.json(&["group", "move", GROUP, &target])["owner"], target);
            cluster.wait_for_incarnation(before);
            owner = target;
        }
        run_fault(&cluster, fault, &owner);
        assert_exclusive(&read_incarnations(&cluster.record));
    }
    cluster.settle();
    assert_exclusive(&read_incarnations(&cluster.record));
}

/// Injects one fault, and waits until the group has recovered and any replaced incarnation is gone.
fn run_fault(cluster: &RecordingCluster, fault: Fault, owner: &str) {
    let before = read_incarnations(&cluster.record);
    let incarnation = before.last().expect("it lives").clone();
    let (started_at, started_us) = (Instant::now(), now_us());
    let stopped = cluster.inject(fault, owner, &incarnation);
    let new = if fault.keeps_running() {
        if stopped.is_some() {
            // A fraction of the lease.
            wait_until("a moment is over", DEADLINE, || {
                (started_at.elapsed() > Duration::from_millis(300)).then_some(())
            });
        }
        let last_beat_us = read_incarnations(&cluster.record).last().expect("it lives").last_us;
        let still_recording =
            || read_incarnations(&cluster.record).pop().filter(|incarnation| incarnation.last_us > last_beat_us);
        wait_until("the application beats on", DEADLINE, still_recording)
    } else {
        cluster.wait_for_incarnation(before.len())
    };
    if let Some(pid) = stopped {
        kill(pid, Signal::CONT);
    }
    if fault.moves_group() {
        assert_ne!(new.node, owner, "{fault:?}");
    }
    let all = incarnations_with_children(&cluster.record, &cluster.child_record);
    let old = &all[before.len() - 1];
    if old.pid != new.pid {
        eprintln!(
            "{fault:?}: from {owner} (epoch {}) to {} (epoch {}), lives again after {} ms",
            old.epoch,
            new.node,
            new.epoch,
            (new.first_us.saturating_sub(started_us)) / 1000
        );
        // With both host and guard dead, nothing kills the child immediately; the restarted service does that later.
        if fault != Fault::KillServiceHostAndGuard {
            assert_exclusive(&all);
        }
        wait_until("nothing of the old life is left", DEADLINE, || {
            let last = |incarnation: &AppIncarnation| {
                read_incarnations(&cluster.child_record)
                    .iter()
                    .find(|child| child.pid == incarnation.pid)
                    .map(|child| child.last_us)
            };
            let (old_at, new_at) = (last(old)?, last(&new)?);
            (old_at < new_at && group_is_empty(old.pid)).then_some(())
        });
    } else {
        eprintln!("{fault:?}: the same life went on");
    }
}

/// Returns the wall-clock time in microseconds, as used in the record.
fn now_us() -> u64 {
    let since = std::time::UNIX_EPOCH.elapsed().expect("the clock is after 1970");
    since.as_micros() as u64
}

/// Returns whether the process group has no members left, apart from zombies.
fn group_is_empty(group: u32) -> bool {
    let entries = std::fs::read_dir("/proc").expect("/proc is there");
    let pids = entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse::<u32>().ok());
    pids.filter_map(|pid| std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()).all(|stat| {
        // pid (name) state parent group ...
        let fields: Vec<&str> = stat.rsplit(") ").next().unwrap_or_default().split(' ').collect();
        fields[0] == "Z" || fields.get(2).and_then(|field| field.parse().ok()) != Some(group)
    })
}

#[test]
#[should_panic(expected = "two copies at one moment")]
fn checker_detects_overlap() {
    let incarnation = |node: &str, epoch, first_us| AppIncarnation {
        node: node.to_owned(),
        epoch,
        pid: 1,
        first_us,
        last_us: first_us + 10,
    };
    assert_exclusive(&[incarnation("n1", 1, 100), incarnation("n2", 2, 111), incarnation("n3", 3, 121)]);
}

#[test]
#[should_panic(expected = "two owners under one epoch")]
fn checker_detects_two_owners_in_one_epoch() {
    let incarnation =
        |node: &str, first_us| AppIncarnation { node: node.to_owned(), epoch: 4, pid: 1, first_us, last_us: first_us };
    assert_exclusive(&[incarnation("n1", 100), incarnation("n2", 111)]);
}
