//! The operator follows the manual's procedures, one at a time: adding a new node, evicting a node, and adding it again
//! with an empty disk.

use crate::event::Event;
use crate::machine::clock::MS;
use crate::machine::computer::Computer;
use crate::machine::disk::Disk;
use crate::world::{World, new_node};
use cluster_state::command::{ClusterCommand, Command, LogCommand, MemberCommand, PropertyChange, PropertyScope};
use model::{NodeId, Value, Win32Code};
use node::{ClientResponse, StopRequest};
use std::collections::BTreeMap;

const POLL_INTERVAL: u64 = 150 * MS;

pub(crate) struct Operator {
    /// Computers that are not in the cluster yet.
    newcomers: Vec<NodeId>,
    /// Nodes that were left behind by a forced quorum and still have the old log.
    left_behind: Vec<NodeId>,
    stage: OperatorStage,
    /// The client that sends the operator's commands.
    client: Option<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum OperatorStage {
    #[default]
    Idle,
    /// The node has lost its log. Wait until it has refused to start and is Down.
    LogLost(NodeId),
    /// The node's service was asked to stop. Wait until the node is Down.
    Stopping(NodeId, u64),
    /// The eviction has been requested.
    Evicting(NodeId),
    /// The node is evicted. Wait until it is no longer a voter, so that its vote is not missed.
    Leaving(NodeId),
    /// The node's disk is empty, and it is added again at this time.
    Wiped(NodeId, u64),
    Adding(NodeId),
    /// AddEvictDelay blocks the addition and is being set to zero.
    ClearingDelay(NodeId),
}

impl Operator {
    pub(crate) fn new(computers: &BTreeMap<NodeId, Computer>) -> Operator {
        let newcomers = computers.values().filter(|computer| !computer.founder).map(|computer| computer.node);
        Operator { newcomers: newcomers.collect(), left_behind: Vec::new(), stage: OperatorStage::Idle, client: None }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.stage == OperatorStage::Idle && self.newcomers.is_empty() && self.left_behind.is_empty()
    }
}

impl World {
    pub(crate) fn step_operator(&mut self) {
        match self.operator.stage {
            OperatorStage::Idle if !self.operator.newcomers.is_empty() => self.add_newcomer(),
            OperatorStage::Idle if !self.operator.left_behind.is_empty() => self.replace_left_behind(),
            OperatorStage::Idle if !self.chaos || !self.profile.evictions => return,
            // A lasting fault or a forced quorum is in progress.
            OperatorStage::Idle if self.now < self.lasting_until => {}
            OperatorStage::Idle => self.start_eviction(),
            OperatorStage::LogLost(node) => self.evict_when_refused(node),
            OperatorStage::Stopping(node, until) => self.evict_when_down(node, until),
            OperatorStage::Evicting(_) | OperatorStage::Adding(_) | OperatorStage::ClearingDelay(_) => {}
            OperatorStage::Leaving(node) => self.wipe_when_removed(node),
            OperatorStage::Wiped(node, until) if self.now >= until || !self.chaos => self.add_node(node),
            OperatorStage::Wiped(..) => {}
        }
        let idle = self.operator.is_idle();
        let next = if idle { self.random.between(2_000 * MS, 12_000 * MS) } else { POLL_INTERVAL };
        self.schedule(self.now + next, Event::Operator);
    }

    fn add_newcomer(&mut self) {
        if self.oracle.state().is_formed() {
            let node = self.operator.newcomers.remove(0);
            let gap = if self.chaos { self.random.between(0, 2_500 * MS) } else { 0 };
            self.operator.stage = OperatorStage::Wiped(node, self.now + gap);
        }
    }

    /// Returns true if the other nodes form a quorum without `node` and no other procedure is in progress.
    pub(crate) fn can_spare_a_node(&self, node: NodeId) -> bool {
        let nodes = &self.oracle.state().config().nodes;
        let all_vote = self
            .leader_status()
            .is_some_and(|status| status.voters.nodes().count() == nodes.len() && status.voters.learners.is_empty());
        // An emptied witness is a lost vote too.
        let mut witnesses = self.votes.iter().filter(|voter| voter.witness_place().is_some());
        let witnesses_intact = witnesses.all(|witness| self.quorum_witness.has_record(*witness));
        self.operator.is_idle() && nodes.len() >= 3 && nodes.contains_key(&node) && all_vote && witnesses_intact
    }

    /// Notifies the operator that the node has lost its log and is about to start.
    pub(crate) fn report_lost_log(&mut self, node: NodeId) {
        self.operator.stage = OperatorStage::LogLost(node);
        self.schedule(self.now + POLL_INTERVAL, Event::Operator);
    }

    pub(crate) fn report_left_behind(&mut self, node: NodeId) {
        self.operator.left_behind.push(node);
        self.schedule(self.now + POLL_INTERVAL, Event::Operator);
    }

    /// Starts to replace a node that was left behind. If the state does not list it, it was added after the survivor's
    /// last entry.
    fn replace_left_behind(&mut self) {
        let node = self.operator.left_behind.remove(0);
        let is_node = self.oracle.state().has_node(node);
        self.operator.stage = if is_node { OperatorStage::LogLost(node) } else { OperatorStage::Leaving(node) };
    }

    fn evict_when_refused(&mut self, node: NodeId) {
        let computer = &self.computers[&node];
        if computer.service.is_some() {
            self.log(format!("node {node} has lost nothing that it had acknowledged"));
            self.operator.stage = OperatorStage::Idle;
        } else if !computer.enabled && self.oracle.state().active_incarnation(node).is_none() {
            self.evict(node);
        }
    }

    fn start_eviction(&mut self) {
        let state = self.oracle.state();
        let members: Vec<NodeId> = state.config().nodes.keys().copied().collect();
        let down: Vec<NodeId> =
            members.iter().copied().filter(|node| state.active_incarnation(*node).is_none()).collect();
        let can_spare = members.first().is_some_and(|node| self.can_spare_a_node(*node));
        if !can_spare || !self.clients.iter().any(crate::actors::client::Client::is_idle) {
            return;
        }
        if !down.is_empty() && self.random.chance(60) {
            let node = self.random.pick(&down);
            return self.evict(node);
        }
        let node = self.random.pick(&members);
        self.log(format!("the operator takes node {node} out of service"));
        self.computer(node).enabled = false;
        self.stop_service(node, StopRequest::AfterDrain, 0);
        self.operator.stage = OperatorStage::Stopping(node, self.now + 5_000 * MS);
    }

    fn evict_when_down(&mut self, node: NodeId, until: u64) {
        if self.oracle.state().active_incarnation(node).is_none() {
            self.evict(node);
        } else if self.now > until {
            self.return_to_service(node);
        }
    }

    fn evict(&mut self, node: NodeId) {
        if self.send_operator_command(LogCommand::Member(MemberCommand::Evict { node: node.to_string() })) {
            self.operator.stage = OperatorStage::Evicting(node);
        }
    }

    fn add_node(&mut self, node: NodeId) {
        let storage = self.computers[&node].storage;
        if self.send_operator_command(LogCommand::Member(MemberCommand::Add(new_node(node, storage)))) {
            self.operator.stage = OperatorStage::Adding(node);
        }
    }

    fn clear_add_evict_delay(&mut self, node: NodeId) {
        let changes = vec![PropertyChange { name: "AddEvictDelay".into(), value: Some(Value::Dword(0)) }];
        let command = ClusterCommand::SetProperties { scope: PropertyScope::Common, changes };
        self.operator.stage = OperatorStage::Wiped(node, self.now);
        if self.send_operator_command(Command::Cluster(command).into()) {
            self.operator.stage = OperatorStage::ClearingDelay(node);
        }
    }

    fn send_operator_command(&mut self, command: LogCommand) -> bool {
        let Some(client) = self.clients.iter().position(crate::actors::client::Client::is_idle) else { return false };
        self.operator.client = Some(client);
        self.start_command(client, command);
        true
    }

    /// Ends the procedure and starts the node's service.
    fn return_to_service(&mut self, node: NodeId) {
        self.operator.stage = OperatorStage::Idle;
        self.computer(node).enabled = true;
        self.schedule_start(node, 10 * MS);
    }

    pub(crate) fn handle_operator_response(&mut self, client: usize, command: &LogCommand, response: &ClientResponse) {
        let ClientResponse::Applied(reply) = response else { return };
        if self.operator.client != Some(client) {
            return;
        }
        let is_node = |node: NodeId| self.oracle.state().config().nodes.contains_key(&node);
        match (self.operator.stage, command, reply) {
            // An earlier try succeeded, and the cluster has forgotten its response.
            (OperatorStage::Evicting(node), LogCommand::Member(MemberCommand::Evict { .. }), Err(_))
                if !is_node(node) =>
            {
                self.operator.stage = OperatorStage::Leaving(node);
            }
            (OperatorStage::Adding(node), LogCommand::Member(MemberCommand::Add(_)), Err(_)) if is_node(node) => {
                self.return_to_service(node)
            }
            (OperatorStage::Evicting(node), LogCommand::Member(MemberCommand::Evict { .. }), Ok(_)) => {
                self.operator.stage = OperatorStage::Leaving(node);
            }
            (OperatorStage::Evicting(node), LogCommand::Member(MemberCommand::Evict { .. }), Err(refusal)) => {
                self.log(format!("node {node} is not evicted: {refusal}"));
                if self.computers[&node].disk.is_replaced() || self.forced.is_left_behind(node) {
                    self.operator.stage = OperatorStage::LogLost(node);
                } else {
                    self.return_to_service(node);
                }
            }
            (OperatorStage::Adding(node), LogCommand::Member(MemberCommand::Add(_)), Ok(_)) => {
                self.log(format!("node {node} was added"));
                self.return_to_service(node);
            }
            (OperatorStage::Adding(node), LogCommand::Member(MemberCommand::Add(_)), Err(refusal))
                if refusal.code == Win32Code::ERROR_CLUSTER_NODE_NOT_READY =>
            {
                self.clear_add_evict_delay(node);
                return;
            }
            (OperatorStage::ClearingDelay(node), LogCommand::Client(Command::Cluster(_)), _) => {
                self.operator.stage = OperatorStage::Wiped(node, self.now)
            }
            (OperatorStage::Adding(node), LogCommand::Member(MemberCommand::Add(_)), Err(refusal)) => {
                self.fail("converges", format!("node {node} cannot be added: {refusal}"));
            }
            _ => return,
        }
        self.operator.client = None;
    }

    /// Returns the Raft status of the latest leader, once it has committed an entry of its own term.
    fn leader_status(&self) -> Option<&consensus::io::Status> {
        let services = self.computers.values().filter_map(|computer| computer.service.as_ref());
        let leaders = services.filter(|service| service.node.is_leader()).map(|service| service.node.status());
        leaders.max_by_key(|status| status.term).filter(|status| status.own_term_committed)
    }

    /// Empties the node's disk, but only once the latest leader no longer counts on its vote.
    fn wipe_when_removed(&mut self, node: NodeId) {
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
        self.log(format!("node {node} has left: its disk is emptied"));
        self.computer(node).enabled = false;
        self.remove_service(node);
        self.forced.mark_reset(node);
        let cluster = self.form.instance;
        let computer = self.computer(node);
        computer.storage += 1;
        computer.disk = Disk::new(cluster, computer.voter());
        computer.founder = false;
        let until = self.now + self.random.between(200 * MS, 4_000 * MS);
        self.operator.stage = OperatorStage::Wiped(node, until);
    }
}
