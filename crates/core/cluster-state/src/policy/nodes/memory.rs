//! The memory that each node reports, and how much of it groups may use (policies 9.54).

use crate::apply::Apply;
use crate::outcome::Reply;
use crate::policy::placement::Unsuitable;
use crate::state::State;
use api::keys::Object;
use model::{GroupId, Incarnation, NodeId, Refused, ResourceId, Value};

/// The node itself gets this, and a share of all memory for page tables and for QEMU.
const RESERVED_MB: u64 = 256;
const RESERVED_SHARE: u64 = 32;

impl Apply<'_> {
    pub(crate) fn set_memory(&mut self, node: NodeId, incarnation: Incarnation, mb: u32) -> Result<Reply, Refused> {
        if self.state.is_active(node, incarnation) && self.state.lacks_memory_report(node, mb) {
            self.change_node(node, |runtime| runtime.memory_mb = mb);
            self.obstacles_changed = true;
            self.retry_drains();
            self.dirty.extend(self.state.runtime.parked.iter().copied());
            self.schedule_balancing();
        }
        Ok(Reply::Done)
    }
}

impl State {
    /// Returns whether the memory that the object needs follows from its private properties.
    pub(crate) fn has_derived_needs(&self, object: &Object) -> bool {
        let Object::Resource(id) = object else { return false };
        self.config.has_current_policies() && self.config.resources.contains_key(id) && self.is_machine(*id)
    }

    /// Returns the memory of a machine's guest; 0 if MemoryNeeded counts instead, and for other resources.
    pub(crate) fn counted_guest_memory(&self, resource: ResourceId) -> u32 {
        let (object, needed) = (Object::Resource(resource), self.config.resource(resource).demands.needs.memory_mb);
        let is_overridden = || matches!(self.hive.value(&object.path(), "MemoryNeeded"), Some(Value::Dword(1..)));
        if needed == 0 || !self.has_derived_needs(&object) || is_overridden() {
            return 0;
        }
        u32::try_from(needed).unwrap_or(u32::MAX)
    }

    /// Returns whether the group has a machine that does not fit on its owner.
    pub(crate) fn machine_lacks_room(&self, group: GroupId) -> bool {
        self.config.has_current_policies()
            && self.resources_of(group).iter().any(|id| self.is_machine(*id))
            && matches!(self.obstacle(group, self.group(group).owner, false), Some(Unsuitable::LacksCapacity { .. }))
    }

    /// Returns whether the node should report that it has this much memory.
    pub fn lacks_memory_report(&self, node: NodeId, mb: u32) -> bool {
        self.config.has_current_policies() && self.runtime.nodes.get(&node).is_some_and(|it| it.memory_mb != mb)
    }

    /// Returns the MB that the node's groups need in total.
    pub fn memory_needed(&self, node: NodeId) -> u64 {
        self.runtime.occupancy.used_by_others(node, None).memory_mb
    }

    /// Returns the MB that the node's groups may need in total; `None` if there is no limit.
    pub fn memory_offered(&self, node: NodeId) -> Option<u64> {
        let installed = u64::from(self.runtime.nodes.get(&node)?.memory_mb);
        match self.config.nodes.get(&node)?.offered.memory_mb {
            // A new node has no room until its first report. Otherwise all waiting machines would start there.
            0 if self.runtime.nodes.values().any(|it| it.memory_mb > 0) => {
                Some(installed.saturating_sub(RESERVED_MB + installed / RESERVED_SHARE))
            }
            0 => None,
            offered => Some(offered),
        }
    }
}
