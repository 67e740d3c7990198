//! Tests with three node cores: when the leader admits a node, and when the cluster starts to serve requests.

use bytes::Bytes;
use cluster_state::command::{Command, Form, GroupCommand, NewNode};
use consensus::io::{Persist, Stored};
use model::{GroupId, Guid, Incarnation, NodeId, RequestId, ResourceId, VoterId, group_type};
use node::{ClientResponse, Config, Effects, HostEvent, Input, Node, Now, timing};

fn new_node(number: u32) -> NewNode {
    NewNode { id: NodeId(number), name: format!("n{number}"), storage: 1, address: format!("10.0.0.{number}:7400") }
}

fn node(number: u32) -> Node {
    let me = VoterId { node: NodeId(number), storage: 1 };
    let form = Form {
        cluster_name: "three".into(),
        instance: Guid([1; 16]),
        nodes: (1..=3).map(new_node).collect(),
        cluster_group: GroupId(Guid([2; 16])),
        available_storage: GroupId(Guid([3; 16])),
        cluster_name_resource: ResourceId(Guid([4; 16])),
        version: model::level::SUPPORTED_VERSIONS.highest,
    };
    let config = Config {
        me,
        incarnation: Incarnation(u64::from(number)),
        release_key: Bytes::from_static(b"key"),
        version: "1".into(),
        versions: model::level::SUPPORTED_VERSIONS,
        pid: 1,
        ignore_persistent_state: false,
        lost_lease: false,
        form: Some(form),
        inherited: None,
        peer_wait_ms: 0,
        consensus: timing::consensus_config(me, u64::from(number), true),
    };
    Node::new(config, Stored::default()).expect("an empty disk")
}

struct Fixture {
    now: Now,
    /// Only the first node gets ticks, so it becomes the leader.
    nodes: Vec<Node>,
    /// Batches that the last node has not written yet.
    unwritten: Vec<Persist>,
    last_disk_works: bool,
    responses: Vec<ClientResponse>,
}

impl Fixture {
    fn new() -> Fixture {
        let nodes = (1..=3).map(node).collect();
        Fixture { now: Now::default(), nodes, unwritten: Vec::new(), last_disk_works: true, responses: Vec::new() }
    }

    fn advance(&mut self, ms: u64) {
        for step in 0..ms / 10 {
            self.now.boot = self.now.boot.plus_ms(10);
            if step % 5 == 0 {
                self.nodes[0].handle(self.now, Input::Tick);
            }
            for at in 0..self.nodes.len() {
                let effects = self.nodes[at].effects(self.now);
                self.execute(at, effects);
            }
        }
    }

    fn execute(&mut self, at: usize, effects: Effects) {
        let now = self.now;
        self.responses.extend(effects.responses.into_iter().map(|(_, response)| response));
        for message in effects.send {
            let to = VoterId::from_u64(message.to).node.0 as usize - 1;
            self.nodes[to].handle(now, Input::Message(message));
        }
        effects.forward.into_iter().for_each(|command| self.nodes[0].handle(now, Input::Proposal(command)));
        let mut written = effects.persist;
        if at + 1 == self.nodes.len() {
            self.unwritten.append(&mut written);
            written = if self.last_disk_works { std::mem::take(&mut self.unwritten) } else { Vec::new() };
        }
        written.iter().for_each(|batch| self.nodes[at].handle(now, Input::Persisted(batch.number)));
    }

    fn make_host_ready(&mut self, node: u32) {
        self.nodes[node as usize - 1].handle(self.now, Input::Host(HostEvent::Ready));
    }

    fn is_up(&self, node: u32) -> bool {
        self.nodes[0].state().active_incarnation(NodeId(node)).is_some()
    }
}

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
