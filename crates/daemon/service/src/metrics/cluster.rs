//! The cluster as this node knows it.

use super::Whose;
use super::table as of;
use super::text::Text;
use crate::api::{group_name, node_name};
use crate::published::Published;
use model::{NodeId, NodeState, ResourceState, VoterId};
use std::collections::BTreeMap;

const WITNESS: &str = "witness";

pub fn write(text: &mut Text, published: &Published, whose: Whose) {
    let state = &published.state;
    text.add_one(&of::LEVEL, state.version().level);
    write_votes(text, published);
    text.add(&of::NODE_STATE, |samples| {
        for node in state.config().nodes.values() {
            let now = state.node_runtime(node.id).map_or(NodeState::Down, |runtime| runtime.state);
            samples.add(&[&node.name, now.name()], 1);
        }
    });
    text.add(&of::NETWORK_STATE, |samples| {
        for network in state.config().networks.values() {
            samples.add(&[&network.name, state.network_state(network.id).name()], 1);
        }
    });
    write_groups(text, published, whose);
    text.add_one(&of::HEALTH_FAULTS, state.health_faults().len());
}

fn write_votes(text: &mut Text, published: &Published) {
    let (state, voters) = (&published.state, &published.status.voters.voters);
    let whose = |voter: &VoterId| match voter.second_of() {
        Some(of) => Some(of.node),
        None => Some(voter.node).filter(|_| !voter.is_extra()),
    };
    let mut votes: BTreeMap<Option<NodeId>, u32> = BTreeMap::new();
    voters.iter().for_each(|voter| *votes.entry(whose(voter)).or_default() += 1);
    text.add(&of::VOTES, |samples| {
        for (node, votes) in &votes {
            samples.add(&[&node.map_or(WITNESS.to_owned(), |node| node_name(state, node))], votes);
        }
    });
    let is_there = |node: &Option<NodeId>| node.is_none_or(|node| state.active_incarnation(node).is_some());
    let present: u32 = votes.iter().filter(|(node, _)| is_there(node)).map(|(_, votes)| votes).sum();
    text.add_one(&of::VOTES_PRESENT, present);
    text.add_one(&of::VOTES_NEEDED, voters.len() / 2 + 1);
}

fn write_groups(text: &mut Text, published: &Published, whose: Whose) {
    let state = &published.state;
    let groups = state.config().groups.values().filter_map(|group| {
        let owner = state.group_runtime(group.id)?.owner;
        whose.has(published, owner).then(|| (group, node_name(state, owner)))
    });
    let groups: Vec<_> = groups.collect();
    text.add(&of::GROUP_STATE, |samples| {
        for (group, owner) in &groups {
            let is_wanted = group.resources.iter().any(|resource| state.persistent_online(*resource));
            let wanted = if is_wanted { "online" } else { "offline" };
            samples.add(&[&group.name, owner, state.group_state(group.id).name(), wanted], 1);
        }
    });
    text.add(&of::RESOURCE_STATE, |samples| {
        for (group, owner) in &groups {
            for id in &group.resources {
                let Some(resource) = state.config().resources.get(id) else { continue };
                let now = state.resource_runtime(*id).map_or(ResourceState::Offline, |runtime| runtime.state);
                let group = group_name(state, resource.group);
                samples.add(&[&resource.name, &group, &resource.type_name, owner, now.name()], 1);
            }
        }
    });
}
