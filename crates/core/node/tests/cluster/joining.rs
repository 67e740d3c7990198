//! When the leader admits a node, and when the cluster starts to serve requests.

use crate::fixture::Fixture;
use cluster_state::command::{Command, GroupCommand};
use model::{GroupId, Guid, NodeId, RequestId, group_type};
use node::{ClientResponse, HostEvent, Input};

/// Leases 19: the node's disk hangs, but it is otherwise healthy.
#[test]
fn lagging_node_is_not_admitted() {
    let mut fixture = Fixture::new();
    fixture.advance(3_000);
    assert!(fixture.nodes[2].state().is_formed());
    fixture.last_disk_works = false;
    fixture.make_host_ready(1);
    fixture.advance(2_000);
    assert!(fixture.is_up(1));
    fixture.make_host_ready(3);
    fixture.advance(2_000);
    assert!(!fixture.is_up(3));
    fixture.last_disk_works = true;
    fixture.advance(2_000);
    assert!(fixture.is_up(3));
}

/// Leases 10: the node could get no lease, so groups would wait on it.
#[test]
fn node_joins_only_after_an_answer_over_udp() {
    let mut fixture = Fixture::new();
    fixture.nodes[2].handle(fixture.now, Input::Host(HostEvent::Ready));
    fixture.advance(10_000);
    assert!(!fixture.is_up(3));
    fixture.nodes[2].handle(fixture.now, Input::ProbeAnswered);
    fixture.advance(1_000);
    assert!(fixture.is_up(3));
}

/// Otherwise the request would be refused because the group or type does not exist yet.
#[test]
fn early_requests_succeed_once_the_cluster_is_formed() {
    let mut fixture = Fixture::new();
    let create = GroupCommand::Create {
        id: GroupId(Guid([5; 16])),
        name: "Web".into(),
        group_type: group_type::UNKNOWN,
        owner: NodeId(1),
    };
    let mut responded = [false; 2];
    for ticket in 1.. {
        assert!(ticket < 1_000, "nobody was answered");
        // Retry, as the service does.
        let (request, command) = (RequestId(7).into(), Command::Group(create.clone()).into());
        fixture.nodes[0].handle(fixture.now, Input::Request { ticket: 2 * ticket, request, command });
        fixture.nodes[0].handle(fixture.now, Input::Read { ticket: 2 * ticket + 1 });
        fixture.advance(10);
        for response in std::mem::take(&mut fixture.responses) {
            match response {
                ClientResponse::Applied(reply) => responded[0] = reply.map(drop) == Ok(()),
                ClientResponse::Readable => responded[1] = fixture.nodes[0].state().is_formed(),
                ClientResponse::NotLeader(_) | ClientResponse::Retry => continue,
            }
            assert!(fixture.nodes[0].state().is_formed());
        }
        if responded == [true; 2] {
            return;
        }
    }
}
