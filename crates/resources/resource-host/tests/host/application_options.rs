//! Options of a Generic Application other than its command line (docs/applications.md).

use crate::support::{Host, Node, eventually, is_running, start, status, text, with_property};
use host_proto::host::{NetworkNames, Start};
use model::Value;
use std::fs;
use std::net::TcpListener;

/// Builds a Generic Application that runs a shell command, with additional properties.
fn shell_command(number: u8, command: &str, properties: &[(&str, Value)]) -> Start {
    let start = start(number, 1, "Generic Application", &[("Shell", text("/bin/sh")), ("CommandLine", text(command))]);
    properties.iter().fold(start, |start, (name, value)| with_property(start, name, value.clone()))
}

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Starts a resource, waits until it has failed and is gone, and returns the failure message.
async fn start_and_expect_failure(host: &mut Host, start: Start) -> String {
    let number = start.resource[0];
    host.send_start(start).await;
    let report = host.outcome(number).await;
    match status(&report) {
        "failed" => assert_eq!(status(&host.report(number).await), "gone"),
        other => assert_eq!(other, "failed, gone"),
    }
    report.message
}

#[tokio::test(flavor = "current_thread")]
async fn application_runs_as_its_user_within_its_limits() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let script = "echo i am $(id -u) $(id -g) of $(id -G); echo home $HOME $USER; echo in $(pwd); \
                 echo limits $(ulimit -n) $(ulimit -Hn); echo to errors >/dev/stderr; exec sleep 1000";
    let nofile = ("Limits", Value::MultiSz(vec!["nofile=100:200".into()]));
    let as_daemon = shell_command(1, script, &[("User", text("daemon")), nofile]);
    if !is_root() {
        assert!(start_and_expect_failure(&mut host, as_daemon).await.contains("the service does not run as root"));
        return lab::skip("run it as root to start programs as other users");
    }
    host.bring_online(as_daemon).await;
    for expected in ["i am 1 1 of 1", "home /usr/sbin daemon", "in /usr/sbin", "limits 100 200", "to errors"] {
        assert_eq!(host.line(expected).await.1, expected);
    }
    let as_number = shell_command(
        2,
        "echo he is $(id -u) $(id -g); exec sleep 1000",
        &[("User", text("4321")), ("Group", text("daemon"))],
    );
    host.bring_online(as_number).await;
    assert_eq!(host.line("he is").await.1, "he is 4321 1");
    // The application still dies with the host.
    host.kill();
    node.expect_nothing_left();
}

#[tokio::test(flavor = "current_thread")]
async fn invalid_options_fail_with_a_reason() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let cases = [
        ("User", text("no-such-user"), "as user `no-such-user`: it does not exist on this node"),
        ("Group", text("no-such-group"), "as group `no-such-group`: it does not exist on this node"),
        ("Limits", text("files=1"), "unknown limit `files`"),
        ("StopSignal", text("SIGNO"), "`SIGNO` is not a signal"),
        ("HealthCheck", text("https://127.0.0.1/"), "use a command instead"),
    ];
    for (number, (name, value, reason)) in (1..).zip(cases) {
        let message =
            start_and_expect_failure(&mut host, shell_command(number, "exec sleep 1000", &[(name, value)])).await;
        assert!(message.contains(reason), "{message}");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn stop_uses_the_stop_signal_and_reports_forced_kills() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let interrupted = "trap 'echo interrupted; exit 0' INT; trap '' TERM; echo ready; while :; do sleep 0.01; done";
    let stubborn = "trap '' TERM; echo ready; while :; do sleep 0.01; done";
    let leaves = "trap 'exit 0' TERM; setsid sh -c 'echo ready; exec sleep 1000' & while :; do sleep 0.01; done";
    let cases = [
        (interrupted, ("StopSignal", text("int")), ""),
        (stubborn, ("TerminateDelay", Value::Dword(50)), "it was still running 50 ms after SIGTERM (TerminateDelay)"),
        (leaves, ("TerminateDelay", Value::Dword(20_000)), "it left 1 of its processes running when it exited"),
    ];
    for (number, (script, property, message)) in (1..).zip(cases) {
        host.bring_online(shell_command(number, script, &[property])).await;
        host.line("ready").await;
        host.lines.retain(|(_, _, line)| line != "ready");
        host.send_stop(number, 1).await;
        let report = host.report(number).await;
        assert_eq!((status(&report), report.message.as_str()), ("offline", message));
    }
    host.line("interrupted").await;
}

/// For example, a second server for the same data directory or port.
#[tokio::test(flavor = "current_thread")]
async fn application_is_not_online_when_another_server_passes_its_check() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let other = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("tcp://{}", other.local_addr().unwrap());
    let properties = [("HealthCheck", text(&address)), ("StartupTime", Value::Dword(10_000))];
    let second = shell_command(1, "sleep 0.2; echo the port is taken >&2; exit 1", &properties);
    assert_eq!(
        start_and_expect_failure(&mut host, second).await,
        "the application ended with exit status 1: the port is taken"
    );
}

#[tokio::test(flavor = "current_thread")]
async fn health_check_decides_online_and_failed() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let check = format!("test -e {} || {{ echo it is cold >&2; exit 1; }}", node.file("warm").display());
    let properties = [("HealthCheck", text(check)), ("HealthCheckTimeout", Value::Dword(20_000))];
    host.send_start(Start { looks_alive_ms: 20, ..shell_command(1, "exec sleep 1000", &properties) }).await;
    host.line("has not passed yet: it is cold").await;
    assert!(host.reports.is_empty(), "{:?}", host.reports);
    fs::write(node.file("warm"), "").unwrap();
    assert_eq!(status(&host.report(1).await), "online");
    fs::remove_file(node.file("warm")).unwrap();
    let report = host.report(1).await;
    assert_eq!((status(&report), report.message.as_str()), ("failed", "its health check failed: it is cold"));
    host.send_terminate(1, 1).await;
    assert_eq!(status(&host.report(1).await), "gone");

    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("tcp://{}", listener.local_addr().unwrap());
    host.bring_online(Start {
        looks_alive_ms: 20,
        ..shell_command(2, "exec sleep 1000", &[("HealthCheck", text(address))])
    })
    .await;
    drop(listener);
    let report = host.report(2).await;
    assert!(status(&report) == "failed" && report.message.contains("cannot be reached"), "{report:?}");
}

#[tokio::test(flavor = "current_thread")]
async fn failure_message_includes_the_last_output_line() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let message = start_and_expect_failure(
        &mut host,
        shell_command(1, "echo starting; echo 'port 80 is in use' >&2; echo; exit 3", &[]),
    )
    .await;
    assert_eq!(message, "the application ended with exit status 3: port 80 is in use");
    let message =
        start_and_expect_failure(&mut host, shell_command(2, "sleep 1000 & echo $! >/dev/null; exit 0", &[])).await;
    assert!(message.ends_with("has to stay in the foreground"), "{message}");
    // An application that has been up long enough comes online first, and fails only when it exits.
    let ends = format!("until test -e {}; do sleep 0.01; done; echo bye; exit 0", node.file("end").display());
    host.bring_online(shell_command(3, &ends, &[])).await;
    fs::write(node.file("end"), "").unwrap();
    assert_eq!(host.report(3).await.message, "the application ended with exit status 0: bye");
}

#[tokio::test(flavor = "current_thread")]
async fn network_name_becomes_the_host_name() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let names = NetworkNames { name: "SHOP".into(), host: "shop".into(), domain: "example.org".into() };
    let script = format!(
        "echo $$ >{}; echo named $(uname -n) $COMPUTERNAME $_CLUSTER_NETWORK_FQDN_; exec sleep 1000",
        node.file("pid").display()
    );
    let start = shell_command(1, &script, &[("UseNetworkName", Value::Dword(1))]);
    host.bring_online(Start { network_names: Some(names), ..start.clone() }).await;
    let own = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let seen = if is_root() { "shop" } else { &own };
    assert_eq!(host.line("named ").await.1, format!("named {seen} SHOP shop.example.org"));
    assert_eq!(rustix::system::uname().nodename().to_string_lossy(), own, "the machine keeps its name");
    let pid = node.number("pid");
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
    eventually("it has ended", || !is_running(pid));
    host.bring_online(Start { attempt: 2, ..start }).await;
    host.line("its group has no Network Name").await;
}

#[tokio::test(flavor = "current_thread")]
async fn only_real_progress_extends_a_start() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let start = |number, step: &str| {
        let done = node.file(&format!("done{number}")).display().to_string();
        let line = format!("for i in $(seq 60); do {step}; sleep 0.1; done; touch {done}; exec sleep 1000");
        let start = shell_command(number, &line, &[("HealthCheck", text(format!("test -e {done}")))]);
        Start { pending_timeout_ms: 2_000, deadlock_timeout_ms: 4_000, ..start }
    };
    let message = start_and_expect_failure(&mut host, start(1, "echo request $i failed")).await;
    assert!(message.contains("(PendingTimeout): its health check has not passed yet"), "{message}");
    let writing = format!("head -c 1M /dev/zero >>{}/recovery; rm {0}/recovery", env!("CARGO_TARGET_TMPDIR"));
    let steps = ["echo replayed $i of 60"].into_iter().chain(crate::support::cgroups_or_skip().map(|_| &*writing));
    for (number, step) in (2..).zip(steps) {
        host.send_start(start(number, step)).await;
        assert_eq!(status(&host.outcome(number).await), "online", "{step}");
    }
}
