//! Simulates the loss of each node and of each site in turn, as a continuous check that the cluster can survive it.

use super::changes::{Effect, GroupChange};
use super::simulation::Simulation;
use crate::state::State;
use model::{FaultDomainId, GroupId, NodeId, ResourceId, WallTime};
use replication::Record;
use replication::promotable::Positions;
use replication::streaming::Quorum;
use std::cell::LazyCell;

/// The effect that an immediate failure of some nodes would have on their groups, and through them on others.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Loss {
    /// Number of groups that fail over to another node.
    pub moves: usize,
    /// Groups that were running and would stop.
    pub stops: Vec<GroupChange>,
    /// Those of them that wait for a takeover beyond an asynchronous link.
    pub awaiting_take_over: Vec<GroupId>,
    /// Databases that go on running, but whose commits wait for a standby.
    pub without_commits: Vec<GroupId>,
}

impl State {
    /// Simulates the loss of each active node. `noticed_ms` is the time until the others are certain of a failure.
    pub fn plan_node_losses(&self, noticed_ms: u64, wall: WallTime) -> Vec<(NodeId, Loss)> {
        let baseline = self.settled(wall);
        let active = baseline.state.runtime.nodes.iter().filter(|(_, node)| node.incarnation.is_some());
        active.map(|(node, _)| (*node, plan_loss(&baseline, &[*node], noticed_ms))).collect()
    }

    pub fn plan_site_losses(&self, noticed_ms: u64, wall: WallTime) -> Vec<(FaultDomainId, Loss)> {
        let baseline = LazyCell::new(|| self.settled(wall));
        let of_site = |site| plan_loss(&baseline, &self.active_nodes_of_site(site), noticed_ms);
        self.config.sites().map(|site| (site.id, of_site(site.id))).collect()
    }

    fn settled(&self, wall: WallTime) -> Simulation {
        let mut simulation = Simulation::new(&self.as_of(wall));
        simulation.settle();
        Simulation::new(&simulation.state)
    }

    /// Returns whether both states agree in everything that affects a node loss: active nodes, configuration and group
    /// ownership.
    pub fn has_same_placement(&self, other: &State) -> bool {
        let (config, known) = (&self.config, &other.config);
        config.groups.ptr_eq(&known.groups)
            && config.resources.ptr_eq(&known.resources)
            && config.nodes.ptr_eq(&known.nodes)
            && config.affinity_rules.ptr_eq(&known.affinity_rules)
            && config.fault_domains.ptr_eq(&known.fault_domains)
            && config.cluster == known.cluster
            && self.runtime.nodes.values().zip(other.runtime.nodes.values()).all(|(node, before)| {
                node.check_results == before.check_results
                    && node.memory_mb == before.memory_mb
                    && node.host == before.host
                    && node.missing_volumes == before.missing_volumes
            })
            && config
                .copies
                .values()
                .flat_map(|copies| copies.values())
                .all(|copy| self.group_state(*copy) == other.group_state(*copy))
            && self.replicated_resources().all(|id| self.commit_quorums(id) == other.commit_quorums(id))
            && self.replicated_resources().all(|id| self.agent_positions(id) == other.agent_positions(id))
            && config.interfaces.ptr_eq(&known.interfaces)
            && self.roster == other.roster
            && (self.runtime.owned.ptr_eq(&other.runtime.owned) || self.runtime.owned == other.runtime.owned)
    }

    fn agent_positions(&self, original: ResourceId) -> Option<Positions> {
        if let Record::Promotable(record) = &*self.replication(original)? {
            Some(record.positions.clone())
        } else {
            None
        }
    }

    fn commit_quorums(&self, original: ResourceId) -> Option<Vec<Quorum>> {
        if let Record::Streaming(record) = &*self.replication(original)? { Some(record.quorums.clone()) } else { None }
    }

    fn groups_without_commits(&self, lost: &[NodeId]) -> impl Iterator<Item = GroupId> {
        let lost = lost.iter().map(|node| node.0).collect();
        let blocks = move |record: &Record| matches!(record, Record::Streaming(it) if it.blocks_commits_without(&lost));
        let blocked = self.replicated_resources().filter(move |id| self.replication(*id).is_some_and(|it| blocks(&it)));
        blocked.filter_map(|id| self.primary_group(id))
    }
}

fn plan_loss(baseline: &Simulation, nodes: &[NodeId], noticed_ms: u64) -> Loss {
    if !nodes.iter().any(|node| baseline.state.runtime.owned.contains_key(node)) {
        return Loss::default();
    }
    let mut simulation = baseline.clone();
    simulation.fail_nodes(nodes, noticed_ms);
    simulation.settle();
    let after = &simulation.state;
    let events = after.events_after(baseline.state.next_event - 1, usize::MAX);
    let mut groups = simulation.changes.groups(after, &events);
    // A copy is meant to go down with its node. If it was the last one, its template stops.
    groups.retain(|group| !baseline.state.config.is_copy(group.id));
    let moves = groups.iter().filter(|group| group.effect == Effect::Moves).count();
    let stops = Vec::from_iter(groups.into_iter().filter(|group| group.effect == Effect::Stops));
    let is_distant = |id: &GroupId| after.is_distant_for(*id, after.group(*id).owner);
    let keeps_running = |id: &GroupId| stops.iter().all(|group| group.id != *id);
    Loss {
        moves,
        awaiting_take_over: stops.iter().map(|group| group.id).filter(is_distant).collect(),
        without_commits: baseline.state.groups_without_commits(nodes).filter(keeps_running).collect(),
        stops,
    }
}
