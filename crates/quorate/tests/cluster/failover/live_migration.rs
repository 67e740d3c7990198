//! Tests live migration of virtual machines with `lab qemu`, a fake that counts and speaks QMP.
//! `system-tests/migration` covers the real QEMU.

use crate::support::{DEADLINE, DevCluster, Lease, kill, run, stderr, wait_until};
use rustix::process::Signal;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::time::Instant;

/// One line of the guest's output: its counter, its QEMU process and the time.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Tick {
    count: u64,
    pid: u32,
    at_s: f64,
}

struct Vm {
    dev: DevCluster,
    log: PathBuf,
}

impl Vm {
    fn start(dir: &Path, lease: Lease) -> Vm {
        let bin = dir.join("bin");
        std::fs::create_dir(&bin).unwrap();
        let qemu = format!("#!/bin/sh\nexec '{}' qemu \"$@\"\n", lab::tool().unwrap().display());
        lab::write_script(&bin.join(format!("qemu-system-{}", std::env::consts::ARCH)), &qemu);
        let path = format!("{}:{}", bin.display(), std::env::var("PATH").unwrap_or_default());
        let dev =
            DevCluster::launch(&dir.join("dev"), &["--nodes", "3", "--no-demo"], &[("PATH", Path::new(&path))], lease);
        let (image, log) = (dir.join("mail.img"), dir.join("serial"));
        std::fs::write(&image, [0; 512]).unwrap();
        let (image, options) = (image.display().to_string(), format!("Options=-serial file:{}", log.display()));
        dev.json(&["role", "create", "virtual-machine", "Mail", "--image", &image, "--owner", "n1", &options]);
        Vm { dev, log }
    }

    fn ticks(&self) -> Vec<Tick> {
        let text = std::fs::read_to_string(&self.log).unwrap_or_default();
        let complete = text.rfind('\n').map_or("", |end| &text[..end]);
        let tick = |line: &str| {
            let fields: Vec<&str> = line.split(' ').collect();
            Tick {
                count: fields[0].parse().unwrap(),
                pid: fields[1].parse().unwrap(),
                at_s: fields[2].parse().unwrap(),
            }
        };
        complete.lines().map(tick).collect()
    }

    /// Waits until the guest has counted further, and returns a recent tick.
    fn wait_for_progress(&self) -> Tick {
        let before = self.ticks().len();
        wait_until("the machine runs", DEADLINE, || self.ticks().get(before + 10).copied())
    }

    /// Waits until `copies` memory copies have reached a target, and returns the pid of the process that receives the
    /// last one.
    fn wait_for_receiver(&self, copies: usize) -> u32 {
        wait_until("its memory reaches the target", DEADLINE, || {
            std::fs::read_to_string(self.file("receivers")).ok()?.lines().nth(copies - 1)?.parse().ok()
        })
    }

    /// Lets the memory copy finish, and asserts that the guest continues on n2.
    fn finish_migration(&self) {
        std::fs::remove_file(self.file("slow")).unwrap();
        assert_eq!(self.wait_until_online()["owner"], "n2");
        self.wait_for_progress();
        assert_eq!(gaps_ms(&self.ticks()).len(), 1);
    }

    /// Waits until the move has finished, and returns the group.
    fn wait_until_online(&self) -> Value {
        wait_until("the move has ended", DEADLINE, || {
            self.dev.try_json(&["group", "show", "Mail"]).filter(|group| group["state"] == "Online")
        })
    }

    fn file(&self, name: &str) -> PathBuf {
        self.log.with_file_name(name)
    }

    fn events(&self) -> String {
        self.dev.json(&["events"]).to_string()
    }
}

/// Returns the guest's downtime for each change of process. Asserts that the counter never repeated or skipped a value.
fn gaps_ms(ticks: &[Tick]) -> Vec<u64> {
    let mut gaps = Vec::new();
    for pair in ticks.windows(2) {
        assert_eq!(pair[1].count, pair[0].count + 1, "it goes on where it was: {pair:?}");
        if pair[0].pid != pair[1].pid {
            gaps.push(((pair[1].at_s - pair[0].at_s) * 1e3) as u64);
        }
    }
    gaps
}

#[test]
fn vm_keeps_running_during_move_and_drain() {
    let dir = tempfile::tempdir().unwrap();
    let vm = Vm::start(dir.path(), Lease::Long);
    vm.wait_for_progress();
    assert_eq!(vm.dev.json(&["group", "move", "Mail", "n2"])["owner"], "n2");
    vm.wait_for_progress();
    vm.dev.json(&["node", "drain", "n2"]);
    assert_ne!(vm.wait_until_online()["owner"], "n2");
    vm.wait_for_progress();
    let gaps = gaps_ms(&vm.ticks());
    println!("it stood still for {gaps:?} ms");
    assert_eq!(gaps.len(), 2, "{gaps:?}");
    // After a crash the guest boots afresh; no state from an earlier migration comes back.
    let before = vm.wait_for_progress();
    kill(before.pid, Signal::KILL);
    let first = wait_until("it runs in another process", DEADLINE, || {
        vm.ticks().into_iter().rev().take_while(|tick| tick.pid != before.pid).last()
    });
    assert!(first.count < before.count, "it starts afresh: {first:?} after {before:?}");
}

#[test]
fn vm_survives_cancelled_or_refused_migration() {
    let dir = tempfile::tempdir().unwrap();
    let vm = Vm::start(dir.path(), Lease::Long);
    let initial = vm.wait_for_progress();
    std::fs::write(vm.file("slow"), "").unwrap();
    vm.dev.json(&["--no-wait", "group", "move", "Mail", "n2"]);
    assert_eq!(vm.dev.json(&["group", "show", "Mail"])["state"], "Pending");
    assert_eq!(vm.wait_for_progress().pid, initial.pid, "it runs while it is copied");
    vm.dev.json(&["group", "cancel", "Mail"]);
    assert_eq!(vm.wait_for_progress().pid, initial.pid);
    // Pause the target during the migration.
    vm.dev.json(&["--no-wait", "group", "move", "Mail", "n2"]);
    vm.dev.json(&["node", "pause", "n2"]);
    std::fs::remove_file(vm.file("slow")).unwrap();
    wait_until("the move is given up", DEADLINE, || vm.events().contains("was abandoned").then_some(()));
    assert_eq!(vm.wait_for_progress().pid, initial.pid);
    assert!(gaps_ms(&vm.ticks()).is_empty());
    // If the target cannot accept a live migration, the guest is restarted there only on request.
    std::fs::write(vm.file("refuse"), "").unwrap();
    let refusal = vm.dev.refused(&["group", "move", "Mail", "n3"]).to_string();
    assert!(refusal.contains("it has no place here"), "{refusal}");
    assert_eq!(vm.wait_for_progress().pid, initial.pid);
    assert_eq!(vm.dev.json(&["group", "move", "Mail", "n3", "--parameter", "Virtual Machine=2"])["owner"], "n3");
    wait_until("it starts afresh", DEADLINE, || vm.ticks().last().filter(|now| now.pid != initial.pid).copied());
    let events = vm.events();
    assert!(events.contains("cannot be live-migrated to n3") && events.contains("it has no place here"), "{events}");
}

/// Starts a guest on n1 and stalls its migration to n2 during the memory copy. Also returns a tick from before the
/// migration.
fn start_stalled_migration(dir: &Path, lease: Lease) -> (Vm, Tick) {
    let vm = Vm::start(dir, lease);
    let initial = vm.wait_for_progress();
    std::fs::write(vm.file("slow"), "").unwrap();
    vm.dev.json(&["--no-wait", "group", "move", "Mail", "n2"]);
    assert_eq!(vm.dev.json(&["group", "show", "Mail"])["state"], "Pending");
    vm.wait_for_receiver(1);
    (vm, initial)
}

#[test]
fn vm_restarts_once_when_source_is_lost_during_migration() {
    for signal in [Signal::KILL, Signal::STOP] {
        let dir = tempfile::tempdir().unwrap();
        let (vm, initial) = start_stalled_migration(dir.path(), Lease::Short);
        let (service, lost) = (vm.dev.service_pid("n1"), Instant::now());
        kill(service, signal);
        let now = wait_until("it starts afresh", DEADLINE, || {
            vm.ticks().last().filter(|now| now.pid != initial.pid).copied()
        });
        println!("it ran again after {:?}", lost.elapsed());
        vm.wait_for_progress();
        let mut pids: Vec<u32> = vm.ticks().iter().map(|tick| tick.pid).collect();
        pids.dedup();
        assert_eq!(pids, [initial.pid, now.pid], "it never runs twice");
        if signal == Signal::STOP {
            kill(service, Signal::CONT);
        }
    }
}

#[test]
fn vm_keeps_running_when_target_is_lost_during_migration() {
    for signal in [Signal::KILL, Signal::STOP] {
        let dir = tempfile::tempdir().unwrap();
        let (vm, _) = start_stalled_migration(dir.path(), Lease::Short);
        let service = vm.dev.service_pid("n2");
        kill(service, signal);
        std::fs::remove_file(vm.file("slow")).unwrap();
        vm.wait_until_online();
        vm.wait_for_progress();
        let gaps = gaps_ms(&vm.ticks());
        println!("it stood still for {gaps:?} ms");
        if signal == Signal::STOP {
            kill(service, Signal::CONT);
        }
    }
}

/// Both nodes hand over during the migration, as in an upgrade.
#[test]
fn migration_survives_hand_over_of_both_nodes() {
    let dir = tempfile::tempdir().unwrap();
    let (vm, _) = start_stalled_migration(dir.path(), Lease::Long);
    for (node, copies) in [("node1", 2), ("node2", 3)] {
        let socket = vm.dev.dir.join(node).join("quorate.sock");
        let output = run(&["--cluster", &socket.display().to_string(), "node", "hand-over"]);
        assert!(output.status.success(), "{}", stderr(&output));
        vm.wait_for_receiver(copies);
    }
    vm.finish_migration();
}

#[test]
fn migration_restarts_when_receiver_dies() {
    let dir = tempfile::tempdir().unwrap();
    let (vm, _) = start_stalled_migration(dir.path(), Lease::Long);
    kill(vm.wait_for_receiver(1), Signal::KILL);
    vm.wait_for_receiver(2);
    vm.finish_migration();
}

#[test]
fn vm_keeps_running_when_the_last_step_fails() {
    let dir = tempfile::tempdir().unwrap();
    let vm = Vm::start(dir.path(), Lease::Long);
    let initial = vm.wait_for_progress();
    std::fs::write(vm.file("incompatible"), "").unwrap();
    let refusal = vm.dev.refused(&["group", "move", "Mail", "n2"]).to_string();
    assert!(refusal.contains("cannot be live-migrated"), "{refusal}");
    assert_eq!(vm.wait_for_progress().pid, initial.pid);
    std::fs::rename(vm.file("incompatible"), vm.file("slow")).unwrap();
    vm.dev.json(&["--no-wait", "group", "move", "Mail", "n2"]);
    vm.finish_migration();
}

#[test]
fn promised_memory_is_shown_and_a_drain_names_its_lack() {
    let dir = tempfile::tempdir().unwrap();
    let vm = Vm::start(dir.path(), Lease::Long);
    for node in ["n2", "n3"] {
        vm.dev.json(&["node", "set", node, "MemoryOffered=1"]);
    }
    let [owner, other] = ["n1", "n2"].map(|node| vm.dev.json(&["node", "show", node]));
    assert!(owner["memory_needed_mb"].as_u64() > Some(1), "{owner}");
    assert_eq!((&other["memory_needed_mb"], &other["memory_offered_mb"]), (&0.into(), &1.into()));
    let error = stderr(&vm.dev.run(&["node", "drain", "n1"]));
    assert!(error.contains("only 1 MB of memory left"), "{error}");
}

#[test]
fn cmdlet_migrates_a_machine_by_both_transports() {
    let Some(_) = lab::program_or_skip("pwsh") else { return };
    let dir = tempfile::tempdir().unwrap();
    let vm = Vm::start(dir.path(), Lease::Long);
    vm.wait_for_progress();
    crate::powershell::run_by_both_transports("machine", &vm.dev);
    vm.wait_for_progress();
    assert_eq!(gaps_ms(&vm.ticks()).len(), 2);
}
