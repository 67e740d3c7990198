//! Log commands that distribute the cluster's encryption keys.

use bytes::Bytes;
use model::{NodeId, NodeKeys, Pass};

/// A change to the cluster's keys, proposed by services. Keys are wrapped so that only nodes can unwrap them
/// (docs/decisions/0011-keys.md).
#[derive(Clone, PartialEq, Debug)]
pub enum VaultCommand {
    /// Sets a node's public key and drops everything wrapped for its previous key.
    NodeKey { node: NodeId, public: Bytes },
    /// Adds the next generation of the cluster key, wrapped for each node that has a key.
    Generation { generation: u32, wraps: Vec<(NodeId, Bytes)> },
    /// Adds a generation that a node lacks, wrapped for its current key.
    Wrap { generation: u32, node: NodeId, public: Bytes, wrap: Bytes },
    /// Sets both keys of a node.  Only the node itself knows
    /// its pass.
    NodeKeys { node: NodeId, keys: NodeKeys, pass: Option<Pass> },
}
