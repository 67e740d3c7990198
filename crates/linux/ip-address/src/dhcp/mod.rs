//! DHCP client. The client id identifies the resource and is the same on every node, so the resource keeps its address
//! when it moves.
//!
//! Each call blocks until a server replies, for a few seconds at most.

mod packet;

pub use packet::DhcpLease;

use crate::frame::{ETHERTYPE_IPV4, MacAddress};
use crate::interface::Interface;
use crate::probe::{self, PacketSocket};
use packet::{ClientMessage, FILTER, ServerMessage};
use std::io;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

/// Timeout for one read from the socket.
const READ_TIMEOUT: Duration = Duration::from_millis(50);
/// Send times of a request and its overall timeout, in milliseconds from the first send.
type RetrySchedule = (&'static [u64], u64);
/// Short, because the server that leased the address replies immediately and a failover is waiting for it.
const INIT_REBOOT: RetrySchedule = (&[0, 300], 1_000);
/// Many servers first check whether the address is in use, which takes up to three seconds.
const DISCOVER: RetrySchedule = (&[0, 1_000, 3_000], 5_000);
const SELECT: RetrySchedule = (&[0, 1_000, 3_000], 5_000);
const RENEW: RetrySchedule = (&[0, 1_000], 3_000);

/// Result of an exchange with the DHCP servers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum DhcpOutcome {
    Leased(DhcpLease),
    /// DHCPNAK, with the server's reason (may be empty).
    Refused(String),
    NoReply,
}

/// DHCP client on one interface. Dropping it blocks, as for a `Probe`, so drop it off the critical path.
pub struct Client {
    mac: MacAddress,
    client_id: Vec<u8>,
    socket: PacketSocket,
}

impl Client {
    /// Opens a client for the resource with the id `resource`. Returns `None` on an interface without a MAC address,
    /// which has no DHCP servers.
    pub fn open(interface: &Interface, resource: [u8; 16]) -> io::Result<Option<Client>> {
        let Some(mac) = interface.mac else { return Ok(None) };
        // A client id that is independent of the NIC: a UUID-based DUID (RFC 4361 6.1, RFC 6355).
        let client_id = [&[255, 0, 0, 0, 1, 0, 4][..], &resource].concat();
        let socket = probe::open_filtered(interface, ETHERTYPE_IPV4, &FILTER, READ_TIMEOUT)?;
        Ok(Some(Client { mac, client_id, socket }))
    }

    /// Obtains an address, preferring `previous` if it is still the resource's. Set `recently_timed_out` if no server
    /// replied a moment ago: the call then waits only as long as a healthy server takes.
    pub fn obtain(&mut self, previous: Option<Ipv4Addr>, recently_timed_out: bool) -> io::Result<DhcpOutcome> {
        if let Some(previous) = previous
            && !recently_timed_out
            && let Some(ServerMessage::Ack(lease)) = self.exchange(ClientMessage::InitReboot(previous), INIT_REBOOT)?
        {
            return Ok(DhcpOutcome::Leased(lease));
        }
        let schedule = if recently_timed_out { INIT_REBOOT } else { DISCOVER };
        let Some(ServerMessage::Offer(offer)) = self.exchange(ClientMessage::Discover(previous), schedule)? else {
            return Ok(DhcpOutcome::NoReply);
        };
        self.exchange(ClientMessage::Select(offer.address, offer.server), SELECT).map(outcome)
    }

    pub fn renew(&mut self, address: Ipv4Addr) -> io::Result<DhcpOutcome> {
        self.exchange(ClientMessage::Renew(address), RENEW).map(outcome)
    }

    /// Sends DHCPDECLINE. Servers do not reply to it.
    pub fn decline(&mut self, lease: &DhcpLease) -> io::Result<()> {
        let (_, frame) =
            packet::encode_request(self.mac, &self.client_id, ClientMessage::Decline(lease.address, lease.server));
        probe::send(self.socket.0.as_mut(), &frame)
    }

    fn exchange(
        &mut self,
        request: ClientMessage,
        (send_times_ms, timeout_ms): RetrySchedule,
    ) -> io::Result<Option<ServerMessage>> {
        let is_discovery = matches!(request, ClientMessage::Discover(_));
        let (xid, frame) = packet::encode_request(self.mac, &self.client_id, request);
        let started_at = Instant::now();
        let after = |ms: u64| started_at + Duration::from_millis(ms);
        let deadlines = send_times_ms.iter().skip(1).chain([&timeout_ms]);
        for until in deadlines.map(|ms| after(*ms)) {
            probe::send(self.socket.0.as_mut(), &frame)?;
            while Instant::now() < until {
                let reply = match self.socket.1.next() {
                    Ok(frame) => packet::parse_reply(frame, xid),
                    Err(error) if matches!(error.kind(), io::ErrorKind::TimedOut | io::ErrorKind::Interrupted) => None,
                    Err(error) => return Err(error),
                };
                // An offer is not a lease: it counts only as the reply to a discovery.
                if let Some(reply) = reply.filter(|reply| matches!(reply, ServerMessage::Offer(_)) == is_discovery) {
                    return Ok(Some(reply));
                }
            }
        }
        Ok(None)
    }
}

/// Returns whether `frame` is a reply to the transaction `xid`. Entry point for the fuzzer.
pub fn is_reply(frame: &[u8], xid: u32) -> bool {
    packet::parse_reply(frame, xid).is_some()
}

fn outcome(reply: Option<ServerMessage>) -> DhcpOutcome {
    match reply {
        Some(ServerMessage::Ack(lease)) => DhcpOutcome::Leased(lease),
        Some(ServerMessage::Nak(reason)) => DhcpOutcome::Refused(reason),
        Some(ServerMessage::Offer(_)) | None => DhcpOutcome::NoReply,
    }
}
