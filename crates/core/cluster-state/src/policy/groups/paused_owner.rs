//! Lets groups wait for the power agent of a silent node whose clock may have stopped (policies 22.18). Such a node
//! wakes up believing in its lease, so the end of that lease shows less there than elsewhere.

use crate::apply::Apply;
use crate::outcome::Reply;
use crate::policy::events::name_of_node;
use crate::runtime::{LeftoverCause, LeftoverWait};
use crate::state::State;
use model::{GroupId, NodeId, Refused, message};

impl Apply<'_> {
    pub(crate) fn power_off_failed(&mut self, node: NodeId) -> Result<Reply, Refused> {
        let why = message!(PowerAgentGaveUp { node: name_of_node(self.state, node) });
        self.clear_leftovers(self.state.groups_awaiting_power_agent(node), why);
        Ok(Reply::Done)
    }
}

impl State {
    /// Returns the wait of a group that needs no fencing, and is about to leave its silent owner.
    pub(super) fn power_agent_wait(&self, group: GroupId) -> Option<LeftoverWait> {
        let node = self.group(group).owner;
        let waits = self.can_be_paused(node)
            && !self.config.is_copy(group)
            && self.running_parts(group).any(|id| self.runs_something(id))
            && self.has_proven_agent(node);
        waits.then_some(LeftoverWait { node, until: None, cause: LeftoverCause::PowerAgent })
    }

    /// Returns the groups that wait only until the node's agent has succeeded or given up.
    pub fn groups_awaiting_power_agent(&self, node: NodeId) -> Vec<GroupId> {
        self.groups_waiting_for(node, |wait| wait.cause == LeftoverCause::PowerAgent)
    }
}
