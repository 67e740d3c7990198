//! Tests notifications to the service manager (sd_notify(3)): `READY=1` once the service responds, `STOPPING=1` when it
//! stops.

use crate::support::{bootstrap_with_short_lease, wait_until};
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::time::Duration;

/// Appends the lines of all pending notifications to `received`.
fn receive_lines(socket: &UnixDatagram, received: &mut Vec<String>) {
    let mut buffer = [0; 4096];
    while let Ok(length) = socket.recv(&mut buffer) {
        received.extend(String::from_utf8_lossy(&buffer[..length]).lines().map(str::to_owned));
    }
}

fn bind(path: &Path) -> UnixDatagram {
    let socket = UnixDatagram::bind(path).expect("the folder can be written");
    socket.set_nonblocking(true).expect("a socket of ours");
    socket
}

#[test]
fn service_notifies_ready_and_stopping() {
    let deadline = Duration::from_secs(30);
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 1);
    services.node(1).kill();

    let path = dir.path().join("notify");
    let socket = bind(&path);
    services.node(1).environment = vec![("NOTIFY_SOCKET".to_owned(), path.to_str().unwrap().to_owned())];
    services.node(1).start();
    let mut received = Vec::new();
    wait_until("READY=1 comes", deadline, || {
        receive_lines(&socket, &mut received);
        received.iter().any(|line| line == "READY=1").then_some(())
    });
    assert!(received.iter().any(|line| line.starts_with("STATUS=") && line.contains("n1")), "{received:?}");
    assert!(!received.iter().any(|line| line == "STOPPING=1"), "{received:?}");
    // A service that is ready must respond to requests.
    services.json(1, &["status"]);
    services.wait_all_up();
    for (setting, line) in
        [("FreezeTimeout=100", "WATCHDOG_USEC=130000000"), ("HangRecoveryAction=1", "WATCHDOG_USEC=0")]
    {
        services.json(1, &["cluster", "set", setting]);
        wait_until(line, deadline, || {
            receive_lines(&socket, &mut received);
            received.ends_with(&[line.to_owned(), "WATCHDOG=1".to_owned()]).then_some(())
        });
    }

    let status = services.node(1).stop();
    assert!(status.success(), "{status}");
    receive_lines(&socket, &mut received);
    assert_eq!(received.iter().filter(|line| *line == "STOPPING=1").count(), 1, "{received:?}");
    assert_eq!(received.iter().filter(|line| *line == "READY=1").count(), 1, "{received:?}");
}

#[test]
fn missing_notify_socket_is_harmless() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 1);
    services.node(1).kill();
    services.node(1).environment = vec![("NOTIFY_SOCKET".to_owned(), "/nowhere/at/all".to_owned())];
    services.node(1).start();
    services.wait_all_up();
    assert!(services.node(1).stop().success());
}
