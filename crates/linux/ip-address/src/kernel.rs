//! Addresses in the kernel, with a lifetime in whole seconds after which the kernel removes them by itself: the last layer that
//! works when everything above hangs (leases 8).
//!
//! Each is put on as the only one of its subnet (/32, /128), so that no other address and no route depends on it: of IPv4 addresses
//! with one prefix the kernel removes all with the first, and an IPv6 address gives its lifetime to the route that it shares.

use crate::Subnet;
use crate::interface::local_address;
use crate::netlink::Netlink;
use netlink_packet_core::{NLM_F_CREATE, NLM_F_EXCL, NLM_F_REPLACE};
use netlink_packet_route::AddressFamily;
use netlink_packet_route::RouteNetlinkMessage;
use netlink_packet_route::address::{
    AddressAttribute, AddressFlags, AddressHeaderFlags, AddressMessage, AddressScope, CacheInfo,
};
use netlink_packet_route::link::{LinkFlags, LinkMessage};
use netlink_packet_route::route::{RouteAttribute, RouteHeader, RouteMessage, RouteProtocol, RouteScope, RouteType};
use rustix::io::Errno;
use std::io;
use std::net::IpAddr;

/// The kernel's word for "forever" (`ip-address(8)`, valid_lft).
const INFINITE_LIFETIME_S: u32 = u32::MAX;
/// The metric of a route that a client address brings begins here: every other route to the subnet is taken before it. The rest is from
/// the address, so that each address has a route of its own.
const METRIC_BASE: u32 = 1 << 30;

/// An address for clients on an interface of this machine.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ClientAddress {
    pub interface: u32,
    pub subnet: Subnet,
    /// The machine has no address of its own in the subnet, and reaches it by a route that comes and goes with this one.
    pub needs_route: bool,
}

impl ClientAddress {
    pub fn ip(&self) -> IpAddr {
        self.subnet.address
    }
}

/// An address as the kernel has it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct KernelAddress {
    pub interface: u32,
    pub subnet: Subnet,
}

impl From<&ClientAddress> for KernelAddress {
    fn from(address: &ClientAddress) -> KernelAddress {
        let subnet = Subnet { address: address.ip(), prefix: host_prefix(address.ip()) };
        KernelAddress { interface: address.interface, subnet }
    }
}

/// The prefix of one address alone.
pub fn host_prefix(ip: IpAddr) -> u8 {
    if ip.is_ipv4() { 32 } else { 128 }
}

/// Turns on the loopback of the network that this thread is in: a new one has it turned off.
pub fn bring_up_loopback() -> io::Result<()> {
    /// In every network.
    const LOOPBACK_INDEX: u32 = 1;
    let mut link = LinkMessage::default();
    link.header.index = LOOPBACK_INDEX;
    link.header.flags = LinkFlags::Up;
    link.header.change_mask = LinkFlags::Up;
    Netlink::open()?.change(RouteNetlinkMessage::SetLink(link), 0)
}

/// A connection to the kernel through which addresses are changed.
pub struct Addresses(Netlink);

impl Addresses {
    pub fn open() -> io::Result<Addresses> {
        Netlink::open().map(Addresses)
    }

    /// Puts the address on its interface, usable at once: whether another machine has it was asked before ([`crate::probe`]).
    /// The kernel removes it after `lifetime_s` seconds, unless it is renewed. AlreadyExists: this machine has it already.
    pub fn add(&mut self, address: &ClientAddress, lifetime_s: u32) -> io::Result<()> {
        let message = RouteNetlinkMessage::NewAddress(message(address, lifetime_s));
        self.0.change(message, NLM_F_CREATE | NLM_F_EXCL)?;
        self.add_route(address, lifetime_s)
    }

    /// Gives the address a new lifetime, in seconds from now.
    pub fn renew(&mut self, address: &ClientAddress, lifetime_s: u32) -> io::Result<()> {
        self.0.change(RouteNetlinkMessage::NewAddress(message(address, lifetime_s)), NLM_F_REPLACE)?;
        self.add_route(address, lifetime_s)
    }

    /// Takes the address away; false if it was not there.
    pub fn remove(&mut self, address: &ClientAddress) -> io::Result<bool> {
        let removed = self.remove_from_kernel(&address.into())?;
        if address.needs_route {
            match self.0.change(RouteNetlinkMessage::DelRoute(route(address, 0)), 0) {
                Err(error) if !is_absent(&error) => return Err(error),
                _ => {}
            }
        }
        Ok(removed)
    }

    /// Takes away an address that is of [`Addresses::passing`]; false if it was not there. A route that it brought ends by itself.
    pub fn remove_from_kernel(&mut self, address: &KernelAddress) -> io::Result<bool> {
        match self.0.change(RouteNetlinkMessage::DelAddress(bare_message(address)), 0) {
            Ok(()) => Ok(true),
            Err(error) if is_absent(&error) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// A route that is there gets the new lifetime, although the kernel says that it exists.
    fn add_route(&mut self, address: &ClientAddress, lifetime_s: u32) -> io::Result<()> {
        if !address.needs_route {
            return Ok(());
        }
        match self.0.change(RouteNetlinkMessage::NewRoute(route(address, lifetime_s)), NLM_F_CREATE) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error),
            _ => Ok(()),
        }
    }

    /// The addresses of this machine that do not stay forever.
    pub fn list_dynamic(&mut self) -> io::Result<Vec<KernelAddress>> {
        let all = self.0.dump(RouteNetlinkMessage::GetAddress(AddressMessage::default()))?;
        let dynamic = all.into_iter().filter_map(|message| {
            let RouteNetlinkMessage::NewAddress(message) = message else { return None };
            let is_permanent = message
                .attributes
                .iter()
                .any(|attribute| matches!(attribute, AddressAttribute::CacheInfo(lifetime) if lifetime.ifa_valid == INFINITE_LIFETIME_S));
            let subnet = Subnet { address: local_address(&message)?, prefix: message.header.prefix_len };
            (!is_permanent).then_some(KernelAddress { interface: message.header.index, subnet })
        });
        Ok(dynamic.collect())
    }
}

/// The address, its route or its interface is not there.
fn is_absent(error: &io::Error) -> bool {
    let code = error.raw_os_error();
    [Errno::ADDRNOTAVAIL, Errno::NODEV, Errno::SRCH].iter().any(|errno| code == Some(errno.raw_os_error()))
}

/// What names the address.
fn bare_message(address: &KernelAddress) -> AddressMessage {
    let ip = address.subnet.address;
    let mut message = AddressMessage::default();
    message.header.family = family(ip);
    message.header.index = address.interface;
    message.header.prefix_len = address.subnet.prefix;
    message.header.scope = AddressScope::Universe;
    message.attributes = vec![AddressAttribute::Local(ip), AddressAttribute::Address(ip)];
    message
}

fn message(address: &ClientAddress, lifetime_s: u32) -> AddressMessage {
    let mut message = bare_message(&address.into());
    let mut lifetime = CacheInfo::default();
    lifetime.ifa_valid = lifetime_s;
    lifetime.ifa_preferred = lifetime_s;
    if address.ip().is_ipv6() {
        message.header.flags = AddressHeaderFlags::Nodad;
        message.attributes.push(AddressAttribute::Flags(AddressFlags::Nodad | AddressFlags::Noprefixroute));
        // Deprecated: served, but not taken as the source of what this machine begins (RFC 4862 5.5.4).
        lifetime.ifa_preferred = 0;
    }
    message.attributes.push(AddressAttribute::CacheInfo(lifetime));
    message
}

/// To the subnet of the address, by its interface. Named as the kernel's own, which programs that configure the network leave alone.
fn route(address: &ClientAddress, lifetime_s: u32) -> RouteMessage {
    let ip = address.ip();
    let low_bits = match ip {
        IpAddr::V4(ip) => ip.to_bits(),
        IpAddr::V6(ip) => ip.to_bits() as u32,
    };
    let mut message = RouteMessage::default();
    message.header.address_family = family(ip);
    message.header.destination_prefix_length = address.subnet.prefix;
    message.header.table = RouteHeader::RT_TABLE_MAIN;
    message.header.protocol = RouteProtocol::Kernel;
    message.header.scope = RouteScope::Link;
    message.header.kind = RouteType::Unicast;
    message.attributes = vec![
        RouteAttribute::Destination(address.subnet.network().address.into()),
        RouteAttribute::Oif(address.interface),
        RouteAttribute::Priority(METRIC_BASE | low_bits & (METRIC_BASE - 1)),
        // The kernel removes an IPv4 route with the address that it names, and has lifetimes for those of IPv6.
        match ip {
            IpAddr::V4(_) => RouteAttribute::PrefSource(ip.into()),
            IpAddr::V6(_) => RouteAttribute::Expires(lifetime_s),
        },
    ];
    message
}

fn family(ip: IpAddr) -> AddressFamily {
    if ip.is_ipv4() { AddressFamily::Inet } else { AddressFamily::Inet6 }
}
