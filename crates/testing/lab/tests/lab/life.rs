//! Tests the lab's life cycle: setup, isolation from the host, and teardown.

use crate::{DEADLINE, echo, is_unanswered, on_client_network, on_heartbeat_network, reaches};
use lab::{Lab, Privilege, wait};
use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

/// Asserts that all machines reach each other, on the right networks only.
fn check_networks(lab: &Lab) {
    for number in 1..=3 {
        let node = &lab.nodes()[usize::from(number) - 1];
        let ipv6 = format!("[fd77::{number}]:{}", crate::PORT).parse().unwrap();
        echo(node, &[on_client_network(number), on_heartbeat_network(number), ipv6]);
        wait::until("the client reaches the node", DEADLINE, || {
            reaches(lab, lab::CLIENT, on_client_network(number)).then_some(())
        });
        assert!(reaches(lab, lab::CLIENT, ipv6));
        assert!(
            is_unanswered(lab, lab::CLIENT, on_heartbeat_network(number)),
            "the client is not on the heartbeat network"
        );
    }
    for (from, to) in [("n1", 2), ("n2", 3), ("n3", 1)] {
        assert!(reaches(lab, from, on_client_network(to)));
        assert!(reaches(lab, from, on_heartbeat_network(to)));
    }
}

#[test]
fn two_labs_run_side_by_side_and_clean_up() {
    let Some(one) = Lab::new_or_skip() else { return };
    let two = Lab::new_or_skip().expect("the first one could be made");
    check_networks(&one);
    check_networks(&two);
    let folders = [one.dir().to_owned(), two.dir().to_owned()];
    let pids: Vec<u32> = one.nodes().iter().chain(two.nodes()).filter_map(lab::Node::pid).collect();
    assert_eq!(pids.len(), 6);
    drop(one);
    assert!(reaches(&two, "n1", on_client_network(2)), "the other lab goes on");
    drop(two);
    for dir in folders {
        assert!(!dir.exists(), "{} is left", dir.display());
    }
    for pid in pids {
        assert!(!std::path::Path::new(&format!("/proc/{pid}")).exists(), "process {pid} is left");
    }
}

/// Returns the cgroups (v2) that are named after the lab.
fn control_groups(lab: &std::path::Path) -> Vec<std::path::PathBuf> {
    fn collect(directory: &std::path::Path, name: &std::ffi::OsStr, found: &mut Vec<std::path::PathBuf>) {
        for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                if entry.file_name() == name {
                    found.push(entry.path());
                }
                collect(&entry.path(), name, found);
            }
        }
    }
    let mut found = Vec::new();
    collect(std::path::Path::new("/sys/fs/cgroup"), lab.file_name().unwrap(), &mut found);
    found
}

#[test]
fn node_cgroups_are_removed_with_the_lab() {
    let Some(lab) = Lab::new_or_skip() else { return };
    let dir = lab.dir().to_owned();
    let groups = control_groups(&dir);
    if groups.is_empty() {
        return lab::skip("run it as root, on a machine with control groups of version 2");
    }
    let node = lab.node("n1");
    let process = node.spawn("sleep", &["sleep", "1000"]);
    let own = std::fs::read_to_string(format!("/proc/{}/cgroup", process.pid)).unwrap();
    assert!(own.contains(&format!("/{}/n1", dir.file_name().unwrap().display())), "{own}");
    let created = groups[0].join("n1/application/part");
    std::fs::create_dir_all(&created).unwrap();
    std::fs::write(created.join("cgroup.procs"), process.pid.to_string()).unwrap();
    lab.power_off("n1");
    lab.power_on("n1");
    assert!(!created.exists(), "a machine starts without groups");
    std::fs::create_dir_all(&created).unwrap();
    drop(lab);
    assert_eq!(control_groups(&dir), Vec::<std::path::PathBuf>::new());
}

#[test]
fn lab_works_without_root() {
    let Some(lab) = lab::or_skip(Lab::with_privilege(Privilege::UserNamespace)) else { return };
    check_networks(&lab);
    let identity = lab.node("n1").run("sh", &["-c", "touch /etc/mine && hostname"]).unwrap();
    assert_eq!(identity.trim(), "n1");
    lab.power_off("n1");
    lab.power_on("n1");
    lab.node("n1").run("test", &["-e", "/etc/mine"]).unwrap();
}

#[test]
fn node_files_are_private_and_survive_power_loss() {
    let Some(lab) = Lab::new_or_skip() else { return };
    let write = "mkdir -p /etc/quorate /var/lib/quorate /var/log/quorate /run/quorate && \
                 touch /etc/quorate/a /var/lib/quorate/a /var/log/quorate/a /run/quorate/a";
    lab.node("n1").run("sh", &["-c", write]).unwrap();
    for dir in ["/etc", "/var/lib", "/var/log", "/run"] {
        let file = format!("{dir}/quorate/a");
        assert!(!std::path::Path::new(&file).exists(), "the host sees {file}");
        assert!(lab.node("n2").run("test", &["-e", &file]).is_err(), "n2 sees {file}");
        lab.node("n1").run("test", &["-e", &file]).unwrap();
    }
    lab.power_off("n1");
    lab.power_on("n1");
    for (dir, survives) in [("/etc", true), ("/var/lib", true), ("/var/log", true), ("/run", false)] {
        let file = format!("{dir}/quorate/a");
        assert_eq!(lab.node("n1").run("test", &["-e", &file]).is_ok(), survives, "{file}");
    }
}

#[test]
fn node_can_write_only_temporary_files_on_host() {
    let Some(lab) = Lab::new_or_skip() else { return };
    let refused = lab.node("n1").run("mkdir", &["/written-in-a-lab"]).unwrap_err().to_string();
    assert!(refused.contains("Read-only file system"), "{refused}");
    let shared = lab.dir().join("shared");
    lab.node("n1").run("touch", &[shared.to_str().unwrap()]).unwrap();
    assert!(shared.exists());
}

const CHILD_VARIABLE: &str = "QUORATE_LAB_TEST_KILLED";

/// Not a real test: the next test runs it in a child process, where it blocks until it is killed.
#[test]
fn lab_that_is_killed() {
    if std::env::var_os(CHILD_VARIABLE).is_none() {
        return;
    }
    let lab = Lab::new().unwrap();
    lab.node("n2").spawn("sleep", &["sleep", "1000"]);
    let sleep = lab.node("n2").processes().into_iter().find(|process| process.name == "sleep").unwrap();
    eprintln!("lab {} {} {}", lab.dir().display(), lab.node("n1").pid().unwrap(), sleep.pid);
    loop {
        std::thread::park();
    }
}

#[test]
fn lab_is_removed_when_test_is_killed() {
    if Lab::new_or_skip().is_none() {
        return;
    }
    let mut child = Command::new(std::env::current_exe().unwrap())
        .process_group(0)
        .args(["--exact", "life::lab_that_is_killed", "--nocapture"])
        .env(CHILD_VARIABLE, "1")
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map_while(Result::ok);
    let line = lines.find(|line| line.starts_with("lab ")).expect("the lab is there");
    let fields: Vec<&str> = line.split(' ').collect();
    let dir = std::path::Path::new(fields[1]);
    let processes = [fields[2], fields[3]].map(|pid| std::path::PathBuf::from(format!("/proc/{pid}")));
    assert!(dir.exists() && processes.iter().all(|process| process.exists()));
    // Kill the whole process group, as a terminal would.
    let group = rustix::process::Pid::from_raw(child.id().cast_signed()).unwrap();
    rustix::process::kill_process_group(group, rustix::process::Signal::KILL).unwrap();
    child.wait().unwrap();
    wait::until("everything is gone", DEADLINE, || {
        (!dir.exists() && control_groups(dir).is_empty() && processes.iter().all(|process| !process.exists()))
            .then_some(())
    });
}
