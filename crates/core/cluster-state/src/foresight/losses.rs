//! What the loss of each one node would stop: the standing proof that the cluster can bear it.

use super::account::{Effect, GroupChange};
use super::hosts::Play;
use crate::state::State;
use model::{NodeId, WallTime};

/// What would become of the groups of one node, and of others for their sake, if its machine failed now.
#[derive(Clone, PartialEq, Debug)]
pub struct Loss {
    pub node: NodeId,
    /// Groups that go on elsewhere.
    pub moves: usize,
    /// Groups that ran, and do not any more.
    pub stops: Vec<GroupChange>,
}

impl State {
    /// The loss of each node that is there. `noticed_ms`: after so long the others are certain of it.
    pub fn foresee_losses(&self, noticed_ms: u64, wall: WallTime) -> Vec<Loss> {
        let mut at_rest = Play::new(&self.as_of(wall));
        at_rest.settle();
        let at_rest = Play::new(&at_rest.state);
        let active = at_rest.state.runtime.nodes.iter().filter(|(_, node)| node.incarnation.is_some());
        let nodes: Vec<NodeId> = active.map(|(id, _)| *id).collect();
        nodes.into_iter().map(|node| foresee_loss(&at_rest, node, noticed_ms)).collect()
    }

    /// Whether nothing differs that a loss would show: the nodes that are up, the configuration, and where everything is.
    pub fn is_placed_as(&self, other: &State) -> bool {
        let (config, known) = (&self.config, &other.config);
        config.groups.ptr_eq(&known.groups)
            && config.resources.ptr_eq(&known.resources)
            && config.nodes.ptr_eq(&known.nodes)
            && config.affinity_rules.ptr_eq(&known.affinity_rules)
            && config.fault_domains.ptr_eq(&known.fault_domains)
            && config.cluster == known.cluster
            && self.roster == other.roster
            && (self.runtime.owned.ptr_eq(&other.runtime.owned) || self.runtime.owned == other.runtime.owned)
    }
}

fn foresee_loss(at_rest: &Play, node: NodeId, noticed_ms: u64) -> Loss {
    if !at_rest.state.runtime.owned.contains_key(&node) {
        return Loss { node, moves: 0, stops: Vec::new() };
    }
    let mut play = at_rest.clone();
    play.lose(&[node], noticed_ms);
    play.settle();
    let events = play.state.events_after(at_rest.state.next_event - 1, usize::MAX);
    let groups = play.account.groups(&play.state, &events);
    let moves = groups.iter().filter(|group| group.effect == Effect::Moves).count();
    let stops = groups.into_iter().filter(|group| group.effect == Effect::Stops).collect();
    Loss { node, moves, stops }
}
