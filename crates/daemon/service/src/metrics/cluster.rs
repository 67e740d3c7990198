//! Cluster-wide metrics, from this node's view of the state.

use super::MetricsScope;
use super::table as of;
use super::text_format::TextEncoder;
use crate::runtime::display::{group_name, node_name};
use crate::runtime::published_state::PublishedState;
use cluster_state::State;
use model::{NodeId, NodeState, ResourceState};
use std::collections::BTreeMap;

const WITNESS: &str = "witness";

pub fn write(text: &mut TextEncoder, published: &PublishedState, scope: MetricsScope) {
    let state = &published.state;
    text.add_one(&of::LEVEL, state.version().level);
    write_votes(text, published);
    text.add(&of::NODE_STATE, |samples| {
        for node in state.config().nodes.values() {
            let current = state.node_runtime(node.id).map_or(NodeState::Down, |runtime| runtime.state);
            samples.add(&[&node.name, current.name()], 1);
        }
    });
    text.add(&of::PAUSES, |samples| {
        for node in state.config().nodes.values() {
            samples.add(&[&node.name], state.survived_pauses(node.id));
        }
    });
    text.add(&of::NODE_CHECK, |samples| {
        for check in state.node_checks() {
            for node in state.config().nodes.values() {
                if let Some(result) = state.check_result(node.id, &check.name) {
                    samples.add(&[&check.name, &node.name], u8::from(result.failure.is_none()));
                }
            }
        }
    });
    text.add(&of::NETWORK_STATE, |samples| {
        for network in state.config().networks.values() {
            samples.add(&[&network.name, state.network_state(network.id).name()], 1);
        }
    });
    write_groups(text, published, scope);
    write_replicas(text, state);
    text.add_one(&of::HEALTH_FAULTS, state.health_faults().len());
}

fn write_votes(text: &mut TextEncoder, published: &PublishedState) {
    let (state, voters) = (&published.state, &published.status.voters.voters);
    let mut votes: BTreeMap<Option<NodeId>, u32> = BTreeMap::new();
    published.votes().for_each(|owner| *votes.entry(owner).or_default() += 1);
    text.add(&of::VOTES, |samples| {
        for (node, votes) in &votes {
            samples.add(&[&node.map_or(WITNESS.to_owned(), |node| node_name(state, node))], votes);
        }
    });
    let is_present = |node: &Option<NodeId>| node.is_none_or(|node| state.active_incarnation(node).is_some());
    let present: u32 = votes.iter().filter(|(node, _)| is_present(node)).map(|(_, votes)| votes).sum();
    text.add_one(&of::VOTES_PRESENT, present);
    text.add_one(&of::VOTES_NEEDED, voters.len() / 2 + 1);
}

fn write_groups(text: &mut TextEncoder, published: &PublishedState, scope: MetricsScope) {
    let state = &published.state;
    let groups = state.config().groups.values().filter_map(|group| {
        let owner = state.group_runtime(group.id)?.owner;
        scope.includes(published, owner).then(|| (group, node_name(state, owner)))
    });
    let groups: Vec<_> = groups.collect();
    text.add(&of::GROUP_STATE, |samples| {
        for (group, owner) in &groups {
            let should_be_online = group.resources.iter().any(|resource| state.expected_online(*resource));
            let desired = if should_be_online { "online" } else { "offline" };
            samples.add(&[&group.name, owner, state.group_state(group.id).name(), desired], 1);
        }
    });
    text.add(&of::RESOURCE_STATE, |samples| {
        for (group, owner) in &groups {
            for id in &group.resources {
                let Some(resource) = state.config().resources.get(id) else { continue };
                let current = state.resource_runtime(*id).map_or(ResourceState::Offline, |runtime| runtime.state);
                let group = group_name(state, resource.group);
                samples.add(&[&resource.name, &group, &resource.type_name, owner, current.name()], 1);
            }
        }
    });
}

fn write_replicas(text: &mut TextEncoder, state: &State) {
    let config = state.config();
    let replicas = Vec::from_iter(state.replicated_resources().flat_map(|id| {
        state
            .replica_states(id)
            .into_iter()
            .map(move |it| (&config.resources[&id].name, &config.nodes[&it.node].name, it))
    }));
    text.add(&of::REPLICA_ROLE, |samples| {
        for (resource, node, replica) in &replicas {
            samples.add(&[resource, node, replica.role.name()], 1);
        }
    });
    text.add(&of::REPLICA_TIMELINE, |samples| {
        for (resource, node, replica) in &replicas {
            replica.timeline.into_iter().for_each(|it| samples.add(&[resource, node], it));
        }
    });
    text.add(&of::REPLICA_LAG, |samples| {
        for (resource, node, replica) in &replicas {
            replica.lag_bytes.into_iter().for_each(|it| samples.add(&[resource, node], it));
        }
    });
}
