//! A clone of a running node, started at another IP address, as when a virtual machine is cloned (witness 11). The
//! other nodes respond to the original's address, so the clone only reaches the witness. It must never become leader.

use crate::canary::Canary;
use crate::event::Event;
use crate::machine::clock::MS;
use crate::service::node_config;
use crate::world::World;
use model::{Incarnation, NodeId};
use node::timing::INITIAL_TICK_MS;
use node::{Input, Node};

/// The clone is created once the witness probably votes, and runs for several election timeouts.
const START_MS: u64 = 10_000;
const TICKS: u64 = 200;

pub(crate) struct ClonedNode {
    id: NodeId,
    node: Node,
    /// Responses from the disk and the witness since the last tick.
    inbox: Vec<Input>,
    ticks: u64,
}

impl World {
    pub(crate) fn schedule_cloned_node(&mut self) {
        if self.profile.cloned_node {
            self.schedule(self.now + START_MS * MS, Event::ClonedNode);
        }
    }

    pub(crate) fn tick_cloned_node(&mut self) {
        if !self.chaos {
            return;
        }
        if let Some(mut cloned) = self.cloned_node.take().or_else(|| self.clone_node()) {
            self.step_cloned_node(&mut cloned);
            if cloned.node.is_leader() {
                return self.fail("copy_never_leads", format!("a copy of node {} leads", cloned.id));
            }
            if cloned.ticks == TICKS {
                return self.log(format!("the copy of node {} is stopped", cloned.id));
            }
            self.cloned_node = Some(cloned);
        }
        self.schedule(self.now + INITIAL_TICK_MS * MS, Event::ClonedNode);
    }

    /// Clones a random node. Returns `None` unless that node is running and knows a voting witness.
    fn clone_node(&mut self) -> Option<ClonedNode> {
        let id = self.pick_victim();
        let voters = &self.service(id)?.node.status().voters.voters;
        voters.iter().find(|voter| voter.witness_place().is_some())?;
        let (service_id, incarnation) = (self.new_number(), Incarnation(self.random.number()));
        let computer = &self.computers[&id];
        let config =
            node_config(computer.voter(), incarnation, service_id, computer.founder.then(|| self.form.clone()));
        let stored = computer.disk.load_clone(self.form.instance, computer.voter());
        let mut node = Node::new(config, stored.expect("a copy of a sound disk loads")).expect("its node starts");
        node.set_response_retention(self.profile.response_retention());
        node.set_address_mismatch(self.canary != Canary::CampaignFromAnyAddress);
        self.log(format!("a copy of node {id} starts at another address"));
        Some(ClonedNode { id, node, inbox: Vec::new(), ticks: 0 })
    }

    fn step_cloned_node(&mut self, cloned: &mut ClonedNode) {
        let now = self.computers[&cloned.id].now(self.now);
        cloned.ticks += 1;
        for input in cloned.inbox.drain(..).chain([Input::Tick]) {
            cloned.node.handle(now, input);
        }
        let effects = cloned.node.effects(now);
        cloned.inbox.extend(effects.persist.last().map(|batch| Input::Persisted(batch.number)));
        for call in effects.witness {
            let response = self.quorum_witness.execute(cloned.id, call);
            cloned.inbox.push(Input::Witness { witness: call.witness, response });
        }
    }
}
