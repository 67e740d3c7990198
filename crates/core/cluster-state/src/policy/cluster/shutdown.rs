//! Cluster shutdown: every active node takes its groups offline and stops its service. No group is moved and no
//! persistent state changes, so the next startup brings the same groups back online (policies 12.35).

use crate::apply::Apply;
use crate::outcome::{Level, Reply};
use crate::state::State;
use api::keys::Object;
use model::{GroupId, NodeId, Refused, Win32Code, message};

impl Apply<'_> {
    /// Marks all nodes as stopping in a single entry, so that no group fails over to a node that is about to stop.
    pub(crate) fn shut_down_cluster(&mut self) -> Result<Reply, Refused> {
        self.check_formed()?;
        let active = self.state.runtime.nodes.iter().filter(|(_, node)| node.incarnation.is_some() && !node.shut_down);
        let active: Vec<NodeId> = active.map(|(id, _)| *id).collect();
        if active.is_empty() {
            return Ok(Reply::Done);
        }
        for node in &active {
            self.change_node(*node, |runtime| (runtime.stopping, runtime.shut_down) = (true, true));
        }
        let text = message!(ClusterShutsDown);
        self.record(Level::Warning, self.state.subject(&Object::Cluster), "policies 12.35", text, Vec::new());
        Ok(Reply::Done)
    }
}

impl State {
    /// Refuses a join during shutdown. The node would take over the released groups, then lose quorum when the last
    /// other node stops.
    pub(crate) fn check_not_shutting_down(&self) -> Result<(), Refused> {
        match self.runtime.nodes.values().any(|node| node.shut_down) {
            false => Ok(()),
            true => {
                let message = message!(ClusterIsShuttingDown);
                Err(Refused::new(Win32Code::ERROR_CLUSTER_SHUTTING_DOWN, message).next("quorate node list"))
            }
        }
    }

    /// Refuses an online request while the shutdown is stopping the group or its copies. What is still online would pass
    /// for a success.
    pub(crate) fn check_not_stopping_for_shutdown(&self, group: GroupId) -> Result<(), Refused> {
        let mut instances = self.config.copies_of(group).chain([(self.group(group).owner, group)]);
        match instances.find(|(node, id)| self.is_shut_down(*node) && self.group_may_be_running(*id)) {
            Some((node, id)) if !self.config.old_logs.online_during_shutdown => self.check_can_run(id, node, true),
            _ => Ok(()),
        }
    }

    /// Returns whether the node's current incarnation must stop because the cluster is shutting down.
    pub fn is_shut_down(&self, node: NodeId) -> bool {
        self.runtime.nodes.get(&node).is_some_and(|node| node.shut_down)
    }
}
