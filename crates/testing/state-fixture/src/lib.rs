//! Test fixtures for the cluster state: the first commands of a log, and entries with defaults for the fields that
//! tests do not care about.

use bytes::Bytes;
use cluster_state::State;
use cluster_state::command::{Entry, Form, LogCommand, MemberCommand, NewNode};
use cluster_state::outcome::Outcome;
use model::level::SUPPORTED_VERSIONS;
use model::{ClusterTime, GroupId, Guid, Incarnation, NodeId, ResourceId, WallTime};

/// Returns the id of a core object. These ids never collide with those that tests create.
fn core_id(number: u8) -> Guid {
    let mut bytes = [0xFF; 16];
    bytes[15] = number;
    Guid(bytes)
}

/// Returns the command that forms a cluster of nodes n1, n2, ... at the highest functional level.
pub fn form(nodes: u32) -> Form {
    Form {
        cluster_name: "C".into(),
        instance: core_id(0),
        nodes: (1..=nodes).map(|id| new_node(id, &format!("n{id}"))).collect(),
        cluster_group: GroupId(core_id(1)),
        available_storage: GroupId(core_id(2)),
        cluster_name_resource: ResourceId(core_id(3)),
        version: SUPPORTED_VERSIONS.highest,
    }
}

pub fn new_node(id: u32, name: &str) -> NewNode {
    NewNode { id: NodeId(id), name: name.into(), storage: 1, address: format!("{name}:3343") }
}

/// Returns the join command of a node. Its incarnation is the node's number.
pub fn join(node: u32) -> LogCommand {
    LogCommand::Member(MemberCommand::Join {
        node: NodeId(node),
        incarnation: Incarnation(node.into()),
        release_key: Bytes::from_static(b"key"),
        version: "1".into(),
        pid: 1,
        versions: SUPPORTED_VERSIONS,
        ignore_persistent_state: false,
        lost_lease: false,
    })
}

/// Wraps a command in an entry without a request id or a reason.
pub fn entry(time_ms: u64, command: impl Into<LogCommand>) -> Entry {
    Entry {
        time: ClusterTime(time_ms),
        wall: WallTime(time_ms),
        zone_offset_s: 0,
        request: None,
        request_age_ms: 0,
        reason: None,
        requester: None,
        command: command.into(),
    }
}

/// Returns a formed cluster whose nodes are all down.
pub fn formed(nodes: u32) -> State {
    let mut state = State::empty();
    apply_ok(&mut state, LogCommand::Form(form(nodes)));
    state
}

/// Returns a cluster whose nodes are all up.
pub fn joined(nodes: u32) -> State {
    let mut state = formed(nodes);
    for node in 1..=nodes {
        apply_ok(&mut state, join(node));
    }
    state
}

/// Applies the command one millisecond after the previous one.
pub fn apply(state: &mut State, command: impl Into<LogCommand>) -> Outcome {
    let index = state.index() + 1;
    state.apply(index, &entry(index, command))
}

/// Like [`apply`], but panics if the command is refused.
#[track_caller]
pub fn apply_ok(state: &mut State, command: impl Into<LogCommand>) -> Outcome {
    let command = command.into();
    let outcome = apply(state, command.clone());
    if let Some(Err(refusal)) = &outcome.reply {
        panic!("{command:?}: {refusal}");
    }
    outcome
}
