//! Has the other nodes check what they lack before a virtual machine is moved. Their last report may be from before the
//! administrator has copied a file.

use super::resource_control::send_to;
use crate::api_handle::ClientApi;
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, NodeCommand};
use model::disk_controls::CHECK_MACHINE_NEEDS;
use proto::client::ControlResourceRequest;
use resource_schema::VIRTUAL_MACHINE;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// For a node that does not answer, its last report counts.
const TIMEOUT: Duration = Duration::from_secs(2);

pub(super) fn applies_to(state: &State, command: &Command) -> bool {
    let (config, is_machine) = (state.config(), |id: &_| state.has_reported_requirements(*id));
    match command {
        Command::Group(GroupCommand::Move { group, .. }) => {
            state.resolve_group(group).is_ok_and(|id| config.groups[&id].resources.iter().any(is_machine))
        }
        Command::Node(NodeCommand::Drain { .. }) => config.resources.keys().any(is_machine),
        _ => false,
    }
}

pub(super) async fn refresh(api: &ClientApi, state: &State) {
    let mut checks = JoinSet::new();
    for node in state.config().nodes.keys().copied().filter(|node| state.active_incarnation(*node).is_some()) {
        let request = ControlResourceRequest {
            resource_type: VIRTUAL_MACHINE.into(),
            code: CHECK_MACHINE_NEEDS,
            ..Default::default()
        };
        let api = api.clone();
        checks.spawn(async move { drop(send_to(&api, node, request).await) });
    }
    drop(timeout(TIMEOUT, checks.join_all()).await);
}
