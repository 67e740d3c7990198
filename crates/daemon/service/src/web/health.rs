//! Health checks for load balancers: status 200 if this node should get traffic, 503 otherwise.

use crate::api_handle::ClientApi;
use crate::runtime::published_state::PublishedState;
use cluster_state::State;
use model::message::Refused;
use model::{GroupState, NodeId};
use proto::client::{Consistency, Freshness};
use std::sync::Arc;

/// Why this node should get no traffic.
#[derive(PartialEq, Debug, thiserror::Error)]
pub enum Unhealthy {
    #[error("{}", .0.reason("this node"))]
    Stale(Freshness),
    #[error("{}", .0.message)]
    UnknownGroup(Refused),
    #[error("{name} is {state}")]
    NotOnline { name: String, state: GroupState },
    #[error("{name} is on another node")]
    Elsewhere { name: String },
}

/// Succeeds if this node's states are current.
pub fn check_node(api: &ClientApi) -> Result<String, Unhealthy> {
    current_state(api).map(|_| format!("{} is healthy", api.settings.node_name))
}

/// Succeeds if this node is healthy and the group is online on it.
pub fn check_group(api: &ClientApi, group: &str) -> Result<String, Unhealthy> {
    let name = check_online_on(api.me(), &current_state(api)?.state, group)?;
    Ok(format!("{name} is online on {}", api.settings.node_name))
}

fn current_state(api: &ClientApi) -> Result<Arc<PublishedState>, Unhealthy> {
    let published = api.router.latest.get();
    match api.freshness(&published, Consistency::Local) {
        Freshness::Current => Ok(published),
        stale => Err(Unhealthy::Stale(stale)),
    }
}

/// Returns the name of the group if it is online on `node`.
fn check_online_on(node: NodeId, state: &State, group: &str) -> Result<String, Unhealthy> {
    let id = state.resolve_group(group).map_err(Unhealthy::UnknownGroup)?;
    let name = crate::runtime::display::group_name(state, id);
    let is_here = state.group_runtime(id).is_some_and(|runtime| runtime.owner == node);
    match state.group_state(id) {
        GroupState::Online if is_here => Ok(name),
        group_state if is_here => Err(Unhealthy::NotOnline { name, state: group_state }),
        _ => Err(Unhealthy::Elsewhere { name }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cluster_state::command::{Command, GroupCommand};
    use model::{GroupId, Guid};
    use state_fixture::{apply_ok, joined};

    #[test]
    fn group_is_healthy_only_where_it_is_online() {
        let mut state = joined(2);
        let (id, owner) = (GroupId(Guid([7; 16])), NodeId(2));
        apply_ok(&mut state, Command::Group(GroupCommand::Create { id, name: "Web".into(), group_type: 9999, owner }));
        let check = |node, group| check_online_on(NodeId(node), &state, group).unwrap_or_else(|why| why.to_string());
        assert_eq!(check(2, "web"), "Web is Offline");
        assert_eq!(check(1, "Web"), "Web is on another node");
        assert!(check(1, "Wab").contains("Wab"));
    }
}
