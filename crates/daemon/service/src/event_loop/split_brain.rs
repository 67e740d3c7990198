//! Reports a split brain as a health fault.

use crate::event_loop::EventLoop;
use cluster_state::command::{ClusterCommand, Command};
use node::quorum::split_brain::SplitBrain;
use node::{Input, Now};

impl EventLoop {
    pub(crate) fn report_split_brain(&mut self, now: Now, split_brain: SplitBrain) {
        if let Some(fault) = split_brain.health_fault(self.node.state()) {
            tracing::error!("{}", fault.description);
            self.node.handle(now, Input::Proposal(Command::Cluster(ClusterCommand::AddHealthFault(fault)).into()));
        }
    }
}
