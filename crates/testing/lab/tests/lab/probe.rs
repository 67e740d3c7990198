//! Tests that the probe sees what a client would see, and detects two simultaneous owners.

use crate::{DEADLINE, PORT, echo};
use lab::{KernelAddresses, Lab, Node, Probe, Stream, monotonic_ns, outage, wait};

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

/// Waits until `node` has answered `count` more requests for the first target. Returns when the last of them was sent.
fn wait_for_responses(probe: &Probe, node: &str, count: usize) -> u64 {
    let from = monotonic_ns();
    wait::until(&format!("{node} answers"), DEADLINE, || {
        let direct = probe.responses().into_iter().filter(|it| it.stream != Stream::Client && it.target == 0);
        direct.filter(|it| it.node == node && it.sent_ns > from).nth(count - 1).map(|it| it.sent_ns)
    })
}

fn wait_for_holders(kernel: &KernelAddresses, nodes: &[&str]) {
    let are_holders = || kernel.changes().pop().filter(|holders| holders.nodes == nodes);
    wait::until(&format!("{nodes:?} have the address"), DEADLINE, are_holders);
}

/// Waits while n1 and n2 both answer 60 requests. Returns the milliseconds for which both are proven to have answered.
fn observe_two_owners(probe: &Probe) -> f64 {
    let [from, to] = [1, 60].map(|count| ["n1", "n2"].map(|node| wait_for_responses(probe, node, count)));
    (to[0] - from[1]) as f64 / 1e6
}

#[test]
fn gap_matches_time_that_address_was_unassigned() {
    let Some((lab, probe)) = lab_with_role() else { return };
    let kernel = KernelAddresses::watch(&lab, ROLE.parse().unwrap());
    wait_for_holders(&kernel, &["n1"]);
    let from = monotonic_ns();
    wait_for_responses(&probe, "n1", 1);
    release(lab.node("n1"));
    wait_for_holders(&kernel, &[]);
    let last_received =
        || probe.responses().iter().filter(|it| it.node == "n1").map(|it| it.received_ns).max().unwrap();
    let is_silent = || Some(monotonic_ns()).filter(|now| *now > last_received() + 300_000_000);
    let acquiring = wait::until("the address is silent", DEADLINE, is_silent);
    acquire(lab.node("n2"));
    wait_for_holders(&kernel, &["n2"]);
    let from_n2 = || lab::first_response_ns(&probe.responses(), 0, acquiring, |node| node == "n2");
    let to = wait::until("n2 answers", DEADLINE, from_n2);

    let result = outage(&probe.responses(), 0, from, to);
    assert_eq!(result.path(), "n1>n2");
    assert_eq!((result.dual_responses, result.late_responses), (0, 0), "{result:?}");
    let unassigned_ms = acquiring.saturating_sub(last_received()) as f64 / 1e6;
    assert!(result.longest_gap_ms >= unassigned_ms, "{} < {unassigned_ms}", result.longest_gap_ms);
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
    wait_for_holders(&kernel, &["n1", "n2"]);
    let at_least_ms = observe_two_owners(&probe);
    release(lab.node("n2"));
    let to = wait_for_responses(&probe, "n1", 40);

    let responses = probe.responses();
    let by_client = responses.iter().filter(|response| response.stream == Stream::Client);
    assert!(by_client.clone().all(|response| response.node == "n1"), "the client has heard of n1 only");
    let result = outage(&responses, 0, from, to);
    assert!(result.dual_ms >= at_least_ms, "{} < {at_least_ms}", result.dual_ms);
    assert!(result.dual_ms <= (to - from) as f64 / 1e6);
    assert!(result.dual_responses > 50, "{result:?}");
    assert!(kernel.duplicate_ms(from, to) as f64 >= at_least_ms);
    // The ordinary client, which saw only one owner, lost no request.
    assert_eq!(lab::count_unanswered(&responses, from), 0, "{result:?}");
}

#[test]
fn late_responses_from_frozen_program_are_detected() {
    let Some((lab, probe)) = lab_with_role() else { return };
    let from = monotonic_ns();
    lab.freeze("n1", |process| process.arguments.iter().any(|word| word == "echo"));
    acquire(lab.node("n2"));
    wait_for_responses(&probe, "n2", 40);
    lab.thaw("n1");
    observe_two_owners(&probe);
    let result = outage(&probe.responses(), 0, from, monotonic_ns());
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
    let at_least_ms = observe_two_owners(&pings);
    let last_sent = wait_for_responses(&pings, "n1", 1);
    let (responses, to) = (pings.responses(), monotonic_ns());
    let result = outage(&responses, 0, from, to);
    assert!(result.dual_ms >= at_least_ms, "{result:?}");
    assert!(lab::last_answered_request_ns(&responses, 0, "n1", to).unwrap() >= last_sent);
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
