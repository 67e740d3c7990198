//! The operator of the computers: adds new ones to the cluster, takes one out of it for good and brings it back with an empty disk,
//! as the manual says. One procedure at a time.

use crate::clock::MS;
use crate::computer::Computer;
use crate::disk::Disk;
use crate::event::{Event, ServiceEvent};
use crate::world::{World, new_node};
use cluster_state::command::{ClusterCommand, Command, LogCommand, MemberCommand, PropertyChange, PropertyScope};
use model::{NodeId, Value, Win32Code};
use node::Answer;
use std::collections::BTreeMap;

const LOOK_PERIOD: u64 = 150 * MS;

pub(crate) struct Operator {
    /// Computers that are not in the cluster yet.
    newcomers: Vec<NodeId>,
    /// Machines with the log of the cluster from which quorum was forced.
    left: Vec<NodeId>,
    stage: Stage,
    /// The client that asks for the operator.
    client: Option<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Stage {
    #[default]
    Idle,
    /// Its disk has lost the log: wait until it has refused to start, and the state calls it Down.
    Lost(NodeId),
    /// The node's service was told to stop; wait until the state calls it Down.
    Stopping(NodeId, u64),
    /// The eviction was asked for.
    Evicting(NodeId),
    /// Evicted: wait until it is no voter any more, or its vote would be missing.
    Leaving(NodeId),
    /// Empty; comes back at that time.
    Out(NodeId, u64),
    Adding(NodeId),
    /// AddEvictDelay stands against it: it is shortened first.
    Shortening(NodeId),
}

impl Operator {
    pub(crate) fn new(computers: &BTreeMap<NodeId, Computer>) -> Operator {
        let newcomers = computers.values().filter(|computer| !computer.founder).map(|computer| computer.node);
        Operator { newcomers: newcomers.collect(), left: Vec::new(), stage: Stage::Idle, client: None }
    }

    pub(crate) fn idle(&self) -> bool {
        self.stage == Stage::Idle && self.newcomers.is_empty() && self.left.is_empty()
    }
}

impl World {
    pub(crate) fn operate(&mut self) {
        match self.operator.stage {
            Stage::Idle if !self.operator.newcomers.is_empty() => self.bring_newcomer(),
            Stage::Idle if !self.operator.left.is_empty() => self.replace_left(),
            Stage::Idle if !self.chaos || !self.profile.evictions => return,
            // Something large is under way.
            Stage::Idle if self.now < self.lasting_until => {}
            Stage::Idle => self.begin_procedure(),
            Stage::Lost(node) => self.evict_when_refused(node),
            Stage::Stopping(node, until) => self.evict_when_down(node, until),
            Stage::Evicting(_) | Stage::Adding(_) | Stage::Shortening(_) => {}
            Stage::Leaving(node) => self.empty_when_left(node),
            Stage::Out(node, until) if self.now >= until || !self.chaos => self.add(node),
            Stage::Out(..) => {}
        }
        let idle = self.operator.idle();
        let next = if idle { self.random.between(2_000 * MS, 12_000 * MS) } else { LOOK_PERIOD };
        self.push(self.now + next, Event::Operator);
    }

    fn bring_newcomer(&mut self) {
        if self.witness.state().is_formed() {
            let node = self.operator.newcomers.remove(0);
            let gap = if self.chaos { self.random.between(0, 2_500 * MS) } else { 0 };
            self.operator.stage = Stage::Out(node, self.now + gap);
        }
    }

    /// Without the node the others have to be a quorum, and no other one is being taken out.
    pub(crate) fn can_spare_a_node(&self, node: NodeId) -> bool {
        let nodes = &self.witness.state().config().nodes;
        let all_vote = self
            .leading_status()
            .is_some_and(|status| status.voters.nodes().count() == nodes.len() && status.voters.learners.is_empty());
        // A witness that was emptied is a lost vote too.
        let mut witnesses = self.votes.iter().filter(|voter| voter.witness_place().is_some());
        let is_whole = witnesses.all(|witness| self.quorum_witness.remembers(*witness));
        self.operator.idle() && nodes.len() >= 3 && nodes.contains_key(&node) && all_vote && is_whole
    }

    /// The log of the node was lost, and it is about to start.
    pub(crate) fn expect_lost(&mut self, node: NodeId) {
        self.operator.stage = Stage::Lost(node);
        self.push(self.now + LOOK_PERIOD, Event::Operator);
    }

    pub(crate) fn expect_left(&mut self, node: NodeId) {
        self.operator.left.push(node);
        self.push(self.now + LOOK_PERIOD, Event::Operator);
    }

    /// One that the state does not know came after what it has.
    fn replace_left(&mut self) {
        let node = self.operator.left.remove(0);
        let is_node = self.witness.state().has_node(node);
        self.operator.stage = if is_node { Stage::Lost(node) } else { Stage::Leaving(node) };
    }

    fn evict_when_refused(&mut self, node: NodeId) {
        let computer = &self.computers[&node];
        if computer.service.is_some() {
            self.note(format!("node {node} has lost nothing that it had acknowledged"));
            self.operator.stage = Stage::Idle;
        } else if !computer.wanted && self.witness.state().active_incarnation(node).is_none() {
            self.evict(node);
        }
    }

    fn begin_procedure(&mut self) {
        let state = self.witness.state();
        let members: Vec<NodeId> = state.config().nodes.keys().copied().collect();
        let down: Vec<NodeId> =
            members.iter().copied().filter(|node| state.active_incarnation(*node).is_none()).collect();
        let can_spare = members.first().is_some_and(|node| self.can_spare_a_node(*node));
        if !can_spare || !self.clients.iter().any(crate::client::Client::idle) {
            return;
        }
        if !down.is_empty() && self.random.chance(60) {
            let node = self.random.pick(&down);
            return self.evict(node);
        }
        let node = self.random.pick(&members);
        self.note(format!("the operator takes node {node} out of service"));
        let life = self.computers[&node].life();
        self.computer(node).wanted = false;
        self.push(self.now, Event::Service { node, life, what: ServiceEvent::Stop });
        self.operator.stage = Stage::Stopping(node, self.now + 5_000 * MS);
    }

    fn evict_when_down(&mut self, node: NodeId, until: u64) {
        if self.witness.state().active_incarnation(node).is_none() {
            self.evict(node);
        } else if self.now > until {
            self.bring_back(node);
        }
    }

    fn evict(&mut self, node: NodeId) {
        if self.ask_for_operator(LogCommand::Member(MemberCommand::Evict { node: node.to_string() })) {
            self.operator.stage = Stage::Evicting(node);
        }
    }

    fn add(&mut self, node: NodeId) {
        let storage = self.computers[&node].storage;
        if self.ask_for_operator(LogCommand::Member(MemberCommand::Add(new_node(node, storage)))) {
            self.operator.stage = Stage::Adding(node);
        }
    }

    fn shorten_delay(&mut self, node: NodeId) {
        let changes = vec![PropertyChange { name: "AddEvictDelay".into(), value: Some(Value::Dword(0)) }];
        let command = ClusterCommand::SetProperties { scope: PropertyScope::Common, changes };
        self.operator.stage = Stage::Out(node, self.now);
        if self.ask_for_operator(Command::Cluster(command).into()) {
            self.operator.stage = Stage::Shortening(node);
        }
    }

    fn ask_for_operator(&mut self, command: LogCommand) -> bool {
        let Some(client) = self.clients.iter().position(crate::client::Client::idle) else { return false };
        self.operator.client = Some(client);
        self.begin_command(client, command);
        true
    }

    /// The service of the node runs again, as a member.
    fn bring_back(&mut self, node: NodeId) {
        self.operator.stage = Stage::Idle;
        self.computer(node).wanted = true;
        self.plan_start(node, 10 * MS);
    }

    pub(crate) fn command_answered(&mut self, client: usize, command: &LogCommand, answer: &Answer) {
        let Answer::Applied(reply) = answer else { return };
        if self.operator.client != Some(client) {
            return;
        }
        let is_node = |node: NodeId| self.witness.state().config().nodes.contains_key(&node);
        match (self.operator.stage, command, reply) {
            // It was done when it was first asked for, and that is forgotten.
            (Stage::Evicting(node), LogCommand::Member(MemberCommand::Evict { .. }), Err(_)) if !is_node(node) => {
                self.operator.stage = Stage::Leaving(node);
            }
            (Stage::Adding(node), LogCommand::Member(MemberCommand::Add(_)), Err(_)) if is_node(node) => {
                self.bring_back(node)
            }
            (Stage::Evicting(node), LogCommand::Member(MemberCommand::Evict { .. }), Ok(_)) => {
                self.operator.stage = Stage::Leaving(node);
            }
            (Stage::Evicting(node), LogCommand::Member(MemberCommand::Evict { .. }), Err(refusal)) => {
                self.note(format!("node {node} is not evicted: {refusal}"));
                if self.computers[&node].disk.is_replaced() || self.forced.is_left(node) {
                    self.operator.stage = Stage::Lost(node);
                } else {
                    self.bring_back(node);
                }
            }
            (Stage::Adding(node), LogCommand::Member(MemberCommand::Add(_)), Ok(_)) => {
                self.note(format!("node {node} was added"));
                self.bring_back(node);
            }
            (Stage::Adding(node), LogCommand::Member(MemberCommand::Add(_)), Err(refusal))
                if refusal.code == Win32Code::ERROR_CLUSTER_NODE_NOT_READY =>
            {
                self.shorten_delay(node);
                return;
            }
            (Stage::Shortening(node), LogCommand::Asked(Command::Cluster(_)), _) => {
                self.operator.stage = Stage::Out(node, self.now)
            }
            (Stage::Adding(node), LogCommand::Member(MemberCommand::Add(_)), Err(refusal)) => {
                self.fail("converges", format!("node {node} cannot be added: {refusal}"));
            }
            _ => return,
        }
        self.operator.client = None;
    }

    /// What the latest leader knows, once it has committed something itself.
    fn leading_status(&self) -> Option<&consensus::io::Status> {
        let services = self.computers.values().filter_map(|computer| computer.service.as_ref());
        let leaders = services.filter(|service| service.node.is_leader()).map(|service| service.node.status());
        leaders.max_by_key(|status| status.term).filter(|status| status.own_term_committed)
    }

    /// The disk is emptied only when no leader counts on its vote.
    fn empty_when_left(&mut self, node: NodeId) {
        let voter = self.computers[&node].voter();
        let leaders = self.computers.values().filter_map(|computer| computer.service.as_ref());
        let newest =
            leaders.filter(|service| service.node.is_leader()).max_by_key(|service| service.node.status().term);
        let Some(status) = newest.map(|service| service.node.status()).filter(|status| status.own_term_committed)
        else {
            return;
        };
        if status.voters.voters.contains(&voter) || !status.voters.outgoing.is_empty() {
            return;
        }
        self.note(format!("node {node} has left: its disk is emptied"));
        self.computer(node).wanted = false;
        self.lose_service(node);
        self.forced.take_in(node);
        let cluster = self.form.instance;
        let computer = self.computer(node);
        computer.storage += 1;
        computer.disk = Disk::new(cluster, computer.voter());
        computer.founder = false;
        let until = self.now + self.random.between(200 * MS, 4_000 * MS);
        self.operator.stage = Stage::Out(node, until);
    }
}
