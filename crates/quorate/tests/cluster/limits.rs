//! What a service takes of its machine, and what it lets others take.

use crate::support::{DEADLINE, found_with_short_lease, wait_until};
use std::io::{Read, Write};
use std::os::unix::net::{UnixDatagram, UnixStream};
use std::time::Duration;

/// Soft and hard limit of open files.
fn files(pid: u32) -> (String, String) {
    let limits = std::fs::read_to_string(format!("/proc/{pid}/limits")).expect("it lives");
    let line = limits.lines().find(|line| line.starts_with("Max open files")).expect("the kernel has it");
    let mut numbers = line.split_whitespace().skip(3).map(str::to_owned);
    (numbers.next().expect("soft"), numbers.next().expect("hard"))
}

#[test]
fn a_service_has_all_files_it_may_and_says_that_it_is_leaving() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = found_with_short_lease(dir.path(), 2);
    assert!(services.node(1).stop().success());
    let path = dir.path().join("notify");
    let manager = UnixDatagram::bind(&path).unwrap();
    manager.set_read_timeout(Some(DEADLINE)).unwrap();
    services.node(1).environment.push(("NOTIFY_SOCKET".to_owned(), path.to_str().unwrap().to_owned()));
    services.node(1).start();
    services.wait_all_up();
    let (soft, hard) = files(services.node(1).pid());
    assert_eq!(soft, hard);
    let host = services.json(1, &["status"])["resource_host_pid"].as_u64().unwrap() as u32;
    assert_eq!(files(host), files(std::process::id()), "what it runs has the limit that it was given");

    // Only who has something to move away leaves slowly.
    assert_eq!(services.json(1, &["group", "move", "Cluster Group", "n1"])["owner"], "n1");
    assert!(services.node(1).stop().success());
    let mut heard = Vec::new();
    while !heard.iter().any(|said: &String| said.contains("STOPPING=1")) {
        let mut said = [0; 1_024];
        let length = manager.recv(&mut said).expect("the service says more");
        heard.push(String::from_utf8_lossy(&said[..length]).into_owned());
    }
    let extended = heard.iter().position(|said| said.contains("EXTEND_TIMEOUT_USEC=60000000"));
    assert!(extended.is_some_and(|at| at + 1 < heard.len()), "before it stops: {heard:#?}");
}

#[test]
fn a_connection_that_says_nothing_is_closed_and_one_that_speaks_is_served() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = found_with_short_lease(dir.path(), 1);
    let connect = || {
        let stream = UnixStream::connect(services.socket(1)).unwrap();
        stream.set_read_timeout(Some(DEADLINE)).unwrap();
        stream
    };
    let silent: Vec<UnixStream> = (0..100).map(|_| connect()).collect();
    let mut speaking = connect();
    speaking.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0").unwrap();
    assert!(speaking.read(&mut [0; 64]).unwrap() > 0, "the service answers with its settings");
    assert_eq!(services.json(1, &["node", "list"]).as_array().unwrap().len(), 1);
    for mut stream in silent {
        assert_eq!(stream.read(&mut [0]).unwrap(), 0, "closed");
    }
    speaking.set_read_timeout(Some(Duration::from_millis(100))).unwrap();
    let mut rest = [0; 64];
    let goes_on = wait_until("all that was said is read", DEADLINE, || match speaking.read(&mut rest) {
        Ok(0) => Some(false),
        Ok(_) => None,
        Err(_) => Some(true),
    });
    assert!(goes_on, "who has spoken may be silent");
    assert!(services.node(1).stop().success());
}
