//! Identifiers. Each has its own type, so that a node id can never be passed where a group id is expected.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;
use uuid::Uuid;
use uuid::fmt::{Braced, Hyphenated};

/// A GUID in the 36-character lower-case form without braces (CMRP behaviour notes 78, 79, 87, 88, 156).
/// Readers accept either case and the braced form.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Guid(pub [u8; 16]);

/// Byte order, compared as one integer for speed: `apply` spends most of its time in maps keyed by GUID.
impl Ord for Guid {
    #[inline]
    fn cmp(&self, other: &Guid) -> Ordering {
        u128::from_be_bytes(self.0).cmp(&u128::from_be_bytes(other.0))
    }
}

impl PartialOrd for Guid {
    fn partial_cmp(&self, other: &Guid) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Guid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(Uuid::from_bytes_ref(&self.0).as_hyphenated(), f)
    }
}

impl fmt::Debug for Guid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Error from parsing text that is not a GUID.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NotAGuid;

impl FromStr for Guid {
    type Err = NotAGuid;

    fn from_str(text: &str) -> Result<Self, NotAGuid> {
        match text.len() {
            Hyphenated::LENGTH | Braced::LENGTH => {
                Uuid::try_parse(text).map(|uuid| Guid(uuid.into_bytes())).map_err(|_| NotAGuid)
            }
            // Reject the other formats that the `uuid` crate accepts.
            _ => Err(NotAGuid),
        }
    }
}

/// A node's number, from 1; written in decimal. Fixed while the node is a member (policies 24.3).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct NodeId(pub u32);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

macro_rules! guid_id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub Guid);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&self.0, f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{} {}", stringify!($name), self.0)
            }
        }

        impl FromStr for $name {
            type Err = NotAGuid;
            fn from_str(text: &str) -> Result<Self, NotAGuid> {
                text.parse().map($name)
            }
        }
    };
}

guid_id!(
    /// A group: the unit of ownership and failover.
    GroupId
);
guid_id!(
    /// A resource; belongs to exactly one group.
    ResourceId
);
guid_id!(
    /// A group set: groups that are started together, before or after others.
    GroupSetId
);
guid_id!(
    /// A site, a rack or a chassis; a node is a fault domain too, under its own number.
    FaultDomainId
);

guid_id!(
    /// A cluster network: one subnet of the nodes.
    NetworkId
);
guid_id!(
    /// A network interface: the connection of one node to one cluster network.
    NetInterfaceId
);

/// Identifies one run of a node's service, chosen at random when it starts. Every lease, report and removal names its
/// incarnation, so that a message about an earlier run is never applied to a later one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Incarnation(pub u64);

impl fmt::Display for Incarnation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// Counter of a group that increases with each change of owner. Applications get it as their fencing token.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Epoch(pub u64);

/// Counts the starts of a resource. An attempt is started at most once.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Attempt(pub u64);

impl Attempt {
    #[must_use]
    pub fn next(self) -> Attempt {
        Attempt(self.0 + 1)
    }
}

/// Identifies one request of one client, so that a retried command is applied once.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RequestId(pub u128);

/// A voter of the replicated log: the node *and* its storage generation, because a node that lost its disk must not
/// vote away what it once acknowledged.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct VoterId {
    pub node: NodeId,
    /// Storage generation: the number of disks that this node has had, from 1.
    pub storage: u32,
}

impl VoterId {
    /// Returns the id of this voter in Raft; never 0.
    pub fn as_u64(self) -> u64 {
        (u64::from(self.node.0) << 32) | u64::from(self.storage)
    }

    pub fn from_u64(raw: u64) -> VoterId {
        VoterId { node: NodeId((raw >> 32) as u32), storage: raw as u32 }
    }

    /// Returns the voter id of the witness at location number `place` (from 1), as seen by the leader of `term`. Each
    /// leader has its own id for the witness, because it may see a different directory under the same path.
    pub fn witness(place: u16, term: u64) -> VoterId {
        VoterId { node: NodeId(0), storage: u32::from(place) << 16 | u32::from(term as u16) }
    }

    /// Returns the id of this voter's second vote, which breaks ties between an even number of nodes.
    pub fn second(voter: VoterId) -> VoterId {
        VoterId { node: NodeId(0), storage: SECOND_VOTE_BIT | voter.node.0 << 16 | u32::from(voter.storage as u16) }
    }

    /// Returns whether this is a witness or a second vote rather than a node. Node ids start at 1.
    pub fn is_extra(self) -> bool {
        self.node == NodeId(0)
    }

    /// For a second vote, returns the voter that it belongs to.
    pub fn second_of(self) -> Option<VoterId> {
        let is_second = self.is_extra() && self.storage & SECOND_VOTE_BIT != 0;
        is_second.then_some(VoterId {
            node: NodeId((self.storage & !SECOND_VOTE_BIT) >> 16),
            storage: self.storage & 0xFFFF,
        })
    }

    /// For a witness, returns its location number.
    pub fn witness_place(self) -> Option<u16> {
        (self.is_extra() && self.storage & SECOND_VOTE_BIT == 0).then_some((self.storage >> 16) as u16)
    }
}

/// Bit that marks a second vote. Location numbers and node ids are too small to reach it.
const SECOND_VOTE_BIT: u32 = 1 << 31;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guid_round_trips_and_accepts_braces() {
        let text = "0123abcd-4567-89ab-cdef-0123456789ab";
        let guid: Guid = text.parse().unwrap();
        assert_eq!(guid.to_string(), text);
        assert_eq!(format!("{{{}}}", text.to_uppercase()).parse(), Ok(guid));
        for bad in ["", "{}", "0123abcd456789abcdef0123456789ab", "0123abcd-4567-89ab-cdef-0123456789ag"] {
            assert_eq!(bad.parse::<Guid>(), Err(NotAGuid), "{bad}");
        }
    }

    #[test]
    fn guids_are_ordered_as_their_bytes() {
        let guid = |first: u8, last: u8| {
            let mut bytes = [0; 16];
            (bytes[0], bytes[15]) = (first, last);
            Guid(bytes)
        };
        let ordered = [guid(0, 0), guid(0, 255), guid(1, 0), guid(127, 9), guid(128, 0), guid(255, 1)];
        assert!(ordered.is_sorted_by(|a, b| a < b && a.0 < b.0));
    }

    #[test]
    fn voter_id_round_trips() {
        let voter = VoterId { node: NodeId(7), storage: 3 };
        assert_eq!(VoterId::from_u64(voter.as_u64()), voter);
    }
}
