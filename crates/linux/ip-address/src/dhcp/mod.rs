//! DHCP client. The client id identifies the resource and is the same on every node, so the resource keeps its address
//! when it moves.
//!
//! Each call blocks until a server replies, for a few seconds at most.

mod packet;

pub use packet::DhcpLease;

use crate::frame::{ETHERTYPE_IPV4, MacAddress};
use crate::interface::Interface;
use crate::probe::{self, PacketSocket};
use packet::{ClientMessage, ETHERNET_HEADER, FILTER, ServerMessage};
use socket2::{Domain, Protocol, Socket, Type};
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};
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
            && let Some(ServerMessage::Ack(lease)) =
                self.exchange(ClientMessage::InitReboot(previous), INIT_REBOOT, None)?
        {
            return Ok(DhcpOutcome::Leased(lease));
        }
        let schedule = if recently_timed_out { INIT_REBOOT } else { DISCOVER };
        let Some(ServerMessage::Offer(offer)) = self.exchange(ClientMessage::Discover(previous), schedule, None)?
        else {
            return Ok(DhcpOutcome::NoReply);
        };
        self.exchange(ClientMessage::Select(offer.address, offer.server), SELECT, Some(offer.server)).map(outcome)
    }

    /// Asks whether a lease that has not expired is still valid, before its address is in use.
    pub fn confirm(&mut self, lease: &DhcpLease) -> io::Result<DhcpOutcome> {
        self.exchange(ClientMessage::InitReboot(lease.address), INIT_REBOOT, Some(lease.server)).map(outcome)
    }

    /// Asks the server that gave the lease to extend it.
    pub fn renew(&mut self, lease: &DhcpLease) -> io::Result<DhcpOutcome> {
        self.exchange(ClientMessage::Renew(lease.address, lease.server), RENEW, None).map(outcome)
    }

    /// Asks all servers to extend the lease.
    pub fn rebind(&mut self, lease: &DhcpLease) -> io::Result<DhcpOutcome> {
        self.exchange(ClientMessage::Rebind(lease.address), RENEW, Some(lease.server)).map(outcome)
    }

    /// Sends DHCPRELEASE. Servers do not reply to it.
    pub fn release(&mut self, address: Ipv4Addr, server: Ipv4Addr) -> io::Result<()> {
        let (_, frame) = packet::encode_request(self.mac, &self.client_id, ClientMessage::Release(address, server));
        self.send(&frame, server)
    }

    fn send(&mut self, frame: &[u8], to: Ipv4Addr) -> io::Result<()> {
        if to.is_broadcast() {
            return probe::send(self.socket.0.as_mut(), frame);
        }
        // The kernel finds the next hop. A UDP socket would compete with the machine's own DHCP client for its port.
        let socket = Socket::new(Domain::IPV4, Type::RAW, Some(Protocol::UDP))?;
        socket.set_header_included_v4(true)?;
        socket.send_to(&frame[ETHERNET_HEADER..], &SocketAddrV4::new(to, 0).into()).map(drop)
    }

    /// Sends DHCPDECLINE. Servers do not reply to it.
    pub fn decline(&mut self, lease: &DhcpLease) -> io::Result<()> {
        let (_, frame) =
            packet::encode_request(self.mac, &self.client_id, ClientMessage::Decline(lease.address, lease.server));
        probe::send(self.socket.0.as_mut(), &frame)
    }

    /// Sends a request until there is a reply. With `authority`, only that server may refuse: another one on the same
    /// network refuses every address that it does not know.
    fn exchange(
        &mut self,
        request: ClientMessage,
        (send_times_ms, timeout_ms): RetrySchedule,
        authority: Option<Ipv4Addr>,
    ) -> io::Result<Option<ServerMessage>> {
        let is_discovery = matches!(request, ClientMessage::Discover(_));
        let counts = |reply: &ServerMessage| match reply {
            // An offer is not a lease.
            ServerMessage::Offer(_) => is_discovery,
            ServerMessage::Nak(Some(server), _) if authority.is_some_and(|authority| authority != *server) => false,
            ServerMessage::Ack(_) | ServerMessage::Nak(..) => !is_discovery,
        };
        let (xid, frame) = packet::encode_request(self.mac, &self.client_id, request);
        let started_at = Instant::now();
        let after = |ms: u64| started_at + Duration::from_millis(ms);
        let deadlines = send_times_ms.iter().skip(1).chain([&timeout_ms]);
        for until in deadlines.map(|ms| after(*ms)) {
            self.send(&frame, request.endpoints().1)?;
            while Instant::now() < until {
                let reply = match self.socket.1.next() {
                    Ok(frame) => packet::parse_reply(frame, xid),
                    Err(error) if matches!(error.kind(), io::ErrorKind::TimedOut | io::ErrorKind::Interrupted) => None,
                    Err(error) => return Err(error),
                };
                if let Some(reply) = reply.filter(counts) {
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
        Some(ServerMessage::Nak(_, reason)) => DhcpOutcome::Refused(reason),
        Some(ServerMessage::Offer(_)) | None => DhcpOutcome::NoReply,
    }
}
