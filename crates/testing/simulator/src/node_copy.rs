//! A copy of a running node, started at another IP address, as when a virtual machine is cloned (witness 11). The other nodes answer
//! to the original's address, so the copy hears only the witness. It must never lead.

use crate::canary::Canary;
use crate::clock::MS;
use crate::event::Event;
use crate::service::node_config;
use crate::world::World;
use model::{Incarnation, NodeId};
use node::timing::FIRST_TICK_MS;
use node::{Input, Node};

/// The copy is made when the witness probably votes, and runs for several election timeouts.
const START_MS: u64 = 10_000;
const TICKS: u64 = 200;

pub(crate) struct NodeCopy {
    id: NodeId,
    node: Node,
    /// What the disk and the witness have answered since the last tick.
    inbox: Vec<Input>,
    ticks: u64,
}

impl World {
    pub(crate) fn plan_node_copy(&mut self) {
        if self.profile.copied_node {
            self.push(self.now + START_MS * MS, Event::NodeCopy);
        }
    }

    pub(crate) fn tick_node_copy(&mut self) {
        if !self.chaos {
            return;
        }
        if let Some(mut copy) = self.node_copy.take().or_else(|| self.copy_node()) {
            self.step_copy(&mut copy);
            if copy.node.is_leader() {
                return self.fail("copy_never_leads", format!("a copy of node {} leads", copy.id));
            }
            if copy.ticks == TICKS {
                return self.note(format!("the copy of node {} is stopped", copy.id));
            }
            self.node_copy = Some(copy);
        }
        self.push(self.now + FIRST_TICK_MS * MS, Event::NodeCopy);
    }

    /// `None` until the chosen node runs and knows of a witness that votes.
    fn copy_node(&mut self) -> Option<NodeCopy> {
        let id = self.victim();
        let voters = &self.service(id)?.node.status().voters.voters;
        voters.iter().find(|voter| voter.witness_place().is_some())?;
        let (life, incarnation) = (self.new_number(), Incarnation(self.random.number()));
        let computer = &self.computers[&id];
        let config = node_config(computer.voter(), incarnation, life, computer.founder.then(|| self.form.clone()));
        let stored = computer.disk.load_copy(self.form.instance, computer.voter());
        let mut node = Node::new(config, stored.expect("a copy of a sound disk loads")).expect("its node starts");
        node.set_address_mismatch(self.canary != Canary::CampaignFromAnyAddress);
        self.note(format!("a copy of node {id} starts at another address"));
        Some(NodeCopy { id, node, inbox: Vec::new(), ticks: 0 })
    }

    fn step_copy(&mut self, copy: &mut NodeCopy) {
        let now = self.computers[&copy.id].now(self.now);
        copy.ticks += 1;
        for input in copy.inbox.drain(..).chain([Input::Tick]) {
            copy.node.handle(now, input);
        }
        let effects = copy.node.effects(now);
        copy.inbox.extend(effects.persist.last().map(|batch| Input::Persisted(batch.number)));
        for call in effects.witness {
            let answer = self.quorum_witness.perform(copy.id, call);
            copy.inbox.push(Input::Witness { witness: call.witness, answer });
        }
    }
}
