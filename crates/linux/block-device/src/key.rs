//! The reservation key that a node registers with a disk to gain write access.

use model::{Epoch, NodeId, ResourceId};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::ParseIntError;
use std::str::FromStr;

/// A key made of `Q`, the node id, the epoch and the first bytes of the resource id. No two owners of a disk share a
/// key, so the disk rejects commands that a previous owner still sends.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Key(pub u64);

const PREFIX: u8 = b'Q';

impl Key {
    pub fn new(node: NodeId, epoch: Epoch, resource: ResourceId) -> Key {
        // Truncation is safe: a cluster has at most 64 nodes, and an epoch repeats only after 65,535 other owners.
        let ([.., n1, n0], [.., e1, e0]) = (node.0.to_be_bytes(), epoch.0.to_be_bytes());
        let [r0, r1, r2, ..] = resource.0.0;
        Key(u64::from_be_bytes([PREFIX, n1, n0, e1, e0, r0, r1, r2]))
    }

    /// Returns the node that the key belongs to, or `None` if Quorate did not create the key.
    pub fn node(self) -> Option<NodeId> {
        let [prefix, n1, n0, ..] = self.0.to_be_bytes();
        (prefix == PREFIX).then(|| NodeId(u16::from_be_bytes([n1, n0]).into()))
    }

    /// Returns true if both keys were created for the same resource.
    pub fn has_same_resource(self, other: Key) -> bool {
        let resource = |key: Key| {
            let [prefix, _, _, _, _, rest @ ..] = key.0.to_be_bytes();
            (prefix, rest)
        };
        resource(self) == resource(other)
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:#018x}", self.0)
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for Key {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<Key, ParseIntError> {
        u64::from_str_radix(text.strip_prefix("0x").unwrap_or(text), 16).map(Key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Guid;

    #[test]
    fn key_encodes_node_and_resource() {
        let key = |node, epoch, resource| Key::new(NodeId(node), Epoch(epoch), ResourceId(Guid([resource; 16])));
        let own = key(3, 7, 0xab);
        assert_eq!(own.to_string(), "0x5100030007ababab");
        assert_eq!(own.to_string().parse(), Ok(own));
        assert_eq!(own.node(), Some(NodeId(3)));
        assert!(own.has_same_resource(key(64, 9, 0xab)) && !own.has_same_resource(key(3, 7, 0xac)));
        assert_ne!(own, key(3, 8, 0xab));
        assert_eq!(Key(0x0100_0000_0000_0000).node(), None);
    }
}
