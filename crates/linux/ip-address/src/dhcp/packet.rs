//! What a DHCP client says and hears (RFC 2131), as frames of Ethernet: it has no address yet from which it could send a datagram.

use crate::frame::{BROADCAST, ETHERTYPE_IPV4, Hardware, ethernet};
use dhcproto::v4::{CLIENT_PORT, DhcpOption, Flags, HType, Message, MessageType, Opcode, OptionCode, SERVER_PORT};
use dhcproto::{Decodable, Decoder, Encodable};
use socket2::SockFilter;
use std::net::Ipv4Addr;

const IPV4_HEADER: usize = 20;
const UDP_HEADER: usize = 8;
const UDP: u8 = 17;
/// Shorter ones are dropped by some (RFC 951).
const MESSAGE_BYTES_MIN: usize = 300;
/// What a lease without an end says (RFC 2131 3.3).
const FOREVER_S: u32 = u32::MAX;

/// For the port of DHCP clients alone: on a busy interface everything else would be copied to this process. Offsets are those of a whole frame;
/// the address of the UDP header comes from the length in the first byte of the IPv4 header.
pub(super) const FILTER: [SockFilter; 9] = [
    // ldb [23]; jeq #17
    SockFilter::new(0x30, 0, 0, 23),
    SockFilter::new(0x15, 0, 6, UDP as u32),
    // ldh [20]; jset #0x1fff: a later fragment has no ports.
    SockFilter::new(0x28, 0, 0, 20),
    SockFilter::new(0x45, 4, 0, 0x1FFF),
    // ldx 4*([14]&0xf); ldh [x+16]; jeq #68
    SockFilter::new(0xB1, 0, 0, 14),
    SockFilter::new(0x48, 0, 0, 16),
    SockFilter::new(0x15, 0, 1, CLIENT_PORT as u32),
    SockFilter::new(0x06, 0, 0, u32::MAX),
    SockFilter::new(0x06, 0, 0, 0),
];

/// What is said to the servers. All of it is broadcast: no other way is known before there is an address, and every server hears who was taken.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Asked {
    /// Who has an address? This one would be liked.
    Discover(Option<Ipv4Addr>),
    /// The offered one, from this server.
    Select(Ipv4Addr, Ipv4Addr),
    /// It had this one before.
    Again(Ipv4Addr),
    /// It has this one.
    Renew(Ipv4Addr),
    /// Another machine has the one that this server gave.
    Decline(Ipv4Addr, Ipv4Addr),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Answered {
    Offer(Given),
    Given(Given),
    /// With the server's reason, or nothing.
    Refused(String),
}

/// Times are in seconds, counted from the question.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Given {
    pub address: Ipv4Addr,
    pub prefix: u8,
    pub server: Ipv4Addr,
    /// `None` for a lease without an end.
    pub lease_s: Option<u32>,
    /// When to ask the server again.
    pub renew_s: u32,
}

/// The number of the question, and its frame.
pub(super) fn question(hardware: Hardware, client: &[u8], asked: Asked) -> (u32, Vec<u8>) {
    let nothing = Ipv4Addr::UNSPECIFIED;
    let own = if let Asked::Renew(address) = asked { address } else { nothing };
    let mut message = Message::new(own, nothing, nothing, nothing, &hardware);
    message.set_flags(Flags::default().set_broadcast());
    let (kind, address, server) = match asked {
        Asked::Discover(known) => (MessageType::Discover, known, None),
        Asked::Select(address, server) => (MessageType::Request, Some(address), Some(server)),
        Asked::Again(address) => (MessageType::Request, Some(address), None),
        Asked::Renew(_) => (MessageType::Request, None, None),
        Asked::Decline(address, server) => (MessageType::Decline, Some(address), Some(server)),
    };
    let options = message.opts_mut();
    options.insert(DhcpOption::MessageType(kind));
    options.insert(DhcpOption::ClientIdentifier(client.to_vec()));
    if kind != MessageType::Decline {
        options.insert(DhcpOption::ParameterRequestList(vec![OptionCode::SubnetMask]));
    }
    let named = [address.map(DhcpOption::RequestedIpAddress), server.map(DhcpOption::ServerIdentifier)];
    for option in named.into_iter().flatten() {
        options.insert(option);
    }
    let mut bytes = message.to_vec().expect("a few short options");
    bytes.resize(bytes.len().max(MESSAGE_BYTES_MIN), 0);
    (message.xid(), frame(hardware, own, &bytes))
}

/// A broadcast datagram from this address.
fn frame(hardware: Hardware, from: Ipv4Addr, message: &[u8]) -> Vec<u8> {
    let length = |header: usize| u16::try_from(header + message.len()).expect("a few hundred bytes").to_be_bytes();
    let mut header = vec![0x45, 0];
    header.extend_from_slice(&length(IPV4_HEADER + UDP_HEADER));
    header.extend_from_slice(&[0, 0, 0, 0, 64, UDP, 0, 0]);
    header.extend_from_slice(&from.octets());
    header.extend_from_slice(&Ipv4Addr::BROADCAST.octets());
    let sum = checksum(&header).to_be_bytes();
    header[10..12].copy_from_slice(&sum);
    let mut frame = ethernet(BROADCAST, hardware, ETHERTYPE_IPV4);
    frame.extend_from_slice(&header);
    frame.extend_from_slice(&CLIENT_PORT.to_be_bytes());
    frame.extend_from_slice(&SERVER_PORT.to_be_bytes());
    frame.extend_from_slice(&length(UDP_HEADER));
    // Without a sum of its own (RFC 768).
    frame.extend_from_slice(&[0, 0]);
    frame.extend_from_slice(message);
    frame
}

fn checksum(header: &[u8]) -> u16 {
    let mut sum: u32 = header.chunks(2).map(|pair| u32::from(pair[0]) << 8 | u32::from(pair[1])).sum();
    while sum > 0xFFFF {
        sum = (sum & 0xFFFF) + (sum >> 16);
    }
    !(sum as u16)
}

/// Behind the fields of a fixed length and the mark (RFC 2131 3).
const OPTIONS_AT: usize = 240;
const OF_USE: [OptionCode; 6] = [
    OptionCode::MessageType,
    OptionCode::ServerIdentifier,
    OptionCode::SubnetMask,
    OptionCode::AddressLeaseTime,
    OptionCode::Renewal,
    OptionCode::Message,
];

/// The answer to a question; `None` for every other frame.
pub(super) fn answer(frame: &[u8], number: u32) -> Option<Answered> {
    let packet = frame.get(14..)?;
    let header = usize::from(packet.first()? & 0xF) * 4;
    let is_dhcp = *packet.first()? >> 4 == 4 && *packet.get(9)? == UDP && header >= IPV4_HEADER;
    let datagram = packet.get(header..).filter(|_| is_dhcp)?;
    if datagram.get(2..4)? != CLIENT_PORT.to_be_bytes() {
        return None;
    }
    let message = with_options_of_use(datagram.get(UDP_HEADER..)?);
    let message = Message::decode(&mut Decoder::new(&message)).ok()?;
    if message.opcode() != Opcode::BootReply || message.xid() != number || message.htype() != HType::Eth {
        return None;
    }
    match message.opts().msg_type()? {
        MessageType::Offer => given(&message).map(Answered::Offer),
        MessageType::Ack => given(&message).map(Answered::Given),
        MessageType::Nak => Some(Answered::Refused(match message.opts().get(OptionCode::Message) {
            Some(DhcpOption::Message(reason)) => reason.clone(),
            _ => String::new(),
        })),
        _ => None,
    }
}

/// The other options become padding. Servers may say anything in them, and the library panics at some with an unusual length.
fn with_options_of_use(message: &[u8]) -> Vec<u8> {
    let mut message = message.to_vec();
    let mut at = OPTIONS_AT;
    while let Some(code) = message.get(at).copied().map(OptionCode::from).filter(|code| *code != OptionCode::End) {
        let length = message.get(at + 1).copied().filter(|_| code != OptionCode::Pad);
        let end = (at + length.map_or(1, |length| 2 + usize::from(length))).min(message.len());
        if !OF_USE.contains(&code) {
            message[at..end].fill(OptionCode::Pad.into());
        }
        at = end;
    }
    message
}

fn given(message: &Message) -> Option<Given> {
    let options = message.opts();
    let seconds = |code| match options.get(code) {
        Some(DhcpOption::AddressLeaseTime(time) | DhcpOption::Renewal(time)) => Some(*time),
        _ => None,
    };
    let Some(DhcpOption::ServerIdentifier(server)) = options.get(OptionCode::ServerIdentifier) else { return None };
    let prefix = match options.get(OptionCode::SubnetMask) {
        Some(DhcpOption::SubnetMask(mask)) => mask.to_bits().leading_ones() as u8,
        _ => 32,
    };
    let lease_s = seconds(OptionCode::AddressLeaseTime)?;
    // Half of it when the server does not say (RFC 2131 4.4.5).
    let renew_s = seconds(OptionCode::Renewal).filter(|time| *time < lease_s).unwrap_or(lease_s / 2);
    let address = Some(message.yiaddr()).filter(|address| !address.is_unspecified())?;
    Some(Given { address, prefix, server: *server, lease_s: Some(lease_s).filter(|time| *time != FOREVER_S), renew_s })
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: Hardware = [2, 0, 0, 0, 0, 7];
    const ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 9);
    const SERVER: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 1);

    /// What a server says, from its port to that of clients.
    fn said(number: u32, kind: MessageType, options: &[DhcpOption]) -> Vec<u8> {
        let nothing = Ipv4Addr::UNSPECIFIED;
        let mut message = Message::new_with_id(number, nothing, ADDRESS, nothing, nothing, &OWN);
        message.set_opcode(Opcode::BootReply);
        message.opts_mut().insert(DhcpOption::MessageType(kind));
        options.iter().for_each(|option| drop(message.opts_mut().insert(option.clone())));
        let mut frame = frame(OWN, SERVER, &message.to_vec().unwrap());
        frame[34..38].copy_from_slice(&[0, 67, 0, 68]);
        frame
    }

    #[test]
    fn questions_are_those_of_the_standard() {
        let client = [255, 1, 2];
        let read = |asked| {
            let (number, frame) = question(OWN, &client, asked);
            assert_eq!(checksum(&frame[14..34]), 0);
            assert_eq!((&frame[..6], &frame[34..38]), (&[0xFF; 6][..], &[0, 68, 0, 67][..]));
            let message = Message::decode(&mut Decoder::new(&frame[42..])).unwrap();
            assert!(message.xid() == number && message.flags().broadcast() && frame.len() >= 342);
            assert_eq!(
                message.opts().get(OptionCode::ClientIdentifier),
                Some(&DhcpOption::ClientIdentifier(client.to_vec()))
            );
            let has = |code| u8::from(message.opts().contains(code));
            let named = [OptionCode::RequestedIpAddress, OptionCode::ServerIdentifier].map(has);
            (message.opts().msg_type().unwrap(), message.ciaddr(), named)
        };
        let nothing = Ipv4Addr::UNSPECIFIED;
        assert_eq!(read(Asked::Discover(None)), (MessageType::Discover, nothing, [0, 0]));
        assert_eq!(read(Asked::Discover(Some(ADDRESS))), (MessageType::Discover, nothing, [1, 0]));
        assert_eq!(read(Asked::Select(ADDRESS, SERVER)), (MessageType::Request, nothing, [1, 1]));
        assert_eq!(read(Asked::Again(ADDRESS)), (MessageType::Request, nothing, [1, 0]));
        assert_eq!(read(Asked::Renew(ADDRESS)), (MessageType::Request, ADDRESS, [0, 0]));
        assert_eq!(read(Asked::Decline(ADDRESS, SERVER)), (MessageType::Decline, nothing, [1, 1]));
    }

    #[test]
    fn an_answer_is_read_whole_or_not_at_all() {
        let lease = |time_s| {
            let mask = DhcpOption::SubnetMask(Ipv4Addr::new(255, 255, 255, 0));
            [DhcpOption::ServerIdentifier(SERVER), DhcpOption::AddressLeaseTime(time_s), mask]
        };
        let given = Given { address: ADDRESS, prefix: 24, server: SERVER, lease_s: Some(600), renew_s: 300 };
        let frame = said(5, MessageType::Ack, &lease(600));
        assert_eq!(answer(&frame, 5), Some(Answered::Given(given)));
        assert_eq!(answer(&frame, 6), None, "it answers another question");
        let mut odd = frame.clone();
        odd.splice(42 + OPTIONS_AT..42 + OPTIONS_AT, [152, 1, 0, 81, 0, 151, 0]);
        assert_eq!(
            answer(&odd, 5),
            Some(Answered::Given(given)),
            "lengths that no standard has, of options without use"
        );
        let forever = Given { lease_s: None, renew_s: u32::MAX / 2, ..given };
        assert_eq!(answer(&said(5, MessageType::Offer, &lease(u32::MAX)), 5), Some(Answered::Offer(forever)));
        let refused = said(5, MessageType::Nak, &[DhcpOption::Message("wrong network".into())]);
        assert_eq!(answer(&refused, 5), Some(Answered::Refused("wrong network".into())));
        assert_eq!(answer(&said(5, MessageType::Ack, &[]), 5), None, "no server gives it");
        for length in 0..frame.len() {
            drop(answer(&frame[..length], 5));
        }
    }
}
