//! Cleanup of orphaned processes, and of the leftovers of an earlier incarnation.

use crate::scripts::script;
use crate::support::{Host, Node, eventually, is_running, shell, signal, status};
use resource_host::leftovers;
use rustix::process::Signal;

const PROCESS_TREE: &str = "sleep 1000 & echo $! > $D/child; (setsid sh -c 'echo $$ > '$D'/stray; exec sleep 1000') & \
                      echo $$ > $D/pid; wait";

/// Like [`PROCESS_TREE`], but the detached process has no marker in its environment.
const UNMARKED_TREE: &str = "sleep 1000 & echo $! > $D/child; \
                        env -i setsid sh -c 'echo $$ > '$D'/stray; exec env -i sleep 1000' & echo $$ > $D/pid; wait";

fn tree_pids(node: &Node) -> [i32; 3] {
    ["pid", "child", "stray"].map(|name| node.number(name))
}

#[tokio::test(flavor = "current_thread")]
async fn nothing_survives_killing_host_and_guard_together() {
    for without_cgroups in [false, true] {
        let node = Node::new();
        let mut host = Host::start_in(&node, without_cgroups).await;
        host.bring_online(shell(&node, 1, 1, UNMARKED_TREE)).await;
        let pids = tree_pids(&node);
        let guard = node.guard();
        // Freeze the host, so that it cannot replace the guard.
        signal(host.pid(), Signal::STOP);
        signal(guard, Signal::KILL);
        host.kill();
        eventually("everything is gone", || pids.map(is_running) == [false; 3]);
        node.expect_nothing_left();
        assert_eq!(leftovers::clean_up(node.dir.path()).unwrap(), Vec::<i32>::new());
        assert!(!node.file("resource-host.cgroups").exists());
    }
}

#[tokio::test(flavor = "current_thread")]
async fn unmarked_process_is_killed_with_its_own_resource_only() {
    for without_cgroups in [false, true] {
        let (node, other) = (Node::new(), Node::new());
        let mut host = Host::start_in(&node, without_cgroups).await;
        host.bring_online(shell(&node, 1, 1, UNMARKED_TREE)).await;
        host.bring_online(shell(&other, 2, 1, UNMARKED_TREE)).await;
        let (pids, others) = (tree_pids(&node), tree_pids(&other));
        host.send_stop(1, 1).await;
        assert_eq!(status(&host.report(1).await), "offline");
        assert_eq!(pids.map(is_running), [false; 3]);
        assert_eq!(others.map(is_running), [true; 3]);
    }
}

#[tokio::test(flavor = "current_thread")]
async fn orphans_of_a_killed_subreaper_are_killed() {
    let node = Node::new();
    let mut host = Host::start_in(&node, true).await;
    host.bring_online(shell(&node, 1, 1, UNMARKED_TREE)).await;
    let pids = tree_pids(&node);
    signal(node.busy_subreaper(), Signal::KILL);
    assert_eq!(status(&host.report(1).await), "failed, gone");
    assert_eq!(pids.map(is_running), [false; 3]);
}

/// The host and the subreaper are both frozen, so neither can kill anything.
#[tokio::test(flavor = "current_thread")]
async fn guard_kills_unmarked_processes_when_the_lease_expires() {
    let node = Node::new();
    let mut host = Host::start_in(&node, true).await;
    host.bring_online(shell(&node, 1, 1, UNMARKED_TREE)).await;
    let pids = tree_pids(&node);
    signal(node.busy_subreaper(), Signal::STOP);
    host.renew_for_the_last_time().await;
    signal(host.pid(), Signal::STOP);
    eventually("everything is gone", || pids.map(is_running) == [false; 3]);
    host.expect_exit(false);
    node.expect_nothing_left();
}

/// The fork server can be killed like any other process, because nothing that is running depends on it.
#[tokio::test(flavor = "current_thread")]
async fn resources_survive_the_death_of_the_fork_server() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(shell(&node, 1, 1, UNMARKED_TREE)).await;
    let pids = tree_pids(&node);
    let fork_server = *node.subreapers().first().unwrap();
    signal(fork_server, Signal::KILL);
    eventually("it is gone", || !is_running(fork_server));
    // One start may fail because of the dead fork server.
    let mut attempt = 1;
    loop {
        host.send_start(shell(&node, 2, attempt, "exec sleep 1000")).await;
        match status(&host.report(2).await) {
            "online" => break,
            other => assert_eq!((other, attempt), ("failed, gone", 1)),
        }
        attempt += 1;
    }
    assert_eq!(pids.map(is_running), [true; 3]);
    host.kill();
    node.expect_nothing_left();
}

/// The host reaps most of them before it reads their replies. It must neither wait for them nor kill processes that
/// reuse their pids.
#[tokio::test(flavor = "current_thread")]
async fn subreapers_killed_before_registration_are_not_awaited() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(shell(&node, 1, 1, "exec sleep 1000")).await;
    let (known, busy) = (node.subreapers(), node.busy_subreaper());
    let fork_server = *known.iter().find(|pid| **pid != busy).unwrap();
    let before = sockets(host.pid());
    signal(fork_server, Signal::STOP);
    for number in 2..=11 {
        host.send_start(shell(&node, number, 1, "exec sleep 1000")).await;
    }
    // Each pending request holds one socket, and the one being sent holds two.
    eventually("the host asks for subreapers", || sockets(host.pid()) >= before + 10);
    signal(host.pid(), Signal::STOP);
    signal(fork_server, Signal::CONT);
    eventually("they are there", || node.subreapers().len() >= known.len() + 8);
    let new = &node.subreapers() - &known;
    new.iter().for_each(|pid| signal(*pid, Signal::KILL));
    eventually("they are gone", || !new.iter().copied().any(is_running));
    signal(host.pid(), Signal::CONT);
    for number in 2..=11 {
        host.outcome(number).await;
    }
    host.send_finish().await;
    host.release_message().await;
    host.kill();
    node.expect_nothing_left();
}

fn sockets(pid: i32) -> usize {
    let open = std::fs::read_dir(format!("/proc/{pid}/fd")).unwrap().flatten();
    open.filter(|entry| entry.path().read_link().is_ok_and(|to| to.to_string_lossy().starts_with("socket:"))).count()
}

#[tokio::test(flavor = "current_thread")]
async fn cleanup_kills_an_earlier_host_but_spares_other_nodes() {
    let node = Node::new();
    let other = Node::new();
    let mut host = Host::start(&node).await;
    let mut bystander = Host::start(&other).await;
    host.bring_online(shell(&node, 1, 1, PROCESS_TREE)).await;
    bystander.bring_online(shell(&other, 1, 1, PROCESS_TREE)).await;
    let pids = ["pid", "child", "stray"].map(|name| node.number(name));
    let others = ["pid", "child", "stray"].map(|name| other.number(name));
    let killed = leftovers::clean_up(node.dir.path()).unwrap();
    assert!(killed.contains(&host.pid()), "{killed:?}");
    host.expect_exit(false);
    assert_eq!(pids.map(is_running), [false; 3]);
    assert!(node.processes().is_empty());
    assert_eq!(others.map(is_running), [true; 3]);
}

#[test]
fn new_node_has_no_leftovers() {
    assert_eq!(leftovers::clean_up(std::path::Path::new("/no/such/directory")).unwrap(), Vec::<i32>::new());
}

#[tokio::test(flavor = "current_thread")]
async fn host_confirms_its_terminate_before_it_is_cleaned_up() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(script(&node, 1, 1, "exit 0")).await;
    let mut child = host.close();
    let dir = node.dir.path().to_owned();
    let first = node.released().0;
    assert!(leftovers::is_release_pending(&dir).unwrap());
    let cleanup = std::thread::spawn(move || {
        leftovers::wait_for_release(&dir).unwrap();
        leftovers::clean_up(&dir).unwrap();
    });
    // The first datagrams may be lost, so the host has to live long enough to repeat them.
    for _ in 0..3 {
        assert_eq!(node.released().0, first);
    }
    cleanup.join().unwrap();
    assert!(!leftovers::is_release_pending(node.dir.path()).unwrap());
    child.wait().unwrap();
}
