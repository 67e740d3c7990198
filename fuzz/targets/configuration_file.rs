//! Fuzzes the files that `quorate apply` reads. A file is either rejected with a line number, or yields a configuration
//! that can be exported, and applying that export changes nothing.

#![no_main]

use cluster_state::State;
use cluster_state::command::{Entry, Form, LogCommand, NewNode};
use config_file::{desired_config, difference, export};
use libfuzzer_sys::fuzz_target;
use model::{ClusterTime, GroupId, Guid, Hive, NodeId, ResourceId, WallTime, saved_text};
use std::sync::LazyLock;

static PRESENT: LazyLock<Hive> = LazyLock::new(|| {
    let node = |number: u32| NewNode {
        id: NodeId(number),
        name: format!("n{number}"),
        storage: 1,
        address: format!("n{number}:3343"),
    };
    let command = LogCommand::Form(Form {
        cluster_name: "C".into(),
        instance: Guid([1; 16]),
        nodes: vec![node(1), node(2)],
        cluster_group: GroupId(Guid([2; 16])),
        available_storage: GroupId(Guid([3; 16])),
        cluster_name_resource: ResourceId(Guid([4; 16])),
        version: model::level::SUPPORTED_VERSIONS.highest,
    });
    let (time, wall) = (ClusterTime(1), WallTime(1));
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
    let mut state = State::empty();
    state.apply(1, &entry);
    state.hive().clone()
});

fuzz_target!(|data: &[u8]| {
    let Ok(text) = saved_text(data) else { return };
    let mut last = 1_000_u128;
    let mut new_id = || {
        last += 1;
        Guid(last.to_be_bytes())
    };
    let file = match desired_config(&PRESENT, &text, false, &mut new_id) {
        Ok(file) => file,
        Err(problem) => return assert!(problem.position.line > 0, "{problem}"),
    };
    let exported = export(&file.hive, &[]).expect("a cluster has a configuration").to_yaml();
    let again = desired_config(&file.hive, &exported, true, &mut new_id)
        .unwrap_or_else(|problem| panic!("{problem}:\n{exported}"));
    let left = difference(&file.hive, &again.hive);
    assert!(left.is_empty(), "{left:?}:\n{exported}");
});
