//! Encodes DHCP requests and parses replies (RFC 2131) as raw Ethernet frames, because the client has no address yet to
//! send datagrams from.

use crate::frame::{BROADCAST, ETHERTYPE_IPV4, MacAddress, ethernet, internet_checksum};
use dhcproto::v4::{CLIENT_PORT, DhcpOption, Flags, HType, Message, MessageType, Opcode, OptionCode, SERVER_PORT};
use dhcproto::{Decodable, Decoder, Encodable};
use socket2::SockFilter;
use std::net::Ipv4Addr;

pub(super) const ETHERNET_HEADER: usize = 14;
const IPV4_HEADER: usize = 20;
const UDP_HEADER: usize = 8;
const UDP: u8 = 17;
/// Minimum message size. Some servers and relays drop shorter messages (RFC 951).
const MESSAGE_BYTES_MIN: usize = 300;
/// Lease time that means "infinite" (RFC 2131 3.3).
const INFINITE_LEASE_S: u32 = u32::MAX;

/// Classic BPF filter that accepts only UDP to the DHCP client port. Without it, all traffic of a busy interface would
/// be copied to this process. Offsets count from the start of the frame; the offset of the UDP header comes from the
/// length in the first byte of the IPv4 header.
pub(super) const FILTER: [SockFilter; 9] = [
    // ldb [23]; jeq #17
    SockFilter::new(0x30, 0, 0, 23),
    SockFilter::new(0x15, 0, 6, UDP as u32),
    // ldh [20]; jset #0x1fff: only the first fragment has ports.
    SockFilter::new(0x28, 0, 0, 20),
    SockFilter::new(0x45, 4, 0, 0x1FFF),
    // ldx 4*([14]&0xf); ldh [x+16]; jeq #68
    SockFilter::new(0xB1, 0, 0, 14),
    SockFilter::new(0x48, 0, 0, 16),
    SockFilter::new(0x15, 0, 1, CLIENT_PORT as u32),
    SockFilter::new(0x06, 0, 0, u32::MAX),
    SockFilter::new(0x06, 0, 0, 0),
];

/// A message to the servers. Most are broadcast: there is no route before there is an address, and every server must
/// learn which one was selected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ClientMessage {
    /// DHCPDISCOVER, with the preferred address, if any.
    Discover(Option<Ipv4Addr>),
    /// DHCPREQUEST for an offered address: (address, server).
    Select(Ipv4Addr, Ipv4Addr),
    /// DHCPREQUEST for an address that the client had before.
    InitReboot(Ipv4Addr),
    /// DHCPREQUEST that extends a lease, sent only to the server that gave it: (address, server).
    Renew(Ipv4Addr, Ipv4Addr),
    /// DHCPREQUEST that asks any server to extend the lease of this address.
    Rebind(Ipv4Addr),
    /// DHCPRELEASE, sent only to the server that gave the lease: (address, server).
    Release(Ipv4Addr, Ipv4Addr),
    /// DHCPDECLINE, because another machine uses the leased address: (address, server).
    Decline(Ipv4Addr, Ipv4Addr),
}

impl ClientMessage {
    /// Returns the source and the destination of the datagram.
    pub(super) fn endpoints(self) -> (Ipv4Addr, Ipv4Addr) {
        match self {
            ClientMessage::Renew(address, server) | ClientMessage::Release(address, server) => (address, server),
            ClientMessage::Rebind(address) => (address, Ipv4Addr::BROADCAST),
            _ => (Ipv4Addr::UNSPECIFIED, Ipv4Addr::BROADCAST),
        }
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum ServerMessage {
    Offer(DhcpLease),
    Ack(DhcpLease),
    /// Carries the server, if it names itself, and its reason (may be empty).
    Nak(Option<Ipv4Addr>, String),
}

/// An address that a DHCP server offered or leased. Times are in seconds, counted from the request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DhcpLease {
    pub address: Ipv4Addr,
    pub prefix: u8,
    pub server: Ipv4Addr,
    /// Lease time; `None` for an infinite lease.
    pub lease_s: Option<u32>,
    /// Time until the lease should be renewed (T1).
    pub renew_s: u32,
}

/// Returns the transaction id and the frame of a request.
pub(super) fn encode_request(mac: MacAddress, client_id: &[u8], request: ClientMessage) -> (u32, Vec<u8>) {
    let unspecified = Ipv4Addr::UNSPECIFIED;
    let (client_ip, to) = request.endpoints();
    let mut message = Message::new(client_ip, unspecified, unspecified, unspecified, &mac);
    if to.is_broadcast() {
        message.set_flags(Flags::default().set_broadcast());
    }
    let (kind, address, server) = match request {
        ClientMessage::Discover(known) => (MessageType::Discover, known, None),
        ClientMessage::Select(address, server) => (MessageType::Request, Some(address), Some(server)),
        ClientMessage::InitReboot(address) => (MessageType::Request, Some(address), None),
        ClientMessage::Renew(..) | ClientMessage::Rebind(_) => (MessageType::Request, None, None),
        ClientMessage::Release(_, server) => (MessageType::Release, None, Some(server)),
        ClientMessage::Decline(address, server) => (MessageType::Decline, Some(address), Some(server)),
    };
    let options = message.opts_mut();
    options.insert(DhcpOption::MessageType(kind));
    options.insert(DhcpOption::ClientIdentifier(client_id.to_vec()));
    if matches!(kind, MessageType::Discover | MessageType::Request) {
        options.insert(DhcpOption::ParameterRequestList(vec![OptionCode::SubnetMask]));
    }
    let address_options = [address.map(DhcpOption::RequestedIpAddress), server.map(DhcpOption::ServerIdentifier)];
    for option in address_options.into_iter().flatten() {
        options.insert(option);
    }
    let mut bytes = message.to_vec().expect("a few short options");
    bytes.resize(bytes.len().max(MESSAGE_BYTES_MIN), 0);
    (message.xid(), frame(mac, client_ip, to, &bytes))
}

/// Wraps `message` in a UDP datagram, and that in a broadcast frame.
fn frame(mac: MacAddress, from: Ipv4Addr, to: Ipv4Addr, message: &[u8]) -> Vec<u8> {
    let length = |header: usize| u16::try_from(header + message.len()).expect("a few hundred bytes").to_be_bytes();
    let mut header = vec![0x45, 0];
    header.extend_from_slice(&length(IPV4_HEADER + UDP_HEADER));
    header.extend_from_slice(&[0, 0, 0, 0, 64, UDP, 0, 0]);
    header.extend_from_slice(&from.octets());
    header.extend_from_slice(&to.octets());
    let sum = internet_checksum(&header).to_be_bytes();
    header[10..12].copy_from_slice(&sum);
    let mut frame = ethernet(BROADCAST, mac, ETHERTYPE_IPV4);
    frame.extend_from_slice(&header);
    frame.extend_from_slice(&CLIENT_PORT.to_be_bytes());
    frame.extend_from_slice(&SERVER_PORT.to_be_bytes());
    frame.extend_from_slice(&length(UDP_HEADER));
    // No UDP checksum (RFC 768).
    frame.extend_from_slice(&[0, 0]);
    frame.extend_from_slice(message);
    frame
}

/// Offset of the options, after the fixed fields and the magic cookie (RFC 2131 3).
const OPTIONS_OFFSET: usize = 240;
const USED_OPTIONS: [OptionCode; 6] = [
    OptionCode::MessageType,
    OptionCode::ServerIdentifier,
    OptionCode::SubnetMask,
    OptionCode::AddressLeaseTime,
    OptionCode::Renewal,
    OptionCode::Message,
];

/// Parses a reply to the transaction `xid`. Returns `None` for any other frame.
pub(super) fn parse_reply(frame: &[u8], xid: u32) -> Option<ServerMessage> {
    let packet = frame.get(ETHERNET_HEADER..)?;
    let header = usize::from(packet.first()? & 0xF) * 4;
    let is_dhcp = *packet.first()? >> 4 == 4 && *packet.get(9)? == UDP && header >= IPV4_HEADER;
    let datagram = packet.get(header..).filter(|_| is_dhcp)?;
    if datagram.get(2..4)? != CLIENT_PORT.to_be_bytes() {
        return None;
    }
    let message = strip_unused_options(datagram.get(UDP_HEADER..)?);
    let message = Message::decode(&mut Decoder::new(&message)).ok()?;
    if message.opcode() != Opcode::BootReply || message.xid() != xid || message.htype() != HType::Eth {
        return None;
    }
    match message.opts().msg_type()? {
        MessageType::Offer => parse_lease(&message).map(ServerMessage::Offer),
        MessageType::Ack => parse_lease(&message).map(ServerMessage::Ack),
        MessageType::Nak => Some(ServerMessage::Nak(
            server_of(&message),
            match message.opts().get(OptionCode::Message) {
                Some(DhcpOption::Message(reason)) => reason.clone(),
                _ => String::new(),
            },
        )),
        _ => None,
    }
}

/// Replaces all unused options with padding. Servers may put anything in them, and `dhcproto` panics on some that have
/// an unusual length.
fn strip_unused_options(message: &[u8]) -> Vec<u8> {
    let mut message = message.to_vec();
    let mut offset = OPTIONS_OFFSET;
    while let Some(code) = message.get(offset).copied().map(OptionCode::from).filter(|code| *code != OptionCode::End) {
        let length = message.get(offset + 1).copied().filter(|_| code != OptionCode::Pad);
        let end = (offset + length.map_or(1, |length| 2 + usize::from(length))).min(message.len());
        if !USED_OPTIONS.contains(&code) {
            message[offset..end].fill(OptionCode::Pad.into());
        }
        offset = end;
    }
    message
}

fn server_of(message: &Message) -> Option<Ipv4Addr> {
    match message.opts().get(OptionCode::ServerIdentifier) {
        Some(DhcpOption::ServerIdentifier(server)) => Some(*server),
        _ => None,
    }
}

fn parse_lease(message: &Message) -> Option<DhcpLease> {
    let options = message.opts();
    let seconds = |code| match options.get(code) {
        Some(DhcpOption::AddressLeaseTime(time) | DhcpOption::Renewal(time)) => Some(*time),
        _ => None,
    };
    let prefix = match options.get(OptionCode::SubnetMask) {
        Some(DhcpOption::SubnetMask(mask)) => mask.to_bits().leading_ones() as u8,
        _ => 32,
    };
    let lease_s = seconds(OptionCode::AddressLeaseTime)?;
    // Defaults to half the lease time (RFC 2131 4.4.5).
    let renew_s = seconds(OptionCode::Renewal).filter(|time| *time < lease_s).unwrap_or(lease_s / 2);
    let address = Some(message.yiaddr()).filter(|address| !address.is_unspecified())?;
    Some(DhcpLease {
        address,
        prefix,
        server: server_of(message)?,
        lease_s: Some(lease_s).filter(|time| *time != INFINITE_LEASE_S),
        renew_s,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN_MAC: MacAddress = [2, 0, 0, 0, 0, 7];
    const ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 9);
    const SERVER: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 1);

    /// Builds a frame from the server port to the client port.
    fn server_frame(xid: u32, kind: MessageType, options: &[DhcpOption]) -> Vec<u8> {
        let unspecified = Ipv4Addr::UNSPECIFIED;
        let mut message = Message::new_with_id(xid, unspecified, ADDRESS, unspecified, unspecified, &OWN_MAC);
        message.set_opcode(Opcode::BootReply);
        message.opts_mut().insert(DhcpOption::MessageType(kind));
        options.iter().for_each(|option| drop(message.opts_mut().insert(option.clone())));
        let mut frame = frame(OWN_MAC, SERVER, ADDRESS, &message.to_vec().unwrap());
        frame[34..38].copy_from_slice(&[0, 67, 0, 68]);
        frame
    }

    #[test]
    fn requests_follow_rfc_2131() {
        let client_id = [255, 1, 2];
        let read = |request| {
            let (xid, frame) = encode_request(OWN_MAC, &client_id, request);
            assert_eq!(internet_checksum(&frame[14..34]), 0);
            assert_eq!((&frame[..6], &frame[34..38]), (&[0xFF; 6][..], &[0, 68, 0, 67][..]));
            let message = Message::decode(&mut Decoder::new(&frame[42..])).unwrap();
            assert!(message.xid() == xid && frame.len() >= 342);
            let is_unicast = matches!(request, ClientMessage::Renew(..) | ClientMessage::Release(..));
            assert_eq!((frame[30..34] == SERVER.octets(), message.flags().broadcast()), (is_unicast, !is_unicast));
            assert_eq!(
                message.opts().get(OptionCode::ClientIdentifier),
                Some(&DhcpOption::ClientIdentifier(client_id.to_vec()))
            );
            let has = |code| u8::from(message.opts().contains(code));
            let address_options = [OptionCode::RequestedIpAddress, OptionCode::ServerIdentifier].map(has);
            (message.opts().msg_type().unwrap(), message.ciaddr(), address_options)
        };
        let unspecified = Ipv4Addr::UNSPECIFIED;
        assert_eq!(read(ClientMessage::Discover(None)), (MessageType::Discover, unspecified, [0, 0]));
        assert_eq!(read(ClientMessage::Discover(Some(ADDRESS))), (MessageType::Discover, unspecified, [1, 0]));
        assert_eq!(read(ClientMessage::Select(ADDRESS, SERVER)), (MessageType::Request, unspecified, [1, 1]));
        assert_eq!(read(ClientMessage::InitReboot(ADDRESS)), (MessageType::Request, unspecified, [1, 0]));
        assert_eq!(read(ClientMessage::Rebind(ADDRESS)), (MessageType::Request, ADDRESS, [0, 0]));
        assert_eq!(read(ClientMessage::Renew(ADDRESS, SERVER)), (MessageType::Request, ADDRESS, [0, 0]));
        assert_eq!(read(ClientMessage::Release(ADDRESS, SERVER)), (MessageType::Release, ADDRESS, [0, 1]));
        assert_eq!(read(ClientMessage::Decline(ADDRESS, SERVER)), (MessageType::Decline, unspecified, [1, 1]));
    }

    #[test]
    fn reply_is_parsed_completely_or_ignored() {
        let lease = |time_s| {
            let mask = DhcpOption::SubnetMask(Ipv4Addr::new(255, 255, 255, 0));
            [DhcpOption::ServerIdentifier(SERVER), DhcpOption::AddressLeaseTime(time_s), mask]
        };
        let expected = DhcpLease { address: ADDRESS, prefix: 24, server: SERVER, lease_s: Some(600), renew_s: 300 };
        let frame = server_frame(5, MessageType::Ack, &lease(600));
        assert_eq!(parse_reply(&frame, 5), Some(ServerMessage::Ack(expected)));
        assert_eq!(parse_reply(&frame, 6), None, "it answers another question");
        let mut odd = frame.clone();
        odd.splice(42 + OPTIONS_OFFSET..42 + OPTIONS_OFFSET, [152, 1, 0, 81, 0, 151, 0]);
        assert_eq!(
            parse_reply(&odd, 5),
            Some(ServerMessage::Ack(expected)),
            "lengths that no standard has, of options without use"
        );
        let forever = DhcpLease { lease_s: None, renew_s: u32::MAX / 2, ..expected };
        assert_eq!(
            parse_reply(&server_frame(5, MessageType::Offer, &lease(u32::MAX)), 5),
            Some(ServerMessage::Offer(forever))
        );
        let refused = server_frame(5, MessageType::Nak, &[DhcpOption::Message("wrong network".into())]);
        assert_eq!(parse_reply(&refused, 5), Some(ServerMessage::Nak(None, "wrong network".into())));
        assert_eq!(parse_reply(&server_frame(5, MessageType::Ack, &[]), 5), None, "no server gives it");
        for length in 0..frame.len() {
            drop(parse_reply(&frame[..length], 5));
        }
    }
}
