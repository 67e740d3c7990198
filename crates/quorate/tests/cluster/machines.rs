//! Virtual machines that move while they run. In the place of QEMU is `lab qemu`, which counts and speaks its protocol; `system-tests/migration` has the
//! real one.

use crate::support::{DEADLINE, DevRun, Lease, kill, run, stderr, wait_until};
use rustix::process::Signal;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::time::Instant;

/// What a machine has counted.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Sign {
    count: u64,
    pid: u32,
    at_s: f64,
}

struct Machine {
    dev: DevRun,
    log: PathBuf,
}

impl Machine {
    fn start(dir: &Path, lease: Lease) -> Machine {
        let bin = dir.join("bin");
        std::fs::create_dir(&bin).unwrap();
        let qemu = format!("#!/bin/sh\nexec '{}' qemu \"$@\"\n", lab::tool().unwrap().display());
        lab::write_script(&bin.join(format!("qemu-system-{}", std::env::consts::ARCH)), &qemu);
        let path = format!("{}:{}", bin.display(), std::env::var("PATH").unwrap_or_default());
        let dev =
            DevRun::launch(&dir.join("dev"), &["--nodes", "3", "--no-demo"], &[("PATH", Path::new(&path))], lease);
        let (image, log) = (dir.join("mail.img"), dir.join("serial"));
        std::fs::write(&image, [0; 512]).unwrap();
        let (image, options) = (image.display().to_string(), format!("Options=-serial file:{}", log.display()));
        dev.json(&["role", "create", "virtual-machine", "Mail", "--image", &image, "--owner", "n1", &options]);
        Machine { dev, log }
    }

    fn signs(&self) -> Vec<Sign> {
        let text = std::fs::read_to_string(&self.log).unwrap_or_default();
        let whole = text.rfind('\n').map_or("", |end| &text[..end]);
        let sign = |line: &str| {
            let words: Vec<&str> = line.split(' ').collect();
            Sign { count: words[0].parse().unwrap(), pid: words[1].parse().unwrap(), at_s: words[2].parse().unwrap() }
        };
        whole.lines().map(sign).collect()
    }

    /// Waits until it has counted further.
    fn runs(&self) -> Sign {
        let before = self.signs().len();
        wait_until("the machine runs", DEADLINE, || self.signs().get(before + 10).copied())
    }

    /// Waits until so many copies have begun, and answers with the process on the target that takes the last one.
    fn receiver(&self, copies: usize) -> u32 {
        wait_until("its memory reaches the target", DEADLINE, || {
            std::fs::read_to_string(self.file("receivers")).ok()?.lines().nth(copies - 1)?.parse().ok()
        })
    }

    /// Lets the copy end, and expects the machine to go on running on n2.
    fn arrives(&self) {
        std::fs::remove_file(self.file("slow")).unwrap();
        assert_eq!(self.settled()["owner"], "n2");
        self.runs();
        assert_eq!(gaps_ms(&self.signs()).len(), 1);
    }

    /// Its group, when the move has ended.
    fn settled(&self) -> Value {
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

/// How long it stood still when it went from one process to another; it never counted in two, and left nothing out.
fn gaps_ms(signs: &[Sign]) -> Vec<u64> {
    let mut gaps = Vec::new();
    for pair in signs.windows(2) {
        assert_eq!(pair[1].count, pair[0].count + 1, "it goes on where it was: {pair:?}");
        if pair[0].pid != pair[1].pid {
            gaps.push(((pair[1].at_s - pair[0].at_s) * 1e3) as u64);
        }
    }
    gaps
}

#[test]
fn a_virtual_machine_runs_on_while_its_group_moves() {
    let dir = tempfile::tempdir().unwrap();
    let machine = Machine::start(dir.path(), Lease::Long);
    machine.runs();
    assert_eq!(machine.dev.json(&["group", "move", "Mail", "n2"])["owner"], "n2");
    machine.runs();
    machine.dev.json(&["node", "drain", "n2"]);
    let drained = machine.dev.owner("Mail");
    assert!(drained.as_deref().is_some_and(|owner| owner != "n2"), "{drained:?}");
    machine.runs();
    let gaps = gaps_ms(&machine.signs());
    println!("it stood still for {gaps:?} ms");
    assert_eq!(gaps.len(), 2, "{gaps:?}");
    // A crash is no move: nothing of an earlier copy comes back.
    let before = machine.runs();
    kill(before.pid, Signal::KILL);
    let first = wait_until("it runs in another process", DEADLINE, || {
        machine.signs().into_iter().rev().take_while(|sign| sign.pid != before.pid).last()
    });
    assert!(first.count < before.count, "it starts afresh: {first:?} after {before:?}");
}

#[test]
fn a_machine_whose_move_is_cancelled_or_impossible_is_safe() {
    let dir = tempfile::tempdir().unwrap();
    let machine = Machine::start(dir.path(), Lease::Long);
    let begun = machine.runs();
    std::fs::write(machine.file("slow"), "").unwrap();
    machine.dev.json(&["--no-wait", "group", "move", "Mail", "n2"]);
    assert_eq!(machine.dev.json(&["group", "show", "Mail"])["state"], "Pending");
    assert_eq!(machine.runs().pid, begun.pid, "it runs while it is copied");
    machine.dev.json(&["group", "cancel", "Mail"]);
    assert_eq!(machine.runs().pid, begun.pid);
    // Its target takes nothing any more.
    machine.dev.json(&["--no-wait", "group", "move", "Mail", "n2"]);
    machine.dev.json(&["node", "pause", "n2"]);
    std::fs::remove_file(machine.file("slow")).unwrap();
    wait_until("the move is given up", DEADLINE, || machine.events().contains("was given up").then_some(()));
    assert_eq!(machine.runs().pid, begun.pid);
    assert!(gaps_ms(&machine.signs()).is_empty());
    // A node that cannot take it as it runs starts it afresh.
    std::fs::write(machine.file("refuse"), "").unwrap();
    assert_eq!(machine.dev.json(&["group", "move", "Mail", "n3"])["owner"], "n3");
    wait_until("it starts afresh", DEADLINE, || machine.signs().last().filter(|now| now.pid != begun.pid).copied());
    let events = machine.events();
    assert!(events.contains("cannot go to n3 while it runs") && events.contains("it has no place here"), "{events}");
}

/// A machine on n1 whose memory is being copied to n2, and what it said before.
fn copied(dir: &Path, lease: Lease) -> (Machine, Sign) {
    let machine = Machine::start(dir, lease);
    let begun = machine.runs();
    std::fs::write(machine.file("slow"), "").unwrap();
    machine.dev.json(&["--no-wait", "group", "move", "Mail", "n2"]);
    assert_eq!(machine.dev.json(&["group", "show", "Mail"])["state"], "Pending");
    machine.receiver(1);
    (machine, begun)
}

#[test]
fn a_machine_starts_afresh_and_never_runs_twice_when_its_node_is_lost_while_it_is_copied() {
    for how in [Signal::KILL, Signal::STOP] {
        let dir = tempfile::tempdir().unwrap();
        let (machine, begun) = copied(dir.path(), Lease::Short);
        let (service, lost) = (machine.dev.service_pid("n1"), Instant::now());
        kill(service, how);
        let now = wait_until("it starts afresh", DEADLINE, || {
            machine.signs().last().filter(|now| now.pid != begun.pid).copied()
        });
        println!("it ran again after {:?}", lost.elapsed());
        machine.runs();
        let mut pids: Vec<u32> = machine.signs().iter().map(|sign| sign.pid).collect();
        pids.dedup();
        assert_eq!(pids, [begun.pid, now.pid], "it never runs twice");
        if how == Signal::STOP {
            kill(service, Signal::CONT);
        }
    }
}

#[test]
fn a_machine_runs_on_when_its_target_is_lost_while_it_is_copied() {
    for how in [Signal::KILL, Signal::STOP] {
        let dir = tempfile::tempdir().unwrap();
        let (machine, _) = copied(dir.path(), Lease::Short);
        let service = machine.dev.service_pid("n2");
        kill(service, how);
        std::fs::remove_file(machine.file("slow")).unwrap();
        machine.settled();
        machine.runs();
        let gaps = gaps_ms(&machine.signs());
        println!("it stood still for {gaps:?} ms");
        if how == Signal::STOP {
            kill(service, Signal::CONT);
        }
    }
}

/// As an upgrade does it.
#[test]
fn a_machine_goes_to_its_target_while_both_services_are_replaced() {
    let dir = tempfile::tempdir().unwrap();
    let (machine, _) = copied(dir.path(), Lease::Long);
    for (node, copies) in [("node1", 2), ("node2", 3)] {
        let socket = machine.dev.dir.join(node).join("quorate.sock");
        let output = run(&["--cluster", &socket.display().to_string(), "node", "hand-over"]);
        assert!(output.status.success(), "{}", stderr(&output));
        machine.receiver(copies);
    }
    machine.arrives();
}

#[test]
fn a_copy_begins_anew_when_the_process_that_takes_it_ends() {
    let dir = tempfile::tempdir().unwrap();
    let (machine, _) = copied(dir.path(), Lease::Long);
    kill(machine.receiver(1), Signal::KILL);
    machine.receiver(2);
    machine.arrives();
}
