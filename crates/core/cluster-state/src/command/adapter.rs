//! Network adapters as nodes report them.

use model::Subnet;

/// Limits per report: the number of adapters, and of addresses per adapter. Any excess is ignored.
pub const ADAPTERS_MAX: usize = 128;
pub const ADDRESSES_MAX: usize = 64;

/// A network adapter as its node sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Adapter {
    /// Interface name, such as `eth0`.
    pub name: String,
    /// Hardware address, or empty.
    pub id: String,
    /// Whether the link is up and has carrier.
    pub ready: bool,
    /// Whether any of its addresses comes from DHCP.
    pub dhcp: bool,
    /// Addresses with their prefix lengths, in system order, excluding the cluster's client addresses. Empty if the
    /// adapter has lost them.
    pub addresses: Vec<Subnet>,
}
