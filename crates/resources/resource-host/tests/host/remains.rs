//! What an earlier life of a node left on the machine.

use crate::support::{Host, Node, eventually, runs, shell, signal, status};
use resource_host::remains;
use rustix::process::Signal;

const FAMILY: &str = "sleep 1000 & echo $! > $D/child; (setsid sh -c 'echo $$ > '$D'/stray; exec sleep 1000') & \
                      echo $$ > $D/pid; wait";

/// As [`FAMILY`], and the stray has nothing in its environment that says whose it is.
const NAMELESS: &str = "sleep 1000 & echo $! > $D/child; \
                        env -i setsid sh -c 'echo $$ > '$D'/stray; exec env -i sleep 1000' & echo $$ > $D/pid; wait";

fn family(node: &Node) -> [i32; 3] {
    ["pid", "child", "stray"].map(|name| node.number(name))
}

#[tokio::test(flavor = "current_thread")]
async fn everything_ends_at_once_when_host_and_guard_are_killed_together() {
    for without_cgroups in [false, true] {
        let node = Node::new();
        let mut host = Host::start_in(&node, without_cgroups).await;
        host.bring_online(shell(&node, 1, 1, NAMELESS)).await;
        let pids = family(&node);
        let guard = node.guard();
        // The host cannot replace a guard while it stands still.
        signal(host.pid(), Signal::STOP);
        signal(guard, Signal::KILL);
        host.kill();
        eventually("everything is gone", || pids.map(runs) == [false; 3]);
        node.expect_nothing_left();
        assert_eq!(remains::end(node.dir.path()).unwrap(), Vec::<i32>::new());
        assert!(!node.file("resource-host.cgroups").exists());
    }
}

#[tokio::test(flavor = "current_thread")]
async fn a_process_that_hides_ends_with_its_resource_and_no_other_does() {
    for without_cgroups in [false, true] {
        let (node, other) = (Node::new(), Node::new());
        let mut host = Host::start_in(&node, without_cgroups).await;
        host.bring_online(shell(&node, 1, 1, NAMELESS)).await;
        host.bring_online(shell(&other, 2, 1, NAMELESS)).await;
        let (pids, others) = (family(&node), family(&other));
        host.ask_stop(1, 1).await;
        assert_eq!(status(&host.report(1).await), "offline");
        assert_eq!(pids.map(runs), [false; 3]);
        assert_eq!(others.map(runs), [true; 3]);
    }
}

#[tokio::test(flavor = "current_thread")]
async fn what_a_killed_subreaper_leaves_is_ended() {
    let node = Node::new();
    let mut host = Host::start_in(&node, true).await;
    host.bring_online(shell(&node, 1, 1, NAMELESS)).await;
    let pids = family(&node);
    signal(node.busy_subreaper(), Signal::KILL);
    assert_eq!(status(&host.report(1).await), "failed, gone");
    assert_eq!(pids.map(runs), [false; 3]);
}

/// Neither a frozen host nor a frozen subreaper ends anything.
#[tokio::test(flavor = "current_thread")]
async fn the_guard_ends_what_hides_at_the_end_of_the_lease() {
    let node = Node::new();
    let mut host = Host::start_in(&node, true).await;
    host.bring_online(shell(&node, 1, 1, NAMELESS)).await;
    let pids = family(&node);
    signal(node.busy_subreaper(), Signal::STOP);
    host.renew_for_the_last_time().await;
    signal(host.pid(), Signal::STOP);
    eventually("everything is gone", || pids.map(runs) == [false; 3]);
    host.expect_exit(false);
    node.expect_nothing_left();
}

/// The process of which subreapers are copies may be killed as any other: nothing that runs depends on it.
#[tokio::test(flavor = "current_thread")]
async fn without_the_template_everything_runs_on_and_more_starts() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(shell(&node, 1, 1, NAMELESS)).await;
    let pids = family(&node);
    let template = *node.subreapers().first().unwrap();
    signal(template, Signal::KILL);
    eventually("it is gone", || !runs(template));
    // One start may fail with it.
    let mut attempt = 1;
    loop {
        host.ask_start(shell(&node, 2, attempt, "exec sleep 1000")).await;
        match status(&host.report(2).await) {
            "online" => break,
            other => assert_eq!((other, attempt), ("failed, gone", 1)),
        }
        attempt += 1;
    }
    assert_eq!(pids.map(runs), [true; 3]);
    host.kill();
    node.expect_nothing_left();
}

/// The host reaps most of them before it reads their answers. It must not wait for them then, nor kill who gets their numbers.
#[tokio::test(flavor = "current_thread")]
async fn subreapers_that_are_killed_before_the_host_knows_them_are_not_waited_for() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(shell(&node, 1, 1, "exec sleep 1000")).await;
    let (known, busy) = (node.subreapers(), node.busy_subreaper());
    let template = *known.iter().find(|pid| **pid != busy).unwrap();
    let before = sockets(host.pid());
    signal(template, Signal::STOP);
    for number in 2..=11 {
        host.ask_start(shell(&node, number, 1, "exec sleep 1000")).await;
    }
    // Each request keeps one, and the request that is being made has two.
    eventually("the host asks for subreapers", || sockets(host.pid()) >= before + 10);
    signal(host.pid(), Signal::STOP);
    signal(template, Signal::CONT);
    eventually("they are there", || node.subreapers().len() >= known.len() + 8);
    let new = &node.subreapers() - &known;
    new.iter().for_each(|pid| signal(*pid, Signal::KILL));
    eventually("they are gone", || !new.iter().copied().any(runs));
    signal(host.pid(), Signal::CONT);
    for number in 2..=11 {
        host.outcome(number).await;
    }
    host.ask_finish().await;
    host.last_word().await;
    host.kill();
    node.expect_nothing_left();
}

fn sockets(pid: i32) -> usize {
    let open = std::fs::read_dir(format!("/proc/{pid}/fd")).unwrap().flatten();
    open.filter(|entry| entry.path().read_link().is_ok_and(|to| to.to_string_lossy().starts_with("socket:"))).count()
}

#[tokio::test(flavor = "current_thread")]
async fn a_living_host_of_an_earlier_life_is_ended_and_another_node_is_not() {
    let node = Node::new();
    let other = Node::new();
    let mut host = Host::start(&node).await;
    let mut bystander = Host::start(&other).await;
    host.bring_online(shell(&node, 1, 1, FAMILY)).await;
    bystander.bring_online(shell(&other, 1, 1, FAMILY)).await;
    let pids = ["pid", "child", "stray"].map(|name| node.number(name));
    let others = ["pid", "child", "stray"].map(|name| other.number(name));
    let ended = remains::end(node.dir.path()).unwrap();
    assert!(ended.contains(&host.pid()), "{ended:?}");
    host.expect_exit(false);
    assert_eq!(pids.map(runs), [false; 3]);
    assert!(node.processes().is_empty());
    assert_eq!(others.map(runs), [true; 3]);
}

#[test]
fn a_node_that_never_lived_has_no_remains() {
    assert_eq!(remains::end(std::path::Path::new("/no/such/directory")).unwrap(), Vec::<i32>::new());
}
