//! Refuses a planned move that would leave data behind: a directory on the owner's own disk, or the rows of unlogged
//! tables. An answer that is missing refuses too. A failover does not ask.

use super::resource_control::send_to;
use crate::api_handle::ClientApi;
use crate::runtime::display::node_name;
use api::rolling_update::{self, UpdateRun};
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, NodeCommand, ResourceCommand};
use model::disk_controls::{HAS_UNLOGGED_ROWS, IDENTIFY_DATA};
use model::{GroupId, NodeId, Refusal, ResourceId, ResourceState, Win32Code, shell_word};
use proto::client::ControlResourceRequest;
use replication::Record;
use resource_schema::data_in_use::{DATA_IN_USE, DataInUse};
use resource_schema::types::{generic_application, postgresql};
use std::cell::LazyCell;
use std::time::Duration;
use tokio::time::timeout;

const TIMEOUT: Duration = Duration::from_secs(5);

pub(super) enum Question {
    /// Whether the node has the data of the resource.
    HasData(ResourceId, DataInUse, NodeId),
    /// Whether the primary of a replicated resource has unlogged rows.
    HasUnloggedRows(ResourceId, NodeId),
}

pub(super) fn questions(state: &State, command: &Command) -> Vec<Question> {
    let groups = match command {
        Command::Group(GroupCommand::Move { group, .. }) => Vec::from_iter(state.resolve_group(group)),
        Command::Node(NodeCommand::Drain { node, .. }) => {
            state.resolve_node(node).map(|node| Vec::from_iter(state.groups_owned_by(node))).unwrap_or_default()
        }
        // A rolling restart ends with a switchover, and the start after a stop with a promotion.
        Command::Resource(ResourceCommand::Restart { resource } | ResourceCommand::Offline { resource, .. }) => {
            return Vec::from_iter(state.resolve_resource(resource).ok().and_then(|id| about_unlogged_rows(state, id)));
        }
        Command::Group(GroupCommand::Offline { group, .. }) => {
            let resources = state.resolve_group(group).into_iter().flat_map(|id| &state.config().groups[&id].resources);
            return resources.filter_map(|id| about_unlogged_rows(state, *id)).collect();
        }
        // The drains of a rolling update are no commands, so they are asked about at its start.
        _ if rolling_update::changes_run(command) && !UpdateRun::is_stored_as_active(state.hive()) => {
            let after = state.after(command);
            let run = UpdateRun::read(|name| after.hive().value(rolling_update::KEY, name).cloned());
            let drain = |node| Command::Node(NodeCommand::Drain { node, target: None, flags: 0 });
            return run
                .into_iter()
                .flat_map(|run| run.pending)
                .flat_map(|node| questions(state, &drain(node)))
                .collect();
        }
        _ => return Vec::new(),
    };
    let (after, mut questions) = (LazyCell::new(|| state.after(command)), Vec::new());
    let target = |group: GroupId| Some(after.group_runtime(group)?.moving.as_ref()?.to);
    for group in groups.into_iter().filter(|group| !state.config().is_copy(*group)) {
        for id in state.config().groups[&group].resources.iter().copied() {
            questions.extend(local_data(state, id).and_then(|data| Some(Question::HasData(id, data, target(group)?))));
        }
        let switching = state.replicated_resources_for(group).into_iter().filter(|id| after.is_switching_over(*id));
        questions.extend(switching.filter(|_| target(group).is_some()).filter_map(|id| about_unlogged_rows(state, id)));
    }
    questions
}

fn local_data(state: &State, id: ResourceId) -> Option<DataInUse> {
    let is_recorded = !state.recorded_list(id, DATA_IN_USE.name).is_empty();
    let start = (is_recorded && state.resource_runtime(id)?.state == ResourceState::Online)
        .then(|| state.next_start_spec(id))??;
    DataInUse::required(&start).filter(|data| data.is_local)
}

fn about_unlogged_rows(state: &State, original: ResourceId) -> Option<Question> {
    let record = state.replication(original).filter(|record| matches!(**record, Record::Streaming(_)))?;
    let is_accepted = state.next_start_spec(original)?.dword(postgresql::EMPTY_UNLOGGED_TABLES, 0) == 1;
    let primary = NodeId(record.promoted().filter(|_| !is_accepted)?);
    state.active_incarnation(primary).map(|_| Question::HasUnloggedRows(original, primary))
}

pub(super) async fn check(api: &ClientApi, state: &State, questions: Vec<Question>) -> Result<(), Refusal> {
    let refusal = |message: String| Refusal::new(Win32Code::ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, message);
    for question in questions {
        match question {
            Question::HasData(id, data, node) => {
                let (name, DataInUse { path, node: owner, .. }) = (&state.config().resources[&id].name, &data);
                let request = ControlResourceRequest {
                    resource_type: generic_application::TYPE.name.into(),
                    input: path.clone().into(),
                    code: IDENTIFY_DATA,
                    ..Default::default()
                };
                if !is_answer(api, node, request, data.id.as_bytes()).await {
                    let (target, group) = (node_name(state, node), state.config().resources[&id].group);
                    let message = format!(
                        "The data of \"{name}\" is in {path} on the disk of {owner}, and cannot follow it to {target}; \
                         take its group offline, or give that data up with `{}`",
                        data.give_up_command(name)
                    );
                    let group = shell_word(&state.config().groups[&group].name);
                    return Err(refusal(message).next(format!("quorate group show {group}")));
                }
            }
            Question::HasUnloggedRows(id, primary) => {
                let request = ControlResourceRequest {
                    resource_type: postgresql::TYPE.name.into(),
                    input: id.to_string().into(),
                    code: HAS_UNLOGGED_ROWS,
                    ..Default::default()
                };
                if !is_answer(api, primary, request, &[0]).await {
                    let name = &state.config().resources[&id].name;
                    let message = format!(
                        "The next promotion of \"{name}\" empties its unlogged tables, which may have rows; make them logged, or accept that"
                    );
                    let next =
                        format!("quorate resource set {} {}=1", shell_word(name), postgresql::EMPTY_UNLOGGED_TABLES);
                    return Err(refusal(message).next(next));
                }
            }
        }
    }
    Ok(())
}

async fn is_answer(api: &ClientApi, node: NodeId, request: ControlResourceRequest, expected: &[u8]) -> bool {
    let Ok(Ok(reply)) = timeout(TIMEOUT, send_to(api, node, request)).await else { return false };
    // A node that a rolling upgrade has not reached cannot tell, and has to be drained all the same.
    reply.code == Win32Code::ERROR_INVALID_FUNCTION.number() || reply.code == 0 && reply.output == expected
}
