//! Self-tests of the lab: setup, fault injection, detection of two owners by the probe, and cleanup.

mod faults;
mod life;
mod machine_faults;
mod probe;

use lab::{Lab, Node, client_address, heartbeat_address};
use std::net::SocketAddr;
use std::time::Duration;

pub const DEADLINE: Duration = Duration::from_secs(20);
pub const PORT: u16 = 7777;

/// Starts the echo server on a node, on these addresses.
pub fn echo(node: &Node, addresses: &[SocketAddr]) {
    let tool = lab::tool().unwrap().to_str().unwrap();
    let addresses: Vec<String> = addresses.iter().map(ToString::to_string).collect();
    let mut command = vec![tool, "echo"];
    command.extend(addresses.iter().map(String::as_str));
    node.spawn("echo", &command);
}

pub fn on_client_network(number: u8) -> SocketAddr {
    (client_address(number), PORT).into()
}

pub fn on_heartbeat_network(number: u8) -> SocketAddr {
    (heartbeat_address(number), PORT).into()
}

/// Returns whether machine `from` gets a response from the echo server at `to`, waiting up to `DEADLINE`.
pub fn reaches(lab: &Lab, from: &str, to: SocketAddr) -> bool {
    is_answered(lab, from, to, DEADLINE)
}

/// Returns whether machine `from` gets no response from `to` for 400 ms.
pub fn is_unanswered(lab: &Lab, from: &str, to: SocketAddr) -> bool {
    !is_answered(lab, from, to, Duration::from_millis(400))
}

/// Runs `lab probe` on `from` and returns whether a response arrives in time.
fn is_answered(lab: &Lab, from: &str, to: SocketAddr, deadline: Duration) -> bool {
    let file = lab.dir().join(format!("reach-{from}-{}", to.ip()));
    let _ = std::fs::remove_file(&file);
    let tool = lab::tool().unwrap();
    let mut command =
        if from == lab::CLIENT { lab.client(tool.to_str().unwrap()) } else { lab.node(from).command(tool) };
    let mut probe = command
        .arg("probe")
        .arg(&file)
        .args(["5000", &to.to_string()])
        .stdin(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    let answered =
        lab::wait::within(deadline, || std::fs::metadata(&file).is_ok_and(|file| file.len() > 0).then_some(()));
    drop(probe.stdin.take());
    probe.wait().unwrap();
    answered.is_some()
}
