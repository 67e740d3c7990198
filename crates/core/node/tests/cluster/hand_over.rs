//! What a node still does while its hand-over waits for the disk.

use crate::fixture::Fixture;
use cluster_state::command::{Command, GroupCommand};
use model::{GroupId, Guid, NodeId, group_type};
use node::{ClientResponse, HandOverStep, Input};

#[test]
fn flushing_follower_serves_reads_but_takes_no_entries() {
    let mut fixture = Fixture::new();
    fixture.make_host_ready(1);
    fixture.make_host_ready(3);
    fixture.advance(3_000);
    let lease = Input::Lease { until: fixture.now.boot.plus_ms(60_000), index: fixture.nodes[2].state().index() };
    fixture.nodes[2].handle(fixture.now, lease);
    fixture.nodes[2].handle(fixture.now, Input::HandOver { lease_ms: 10_000 });
    fixture.advance(500);
    assert_eq!(fixture.nodes[2].hand_over_step(fixture.now.boot), HandOverStep::Ready);

    fixture.nodes[2].handle(fixture.now, Input::Read { ticket: 1 });
    fixture.advance(100);
    assert!(matches!(fixture.responses[..], [ClientResponse::Readable]));

    let create = GroupCommand::Create {
        id: GroupId(Guid([5; 16])),
        name: "late".into(),
        group_type: group_type::UNKNOWN,
        owner: NodeId(1),
    };
    fixture.nodes[0].handle(fixture.now, Input::Proposal(Command::Group(create).into()));
    fixture.advance(500);
    assert!(fixture.nodes[2].state().index() < fixture.nodes[0].state().index());
}
