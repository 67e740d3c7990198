//! The entries with which the leader logs the time.

use crate::fixture::Fixture;
use cluster_state::command::{Command, LogCommand, ResourceCommand};
use model::{Guid, ResourceId};
use node::Input;

/// Policies 36.2 counts ticks, so they must not pile up during a pause.
#[test]
fn uncommitted_tick_is_not_repeated() {
    let mut fixture = Fixture::new();
    fixture.make_host_ready(1);
    fixture.advance(3_000);
    let create = ResourceCommand::Create {
        id: ResourceId(Guid([8; 16])),
        group: "Cluster Group".into(),
        name: "app".into(),
        type_name: "Generic Application".into(),
        separate_monitor: false,
    };
    // The timeout of the start gives the leader a deadline.
    for command in [create, ResourceCommand::Online { resource: "app".into(), flags: 0 }] {
        fixture.nodes[0].handle(fixture.now, Input::Proposal(Command::Resource(command).into()));
    }
    fixture.advance(100);
    fixture.log.clear();

    // Without `Input::Tick`, the leader does not notice that its messages are lost.
    for _ in 0..600 {
        fixture.now.boot = fixture.now.boot.plus_ms(100);
        let written = fixture.nodes[0].effects(fixture.now).persist;
        fixture.log.extend(written.into_iter().flat_map(|batch| batch.entries));
    }

    let entries = fixture.log.iter().filter_map(|it| it.command()).map(|it| store_proto::decode_entry(it).unwrap());
    assert_eq!(entries.filter(|it| matches!(it.command, LogCommand::Tick)).count(), 1);
}
