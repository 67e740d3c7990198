//! Fuzzes sequences of client commands through `apply`. None may corrupt the state machine, and every refusal must name
//! a next step.
//!
//! A dictionary of the cluster's names improves coverage: `cargo fuzz run client_command --
//! -dict=fuzz/client_command.dict`.

#![no_main]

use cluster_state::State;
use cluster_state::command::{Command, Entry, Form, LogCommand, NewNode};
use libfuzzer_sys::fuzz_target;
use model::{ClusterTime, GroupId, Guid, NodeId, ResourceId, WallTime};
use prost::Message;
use std::sync::LazyLock;

/// Maximum length of a chunk, which is given by its first byte.
const PIECE_BYTES_MAX: usize = 255;

static FORMED: LazyLock<State> = LazyLock::new(|| {
    let node = |number: u32| NewNode {
        id: NodeId(number),
        name: format!("n{number}"),
        storage: 1,
        address: format!("n{number}:3343"),
    };
    let mut state = State::empty();
    apply(
        &mut state,
        LogCommand::Form(Form {
            cluster_name: "C".into(),
            instance: Guid([1; 16]),
            nodes: vec![node(1), node(2)],
            cluster_group: GroupId(Guid([2; 16])),
            available_storage: GroupId(Guid([3; 16])),
            cluster_name_resource: ResourceId(Guid([4; 16])),
            version: model::level::SUPPORTED_VERSIONS.highest,
        }),
    );
    state
});

fn apply(state: &mut State, command: LogCommand) {
    let index = state.index() + 1;
    let (time, wall) = (ClusterTime(index), WallTime(index));
    let entry = Entry {
        time,
        wall,
        zone_offset_s: 0,
        request: None,
        request_age_ms: 0,
        reason: None,
        requester: None,
        command,
    };
    if let Some(Err(refusal)) = state.apply(index, &entry).reply {
        assert!(!refusal.next.is_empty(), "{refusal:?}");
    }
}

/// Splits the input into client commands, each prefixed with a length byte.
fn commands(mut data: &[u8]) -> impl Iterator<Item = Command> + '_ {
    std::iter::from_fn(move || {
        let (&length, rest) = data.split_first()?;
        let (piece, rest) = rest.split_at(usize::from(length).min(rest.len()).min(PIECE_BYTES_MAX));
        data = rest;
        Some(piece)
    })
    .filter_map(|piece| proto::command_from_wire(proto::log::Command::decode(piece).ok()?).ok())
}

fuzz_target!(|data: &[u8]| {
    let mut state = FORMED.clone();
    for command in commands(data) {
        apply(&mut state, command.into());
    }
    let image = state.to_image();
    assert!(State::from_image(image).is_ok(), "the state that came of it is whole");
});
