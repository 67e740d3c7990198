//! Queries about nodes and attempts, used by the `node` crate.

use crate::state::State;
use bytes::Bytes;
use model::{Attempt, GroupId, Incarnation, NodeId, ResourceId, VoterId};
use std::collections::BTreeMap;

impl State {
    /// Returns whether the first command, `Form`, has been applied.
    pub fn is_formed(&self) -> bool {
        !self.config.nodes.is_empty()
    }

    /// Advances past a log entry that contains no command.
    pub fn skip(&mut self, index: u64) {
        self.index = self.index.max(index);
    }

    pub fn has_node(&self, node: NodeId) -> bool {
        self.config.nodes.contains_key(&node)
    }

    /// Returns the node's incarnation if it is Up or Paused.
    pub fn active_incarnation(&self, node: NodeId) -> Option<Incarnation> {
        self.runtime.nodes.get(&node)?.incarnation
    }

    /// Returns whether the voter belongs to this cluster, or did until it was evicted.
    pub fn is_known_voter(&self, voter: VoterId) -> bool {
        let now = self.config.nodes.get(&voter.node).map(|node| node.storage);
        let before = self.runtime.used_storage.get(&voter.node).copied();
        now.max(before).is_some_and(|latest| voter.storage <= latest)
    }

    /// Returns whether the voter was evicted. Its node id may since have been reused with a later storage generation.
    pub fn has_evicted(&self, voter: VoterId) -> bool {
        let used = self.runtime.used_storage.get(&voter.node);
        let is_node = self.config.nodes.get(&voter.node).is_some_and(|node| node.storage == voter.storage);
        used.is_some_and(|used| voter.storage <= *used) && !is_node
    }

    /// Returns the `host:port` of each node's service.
    pub fn node_addresses(&self) -> BTreeMap<NodeId, String> {
        self.config.nodes.values().map(|node| (node.id, node.address.clone())).collect()
    }

    /// Returns the keys that verify the release messages that are still expected.
    pub fn release_keys(&self) -> BTreeMap<(NodeId, Incarnation), Bytes> {
        let nodes = self.runtime.nodes.iter();
        nodes
            .filter_map(|(id, node)| node.unreleased().map(|(incarnation, key)| ((*id, incarnation), key.clone())))
            .collect()
    }

    /// Returns the group's start priority; higher starts first. This is its Priority (policies 8.17), unless a move
    /// requested a high-priority start (policies 10.5).
    pub fn start_priority(&self, group: GroupId) -> u32 {
        if self.starts_first(group) {
            return u32::MAX;
        }
        self.config.groups.get(&group).map_or(0, |group| group.priority)
    }

    /// Returns the attempt and the sequence number of the latest accepted report for a resource.
    pub fn last_report(&self, resource: ResourceId) -> Option<(Attempt, u64)> {
        let runtime = self.runtime.resources.get(&resource)?;
        Some((runtime.attempt, runtime.report_sequence))
    }
}
