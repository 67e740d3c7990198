//! Resource libraries, tested with one written in C (`c/lever.c`).

use crate::scripts::calls;
use crate::support::{Host, Node, eventually, group, is_running, resource, signal, start, status, text};
use bytes::Bytes;
use host_proto::host::{Control, Controlled, Start, to_host};
use model::Win32Code;
use rustix::process::Signal;
use std::fs;
use std::io::{Read, Write};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixStream};
use std::path::Path;
use std::process::Command;
use systemd::Systemd;
use systemd::fake::FakeSystemd;

const NEVER: u32 = 0xFFFF_FFFF;

/// Compiles the library with a function table of this version, and returns its path.
fn compiled(node: &Node, version: u32) -> String {
    let (crate_dir, library) = (Path::new(env!("CARGO_MANIFEST_DIR")), node.file(&format!("lever-{version}.so")));
    if !library.exists() {
        let mut build = Command::new("gcc");
        build.args(["-std=gnu11", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC", "-pthread"]);
        build.arg(format!("-DVERSION={version}")).arg("-I").arg(crate_dir.join("../../clusapi/include"));
        let built = build.arg(crate_dir.join("tests/c/lever.c")).arg("-o").arg(&library).output().unwrap();
        assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    }
    library.display().to_string()
}

/// Builds a resource without health checks. `behaviour` sets the properties that control its entry points.
fn lever(node: &Node, version: u32, number: u8, attempt: u64, behaviour: &[(&str, &str)]) -> Start {
    let directory = node.path().display().to_string();
    let properties: Vec<_> = behaviour
        .iter()
        .copied()
        .chain([("Folder", directory.as_str())])
        .map(|(name, value)| (name, text(value)))
        .collect();
    let of_type = start(number, attempt, "Lever", &properties);
    Start { implementation: compiled(node, version), looks_alive_ms: NEVER, is_alive_ms: NEVER, ..of_type }
}

/// Returns the pids of the processes that opened a resource, in order.
fn pids(node: &Node) -> Vec<i32> {
    node.text("pids").lines().map(|line| line.parse().unwrap()).collect()
}

/// Waits until the attempt has failed and finished. Returns the failure's code and message.
async fn expect_failure(host: &mut Host, number: u8) -> (u32, String) {
    let report = host.report(number).await;
    assert!(status(&report).starts_with("failed"), "{report:?}");
    if status(&report) == "failed" {
        assert_eq!(status(&host.report(number).await), "gone");
    }
    (report.code, report.message)
}

#[tokio::test(flavor = "current_thread")]
async fn entry_points_are_called_in_order() {
    for version in 1..=4 {
        let node = Node::new();
        let mut host = Host::start(&node).await;
        host.bring_online(Start { looks_alive_ms: 20, ..lever(&node, version, 1, 1, &[]) }).await;
        let pid = pids(&node)[0];
        assert!(is_running(pid) && pid != host.pid(), "it has a process of its own");
        let (_, line) = host.line("is opened").await;
        assert_eq!(line, format!("warning: 'resource 1' is opened by process {pid}."));
        eventually("it is polled", || calls(&node).iter().filter(|call| *call == "looks alive").count() >= 3);
        assert!(!calls(&node).contains(&"is alive".to_owned()));
        host.send_stop(1, 1).await;
        assert_eq!(status(&host.report(1).await), "offline");
        let calls = calls(&node);
        assert_eq!(calls[..2], ["open", "online"]);
        assert_eq!(calls[calls.len() - 2..], ["offline", "close"]);
        node.expect_only_host_and_guard(host.pid());
    }
}

#[tokio::test(flavor = "current_thread")]
async fn worker_reports_progress_and_outcome() {
    for version in [1, 2] {
        let node = Node::new();
        let mut host = Host::start(&node).await;
        let behaviour = [("Online", "works"), ("Offline", "works")];
        host.send_start(Start { pending_timeout_ms: 2_000, ..lever(&node, version, 1, 1, &behaviour) }).await;
        // Keep going for longer than PendingTimeout.
        let until = resource_host::boot_now().plus_ms(3_000);
        while resource_host::boot_now() < until {
            assert_eq!(status(&host.report(1).await), "progress");
        }
        fs::write(node.file("go"), "").unwrap();
        while status(&host.report(1).await) != "online" {}
        host.send_stop(1, 1).await;
        while status(&host.report(1).await) != "offline" {}
        assert_eq!(calls(&node), ["open", "online", "offline", "close"]);

        host.send_start(lever(&node, version, 1, 2, &[("Online", "fails")])).await;
        let (code, message) = expect_failure(&mut host, 1).await;
        let own = if version == 2 { ", with its own code 77" } else { "" };
        assert_eq!((code, message), (5038, format!("the library reports that it has failed{own}")));
        assert_eq!(calls(&node)[4..], ["open", "online", "terminate", "close"]);
    }
}

#[tokio::test(flavor = "current_thread")]
async fn silent_or_stopped_start_is_terminated() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.send_start(Start { pending_timeout_ms: 2_000, ..lever(&node, 1, 1, 1, &[("Online", "is silent")]) }).await;
    let (code, message) = expect_failure(&mut host, 1).await;
    assert_eq!(code, 1460);
    assert!(message.contains("PendingTimeout"), "{message}");
    assert_eq!(calls(&node), ["open", "online", "terminate", "close"]);

    host.send_start(lever(&node, 1, 2, 1, &[("Online", "works")])).await;
    assert_eq!(status(&host.report(2).await), "progress");
    host.send_stop(2, 1).await;
    while status(&host.report(2).await) != "offline" {}
    let mut calls = calls(&node).split_off(4);
    // The worker may learn of the termination before `Terminate` is called.
    calls[2..4].sort();
    assert_eq!(calls, ["open", "online", "terminate", "told to end", "close"]);
}

#[tokio::test(flavor = "current_thread")]
async fn stopped_start_is_cancelled_before_terminate() {
    for version in 2..=4 {
        let node = Node::new();
        let mut host = Host::start(&node).await;
        host.send_start(lever(&node, version, 1, 1, &[("Online", "works")])).await;
        assert_eq!(status(&host.report(1).await), "progress");
        host.send_stop(1, 1).await;
        while status(&host.report(1).await) != "offline" {}
        // The worker may learn of the termination before `Terminate` is called.
        assert_eq!(calls(&node)[..3], ["open", "online", "cancel"]);
        assert!(calls(&node)[3..].contains(&"terminate".to_owned()));
        // A start that has already completed or failed is not cancelled.
        host.bring_online(lever(&node, version, 1, 2, &[])).await;
        host.send_terminate(1, 2).await;
        assert_eq!(status(&host.report(1).await), "gone");
        assert_eq!(calls(&node).iter().filter(|call| *call == "cancel").count(), 1);
    }
}

#[tokio::test(flavor = "current_thread")]
async fn resources_share_a_process_until_it_crashes() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(lever(&node, 1, 1, 1, &[])).await;
    host.bring_online(lever(&node, 1, 2, 1, &[])).await;
    host.bring_online(Start { separate_monitor: true, ..lever(&node, 1, 3, 1, &[]) }).await;
    let before = pids(&node);
    assert!(before[0] == before[1] && before[0] != before[2], "{before:?}");
    let other_group = Bytes::copy_from_slice(&group(2).0.0);
    host.bring_online(Start { group: other_group, ..lever(&node, 1, 4, 1, &[]) }).await;
    assert!(!before.contains(&pids(&node)[3]));
    // The shared process keeps running when one of its resources leaves.
    host.send_stop(2, 1).await;
    assert_eq!(status(&host.report(2).await), "offline");
    assert!(is_running(before[0]));
    host.bring_online(lever(&node, 1, 2, 2, &[])).await;
    assert_eq!(pids(&node)[4], before[0]);

    signal(before[0], Signal::ABORT);
    for number in [1, 2] {
        let (code, message) = expect_failure(&mut host, number).await;
        assert_eq!(code, 5038);
        assert_eq!(message, "the process in which its library runs was ended by signal 6 (SIGABRT)");
    }
    assert!(is_running(before[2]), "the other process has nothing to do with it");
    host.bring_online(lever(&node, 1, 1, 2, &[])).await;
    host.bring_online(lever(&node, 1, 2, 3, &[])).await;
    let after = pids(&node);
    assert!(after[5] != after[6] && is_running(after[5]) && is_running(after[6]), "{after:?}");
    host.kill();
    node.expect_nothing_left();
}

#[tokio::test(flavor = "current_thread")]
async fn hung_call_kills_the_library_process() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let hangs = lever(&node, 1, 1, 1, &[("IsAlive", "hangs")]);
    host.bring_online(Start { is_alive_ms: 10, deadlock_timeout_ms: 2_000, ..hangs }).await;
    let report = host.report(1).await;
    assert_eq!((status(&report), report.code), ("failed", 5910), "{report:?}");
    assert!(report.message.contains("DeadlockTimeout"), "{report:?}");
    host.send_terminate(1, 1).await;
    assert_eq!(status(&host.report(1).await), "gone");
    assert_eq!(calls(&node), ["open", "online", "is alive"]);
    node.expect_only_host_and_guard(host.pid());

    host.send_start(lever(&node, 1, 1, 2, &[("Online", "crashes")])).await;
    assert!(expect_failure(&mut host, 1).await.1.contains("signal 6 (SIGABRT)"));
}

#[tokio::test(flavor = "current_thread")]
async fn failed_looks_alive_triggers_is_alive() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(Start { looks_alive_ms: 20, ..lever(&node, 1, 1, 1, &[]) }).await;
    fs::write(node.file("sick"), "").unwrap();
    let report = host.report(1).await;
    assert_eq!((status(&report), report.code), ("failed", 5038));
    assert_eq!(report.message, "the library's IsAlive says that it has failed");
    assert!(calls(&node).ends_with(&["looks alive".to_owned(), "is alive".to_owned()]));
    host.send_terminate(1, 1).await;
    assert_eq!(status(&host.report(1).await), "gone");
}

#[tokio::test(flavor = "current_thread")]
async fn library_locks_its_resource_and_signals_failure() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    fs::write(node.file("busy"), "").unwrap();
    host.bring_online(Start { looks_alive_ms: 20, ..lever(&node, 2, 1, 1, &[]) }).await;
    assert_eq!(status(&host.report(1).await), "locked");
    fs::remove_file(node.file("busy")).unwrap();
    assert_eq!(status(&host.report(1).await), "unlocked");
    fs::write(node.file("broken"), "").unwrap();
    let actual = expect_failure(&mut host, 1).await;
    assert_eq!(actual, (5038, "the library signals a failure, with its own code 42".to_owned()));
}

#[tokio::test(flavor = "current_thread")]
async fn embedded_failure_counts_unless_it_is_tolerated() {
    let embedded = "the library signals a failure of an embedded resource, with its own code 7";
    for (survives_embedded_failure, expected) in
        [(false, embedded), (true, "the library signals a failure, with its own code 42")]
    {
        let node = Node::new();
        let mut host = Host::start(&node).await;
        host.bring_online(Start { looks_alive_ms: 20, survives_embedded_failure, ..lever(&node, 2, 1, 1, &[]) }).await;
        fs::write(node.file("broken inside"), "").unwrap();
        let checks = || node.text("calls").matches("looks alive").count();
        let before = checks();
        eventually("a check has seen it", || checks() > before + usize::from(survives_embedded_failure));
        fs::write(node.file(if survives_embedded_failure { "broken" } else { "unused" }), "").unwrap();
        assert_eq!(expect_failure(&mut host, 1).await, (5038, expected.to_owned()));
    }
}

const UNKNOWN: u32 = 0x0100_0000;

/// Sends a control code to the first resource. Returns the result code, the output and the output's full size.
async fn control(host: &mut Host, call: u64, code: u32, capacity: u32) -> (u32, Vec<u8>, u32) {
    let resource = Bytes::copy_from_slice(&resource(1).0.0);
    send_control(host, Control { resource, call, code, room: capacity, ..Control::default() }).await
}

/// Sends a control request and waits for the response. Its `opening` field is used while the resource is not running.
async fn send_control(host: &mut Host, request: Control) -> (u32, Vec<u8>, u32) {
    let call = request.call;
    host.send(to_host::Message::Control(Control { input: Bytes::from_static(b"echo"), ..request })).await;
    loop {
        if let Some(index) = host.controlled.iter().position(|response| response.call == call) {
            let Controlled { code, output, size, .. } = host.controlled.remove(index);
            return (code, output.to_vec(), size);
        }
        assert!(host.receive().await, "the host went away");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn control_codes_reach_a_running_resource() {
    for version in 1..=4 {
        let node = Node::new();
        let mut host = Host::start(&node).await;
        assert_eq!(control(&mut host, 1, UNKNOWN, 9).await, (1, vec![], 0), "it was never started");
        host.bring_online(lever(&node, version, 1, 1, &[])).await;
        assert_eq!(control(&mut host, 2, UNKNOWN, 9).await, (0, b"echo".to_vec(), 4));
        assert_eq!(control(&mut host, 3, UNKNOWN, 3).await, (234, vec![], 4), "there is no room");
        assert_eq!(control(&mut host, 4, UNKNOWN + 9, 9).await, (1, vec![], 0), "it is not the library's");
        host.send_stop(1, 1).await;
        assert_eq!(status(&host.report(1).await), "offline");
        assert_eq!(control(&mut host, 5, UNKNOWN, 9).await, (1, vec![], 0), "it is closed");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn control_codes_reach_an_offline_resource() {
    for version in 1..=4 {
        let node = Node::new();
        let mut host = Host::start(&node).await;
        let resource = Bytes::copy_from_slice(&resource(1).0.0);
        let request = |call, attempt| Control {
            resource: resource.clone(),
            call,
            code: UNKNOWN,
            room: 9,
            opening: Some(lever(&node, version, 1, attempt, &[])),
            ..Control::default()
        };
        let response = (0, b"echo".to_vec(), 4);
        assert_eq!(send_control(&mut host, request(1, 0)).await, response);
        assert_eq!(send_control(&mut host, request(2, 0)).await, response);
        assert_eq!(calls(&node), ["open", "close", "open", "close"], "it was opened for each question");
        let before = pids(&node);
        assert_eq!(before[0], before[1], "one process has answered both");
        host.bring_online(lever(&node, version, 1, 1, &[])).await;
        assert_eq!(send_control(&mut host, request(3, 1)).await, response);
        assert!(pids(&node).len() == 3 && pids(&node)[2] != before[0], "it is asked where it runs");

        let refusing = Control { opening: Some(lever(&node, version, 2, 0, &[("Open", "refuses")])), ..request(4, 0) };
        let other_resource = Bytes::copy_from_slice(&crate::support::resource(2).0.0);
        assert_eq!(send_control(&mut host, Control { resource: other_resource, ..refusing }).await, (1, vec![], 0));
    }
}

#[tokio::test(flavor = "current_thread")]
async fn control_codes_reach_the_resource_type() {
    const OF_TYPE: u32 = 0x0200_0000;
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let zero_id = Bytes::copy_from_slice(&[0; 16]);
    let opening = Start { resource: zero_id.clone(), group: zero_id, ..lever(&node, 1, 1, 0, &[]) };
    let request = |call, code, implementation: &str| Control {
        call,
        code,
        room: 9,
        opening: Some(Start { implementation: implementation.to_owned(), ..opening.clone() }),
        ..Control::default()
    };
    let (there, nowhere) = (opening.implementation.clone(), "/nowhere/own.so");
    assert_eq!(send_control(&mut host, request(1, OF_TYPE, &there)).await, (0, b"echo".to_vec(), 4));
    assert_eq!(
        send_control(&mut host, request(2, OF_TYPE + 9, &there)).await,
        (1, vec![], 0),
        "it is not the library's"
    );
    assert_eq!(send_control(&mut host, request(3, OF_TYPE, nowhere)).await, (1, vec![], 0), "there is no library");
    assert!(!node.file("calls").exists(), "no resource was opened for it");
}

#[tokio::test(flavor = "current_thread")]
async fn unusable_library_fails_with_a_reason() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let empty = node.file("empty.c");
    fs::write(&empty, "int nothing;\n").unwrap();
    let no_library = node.file("no-library.so");
    let built = Command::new("gcc").args(["-shared", "-fPIC"]).arg(&empty).arg("-o").arg(&no_library).status().unwrap();
    assert!(built.success());
    let of = |attempt, implementation: &str, type_name: &str| Start {
        implementation: implementation.to_owned(),
        type_name: type_name.to_owned(),
        ..lever(&node, 1, 1, attempt, &[])
    };
    let lever_path = compiled(&node, 1);
    let cases = [
        ("/nowhere/own.so", "Lever", 2, "cannot open shared object file"),
        (no_library.to_str().unwrap(), "Lever", 13, "exports neither StartupEx nor Startup"),
        (&lever_path, "Other", 5080, "its startup function answered 5080 ERROR_CLUSTER_RESNAME_NOT_FOUND"),
    ];
    for (attempt, (path, type_name, code, part)) in (1..).zip(cases) {
        host.send_start(of(attempt, path, type_name)).await;
        let (actual, message) = expect_failure(&mut host, 1).await;
        assert!(actual == code && message.contains(part), "{actual} {message}");
    }
    host.send_start(lever(&node, 1, 1, 9, &[("Open", "refuses")])).await;
    assert_eq!(
        expect_failure(&mut host, 1).await,
        (5017, "the library's Open failed: 5017 ERROR_RESMON_CREATE_FAILED".to_owned())
    );
    host.send_start(lever(&node, 1, 1, 10, &[("Online", "5")])).await;
    assert_eq!(
        expect_failure(&mut host, 1).await,
        (5, "the library's Online failed: 5 ERROR_ACCESS_DENIED".to_owned())
    );
}

/// Asks for the service as the C interface does, and starts it. Returns the host's answer.
async fn start_service_of_library(node: &Node, systemd: &FakeSystemd, name: &str) -> u32 {
    let environment = fs::read_to_string(format!("/proc/{}/environ", pids(node)[0])).unwrap();
    let mut variables = environment.split('\0').filter_map(|variable| variable.split_once('='));
    let (_, holder) = variables.find(|(name, _)| *name == systemd::HOLDER_VARIABLE).unwrap();
    let mut host = UnixStream::connect_addr(&SocketAddr::from_abstract_name(holder).unwrap()).unwrap();
    writeln!(host, "{name}").unwrap();
    let mut code = [0; 4];
    host.read_exact(&mut code).unwrap();
    if code == [0; 4] {
        Systemd::connect_to(&systemd.address).await.unwrap().service(name).await.unwrap().start().await.unwrap();
    }
    u32::from_le_bytes(code)
}

#[tokio::test(flavor = "current_thread")]
async fn service_of_a_library_outlives_neither_its_resource_nor_the_lease() {
    for loses_lease in [false, true] {
        let node = Node::new();
        let Some(systemd) = crate::services::systemd_without_services() else { return };
        systemd.define("web.service", &format!("sh -c 'echo $$ >{}; exec sleep 1000'", node.file("web").display()));
        systemd.define("stack.service", "true\nType=oneshot");
        let mut host = Host::start_with_systemd(&node, &systemd.address).await;
        host.lease_ms(3_600_000);
        host.bring_online(lever(&node, 1, 1, 1, &[])).await;
        assert_eq!(start_service_of_library(&node, &systemd, "stack.service").await, Win32Code::ERROR_NOT_SUPPORTED.0);
        assert_eq!(start_service_of_library(&node, &systemd, "web.service").await, 0);
        let pid = node.number("web");
        if loses_lease {
            host.renew_for_the_last_time().await;
            eventually("the service is gone", || !is_running(pid));
        } else {
            host.send_stop(1, 1).await;
            assert_eq!(status(&host.report(1).await), "offline");
            assert!(!is_running(pid));
            let web = Systemd::connect_to(&systemd.address).await.unwrap().service("web").await.unwrap();
            web.start().await.expect("an administrator may start it again");
        }
    }
}
