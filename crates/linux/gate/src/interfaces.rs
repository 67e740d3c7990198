//! The interfaces at which packets are filtered.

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

/// The indexes of interfaces that packets are filtered at.
#[derive(Default)]
pub struct AttachedInterfaces(BTreeSet<u32>);

/// What has to change for the right interfaces to be filtered.
pub struct InterfaceChanges {
    pub attach: Vec<Interface>,
    pub keep: Vec<Interface>,
    pub detach: Vec<Interface>,
}

impl AttachedInterfaces {
    /// Looks at the interfaces that there are now. Those that have gone took their filters with them.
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

/// All interfaces of this namespace but loopback, and whether packets are to be filtered there. Not at those that belong to a bridge,
/// a bond or the like: frames for this machine pass through the upper interface as well, and those that a bridge passes on to other
/// machines must be left alone. An interface that is down is filtered, since it may come up at any time.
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
            // An interface of a VRF has addresses and sees its packets itself.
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

/// Whether the interface that was asked for is not there (any more).
pub fn is_gone(error: &io::Error) -> bool {
    [Errno::NODEV, Errno::NXIO].iter().any(|errno| error.raw_os_error() == Some(errno.raw_os_error()))
}
