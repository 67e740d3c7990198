//! Tests that each injected fault has its documented effect and can be healed.

use crate::{DEADLINE, echo, is_unanswered, on_client_network, on_heartbeat_network, reaches};
use lab::{Lab, Networks, Node, wait};

fn has_carrier(node: &Node, device: &str) -> bool {
    node.run("ip", &["link", "show", device]).unwrap().contains("LOWER_UP")
}

/// Creates a lab whose first two nodes run the echo server on both networks.
fn lab_with_echo() -> Option<Lab> {
    let lab = Lab::new_or_skip()?;
    for number in [1, 2] {
        start_echo(&lab, number);
    }
    Some(lab)
}

fn start_echo(lab: &Lab, number: u8) {
    echo(&lab.nodes()[usize::from(number) - 1], &[on_client_network(number), on_heartbeat_network(number)]);
    wait::until("the node answers", DEADLINE, || reaches(lab, "n3", on_client_network(number)).then_some(()));
}

fn wait_for_reachability(lab: &Lab, from: &str, to: std::net::SocketAddr, reachable: bool) {
    wait::until("the network follows", DEADLINE, || (is_unanswered(lab, from, to) != reachable).then_some(()));
}

#[test]
fn link_down_drops_carrier_on_one_network_only() {
    let Some(lab) = lab_with_echo() else { return };
    let node = lab.node("n1");
    assert!(has_carrier(node, "eth0") && has_carrier(node, "eth1"));
    lab.link_down("n1", Networks::Client);
    wait::until("the carrier is lost", DEADLINE, || (!has_carrier(node, "eth0")).then_some(()));
    assert!(has_carrier(node, "eth1"));
    wait_for_reachability(&lab, lab::CLIENT, on_client_network(1), false);
    assert!(reaches(&lab, "n2", on_heartbeat_network(1)));
    assert!(reaches(&lab, lab::CLIENT, on_client_network(2)));
    lab.heal("n1", Networks::Client);
    wait_for_reachability(&lab, lab::CLIENT, on_client_network(1), true);
    assert!(has_carrier(node, "eth0"));
}

#[test]
fn isolation_keeps_carrier() {
    let Some(lab) = lab_with_echo() else { return };
    let node = lab.node("n1");
    lab.isolate("n1", Networks::Both);
    wait_for_reachability(&lab, lab::CLIENT, on_client_network(1), false);
    wait_for_reachability(&lab, "n2", on_heartbeat_network(1), false);
    wait_for_reachability(&lab, "n1", on_heartbeat_network(2), false);
    assert!(has_carrier(node, "eth0") && has_carrier(node, "eth1"));
    lab.heal("n1", Networks::Heartbeat);
    wait_for_reachability(&lab, "n2", on_heartbeat_network(1), true);
    assert!(is_unanswered(&lab, lab::CLIENT, on_client_network(1)));
    lab.heal("n1", Networks::Both);
    wait_for_reachability(&lab, lab::CLIENT, on_client_network(1), true);
}

#[test]
fn client_link_can_be_taken_down() {
    let Some(lab) = lab_with_echo() else { return };
    lab.link_down(lab::CLIENT, Networks::Client);
    wait_for_reachability(&lab, lab::CLIENT, on_client_network(1), false);
    assert!(reaches(&lab, "n2", on_client_network(1)));
    lab.heal(lab::CLIENT, Networks::Client);
    wait_for_reachability(&lab, lab::CLIENT, on_client_network(1), true);
}

#[test]
fn power_off_kills_all_processes() {
    let Some(lab) = lab_with_echo() else { return };
    let node = lab.node("n1");
    let before: Vec<u32> = node.processes().iter().map(|process| process.pid).collect();
    assert!(!before.is_empty());
    lab.power_off("n1");
    assert!(!node.is_on() && node.processes().is_empty());
    for pid in before {
        assert!(!std::path::Path::new(&format!("/proc/{pid}")).exists(), "process {pid} is left");
    }
    wait_for_reachability(&lab, "n2", on_heartbeat_network(1), false);
    lab.power_on("n1");
    assert!(node.processes().is_empty(), "a machine starts with nothing: {:?}", node.processes());
    start_echo(&lab, 1);
    wait_for_reachability(&lab, "n2", on_heartbeat_network(1), true);
    // Power-cycle again, without a pause.
    lab.power_off("n1");
    lab.power_on("n1");
    start_echo(&lab, 1);
}

#[test]
fn frozen_process_is_silent_until_thawed() {
    let Some(lab) = lab_with_echo() else { return };
    let frozen = lab.freeze("n1", |process| process.arguments.iter().any(|argument| argument == "echo"));
    assert_eq!(frozen.len(), 1, "{frozen:?}");
    wait_for_reachability(&lab, lab::CLIENT, on_client_network(1), false);
    assert!(reaches(&lab, lab::CLIENT, on_client_network(2)));
    lab.thaw("n1");
    wait_for_reachability(&lab, lab::CLIENT, on_client_network(1), true);
}

#[test]
fn dead_daemon_is_reaped() {
    let Some(lab) = Lab::new_or_skip() else { return };
    let node = lab.node("n1");
    let sleep = node.spawn("sleep", &["sleep", "1000"]);
    assert_eq!(sleep.arguments, ["sleep", "1000"]);
    node.kill_at_once(|process| process.name == "sleep");
    wait::until("it is gone, also as a zombie", DEADLINE, || {
        (!std::path::Path::new(&format!("/proc/{}", sleep.pid)).exists()).then_some(())
    });
}

#[test]
fn packet_loss_matches_configured_rate() {
    let Some(lab) = lab_with_echo() else { return };
    let probe = lab::Probe::start(&lab, &[on_client_network(1)]).unwrap();
    // Let ARP resolve before the loss starts: a lost ARP packet would cost a second.
    probe.wait_for_owner(DEADLINE, |_| true).expect("n1 answers");
    let Some(()) = lab::or_skip(lab.set_packet_loss(30)) else { return };
    let lossy = lab::monotonic_ns();
    let answered = wait::until("400 requests are sent", DEADLINE, || {
        let responses = probe.responses().into_iter();
        let clients = responses.filter(|response| response.stream == lab::Stream::Client && response.sent_ns > lossy);
        let answered: Vec<u64> = clients.map(|response| response.sequence).collect();
        (answered.iter().max()? - answered.iter().min()? >= 400).then_some(answered)
    });
    // A request and its response both get through with probability 0.7 x 0.7.
    let sent = answered.iter().max().unwrap() - answered.iter().min().unwrap() + 1;
    let ratio = answered.len() as f64 / sent as f64;
    assert!((0.39..0.59).contains(&ratio), "{} of {sent} were answered", answered.len());
    lab.set_packet_loss(0).unwrap();
    // Wait for any 300 ms without loss: on a busy machine the application has pauses of its own.
    wait::until("nothing is lost any more", DEADLINE, || {
        let now = lab::monotonic_ns();
        let result = lab::outage(&probe.responses(), 0, now - 350_000_000, now - 50_000_000);
        (result.lost_ms == 0.0).then_some(())
    });
}
