//! Receives the kernel's notifications about changes to interfaces and addresses.

use crate::interface::{Interface, from_link, local_address};
use crate::netlink::messages;
use libc::NETLINK_ROUTE;
use netlink_packet_core::NetlinkPayload;
use netlink_packet_route::RouteNetlinkMessage;
use netlink_sys::{Socket, SocketAddr};
use rustix::io::Errno;
use std::io;
use std::net::IpAddr;
use std::os::fd::{AsFd, BorrowedFd};

/// Multicast groups for links and addresses (`rtnetlink(7)`): RTMGRP_LINK, RTMGRP_IPV4_IFADDR, RTMGRP_IPV6_IFADDR.
const MULTICAST_GROUPS: u32 = 0x1 | 0x10 | 0x100;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Change {
    /// An interface changed. `ready` means up with carrier; it is false for a removed interface.
    Interface {
        index: u32,
        ready: bool,
        mac: Option<[u8; 6]>,
    },
    AddressGone {
        interface: u32,
        address: IpAddr,
    },
    /// The socket buffer overflowed, or a notification cannot be decoded: anything may have changed.
    Overflow,
}

/// Subscription to the notifications. Call [`Watch::read`] when its descriptor is readable.
pub struct Watch(Socket);

impl Watch {
    pub fn open() -> io::Result<Watch> {
        let socket = Socket::new(NETLINK_ROUTE)?;
        socket.bind(&SocketAddr::new(0, MULTICAST_GROUPS))?;
        socket.set_nonblocking(true)?;
        Ok(Watch(socket))
    }

    /// Returns all pending changes. Never blocks.
    pub fn read(&self) -> io::Result<Vec<Change>> {
        let mut changes = Vec::new();
        loop {
            match self.0.recv_from_full() {
                Ok((datagram, _)) => changes.extend(messages(&datagram).filter_map(|message| match message {
                    Ok(message) => change(message.payload),
                    Err(_) => Some(Change::Overflow),
                })),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(changes),
                Err(error) if error.raw_os_error() == Some(Errno::NOBUFS.raw_os_error()) => {
                    changes.push(Change::Overflow)
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }
}

impl AsFd for Watch {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

fn change(payload: NetlinkPayload<RouteNetlinkMessage>) -> Option<Change> {
    let NetlinkPayload::InnerMessage(message) = payload else { return None };
    match message {
        RouteNetlinkMessage::NewLink(link) => {
            let Interface { index, ready, mac, .. } = from_link(&link);
            Some(Change::Interface { index, ready, mac })
        }
        RouteNetlinkMessage::DelLink(link) => {
            Some(Change::Interface { index: link.header.index, ready: false, mac: None })
        }
        RouteNetlinkMessage::DelAddress(address) => {
            Some(Change::AddressGone { interface: address.header.index, address: local_address(&address)? })
        }
        _ => None,
    }
}
