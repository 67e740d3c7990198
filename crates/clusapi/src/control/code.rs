//! The table of control codes: one row for each code of WSFC, in a file for each kind of object.

use super::call::{Call, Output};
use super::{affinity_rule, cluster, group, group_set, net_interface, network, node, resource, resource_type};
use crate::boundary::Win32Result;

/// One control code of one kind of object.
pub struct Code {
    /// WSFC's, without `CLUSCTL_`.
    pub name: &'static str,
    pub value: u32,
    pub support: Support,
}

pub enum Support {
    Handler(fn(&Call<'_>) -> Win32Result<Output>),
    /// ERROR_INVALID_FUNCTION, for this reason.
    Unsupported(&'static str),
}

/// A code that is answered.
pub const fn code(name: &'static str, value: u32, handler: fn(&Call<'_>) -> Win32Result<Output>) -> Code {
    Code { name, value, support: Support::Handler(handler) }
}

/// A code that nothing here can answer.
pub const fn unsupported(name: &'static str, value: u32, reason: &'static str) -> Code {
    Code { name, value, support: Support::Unsupported(reason) }
}

/// The codes of one kind of object.
pub struct Codes {
    /// As a title.
    pub title: &'static str,
    /// The highest byte of its codes.
    pub object_type: u32,
    pub codes: &'static [Code],
}

/// All of them, in the order of the highest byte.
pub const CODES: &[Codes] = &[
    Codes { title: "Resource", object_type: 1, codes: resource::CODES },
    Codes { title: "Resource type", object_type: 2, codes: resource_type::CODES },
    Codes { title: "Group", object_type: 3, codes: group::CODES },
    Codes { title: "Node", object_type: 4, codes: node::CODES },
    Codes { title: "Network", object_type: 5, codes: network::CODES },
    Codes { title: "Network interface", object_type: 6, codes: net_interface::CODES },
    Codes { title: "Cluster", object_type: 7, codes: cluster::CODES },
    Codes { title: "Group set", object_type: 8, codes: group_set::CODES },
    Codes { title: "Affinity rule", object_type: 9, codes: affinity_rule::CODES },
];

impl Code {
    /// Whether a handle has to have full access: the code changes something. What does so without the bits that say it, WSFC
    /// asks full access for as well, or is asked it for here ([`super::cluster`]).
    pub fn needs_full_access(&self) -> bool {
        self.value & (MODIFY | WRITE) != 0 || UNMARKED_WRITES.contains(&self.value)
    }

    /// Whether a buffer without room asks for the size, with success.
    pub fn allows_size_query(&self) -> bool {
        SIZE_QUERY_CODES.contains(&(self.value & FUNCTION_MASK))
    }
}

/// Bit 22.
const MODIFY: u32 = 1 << 22;
/// Of the bits 0 and 1, access.
const WRITE: u32 = 2;
/// What is asked, whatever kind of object it is asked of.
const FUNCTION_MASK: u32 = 0x00FF_FFFF;
/// GET_CHARACTERISTICS, GET_FLAGS, GET_CLASS_INFO.
const SIZE_QUERY_CODES: &[u32] = &[0x05, 0x09, 0x0D];
/// CLUSTER_SHUTDOWN.
const UNMARKED_WRITES: &[u32] = &[0x0700_004D];
