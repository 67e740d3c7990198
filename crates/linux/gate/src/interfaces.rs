//! Decides which interfaces need a packet filter.

use ip_address::netlink::Netlink;
use netlink_packet_route::RouteNetlinkMessage;
use netlink_packet_route::link::{InfoPortKind, LinkAttribute, LinkFlags, LinkInfo, LinkMessage};
use rustix::io::Errno;
use std::collections::BTreeSet;
use std::io;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Interface {
    pub index: u32,
    pub name: String,
}

/// Indexes of the interfaces that have a filter attached.
#[derive(Default)]
pub struct AttachedInterfaces(BTreeSet<u32>);

/// The interfaces whose filter must be attached, kept or detached.
pub struct InterfaceChanges {
    pub attach: Vec<Interface>,
    pub keep: Vec<Interface>,
    pub detach: Vec<Interface>,
}

impl AttachedInterfaces {
    /// Compares the attached filters with the current interfaces. Forgets interfaces that are gone: their filters went
    /// with them.
    pub fn changes(&mut self) -> io::Result<InterfaceChanges> {
        let present = list()?;
        self.0.retain(|index| present.iter().any(|(interface, _)| interface.index == *index));
        let mut changes = InterfaceChanges { attach: Vec::new(), keep: Vec::new(), detach: Vec::new() };
        for (interface, filtered) in present {
            match (filtered, self.0.contains(&interface.index)) {
                (true, false) => changes.attach.push(interface),
                (true, true) => changes.keep.push(interface),
                (false, true) => changes.detach.push(interface),
                (false, false) => {}
            }
        }
        Ok(changes)
    }

    pub fn add(&mut self, index: u32) {
        self.0.insert(index);
    }

    pub fn remove(&mut self, index: u32) {
        self.0.remove(&index);
    }
}

/// Lists all interfaces in this namespace except loopback, each with whether it needs a filter. Ports of a bridge, bond
/// or the like do not: frames for this machine also pass through the upper interface, and frames that a bridge forwards
/// to other machines must not be affected. An interface that is down does, because it can come up at any time.
pub fn list() -> io::Result<Vec<(Interface, bool)>> {
    let all = Netlink::open()?.dump(RouteNetlinkMessage::GetLink(LinkMessage::default()))?;
    let links = all.iter().filter_map(|message| match message {
        RouteNetlinkMessage::NewLink(link) => parse_link(link),
        _ => None,
    });
    Ok(links.collect())
}

fn parse_link(link: &LinkMessage) -> Option<(Interface, bool)> {
    let mut name = None;
    let mut is_port = false;
    let mut is_vrf_member = false;
    for attribute in &link.attributes {
        match attribute {
            LinkAttribute::IfName(text) => name = Some(text.clone()),
            LinkAttribute::Controller(controller) => is_port = *controller != 0,
            // A member of a VRF has its own addresses and sees its own packets.
            LinkAttribute::LinkInfo(infos) => {
                is_vrf_member = infos.iter().any(|info| matches!(info, LinkInfo::PortKind(InfoPortKind::Vrf)));
            }
            _ => {}
        }
    }
    if link.header.flags.contains(LinkFlags::Loopback) {
        return None;
    }
    let filtered = !is_port || is_vrf_member;
    name.map(|name| (Interface { index: link.header.index, name }, filtered))
}

/// Returns whether the interface is still there. A request by name cannot tell, because the name may not be UTF-8.
pub fn exists(interface: &Interface) -> io::Result<bool> {
    Ok(list()?.iter().any(|(present, _)| present == interface))
}

/// Returns whether the error means that the interface does not exist (any more).
pub fn is_gone(error: &io::Error) -> bool {
    [Errno::NODEV, Errno::NXIO].iter().any(|errno| error.raw_os_error() == Some(errno.raw_os_error()))
}
