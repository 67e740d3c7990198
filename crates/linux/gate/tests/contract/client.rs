//! The client role: probes addresses with UDP, ARP and neighbour solicitations, and records when it last received a
//! frame from each.

use crate::actor::{Actor, serve, wait_until};
use crate::frames::{self, Observation};
use crate::namespace::{CLIENT_LINK, CLIENT_MAC, CLIENT_V4, CLIENT_V6, NODE_MAC, NODE_V4, ip};
use crate::owner::boot_now;
use crate::service::ECHO_PORT;
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Interval between two probes of an address.
const PROBE_INTERVAL: Duration = Duration::from_millis(2);

/// A mark is an ARP request for the node's own address, whose sender address encodes the mark's number.
const MARK_BASE: u8 = 200;
const MARKS: u8 = 50;

#[derive(Default)]
struct ProbeState {
    probed: Vec<IpAddr>,
    probes: u64,
    /// Count and time of the last occurrence, in nanoseconds of the boot clock, which all namespaces share.
    received: BTreeMap<Observation, (u64, u64)>,
    /// The last mark that came back, and the one being waited for.
    mark_received: u8,
    mark_sent: u8,
    /// Send a round only once all earlier ones are answered, so that no buffer overflows on a busy machine.
    is_lockstep: bool,
}

impl ProbeState {
    /// Starts the next round, if it is due. Returns the addresses to probe.
    fn start_round(&mut self) -> Vec<IpAddr> {
        let count = |observation| self.received.get(&observation).map_or(0, |(count, _)| *count);
        let answered = |address| count(Observation::PacketFrom(address)).min(count(Observation::Claims(address)));
        if self.is_lockstep && self.probed.iter().any(|address| answered(*address) < self.probes) {
            return Vec::new();
        }
        self.probes += 1;
        self.probed.clone()
    }
}

/// Traffic that the client has received from one address.
#[derive(Clone, Copy, Debug, Default)]
pub struct Traffic {
    /// Rounds of probes sent since `reset`.
    pub probes: u64,
    pub packets: u64,
    pub last_packet_ns: u64,
    pub claims: u64,
    pub last_claim_ns: u64,
}

impl Traffic {
    pub fn query(client: &mut Actor, address: &str) -> Traffic {
        let reply = client.call(&format!("heard {address}"));
        let numbers: Vec<u64> = reply.split(' ').map(|number| number.parse().expect("a number")).collect();
        let [probes, packets, last_packet_ns, claims, last_claim_ns] = numbers[..] else { panic!("{reply}") };
        Traffic { probes, packets, last_packet_ns, claims, last_claim_ns }
    }

    pub fn is_served(&self) -> bool {
        self.packets > 0 && self.claims > 0
    }

    pub fn is_silent(&self) -> bool {
        self.packets == 0 && self.claims == 0
    }

    pub fn last_ns(&self) -> u64 {
        self.last_packet_ns.max(self.last_claim_ns)
    }
}

pub fn run() {
    let state = Arc::new(Mutex::new(ProbeState::default()));
    serve(|verb, args| {
        match verb {
            "up" => {
                ip("link set lo up");
                ip(&format!("addr add {CLIENT_V4}/24 dev {CLIENT_LINK}"));
                ip(&format!("addr add {CLIENT_V6}/64 dev {CLIENT_LINK} nodad"));
                ip(&format!("link set {CLIENT_LINK} up"));
            }
            "listen" => listen(&state),
            "probe" => state.lock().expect("a lock").probed.push(args.parse().expect("an address")),
            // Frames still in the socket buffer would be counted after the reset, so drain them first by waiting for a
            // mark.
            "reset" | "lockstep" => {
                let mark = state.lock().expect("a lock").mark_sent % MARKS + 1;
                state.lock().expect("a lock").mark_sent = mark;
                wait_until("the mark comes back", || state.lock().expect("a lock").mark_received == mark);
                let mut state = state.lock().expect("a lock");
                state.received.clear();
                state.probes = 0;
                state.is_lockstep = verb == "lockstep";
            }
            "heard" => return format_traffic(&state.lock().expect("a lock"), args.parse().expect("an address")),
            // Uses the kernel's own neighbour discovery and a full TCP handshake.
            "tcp" => {
                let to = args.parse().expect("address and port");
                return format!("{:?}", TcpStream::connect_timeout(&to, Duration::from_secs(5)).map(drop));
            }
            _ => panic!("the client does not know {verb}"),
        }
        "ok".to_string()
    });
}

fn format_traffic(state: &ProbeState, address: IpAddr) -> String {
    let (packets, last_packet) = state.received.get(&Observation::PacketFrom(address)).copied().unwrap_or_default();
    let (claims, last_claim) = state.received.get(&Observation::Claims(address)).copied().unwrap_or_default();
    format!("{} {packets} {last_packet} {claims} {last_claim}", state.probes)
}

fn listen(state: &Arc<Mutex<ProbeState>>) {
    let (mut sender, mut receiver) = frames::channel(CLIENT_LINK);
    let listening = Arc::clone(state);
    std::thread::spawn(move || {
        loop {
            let Ok(frame) = receiver.next() else { continue };
            let now = boot_now();
            let observations = frames::parse(frame);
            let mark = frames::arp_target(frame).and_then(|target| target.octets()[3].checked_sub(MARK_BASE));
            let mut state = listening.lock().expect("a lock");
            state.mark_received = mark.unwrap_or(state.mark_received);
            for observation in observations {
                let entry = state.received.entry(observation).or_default();
                *entry = (entry.0 + 1, now);
            }
        }
    });
    let probing = Arc::clone(state);
    std::thread::spawn(move || {
        loop {
            let (probed, mark) = {
                let mut state = probing.lock().expect("a lock");
                (state.start_round(), if state.is_lockstep { 0 } else { state.mark_sent })
            };
            if mark > 0 {
                let from = Ipv4Addr::new(10, 9, 0, MARK_BASE + mark);
                let node = NODE_V4.parse().expect("an address");
                let _ = sender.send_to(&frames::arp(CLIENT_MAC, frames::BROADCAST, 1, from, node), None);
            }
            for frame in probed.iter().flat_map(|address| probes(*address)) {
                let _ = sender.send_to(&frame, None);
            }
            std::thread::sleep(PROBE_INTERVAL);
        }
    });
}

/// Returns a UDP datagram sent straight to the node's MAC address, and an ARP request or neighbour solicitation for the
/// address.
fn probes(address: IpAddr) -> [Vec<u8>; 2] {
    let (v4, v6) = (CLIENT_V4.parse().expect("an address"), CLIENT_V6.parse().expect("an address"));
    let from = if address.is_ipv4() { IpAddr::V4(v4) } else { IpAddr::V6(v6) };
    let datagram = frames::udp(CLIENT_MAC, NODE_MAC, (from, 4000), (address, ECHO_PORT), b"who answers?");
    let request = match address {
        IpAddr::V4(target) => frames::arp(CLIENT_MAC, frames::BROADCAST, 1, v4, target),
        IpAddr::V6(target) => frames::solicit(CLIENT_MAC, v6, target),
    };
    [datagram, request]
}
