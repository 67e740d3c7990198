//! Tests that the probe sees what a client would see, and detects two simultaneous owners.

use crate::{DEADLINE, PORT, echo};
use lab::{KernelAddresses, Lab, Node, Probe, monotonic_ns, outage, wait};
use std::time::Duration;

const ROLE: &str = "10.77.0.100";

/// Announces all of the node's addresses. The kernel does so when the MAC address is set, even to its current value
/// (`arp_notify`).
fn announce(node: &Node) {
    let script = format!(
        "echo 1 > /proc/sys/net/ipv4/conf/eth0/arp_notify && ip link set eth0 address 02:00:00:00:4d:0{}",
        node.number()
    );
    node.run("sh", &["-c", &script]).unwrap();
}

fn acquire(node: &Node) {
    node.run("ip", &["addr", "add", &format!("{ROLE}/32"), "dev", "eth0"]).unwrap();
    announce(node);
}

fn release(node: &Node) {
    node.run("ip", &["addr", "del", &format!("{ROLE}/32"), "dev", "eth0"]).unwrap();
}

fn lab_with_role() -> Option<(Lab, Probe)> {
    let lab = Lab::new_or_skip()?;
    let target = format!("{ROLE}:{PORT}").parse().unwrap();
    for node in lab.nodes() {
        echo(node, &[target]);
    }
    acquire(lab.node("n1"));
    let probe = Probe::start(&lab, &[target]).unwrap();
    assert_eq!(probe.wait_for_owner(DEADLINE, |_| true).as_deref(), Some("n1"));
    Some((lab, probe))
}

/// Waits until `length` has passed since `from_ns` and the responses are recorded. Returns the end of that window.
fn wait_for_window(from_ns: u64, length: Duration) -> u64 {
    let to = from_ns + length.as_nanos() as u64;
    wait::until("the window is over", DEADLINE, || (monotonic_ns() > to + 50_000_000).then_some(to))
}

#[test]
fn gap_matches_time_that_address_was_unassigned() {
    let Some((lab, probe)) = lab_with_role() else { return };
    let kernel = KernelAddresses::watch(&lab, ROLE.parse().unwrap());
    let from = monotonic_ns();
    release(lab.node("n1"));
    let released = monotonic_ns();
    wait_for_window(released, Duration::from_millis(300));
    let acquiring = monotonic_ns();
    acquire(lab.node("n2"));
    probe.wait_for_owner(DEADLINE, |node| node == "n2").expect("n2 answers");
    let to = wait_for_window(monotonic_ns(), Duration::from_millis(300));

    let result = outage(&probe.responses(), 0, from, to);
    assert_eq!(result.path(), "n1>n2");
    assert_eq!((result.dual_responses, result.late_responses), (0, 0), "{result:?}");
    let unassigned_ms = (acquiring - released) as f64 / 1e6;
    assert!(result.longest_gap_ms >= unassigned_ms - 10.0, "{} < {unassigned_ms}", result.longest_gap_ms);
    assert!(result.longest_gap_ms <= (to - from) as f64 / 1e6, "{result:?}");
    assert!(!result.down_at_end);
    let nodes: Vec<Vec<&str>> = kernel.changes().into_iter().map(|change| change.nodes).collect();
    assert_eq!(nodes, [vec!["n1"], vec![], vec!["n2"]]);
    assert_eq!(kernel.duplicate_ms(from, to), 0);
}

#[test]
fn two_owners_are_detected_regardless_of_arp() {
    let Some((lab, probe)) = lab_with_role() else { return };
    let kernel = KernelAddresses::watch(&lab, ROLE.parse().unwrap());
    let from = monotonic_ns();
    // Without an announcement, the ordinary client keeps using n1.
    lab.node("n2").run("ip", &["addr", "add", &format!("{ROLE}/32"), "dev", "eth0"]).unwrap();
    let n2_responds = || probe.responses().iter().any(|response| response.node == "n2").then(monotonic_ns);
    let both = wait::until("n2 answers too", DEADLINE, n2_responds);
    wait_for_window(both, Duration::from_millis(400));
    let ending = monotonic_ns();
    release(lab.node("n2"));
    let to = wait_for_window(monotonic_ns(), Duration::from_millis(200));

    let responses = probe.responses();
    let by_client = responses.iter().filter(|response| response.stream == lab::Stream::Client);
    assert!(by_client.clone().all(|response| response.node == "n1"), "the client has heard of n1 only");
    let result = outage(&responses, 0, from, to);
    let at_least_ms = (ending - both) as f64 / 1e6;
    assert!(result.dual_ms >= at_least_ms - 20.0, "{} < {at_least_ms}", result.dual_ms);
    assert!(result.dual_ms <= (to - from) as f64 / 1e6);
    assert!(result.dual_responses > 50, "{result:?}");
    assert!(kernel.duplicate_ms(from, to) as f64 >= at_least_ms - 20.0);
    // The ordinary client, which saw only one owner, lost no request.
    assert_eq!(lab::count_unanswered(&responses, from), 0, "{result:?}");
}

#[test]
fn late_responses_from_frozen_program_are_detected() {
    let Some((lab, probe)) = lab_with_role() else { return };
    let from = monotonic_ns();
    lab.freeze("n1", |process| process.arguments.iter().any(|word| word == "echo"));
    acquire(lab.node("n2"));
    probe.wait_for_owner(DEADLINE, |node| node == "n2").expect("n2 answers");
    wait_for_window(monotonic_ns(), Duration::from_millis(200));
    lab.thaw("n1");
    let to = wait_for_window(monotonic_ns(), Duration::from_millis(300));
    let result = outage(&probe.responses(), 0, from, to);
    assert!(result.late_responses > 0, "{result:?}");
    assert!(result.dual_responses > 0, "n1 answers again, and n2 too: {result:?}");
}

#[test]
fn kernel_answers_pings_while_processes_are_frozen() {
    let Some((lab, probe)) = lab_with_role() else { return };
    drop(probe);
    let ipv6 = "fd77::100".parse().unwrap();
    lab.node("n1").run("ip", &["addr", "add", "fd77::100/128", "dev", "eth0", "nodad"]).unwrap();
    let pings = Probe::start_pings(&lab, &[ROLE.parse().unwrap(), ipv6], 5_000).unwrap();
    let answered_by = |node: &str, target: usize, from: u64| {
        pings
            .responses()
            .iter()
            .any(|response| response.node == node && response.target == target && response.sent_ns > from)
    };
    for target in [0, 1] {
        wait::until("n1 answers", DEADLINE, || answered_by("n1", target, 0).then_some(()));
    }
    lab.freeze("n1", |_| true);
    let from = monotonic_ns();
    for target in [0, 1] {
        wait::until("n1 answers", DEADLINE, || answered_by("n1", target, from).then_some(()));
    }
    // Two kernels responding for one address are detected too.
    acquire(lab.node("n2"));
    wait::until("n2 answers", DEADLINE, || answered_by("n2", 0, from).then_some(()));
    let to = wait_for_window(monotonic_ns(), Duration::from_millis(200));
    let responses = pings.responses();
    let result = outage(&responses, 0, from, to);
    assert!(result.dual_ms > 150.0, "{result:?}");
    assert!(lab::last_answered_request_ns(&responses, 0, "n1", to).unwrap() > to - 50_000_000);
    assert!(lab::first_response_ns(&responses, 0, from, |_| true).is_some());
    let result = outage(&responses, 1, from, to);
    assert_eq!((result.dual_responses, result.path().as_str()), (0, "n1"), "{result:?}");
}

#[test]
fn probe_distinguishes_100_addresses() {
    let Some(lab) = Lab::new_or_skip() else { return };
    let addresses: Vec<std::net::SocketAddr> = (1..=100).map(|n| ([10, 77, 0, 100 + n], PORT).into()).collect();
    let node = lab.node("n2");
    let lines: String = addresses.iter().map(|address| format!("ip addr add {}/32 dev eth0\n", address.ip())).collect();
    echo(node, &addresses);
    let probe = Probe::start_every(&lab, &addresses, 20_000).unwrap();
    let from = monotonic_ns();
    node.run("sh", &["-c", &lines]).unwrap();
    let all = wait::until("all answer", DEADLINE, || {
        let responses = probe.responses();
        let first = |target| lab::first_response_ns(&responses, target, from, |node| node == "n2");
        (0..addresses.len()).map(first).collect::<Option<Vec<u64>>>()
    });
    assert!(all.iter().all(|at| *at > from));
}
