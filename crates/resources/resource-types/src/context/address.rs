//! Client addresses as a type sees them. The host puts them on: under the lease, behind a gate that shuts with it, known to the
//! guard.

use crate::{Call, Context, Failure};
use model::ResourceId;
use std::net::{IpAddr, Ipv4Addr};

/// The address to be served, and where.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AddressSpec {
    pub address: IpAddr,
    /// Bits of the subnet; `None` for those of the network it is put on.
    pub prefix: Option<u8>,
    pub network: NetworkChoice,
    /// The address may lie outside the subnet of the network (OverrideAddressMatch).
    pub outside_subnet: bool,
}

/// On which network of this machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NetworkChoice {
    /// The one whose subnet the address is in.
    BySubnet,
    /// An interface by its name, or a subnet: `eth0`, `10.0.0.0/24`.
    Named(String),
}

/// Puts the addresses of one attempt on this machine.
pub trait Addresses {
    /// Ends when the address is served and announced, or with the reason why it is not: another machine has it, there is no
    /// such network, no lease.
    fn assign(&self, spec: AddressSpec) -> Call<'_, Result<Box<dyn ServedAddress>, Failure>>;

    /// Ends when a DHCP server has given an address, or with the reason why none has. The address is not put on by that.
    fn lease(&self, spec: DhcpLeaseSpec) -> Call<'_, Result<Box<dyn AddressLease>, Failure>>;
}

/// An address that a DHCP server is to give.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DhcpLeaseSpec {
    /// By its id the server knows the address again, on every node.
    pub resource: ResourceId,
    /// An interface by its name, or a subnet; `None` where the machine has one network only.
    pub network: Option<String>,
    /// What it had before.
    pub previous: Option<Ipv4Addr>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DhcpLeaseInfo {
    pub address: Ipv4Addr,
    pub prefix: u8,
    /// By its name.
    pub interface: String,
    pub server: Ipv4Addr,
    /// As FILETIMEs.
    pub obtained: u64,
    pub expires: u64,
}

/// An address that a DHCP server has given. It stays with the resource until it runs out, also when this is dropped: the next owner has it renewed.
pub trait AddressLease {
    fn info(&self) -> DhcpLeaseInfo;

    /// Ends when it was renewed in time, or with the reason why it is lost. May be dropped and called again.
    fn renewed(&mut self) -> Call<'_, Result<(), Failure>>;

    /// Has it renewed now.
    fn renew(&mut self) -> Call<'_, Result<(), Failure>>;

    /// Tells the server that another machine has the address.
    fn decline(&mut self) -> Call<'_, ()>;
}

/// An address that is served. Dropping it shuts its gate and takes it off.
pub trait ServedAddress {
    /// Ends when it cannot be served any more: the interface has lost its carrier, another machine has the address. Meanwhile puts it
    /// on again when another program takes it off. May be dropped and called again.
    fn lost<'a>(&'a mut self, context: &'a Context) -> Call<'a, Failure>;

    /// Whether it can be served now. One that was taken off is noticed, and put on again by [`ServedAddress::lost`].
    fn check(&self) -> Result<(), Failure>;

    /// Where and how it is served, for people: the interface, and what shuts it when the lease ends.
    fn description(&self) -> String;
}
