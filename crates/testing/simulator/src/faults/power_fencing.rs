//! Power fencing: the leader has another node's machine powered off, and reports that to the cluster once it is
//! confirmed (leases 23).

use crate::canary::Canary;
use crate::event::Event;
use crate::machine::clock::MS;
use crate::world::World;
use model::{Incarnation, NodeId};
use node::Input;

impl World {
    /// Powers the machine off. It is powered on again later, possibly before the leader has reported the fencing.
    pub(crate) fn fence(&mut self, node: NodeId) {
        let leads = |other: &&NodeId| {
            self.computers[*other].service.as_ref().is_some_and(|service| service.node.is_leader()) && **other != node
        };
        let leader = self.computers.keys().find(leads).copied();
        let incarnation = leader.and_then(|leader| self.incarnation_known_to(leader, node));
        let index = leader.and_then(|leader| self.service(leader)).map_or(0, |service| service.node.state().index());
        self.lose_power(node);
        if let Some(leader) = leader {
            let at = self.now + self.random.between(10, 4_000) * MS;
            self.schedule(at, Event::Fenced { leader, node, incarnation, index });
        }
    }

    pub(crate) fn report_fenced(&mut self, leader: NodeId, node: NodeId, incarnation: Option<Incarnation>, index: u64) {
        let incarnation = if self.canary == Canary::AcceptStaleFencingReport {
            self.incarnation_known_to(leader, node)
        } else {
            incarnation
        };
        self.feed(leader, Input::PoweredOff { node, incarnation, index });
    }

    fn incarnation_known_to(&self, leader: NodeId, node: NodeId) -> Option<Incarnation> {
        self.computers[&leader].service.as_ref()?.node.state().live_incarnation(node)
    }
}
