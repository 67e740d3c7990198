//! Synchronous rtnetlink client (`rtnetlink(7)`), one request at a time. The kernel handles a request during the send
//! call, so the reply is ready when that returns.

use crate::netlink_attributes::strip_unused_attributes;
use libc::NETLINK_ROUTE;
use netlink_packet_core::{
    Emitable, NLM_F_ACK, NLM_F_DUMP, NLM_F_REQUEST, NetlinkHeader, NetlinkMessage, NetlinkPayload,
};
use netlink_packet_route::RouteNetlinkMessage;
use netlink_sys::{Socket, SocketAddr};
use std::io;

/// An rtnetlink socket.
pub struct Netlink {
    socket: Socket,
    sequence: u32,
}

impl Netlink {
    pub fn open() -> io::Result<Netlink> {
        let socket = Socket::new(NETLINK_ROUTE)?;
        socket.bind_auto()?;
        socket.connect(&SocketAddr::new(0, 0))?;
        Ok(Netlink { socket, sequence: 0 })
    }

    /// Sends a change and waits for its acknowledgement. `flags` are added to those that every request has.
    pub(crate) fn change(&mut self, message: RouteNetlinkMessage, flags: u16) -> io::Result<()> {
        self.send(message, NLM_F_REQUEST | NLM_F_ACK | flags)?;
        self.receive().map(drop)
    }

    /// Dumps all objects of one kind. They have only the attributes that [`crate::netlink_attributes`] keeps.
    pub fn dump(&mut self, message: RouteNetlinkMessage) -> io::Result<Vec<RouteNetlinkMessage>> {
        self.send(message, NLM_F_REQUEST | NLM_F_DUMP)?;
        self.receive()
    }

    fn send(&mut self, message: RouteNetlinkMessage, flags: u16) -> io::Result<()> {
        self.sequence += 1;
        let mut header = NetlinkHeader::default();
        header.flags = flags;
        header.sequence_number = self.sequence;
        let mut buffer = Vec::new();
        NetlinkMessage::new(header, NetlinkPayload::from(message)).emit(&mut buffer).map_err(io::Error::other)?;
        self.socket.send(&buffer, 0).map(drop)
    }

    /// Receives messages up to the acknowledgement or the end of the dump.
    fn receive(&mut self) -> io::Result<Vec<RouteNetlinkMessage>> {
        let mut received = Vec::new();
        loop {
            let (datagram, _) = self.socket.recv_from_full()?;
            for message in messages(&datagram) {
                let message = message?;
                // Left over from an earlier, abandoned request.
                if message.header.sequence_number != self.sequence {
                    continue;
                }
                match message.payload {
                    NetlinkPayload::InnerMessage(message) => received.push(message),
                    NetlinkPayload::Error(error) if !error.is_ack() => return Err(error.to_io()),
                    NetlinkPayload::Error(_) | NetlinkPayload::Done(_) => return Ok(received),
                    _ => {}
                }
            }
        }
    }
}

/// Decodes the messages in a datagram.
pub(crate) fn messages(datagram: &[u8]) -> impl Iterator<Item = io::Result<NetlinkMessage<RouteNetlinkMessage>>> + '_ {
    raw_messages(datagram).map(|message| {
        strip_unused_attributes(message)
            .and_then(NetlinkMessage::deserialize)
            .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
    })
}

/// Splits a datagram into messages. Each starts with its length and is aligned to four bytes (`netlink(7)`).
fn raw_messages(datagram: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut rest = datagram;
    std::iter::from_fn(move || {
        let length = u32::from_ne_bytes(*rest.first_chunk()?) as usize;
        let message = rest.get(..length).filter(|message| !message.is_empty())?;
        rest = rest.get(length.next_multiple_of(4)..).unwrap_or(&[]);
        Some(message)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use netlink_packet_route::link::{LinkAttribute, LinkMessage};

    fn link(index: u32, name: &str) -> Vec<u8> {
        let mut link = LinkMessage::default();
        link.header.index = index;
        link.attributes = vec![LinkAttribute::IfName(name.to_owned())];
        let mut bytes = Vec::new();
        NetlinkMessage::from(RouteNetlinkMessage::NewLink(link)).emit(&mut bytes).unwrap();
        bytes
    }

    #[test]
    fn link_whose_name_is_not_utf8_is_listed() {
        let mut latin1 = link(2, "eth0");
        let name = latin1.windows(4).position(|bytes| bytes == b"eth0").unwrap();
        latin1[name] = 0xe9;
        let datagram = [link(1, "lo"), latin1, link(3, "eth1")].concat();
        let indexes = messages(&datagram).map(|message| match message.unwrap().payload {
            NetlinkPayload::InnerMessage(RouteNetlinkMessage::NewLink(link)) => link.header.index,
            other => panic!("{other:?}"),
        });
        assert_eq!(Vec::from_iter(indexes), [1, 2, 3]);
        for cut in 0..datagram.len() {
            assert!(messages(&datagram[..cut]).count() < 3);
        }
    }

    #[test]
    fn malformed_attribute_list_is_an_error() {
        let mut broken = link(2, "eth0");
        // The first attribute claims to be longer than the message.
        broken[32..34].copy_from_slice(&200_u16.to_ne_bytes());
        assert_eq!(messages(&broken).next().unwrap().unwrap_err().kind(), io::ErrorKind::InvalidData);
    }
}
