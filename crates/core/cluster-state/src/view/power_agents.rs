//! Finds the power agent of a node.

use crate::state::State;
use model::{NodeId, ResourceId, fold};
use resource_schema::POWER_AGENT;

/// Silence after which a node is fenced. An agent needs a few seconds itself, and the lease of a nearby node has
/// expired by then.
pub const FENCING_DELAY_MS: u64 = 3_000;

impl State {
    pub fn power_agent_of(&self, node: NodeId) -> Option<ResourceId> {
        let name = &self.config.nodes.get(&node)?.name;
        let agents = self.config.resources.values().filter(|resource| resource.type_name == POWER_AGENT);
        let is_for_node =
            |id: &ResourceId| self.private_sz(*id, "Node").is_some_and(|target| fold::equals(&target, name));
        agents.map(|resource| resource.id).find(is_for_node)
    }
}
