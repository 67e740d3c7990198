//! systemd services, run in the cgroups of a fake systemd. No service outlives the lease, and only the host can start
//! one.

use crate::support::{
    Host, Node, cgroups_or_skip, eventually, is_running, signal, start, status, text, without_health_checks,
};
use host_proto::host::Start;
use model::ReleaseCause;
use resource_host::leftovers;
use rustix::process::Signal;
use systemd::fake::FakeSystemd;
use systemd::{Service, Systemd};

fn generic_service(attempt: u64) -> Start {
    without_health_checks(start(1, attempt, "Generic Service", &[("ServiceName", text("web"))]))
}

/// Starts a fake systemd. Returns `None` if the test is skipped.
pub fn systemd_without_services() -> Option<FakeSystemd> {
    lab::program_or_skip("dbus-daemon")?;
    cgroups_or_skip()?;
    let systemd = FakeSystemd::start();
    assert!(systemd.has_cgroups());
    Some(systemd)
}

/// Starts a fake systemd with one service: a process that ignores SIGTERM, with a child in a new session.
fn systemd(node: &Node) -> Option<FakeSystemd> {
    let systemd = systemd_without_services()?;
    let script = node.file("web.sh");
    let lines = "trap '' TERM\nsetsid sleep 1000 &\necho $! >$D/child\necho $$ >$D/pid\nwhile :; do sleep 0.01; done\n";
    std::fs::write(&script, format!("D='{}'\n{lines}", node.path().display())).unwrap();
    systemd.define("web.service", &format!("/bin/sh {}", script.display()));
    Some(systemd)
}

fn pids(node: &Node) -> [i32; 2] {
    [node.number("pid"), node.number("child")]
}

/// Sets up a node on which the service is online.
pub async fn online() -> Option<(Node, FakeSystemd, Host)> {
    let node = Node::new();
    let systemd = systemd(&node)?;
    let mut host = Host::start_with_systemd(&node, &systemd.address).await;
    host.lease_ms(3_600_000);
    host.bring_online(generic_service(1)).await;
    Some((node, systemd, host))
}

/// Connects to the service directly, bypassing the host.
async fn web(systemd: &FakeSystemd) -> Service {
    Systemd::connect_to(&systemd.address).await.unwrap().service("web").await.unwrap()
}

#[tokio::test(flavor = "current_thread")]
async fn service_runs_while_its_resource_is_online() {
    let node = Node::new();
    let Some(systemd) = systemd_without_services() else { return };
    systemd.define("web.service", &format!("sh -c 'echo $$ >{}; exec sleep 1000'", node.file("pid").display()));
    let web = web(&systemd).await;
    web.start().await.unwrap();
    let outside_pid = node.number("pid");
    let mut host = Host::start_with_systemd(&node, &systemd.address).await;
    host.lease_ms(3_600_000);
    host.bring_online(generic_service(1)).await;
    host.line("web.service was running outside the cluster's control").await;
    eventually("another process runs", || node.number("pid") != outside_pid);
    assert!(!is_running(outside_pid) && is_running(node.number("pid")) && web.permit().exists());
    // A second resource for the same service is refused, and the running service is left alone.
    host.send_start(start(2, 1, "Generic Service", &[("ServiceName", text("web.service"))])).await;
    let refused = host.report(2).await;
    assert!(refused.message.contains("another resource runs web.service"), "{refused:?}");
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
    assert!(!is_running(node.number("pid")) && !web.permit().exists());
    assert!(web.start().await.is_err(), "only the cluster starts it");
}

#[tokio::test(flavor = "current_thread")]
async fn unit_that_stands_for_another_is_not_started() {
    let node = Node::new();
    let Some(systemd) = systemd_without_services() else { return };
    let command = format!("touch {}\nType=oneshot\nWants=web@main.service", node.file("started").display());
    systemd.define("web.service", &command);
    let mut host = Host::start_with_systemd(&node, &systemd.address).await;
    host.lease_ms(3_600_000);
    host.send_start(generic_service(1)).await;
    let refused = host.report(1).await;
    assert!(refused.message.contains("set ServiceName to web@main.service"), "{refused:?}");
    assert!(!node.file("started").exists());
}

#[tokio::test(flavor = "current_thread")]
async fn service_death_is_detected_and_its_children_killed() {
    let Some((node, _systemd, mut host)) = online().await else { return };
    let [pid, child] = pids(&node);
    signal(pid, Signal::KILL);
    let report = host.report(1).await;
    assert!(status(&report).starts_with("failed") && report.message.contains("(signal)"), "{report:?}");
    if status(&report) == "failed" {
        assert_eq!(status(&host.report(1).await), "gone");
    }
    assert!(!is_running(child));
    host.bring_online(generic_service(2)).await;
}

#[tokio::test(flavor = "current_thread")]
async fn terminate_kills_a_service_that_ignores_sigterm() {
    let Some((node, _systemd, mut host)) = online().await else { return };
    let pids = pids(&node);
    host.send_terminate(1, 1).await;
    assert_eq!(status(&host.report(1).await), "gone");
    assert_eq!(pids.map(is_running), [false; 2]);
}

#[tokio::test(flavor = "current_thread")]
async fn service_does_not_survive_the_death_of_the_host() {
    let Some((node, systemd, mut host)) = online().await else { return };
    let pids = pids(&node);
    host.kill();
    eventually("everything is gone", || pids.map(is_running) == [false; 2]);
    node.expect_nothing_left();
    assert!(web(&systemd).await.start().await.is_err(), "it cannot be started again");
}

#[tokio::test(flavor = "current_thread")]
async fn released_is_sent_after_the_service_is_gone() {
    let Some((node, _systemd, host)) = online().await else { return };
    let pids = pids(&node);
    let mut child = host.close();
    let (signed, from) = node.released();
    assert_eq!(pids.map(is_running), [false; 2], "Released is said when nothing is left");
    assert_eq!(signed.released.cause, ReleaseCause::ServiceDied);
    node.peer.send_to(&signed.acknowledgement(), from).unwrap();
    eventually("it ends when it was heard", || child.try_wait().unwrap().is_some());
}

#[tokio::test(flavor = "current_thread")]
async fn service_dies_with_the_lease_even_if_host_or_bus_is_frozen() {
    for frozen in ["host", "bus"] {
        let node = Node::new();
        let Some(systemd) = systemd(&node) else { return };
        let mut host = Host::start_with_systemd(&node, &systemd.address).await;
        host.lease_ms(3_600_000);
        host.bring_online(generic_service(1)).await;
        let pids = pids(&node);
        let until = host.renew_for_the_last_time().await;
        let _guard = (frozen == "bus").then(|| node.freeze_guard());
        signal(if frozen == "host" { host.pid() } else { systemd.bus_pid() }, Signal::STOP);
        eventually("everything is gone", || pids.map(is_running) == [false; 2]);
        assert!(resource_host::boot_now() >= until, "not before the lease has ended");
        if frozen == "bus" {
            assert_eq!(node.released().0.released.cause, ReleaseCause::LeaseEnded);
            signal(systemd.bus_pid(), Signal::CONT);
        }
    }
}

#[tokio::test(flavor = "current_thread")]
async fn next_incarnation_kills_a_leftover_service() {
    let Some((node, systemd, mut host)) = online().await else { return };
    let (pids, guard) = (pids(&node), node.guard());
    // Freeze the host, so that it cannot replace the guard.
    signal(host.pid(), Signal::STOP);
    signal(guard, Signal::KILL);
    host.kill();
    eventually("host and guard are gone", || !is_running(guard));
    assert_eq!(pids.map(is_running), [true; 2]);
    leftovers::clean_up(node.dir.path()).unwrap();
    assert_eq!(pids.map(is_running), [false; 2]);
    assert!(!web(&systemd).await.permit().exists());
}

#[tokio::test(flavor = "current_thread")]
async fn oneshot_unit_is_undone_however_its_resource_ends() {
    for end in ["stop", "terminate", "lease", "service", "host"] {
        let node = Node::new();
        let Some(systemd) = systemd_without_services() else { return };
        let effect = node.file("route");
        let unit = format!("touch {0}\nType=oneshot\nExecStop=sh -c 'sleep 0.2; rm {0}'", effect.display());
        systemd.define("web.service", &unit);
        let mut host = Host::start_with_systemd(&node, &systemd.address).await;
        host.lease_ms(3_600_000);
        host.bring_online(generic_service(1)).await;
        assert!(effect.exists());
        match end {
            "stop" => {
                host.send_stop(1, 1).await;
                assert_eq!(status(&host.report(1).await), "offline");
            }
            "terminate" => {
                host.send_terminate(1, 1).await;
                assert_eq!(status(&host.report(1).await), "gone");
            }
            "lease" => {
                host.renew_for_the_last_time().await;
                node.released();
            }
            "service" => {
                let mut process = host.close();
                let (signed, from) = node.released();
                assert!(!effect.exists());
                node.peer.send_to(&signed.acknowledgement(), from).unwrap();
                process.wait().unwrap();
            }
            _ => {
                host.kill();
                leftovers::clean_up(node.dir.path()).unwrap();
                Host::start_with_systemd(&node, &systemd.address).await;
            }
        }
        assert!(!effect.exists(), "{end}");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn oneshot_unit_starts_only_once_the_cluster_has_recorded_its_type() {
    let node = Node::new();
    let Some(systemd) = systemd_without_services() else { return };
    let effect = node.file("route");
    systemd.define("web.service", &format!("touch {}\nType=oneshot\nExecStop=false", effect.display()));
    let mut host = Host::start_with_systemd(&node, &systemd.address).await;
    host.lease_ms(3_600_000);
    let attempt = |number, recorded| {
        start(1, number, "Generic Service", &[("ServiceName", text("web")), ("UnitType", text(recorded))])
    };
    host.send_start(attempt(1, "")).await;
    host.receive_until(|host| !host.described.is_empty()).await;
    assert_eq!(host.described[0].properties[0].name, "UnitType");
    host.send_terminate(1, 1).await;
    assert_eq!(status(&host.outcome(1).await), "gone");
    assert!(!effect.exists());
    host.bring_online(attempt(2, "oneshot")).await;
    host.send_stop(1, 2).await;
    assert_eq!(status(&host.report(1).await), "failed");
}

#[tokio::test(flavor = "current_thread")]
async fn exclusive_oneshot_unit_is_not_offline_after_a_failed_stop() {
    let node = Node::new();
    let Some(systemd) = systemd_without_services() else { return };
    systemd.define("web.service", "true\nType=oneshot\nExecStop=false");
    let mut host = Host::start_with_systemd(&node, &systemd.address).await;
    host.lease_ms(3_600_000);
    let properties = [("ServiceName", text("web")), ("Leftover", text("exclusive"))];
    host.bring_online(start(1, 1, "Generic Service", &properties)).await;
    host.send_stop(1, 1).await;
    let report = host.report(1).await;
    assert!(status(&report) == "failed" && report.message.contains("systemctl reset-failed web"), "{report:?}");
}

#[tokio::test(flavor = "current_thread")]
async fn health_check_of_a_service_decides_online_and_failed() {
    let node = Node::new();
    let Some(systemd) = systemd(&node) else { return };
    let mut host = Host::start_with_systemd(&node, &systemd.address).await;
    host.lease_ms(3_600_000);
    let properties =
        [("ServiceName", text("web")), ("HealthCheck", text(format!("test -e {}", node.file("warm").display())))];
    host.send_start(Start { looks_alive_ms: 20, ..start(1, 1, "Generic Service", &properties) }).await;
    host.line("has not passed yet").await;
    std::fs::write(node.file("warm"), "").unwrap();
    assert_eq!(status(&host.report(1).await), "online");
    std::fs::remove_file(node.file("warm")).unwrap();
    assert!(host.report(1).await.message.starts_with("its health check failed"));
}
