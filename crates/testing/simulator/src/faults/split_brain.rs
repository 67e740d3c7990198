//! Quorum is forced on both sides of a partition, and the two clusters then meet. The survivor has to raise a health
//! fault.
//!
//! The second cluster is only a state, forced from a copy of another node's disk. It refuses the survivor's links as a
//! real one does.

use crate::canary::Canary;
use crate::event::{Event, ForcedEvent};
use crate::machine::clock::MS;
use crate::world::World;
use cluster_state::ForcedQuorum;
use cluster_state::command::{ClusterCommand, Command};
use model::NodeId;
use node::Input;
use node::quorum::split_brain::SplitBrain;

const RECONNECT_MS: u64 = 500;
/// Refused connections after which a survivor that leads must show the fault.
const REFUSALS_MAX: u32 = 8;

pub(crate) struct OtherCluster {
    survivor: NodeId,
    refusal: SplitBrain,
    refusals: u32,
}

impl World {
    /// Called when quorum has been forced on `survivor`, out of the cluster instance `origin`.
    pub(crate) fn force_other_side(&mut self, survivor: NodeId, origin: model::Guid) {
        let others = self.computers.values().filter(|computer| computer.node != survivor);
        let mut states = others.filter_map(|computer| {
            let state =
                node::quorum::forced::replay(&computer.disk.load_clone(origin, computer.voter()).ok()?).ok()?.state;
            (state.is_formed() && state.has_node(computer.node)).then_some((computer.node, state))
        });
        let Some((node, mut state)) = states.next() else { return };
        let forced = ForcedQuorum { node, instance: self.random.guid(), wraps: Vec::new(), wall: state.wall() };
        if let Err(refusal) = state.force_quorum(&forced) {
            return self.fail("forced_quorum", format!("node {node} cannot go on alone: {refusal:?}"));
        }
        self.log(format!("quorum is also forced on a copy of node {node}"));
        let refusal = SplitBrain::OtherCluster { node, forced_from: state.forced_from() };
        self.forced.other_cluster = Some(OtherCluster { survivor, refusal, refusals: 0 });
        self.schedule(self.now + RECONNECT_MS * MS, Event::Forced(ForcedEvent::MeetOtherCluster));
    }

    pub(crate) fn meet_other_cluster(&mut self) {
        let Some(mut other) = self.forced.other_cluster.take().filter(|_| self.forced.is_protected(self.now)) else {
            return;
        };
        if let Some(service) = self.service(other.survivor).filter(|service| service.node.is_leader()) {
            let state = service.node.state();
            if state.health_faults().iter().any(|fault| fault.description.contains("another cluster")) {
                self.counts.split_brains += 1;
                return self.log("a health fault reports the other cluster".into());
            }
            let fault = other.refusal.health_fault(state);
            if let Some(fault) = fault.filter(|_| self.canary != Canary::IgnoreOtherCluster) {
                let command = Command::Cluster(ClusterCommand::AddHealthFault(fault));
                self.feed(other.survivor, Input::Proposal(command.into()));
            }
            other.refusals += 1;
            if other.refusals > REFUSALS_MAX {
                return self.fail("split_brain_reported", "no health fault reports the other cluster".into());
            }
        }
        self.forced.other_cluster = Some(other);
        self.schedule(self.now + RECONNECT_MS * MS, Event::Forced(ForcedEvent::MeetOtherCluster));
    }
}
