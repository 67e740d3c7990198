//! The control code tables: one row for each WSFC code, in one file per kind of object.

use super::call::{Call, Output};
use super::{affinity_rule, cluster, group, group_set, net_interface, network, node, reasons, resource, resource_type};
use crate::boundary::Win32Result;
use client::ObjectKind;

/// A control code of one kind of object, and whether it is supported.
pub struct Code {
    /// The WSFC name without the `CLUSCTL_` prefix.
    pub name: &'static str,
    pub value: u32,
    pub support: Support,
}

pub enum Support {
    Handler(fn(&Call<'_>) -> Win32Result<Output>),
    /// Returns ERROR_INVALID_FUNCTION, for the given reason.
    Unsupported(&'static str),
}

/// Builds the row of a supported code.
pub const fn code(name: &'static str, value: u32, handler: fn(&Call<'_>) -> Win32Result<Output>) -> Code {
    Code { name, value, support: Support::Handler(handler) }
}

/// Builds the row of an unsupported code.
pub const fn unsupported(name: &'static str, value: u32, reason: &'static str) -> Code {
    Code { name, value, support: Support::Unsupported(reason) }
}

/// Builds the row of a code that the cluster sends to resource libraries.
pub const fn notification(name: &'static str, value: u32) -> Code {
    unsupported(name, value, reasons::SENT_TO_LIBRARIES)
}

/// The codes of one kind of object.
pub struct Codes {
    /// The kind of object, as a heading in the docs.
    pub title: &'static str,
    /// The object type, which is the highest byte of its codes.
    pub object_type: u32,
    pub codes: &'static [Code],
}

/// All tables, ordered by object type.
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
    /// Looks up a code in the table of a kind of object.
    pub fn find(kind: ObjectKind, value: u32) -> Option<&'static Code> {
        CODES.iter().find(|table| table.object_type == kind as u32)?.codes.iter().find(|code| code.value == value)
    }

    /// Returns true if the cluster sends the code to resource libraries, instead of answering it.
    pub fn is_notification(&self) -> bool {
        matches!(self.support, Support::Unsupported(reasons::SENT_TO_LIBRARIES))
    }

    /// Returns true if the code modifies something and so requires full access. This includes codes whose bits do not
    /// show it, whether WSFC requires full access for them or only this library does ([`super::cluster`]).
    pub fn needs_full_access(&self) -> bool {
        self.value & (MODIFY | WRITE) != 0 || UNMARKED_WRITES.contains(&self.value)
    }

    /// Returns true if a zero-length buffer is a size query that succeeds.
    pub fn allows_size_query(&self) -> bool {
        SIZE_QUERY_CODES.contains(&(self.value & FUNCTION_MASK))
    }
}

/// The modify flag, bit 22.
const MODIFY: u32 = 1 << 22;
/// The write flag in the access field, bits 0 and 1.
const WRITE: u32 = 2;
/// Mask for the operation without the object type.
const FUNCTION_MASK: u32 = 0x00FF_FFFF;
/// GET_CHARACTERISTICS, GET_FLAGS, GET_CLASS_INFO.
const SIZE_QUERY_CODES: &[u32] = &[0x05, 0x09, 0x0D];
/// CLUSTER_SHUTDOWN and CLUSTER_NODE_REPLACEMENT.
const UNMARKED_WRITES: &[u32] = &[0x0700_004D, 0x0700_21F1];
