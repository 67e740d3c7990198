//! Records the pauses that nodes survive, and restarts the resources that could not be frozen (leases 27 to 29). Neither
//! counts towards quarantine or restart limits.

use crate::apply::Apply;
use crate::command::Thawed;
use crate::outcome::{Level, Reply};
use crate::policy::events::{duration, name_of_node, name_of_resource};
use crate::policy::resources::dependency_order::is_active;
use crate::state::State;
use model::{NodeId, NodeState, Refused, ResourceId, ResourceState, message};

impl Apply<'_> {
    pub(crate) fn record_survived_pause(&mut self, thawed: Thawed) -> Result<Reply, Refused> {
        let Thawed { node, incarnation, number, frozen_ms } = thawed;
        if self.state.is_active(node, incarnation) && number > self.state.survived_pauses(node) {
            self.change_node(node, |runtime| runtime.survived_pauses = number);
            let text = message!(NodeSurvivedPause { node: name_of_node(self.state, node), time: duration(frozen_ms) });
            self.record_node(Level::Warning, node, "policies 13.12", text, Vec::new());
        }
        Ok(Reply::Done)
    }

    /// Marks an aborted resource Offline, so that the end of its attempt is no failure and reconciliation starts it
    /// again. Where it cannot start in place it is left to fail, and the recovery policy finds it another node.
    pub(crate) fn restart_aborted(&mut self, id: ResourceId) {
        let group = self.state.group(self.state.config.resource(id).group);
        let can_start = self.state.node_state(group.owner) == NodeState::Up && group.moving.is_none();
        // The administrator may have stopped it on purpose (policies 13.15).
        let was_stopped = self.state.resource(id).is_unhealthy && self.state.ignores_failures(id);
        if can_start && !was_stopped && is_active(self.state.resource(id).state) {
            let (resource, node) = (name_of_resource(self.state, id), name_of_node(self.state, group.owner));
            self.change_resource(id, |resource| resource.state = ResourceState::Offline);
            let text = message!(ResourceWasAborted { resource, node });
            self.record_resource(Level::Warning, id, "policies 13.13", text, Vec::new());
        }
    }
}

impl State {
    pub fn survived_pauses(&self, node: NodeId) -> u64 {
        self.runtime.nodes.get(&node).map_or(0, |node| node.survived_pauses)
    }
}
