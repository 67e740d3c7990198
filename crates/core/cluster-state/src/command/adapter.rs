//! What nodes say of their network adapters.

use model::Subnet;

/// What is taken of one report: adapters, and addresses of each of them.
pub const ADAPTERS_MAX: usize = 128;
pub const ADDRESSES_MAX: usize = 64;

/// A network adapter of a node as the node sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Adapter {
    /// As the system calls it: `eth0`.
    pub name: String,
    /// Its hardware address, or empty.
    pub id: String,
    /// Up, with carrier.
    pub ready: bool,
    /// An address of it comes from DHCP.
    pub dhcp: bool,
    /// Its own addresses, each with the prefix of its subnet, in the order of the system; those that the cluster serves to
    /// clients are not among them. None: it has lost them.
    pub addresses: Vec<Subnet>,
}
