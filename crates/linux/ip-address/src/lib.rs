//! Client IP addresses on this machine: adds them to an interface, renews and removes them, announces them to
//! neighbours and watches them.
//!
//! Out of scope: leases and gates. The caller decides how long an address stays, and opens its gate (`gate`).
//!
//! Every call blocks, but only [`dhcp`] for long: the kernel replies immediately. Start reading at [`interface`], which
//! finds the interface for an address, then [`kernel`], [`probe`] and [`announce`], then [`watch`]. [`dhcp`] obtains
//! addresses from DHCP servers.

pub mod announce;
pub mod dhcp;
mod frame;
pub mod interface;
pub mod journal;
pub mod kernel;
pub mod netlink;
mod netlink_attributes;
pub mod probe;
pub mod watch;

#[doc(hidden)]
pub use dhcp::is_reply as is_dhcp_reply;
#[doc(hidden)]
pub use frame::is_address_claim;
pub use interface::{Interface, Interfaces};
pub use kernel::{ClientAddress, bring_up_loopback, make_all_addresses_local};
pub use model::{NotASubnet, Subnet};
