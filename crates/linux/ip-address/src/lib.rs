//! Client addresses of this machine: puts them on an interface, keeps them there while they are renewed, takes them off again, announces them to the
//! neighbours, and watches them.
//!
//! Never here: leases and gates. The holder of an address decides how long it stays, and opens its gate (`gate`).
//!
//! Every call blocks, but only [`dhcp`] for long: the kernel answers a request at once. Start reading at [`interface`], which finds where an address
//! belongs, then [`kernel`], [`probe`] and [`announce`], then [`watch`]. [`dhcp`] gets addresses from DHCP servers.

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
pub use kernel::{ClientAddress, bring_up_loopback};
pub use model::{NotASubnet, Subnet};
