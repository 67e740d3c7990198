//! Policies 32.3: no group stays online on a node that its checks forbid, while a node that passes them could take it.

use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};
use cluster_state::State;
use cluster_state::config::GroupConfig;
use model::{GroupState, NodeId};

pub(super) struct NodeChecks;

impl Invariant for NodeChecks {
    fn name(&self) -> &'static str {
        "node_checks"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let Fact::TookEffect { index, after, .. } = fact else { return Ok(()) };
        match after.config().groups.values().find_map(|group| Some((&group.name, better_node(after, group)?))) {
            Some((name, node)) => Err(InvariantError(format!(
                "after entry {index} \"{name}\" is on a forbidden node, and not on {}",
                name_of(node)
            ))),
            None => Ok(()),
        }
    }
}

fn better_node(state: &State, group: &GroupConfig) -> Option<NodeId> {
    let runtime = state.group_runtime(group.id).filter(|it| it.state == GroupState::Online && it.moving.is_none())?;
    let mut required = group.checks.iter().filter(|check| check.weight.is_none());
    required
        .find(|check| state.check_result(runtime.owner, &check.name).is_some_and(|result| result.failure.is_some()))?;
    let is_better =
        |node: &NodeId| state.unfit_for(group.id, *node).is_none() && state.obstacle(group.id, *node, false).is_none();
    state.config().nodes.keys().copied().find(is_better)
}
