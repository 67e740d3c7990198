//! Three node cores with a perfect network.

use bytes::Bytes;
use cluster_state::command::{Form, NewNode};
use consensus::io::{LogEntry, Persist, Stored};
use model::{GroupId, Guid, Incarnation, NodeId, ResourceId, Version, VoterId};
use node::{ClientResponse, Config, Effects, EndCause, HostEvent, Input, Node, Now, StopEffects, timing};

fn new_node(number: u32) -> NewNode {
    NewNode { id: NodeId(number), name: format!("n{number}"), storage: 1, address: format!("10.0.0.{number}:7400") }
}

fn node(number: u32, version: Version) -> Node {
    let me = VoterId { node: NodeId(number), storage: 1 };
    let form = Form {
        cluster_name: "three".into(),
        instance: Guid([1; 16]),
        nodes: (1..=3).map(new_node).collect(),
        cluster_group: GroupId(Guid([2; 16])),
        available_storage: GroupId(Guid([3; 16])),
        cluster_name_resource: ResourceId(Guid([4; 16])),
        version,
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

pub(crate) struct Fixture {
    pub(crate) now: Now,
    /// Only the first node gets ticks, so it becomes the leader.
    pub(crate) nodes: Vec<Node>,
    /// Batches that the last node has not written yet.
    unwritten: Vec<Persist>,
    pub(crate) last_disk_works: bool,
    pub(crate) last_is_reachable: bool,
    /// What the watchers of the last node have heard.
    pub(crate) notifications: usize,
    pub(crate) gaps: usize,
    pub(crate) responses: Vec<ClientResponse>,
    /// What the last node was to do for its stop, and whether it was to restart instead.
    pub(crate) stops: Vec<StopEffects>,
    pub(crate) has_ended: bool,
    /// What the leader has written.
    pub(crate) log: Vec<LogEntry>,
    /// The snapshots that each node has begun, by their functional level.
    pub(crate) snapshots: Vec<(usize, u16)>,
    pub(crate) ended: [Option<EndCause>; 3],
}

impl Fixture {
    pub(crate) fn new() -> Fixture {
        Fixture::formed_at(model::level::SUPPORTED_VERSIONS.highest)
    }

    pub(crate) fn formed_at(version: Version) -> Fixture {
        let nodes = (1..=3).map(|number| node(number, version)).collect();
        Fixture {
            now: Now::default(),
            nodes,
            unwritten: Vec::new(),
            last_disk_works: true,
            last_is_reachable: true,
            notifications: 0,
            gaps: 0,
            responses: Vec::new(),
            stops: Vec::new(),
            has_ended: false,
            log: Vec::new(),
            snapshots: Vec::new(),
            ended: [None; 3],
        }
    }

    pub(crate) fn advance(&mut self, ms: u64) {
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
        self.ended[at] = effects.ended;
        self.snapshots.extend(effects.snapshot.map(|task| (at, task.state.version().level)));
        self.responses.extend(effects.responses.into_iter().map(|(_, response)| response));
        for message in effects.send {
            let to = VoterId::from_u64(message.to).node.0 as usize - 1;
            if self.last_is_reachable || to + 1 < self.nodes.len() {
                self.nodes[to].handle(now, Input::Message(message));
            }
        }
        effects.forward.into_iter().for_each(|command| self.nodes[0].handle(now, Input::Proposal(command)));
        let mut written = effects.persist;
        if at == 0 {
            self.log.extend(written.iter().flat_map(|batch| batch.entries.clone()));
        }
        if at + 1 == self.nodes.len() {
            self.notifications += effects.notifications.len();
            self.stops.push(effects.stop);
            self.has_ended |= effects.ended.is_some();
            self.gaps += usize::from(effects.missed_notifications);
            self.unwritten.append(&mut written);
            written = if self.last_disk_works { std::mem::take(&mut self.unwritten) } else { Vec::new() };
        }
        written.iter().for_each(|batch| self.nodes[at].handle(now, Input::Persisted(batch.number)));
    }

    pub(crate) fn make_host_ready(&mut self, node: u32) {
        self.nodes[node as usize - 1].handle(self.now, Input::ProbeAnswered);
        self.nodes[node as usize - 1].handle(self.now, Input::Host(HostEvent::Ready));
    }

    pub(crate) fn is_up(&self, node: u32) -> bool {
        self.nodes[0].state().active_incarnation(NodeId(node)).is_some()
    }
}
