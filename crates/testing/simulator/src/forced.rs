//! A disaster, and forced quorum after it (policies 14): one node is cut off, everything loses its power, and that node goes on alone with
//! what its log has. Later the others are switched on as they were, together perhaps a majority: each has to be told before it leads, and the
//! operator takes its machine in again.

use crate::canary::Canary;
use crate::clock::MS;
use crate::event::{Event, ForcedEvent, Life};
use crate::forced_twice::OtherCluster;
use crate::network::{Channel, Way};
use crate::world::World;
use cluster_state::{ForcedQuorum, State};
use model::{Guid, NodeId};
use node::Input;
use std::collections::BTreeSet;

/// What the others do meanwhile is lost.
const APART_MS: (u64, u64) = (200, 5_000);
/// Who forces quorum sees to it that the node is there when the others are switched on: no other fault until then.
const CARE_MS: u64 = 15_000;
const AGAIN: u64 = 1_000 * MS;
/// As the service has it: so long a node calls the others before it leads.
pub(crate) const CALLS_MS: u64 = 3_000;

#[derive(Default)]
pub(crate) struct Forced {
    /// Whose quorum was forced.
    survivor: Option<NodeId>,
    /// Who still has the log of the cluster before.
    left: BTreeSet<NodeId>,
    /// Until then nothing else goes wrong.
    cares_until: u64,
    pub other_cluster: Option<OtherCluster>,
}

impl Forced {
    pub(crate) fn is_left(&self, node: NodeId) -> bool {
        self.left.contains(&node)
    }

    pub(crate) fn cares(&self, now: u64) -> bool {
        now < self.cares_until
    }

    /// They belong to two clusters, and every message says to which.
    pub(crate) fn are_strangers(&self, one: NodeId, other: NodeId) -> bool {
        self.is_left(one) != self.is_left(other)
    }

    /// Its machine has a new disk.
    pub(crate) fn take_in(&mut self, node: NodeId) {
        self.left.remove(&node);
    }
}

impl World {
    pub(crate) fn plan_forced_quorum(&mut self) {
        if self.profile.forced_quorum {
            let at = self.random.between(4_000, (self.profile.chaos_ms / 2).max(5_000));
            self.push(self.now + at * MS, Event::Forced(ForcedEvent::Part));
        }
    }

    pub(crate) fn handle_forced(&mut self, event: ForcedEvent) {
        match event {
            ForcedEvent::Part => self.part(),
            ForcedEvent::Force { survivor } => self.lose_all_but(survivor),
            ForcedEvent::SwitchOn { node } => {
                self.computer(node).wanted = true;
                self.plan_start(node, MS);
            }
            ForcedEvent::Call { node, life } => self.call_survivor(node, life),
            ForcedEvent::MeetOtherCluster => self.meet_other_cluster(),
        }
    }

    fn part(&mut self) {
        if !self.chaos {
            return;
        }
        let members = self.witness.state().config().nodes.keys().copied();
        let members: Vec<NodeId> = members.filter(|node| self.computers[node].service.is_some()).collect();
        if members.len() < 2 || !self.operator.idle() || self.now < self.lasting_until {
            return self.push(self.now + AGAIN, Event::Forced(ForcedEvent::Part));
        }
        let survivor = self.random.pick(&members);
        let apart = self.random.between(APART_MS.0, APART_MS.1) * MS;
        self.counts.faults += 1;
        self.lasting_until = self.now + apart + CARE_MS * MS;
        self.forced.cares_until = self.lasting_until;
        self.note(format!("a disaster begins: node {survivor} is alone"));
        let kept = self.network.heal_all();
        self.resend(kept);
        let others = self.computers.keys().copied().filter(|other| *other != survivor);
        let ways: Vec<Way> = others.flat_map(|other| [(survivor, other), (other, survivor)]).collect();
        let both = [Channel::Datagrams, Channel::Links];
        self.network.cut(both.iter().flat_map(|channel| ways.iter().map(|way| (*channel, *way))).collect());
        self.push(self.now + apart, Event::Forced(ForcedEvent::Force { survivor }));
    }

    fn lose_all_but(&mut self, survivor: NodeId) {
        drop(self.network.heal_all());
        let nodes: Vec<NodeId> = self.computers.keys().copied().collect();
        for node in &nodes {
            self.computer(*node).wanted = false;
            self.lose_power(*node);
        }
        let (origin, instance) = (self.form.instance, self.random.guid());
        if self.operator.idle() && self.force_quorum(survivor, instance) {
            self.forced.survivor = Some(survivor);
            self.forced.left = nodes.iter().copied().filter(|node| *node != survivor).collect();
            self.computer(survivor).wanted = true;
            self.plan_start(survivor, 10 * MS);
            for node in nodes.into_iter().filter(|node| *node != survivor) {
                let at = self.now + self.random.between(1_500, 6_000) * MS;
                self.push(at, Event::Forced(ForcedEvent::SwitchOn { node }));
            }
            if self.profile.forced_twice {
                self.force_other_side(survivor, origin);
            }
            return;
        }
        self.note(format!("node {survivor} has no cluster to go on with: all are switched on again"));
        for node in nodes {
            let computer = self.computer(node);
            computer.wanted = !computer.disk.is_replaced();
            self.plan_start(node, 10 * MS);
        }
    }

    /// As service::force_quorum does it.
    fn force_quorum(&mut self, survivor: NodeId, instance: Guid) -> bool {
        let voter = self.computers[&survivor].voter();
        let stored = match self.computer(survivor).disk.load() {
            Ok(stored) => stored,
            Err(error) => {
                self.disk_failed(survivor, &error);
                return false;
            }
        };
        let (mut state, term) = match node::forced::replay(&stored) {
            Ok((state, term)) if state.is_formed() && state.has_node(survivor) => (state, term),
            _ => return false,
        };
        state.break_rules(self.canary.policies());
        let forced = ForcedQuorum { node: survivor, instance, wraps: Vec::new(), wall: state.wall() };
        if let Err(refused) = state.force_quorum(&forced) {
            self.fail("forced_quorum", format!("node {survivor} cannot go on alone: {refused:?}"));
            return false;
        }
        self.note(format!("quorum is forced on node {survivor}, with the state at {}", state.index()));
        let computer = self.computer(survivor);
        computer.founder = false;
        if let Err(error) = computer.disk.start_over(instance, voter, node::forced::log_of_one(voter, &state, term)) {
            self.disk_failed(survivor, &error);
            return false;
        }
        self.form.instance = instance;
        self.go_on_from(&state);
        self.counts.forced += 1;
        true
    }

    /// What only the others had is no part of the history any more.
    fn go_on_from(&mut self, state: &State) {
        let kept = self.profile.answers_kept();
        self.witness.go_on_from(state, self.canary.policies(), kept);
        self.forget_history();
        self.rest.cluster_ends_until = 0;
        self.forget_requests(state);
    }

    /// Its links call every node from its first moment on.
    pub(crate) fn call_others(&mut self, node: NodeId, life: Life) {
        if self.forced.is_left(node) {
            let soon = self.random.between(2, 100) * MS;
            self.push(self.now + soon, Event::Forced(ForcedEvent::Call { node, life }));
        }
    }

    fn call_survivor(&mut self, node: NodeId, life: Life) {
        let Some(survivor) = self.forced.survivor.filter(|_| self.computers[&node].life() == life) else { return };
        let answers =
            self.computers[&survivor].service.is_some() && self.network.passes(Channel::Links, node, survivor);
        if answers && self.canary != Canary::ForgetLeftBehind {
            self.feed(node, Input::LeftBehind { by: survivor });
        } else {
            self.push(self.now + AGAIN, Event::Forced(ForcedEvent::Call { node, life }));
        }
        self.feed(node, Input::HasCalled);
    }

    /// Until the operator has seen to it.
    pub(crate) fn end_left_behind(&mut self, node: NodeId) {
        self.note(format!("node {node} was left behind, and ends"));
        self.computer(node).wanted = false;
        self.lose_service(node);
        self.expect_left(node);
    }
}
