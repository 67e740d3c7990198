//! The probe's sockets. A request is either a UDP datagram for the application, or an ICMP echo, which the kernel
//! answers whatever the state of its processes.

use socket2::{Domain, Protocol, Socket, Type};
use std::io::{self, ErrorKind};
use std::net::{SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};

const PACKET_BYTES_MAX: usize = 1024;
/// Type, code, checksum, identifier and sequence number (RFC 792, RFC 4443 4.1).
const ICMP_HEADER_BYTES: usize = 8;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum PacketKind {
    Datagram,
    Echo4,
    Echo6,
}

pub struct ProbeSocket {
    /// May also be a raw socket, which takes the same calls.
    socket: UdpSocket,
    packet_kind: PacketKind,
    /// ICMP identifier that distinguishes this probe's echoes from others.
    identifier: u16,
}

impl ProbeSocket {
    /// Opens one socket for IPv4 and one for IPv6.
    pub fn open(as_ping: bool) -> io::Result<[ProbeSocket; 2]> {
        let open = |domain: Domain, packet_kind: PacketKind| {
            let (kind, protocol) = match packet_kind {
                PacketKind::Datagram => (Type::DGRAM, Protocol::UDP),
                PacketKind::Echo4 => (Type::RAW, Protocol::ICMPV4),
                PacketKind::Echo6 => (Type::RAW, Protocol::ICMPV6),
            };
            let socket = Socket::new(domain, kind, Some(protocol))?;
            socket.set_nonblocking(true)?;
            // Only the identifier distinguishes two probes on the same machine.
            Ok::<ProbeSocket, io::Error>(ProbeSocket {
                socket: socket.into(),
                packet_kind,
                identifier: std::process::id() as u16,
            })
        };
        let (v4, v6) =
            if as_ping { (PacketKind::Echo4, PacketKind::Echo6) } else { (PacketKind::Datagram, PacketKind::Datagram) };
        Ok([open(Domain::IPV4, v4)?, open(Domain::IPV6, v6)?])
    }

    /// Sends a request. A failed send (no route, no neighbour) counts as an unanswered request.
    pub fn send(&self, target: SocketAddr, request: &str) {
        let packet = match self.packet_kind {
            PacketKind::Datagram => request.as_bytes().to_vec(),
            PacketKind::Echo4 => echo_request(8, self.identifier, request),
            PacketKind::Echo6 => echo_request(128, self.identifier, request),
        };
        let _ = self.socket.send_to(&packet, target);
    }

    /// Returns the next response and its sender, or `None` if none is waiting. The sender's port is 0 for an ICMP echo.
    pub fn receive(&self) -> Option<(SocketAddr, String)> {
        loop {
            let mut buffer = [0; PACKET_BYTES_MAX];
            match self.socket.recv_from(&mut buffer) {
                Ok((bytes, from)) => {
                    if let Some(text) = self.decode(&buffer[..bytes]) {
                        return Some((from, String::from_utf8_lossy(text).into_owned()));
                    }
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => return None,
                // The error refers to an earlier request.
                Err(_) => {}
            }
        }
    }

    fn decode<'a>(&self, packet: &'a [u8]) -> Option<&'a [u8]> {
        let echo = match self.packet_kind {
            PacketKind::Datagram => return Some(packet),
            // A raw IPv4 socket includes the IP header, whose length in 32-bit words is the low nibble of the first
            // byte (`raw(7)`).
            PacketKind::Echo4 => packet.get(usize::from(packet.first()? & 0x0f) * 4..)?,
            PacketKind::Echo6 => packet,
        };
        let is_reply = *echo.first()? == if self.packet_kind == PacketKind::Echo4 { 0 } else { 129 };
        let is_ours = echo.get(4..6)? == self.identifier.to_be_bytes();
        (is_reply && is_ours).then(|| echo.get(ICMP_HEADER_BYTES..))?
    }
}

impl AsFd for ProbeSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

fn echo_request(kind: u8, identifier: u16, payload: &str) -> Vec<u8> {
    let mut packet = vec![kind, 0, 0, 0];
    packet.extend(identifier.to_be_bytes());
    packet.extend([0, 0]);
    packet.extend(payload.as_bytes());
    // For IPv6 the kernel replaces this with its own checksum, which covers the addresses (RFC 3542 3.1).
    let sum = internet_checksum(&packet).to_be_bytes();
    packet[2..4].copy_from_slice(&sum);
    packet
}

/// Computes the Internet checksum (RFC 1071).
fn internet_checksum(bytes: &[u8]) -> u16 {
    let words = bytes.chunks(2).map(|pair| u32::from(pair[0]) << 8 | u32::from(*pair.get(1).unwrap_or(&0)));
    let mut sum: u32 = words.sum();
    while sum > 0xffff {
        sum = (sum & 0xffff) + (sum >> 16);
    }
    !(sum as u16)
}

#[cfg(test)]
mod tests {
    use super::internet_checksum;

    #[test]
    fn checksum_matches_rfc_1071_example() {
        // RFC 1071 3: the sum is ddf2, and the checksum its complement.
        assert_eq!(internet_checksum(&[0x00, 0x01, 0xf2, 0x03, 0xf4, 0xf5, 0xf6, 0xf7]), !0xddf2);
        assert_eq!(internet_checksum(&[0x01]), !0x0100);
    }
}
