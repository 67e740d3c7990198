//! Finds the nodes that can be removed without waiting for the release time (leases 6).

use crate::config::{GroupKind, ResourceConfig};
use crate::state::State;
use model::{NodeId, fold};
use resource_schema::ADDRESS_TYPES;
use resource_schema::declarations::Runs;
use std::collections::BTreeSet;

/// The check is linear and runs after every change, so clusters with more groups and resources always wait.
const OBJECTS_MAX: usize = 1_000;

impl State {
    /// Returns the nodes that serve an address, and own nothing that their host would have to freeze or kill.
    pub fn address_only_nodes(&self) -> BTreeSet<NodeId> {
        if self.config.groups.len() + self.config.resources.len() > OBJECTS_MAX {
            return BTreeSet::new();
        }
        let movable = self.config.groups.values().filter(|group| group.kind == GroupKind::Ordinary);
        let mut owners = BTreeSet::from_iter(movable.map(|group| self.group(group.id).owner));
        owners.retain(|node| self.owns_only_addresses(*node));
        owners
    }

    fn owns_only_addresses(&self, node: NodeId) -> bool {
        let mut serves_address = false;
        // No other node takes a copy over, so nothing has to wait until it has stopped.
        for id in self.movable_groups_on(node).into_iter().flat_map(|group| self.resources_of(group)) {
            let type_name = &self.config.resource(*id).type_name;
            if ADDRESS_TYPES.iter().any(|name| fold::equals(name, type_name)) {
                serves_address |= self.resource(*id).may_be_running;
            } else if !self.config.resource(*id).is_passive() {
                return false;
            }
        }
        // A node mounts shared volumes, and receives migrating virtual machines, without owning them.
        serves_address && self.runtime.migrations.is_empty() && self.shared_volumes().is_empty()
    }
}

impl ResourceConfig {
    /// Returns whether the resource has neither processes nor data.
    pub(crate) fn is_stateless(&self) -> bool {
        self.is_passive() || ADDRESS_TYPES.iter().any(|name| fold::equals(name, &self.type_name))
    }

    /// Returns whether the resource serves no clients by itself.
    pub(crate) fn is_passive(&self) -> bool {
        resource_schema::find(&self.type_name).is_some_and(|it| it.safeguards.stop_proof.runs == Runs::Nothing)
    }
}
