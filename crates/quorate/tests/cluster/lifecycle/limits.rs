//! Tests the service's limits: open files, the extended stop timeout, and idle connections.

use crate::support::{DEADLINE, bootstrap_with_short_lease, wait_until};
use std::io::{Read, Write};
use std::os::unix::net::{UnixDatagram, UnixStream};
use std::time::Duration;

/// Returns the soft and hard limit on open files of a process.
fn open_file_limits(pid: u32) -> (String, String) {
    let limits = std::fs::read_to_string(format!("/proc/{pid}/limits")).expect("it lives");
    let line = limits.lines().find(|line| line.starts_with("Max open files")).expect("the kernel has it");
    let mut numbers = line.split_whitespace().skip(3).map(str::to_owned);
    (numbers.next().expect("soft"), numbers.next().expect("hard"))
}

#[test]
fn service_raises_file_limit_and_extends_stop_timeout() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 2);
    assert!(services.node(1).stop().success());
    let path = dir.path().join("notify");
    let manager = UnixDatagram::bind(&path).unwrap();
    manager.set_read_timeout(Some(DEADLINE)).unwrap();
    services.node(1).environment.push(("NOTIFY_SOCKET".to_owned(), path.to_str().unwrap().to_owned()));
    services.node(1).start();
    services.wait_all_up();
    let (soft, hard) = open_file_limits(services.node(1).pid());
    assert_eq!(soft, hard);
    let host = services.json(1, &["status"])["resource_host_pid"].as_u64().unwrap() as u32;
    assert_eq!(
        open_file_limits(host),
        open_file_limits(std::process::id()),
        "what it runs has the limit that it was given"
    );

    // The service extends its stop timeout only if it has groups to drain.
    assert_eq!(services.json(1, &["group", "move", "Cluster Group", "n1"])["owner"], "n1");
    assert!(services.node(1).stop().success());
    let mut received = Vec::new();
    while !received.iter().any(|message: &String| message.contains("STOPPING=1")) {
        let mut message = [0; 1_024];
        let length = manager.recv(&mut message).expect("the service says more");
        received.push(String::from_utf8_lossy(&message[..length]).into_owned());
    }
    let extended = received.iter().position(|message| message.contains("EXTEND_TIMEOUT_USEC=60000000"));
    assert!(extended.is_some_and(|at| at + 1 < received.len()), "before it stops: {received:#?}");
}

#[test]
fn silent_connections_are_closed_and_active_one_is_kept() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 1);
    let connect = || {
        let stream = UnixStream::connect(services.socket(1)).unwrap();
        stream.set_read_timeout(Some(DEADLINE)).unwrap();
        stream
    };
    let silent: Vec<UnixStream> = (0..100).map(|_| connect()).collect();
    let mut active = connect();
    active.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0").unwrap();
    assert!(active.read(&mut [0; 64]).unwrap() > 0, "the service answers with its settings");
    assert_eq!(services.json(1, &["node", "list"]).as_array().unwrap().len(), 1);
    for mut stream in silent {
        assert_eq!(stream.read(&mut [0]).unwrap(), 0, "closed");
    }
    active.set_read_timeout(Some(Duration::from_millis(100))).unwrap();
    let mut rest = [0; 64];
    let is_open = wait_until("all that was said is read", DEADLINE, || match active.read(&mut rest) {
        Ok(0) => Some(false),
        Ok(_) => None,
        Err(_) => Some(true),
    });
    assert!(is_open, "who has spoken may be silent");
    assert!(services.node(1).stop().success());
}
