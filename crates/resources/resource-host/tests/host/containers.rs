//! Containers, with a fake podman (`container-engine.sh`). Their processes are not children of the host, but are still
//! killed when the lease expires.

use crate::support::{Host, Node, cgroups_or_skip, eventually, is_running, signal, start, status, text};
use host_proto::host::Start;
use model::Value;
use rustix::process::{Pid, Signal, kill_process_group};
use std::fs;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

/// The fake engine's daemon, which runs from the same directory as its command.
struct Engine(Child);

impl Engine {
    fn start(node: &Node) -> Engine {
        let directory = node.file("engine");
        fs::create_dir(&directory).unwrap();
        let program = directory.join("podman");
        lab::write_script(&program, include_str!("container-engine.sh"));
        let mut daemon = Command::new("/bin/sh");
        daemon.arg(&program).arg("daemon").stdin(Stdio::null()).process_group(0);
        Engine(daemon.spawn().unwrap())
    }
}

impl Drop for Engine {
    fn drop(&mut self) {
        let _ = kill_process_group(Pid::from_child(&self.0), Signal::KILL);
        let _ = self.0.wait();
    }
}

async fn host(node: &Node) -> Option<(Engine, Host)> {
    cgroups_or_skip()?;
    let engine = Engine::start(node);
    let path = format!("{}:{}", node.file("engine").display(), std::env::var("PATH").unwrap());
    let host = Host::start_with_env(node, "PATH", &path).await;
    host.lease_ms(3_600_000);
    Some((engine, host))
}

fn container(node: &Node, attempt: u64, command: &str) -> Start {
    let command = format!("D={}; {command}", node.path().display());
    // The fake engine passes the arguments to a shell.
    let quoted = format!("'{}'", command.replace('\'', r"'\''"));
    let properties = [("Image", text("web")), ("Options", text("--volume /srv:/data")), ("Command", text(quoted))];
    start(1, attempt, "Container", &properties)
}

const IGNORES_SIGTERM: &str = "trap \"\" TERM; echo $$ > $D/pid; while :; do sleep 0.01; done";

#[tokio::test(flavor = "current_thread")]
async fn container_comes_online_and_goes_offline() {
    let node = Node::new();
    let Some((_engine, mut host)) = host(&node).await else { return };
    host.send_start(container(&node, 1, "trap \"exit 0\" TERM; echo $$ > $D/pid; while :; do sleep 0.01; done")).await;
    let report = host.report(1).await;
    assert_eq!(status(&report), "online", "{report:?}");
    assert!(report.message.contains("of podman"), "{report:?}");
    let pid = node.number("pid");
    assert!(is_running(pid));
    let calls = node.text("engine/calls");
    assert!(calls.lines().any(|call| call.contains(" run ") && call.contains("--restart=no")), "{calls}");
    host.send_stop(1, 1).await;
    let report = host.report(1).await;
    assert_eq!((status(&report), report.message.as_str()), ("offline", ""));
    assert!(!is_running(pid));
}

#[tokio::test(flavor = "current_thread")]
async fn container_failure_reports_the_reason() {
    let node = Node::new();
    let Some((_engine, mut host)) = host(&node).await else { return };
    let missing = start(2, 1, "Container", &[("Image", text("missing"))]);
    host.send_start(missing).await;
    let mut report = host.report(2).await;
    // The engine's output during the start may be reported as progress before it becomes the failure message.
    while status(&report) == "progress" {
        report = host.report(2).await;
    }
    assert!(report.message.ends_with("exit status 125: Error: missing: image not known"), "{report:?}");
    let reserved_option = start(3, 1, "Container", &[("Image", text("web")), ("Options", text("--restart=always"))]);
    host.send_start(reserved_option).await;
    assert!(host.report(3).await.message.contains("Options cannot contain --restart"));
    host.bring_online(container(&node, 1, "until test -e $D/end; do sleep 0.01; done; echo the disk is full; exit 4"))
        .await;
    fs::write(node.file("end"), "").unwrap();
    assert_eq!(host.report(1).await.message, "the container ended with exit status 4: the disk is full");
}

#[tokio::test(flavor = "current_thread")]
async fn container_ignoring_sigterm_is_killed_and_reported() {
    let node = Node::new();
    let Some((_engine, mut host)) = host(&node).await else { return };
    let mut start = container(&node, 1, IGNORES_SIGTERM);
    start = crate::support::with_property(start, "TerminateDelay", Value::Dword(100));
    host.bring_online(start).await;
    let pid = node.number("pid");
    host.send_stop(1, 1).await;
    let report = host.report(1).await;
    assert!(status(&report) == "offline" && report.message.contains("was still running 100 ms"), "{report:?}");
    host.bring_online(container(&node, 2, IGNORES_SIGTERM)).await;
    eventually("another one runs", || node.number("pid") != pid);
    let pid = node.number("pid");
    host.send_terminate(1, 2).await;
    assert_eq!(status(&host.report(1).await), "gone");
    assert!(!is_running(pid));
}

#[tokio::test(flavor = "current_thread")]
async fn guard_kills_the_container_when_the_host_cannot() {
    for frozen in [false, true] {
        let node = Node::new();
        let Some((_engine, mut host)) = host(&node).await else { return };
        host.bring_online(container(&node, 1, IGNORES_SIGTERM)).await;
        let pid = node.number("pid");
        if frozen {
            let until = resource_host::boot_now().plus_ms(2_000);
            host.cut_lease(until).await;
            signal(host.pid(), Signal::STOP);
            eventually("the container is gone", || !is_running(pid));
            assert!(resource_host::boot_now() >= until, "not before the lease has ended");
        } else {
            host.kill();
            eventually("the container is gone", || !is_running(pid));
        }
    }
}
