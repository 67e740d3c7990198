//! A leader that had better not lead asks another node to, as `service::leadership` does.

use crate::world::World;
use model::{BootTime, NodeId};
use node::Input;
use node::fitness::Seen;

impl World {
    /// At each tick.
    pub(crate) fn watch_fitness(&mut self, node: NodeId) {
        let computer = &self.computers[&node];
        let (now, unwritten_since) = (computer.boot(self.now), computer.disk.unwritten_since());
        let Some(service) = self.service(node) else { return };
        let members = &service.handing_over.members;
        let seen = Seen {
            now,
            leads: service.node.is_leader(),
            is_member: service.node.is_member(),
            quorum_confirmed: service.machine.quorum_confirmed().unwrap_or(BootTime(0)),
            unwritten_since,
            lease_ms: members.lease_ms,
            delay_ms: members.delay_ms,
        };
        let Some(unfit) = service.fitness.look(&seen) else { return };
        let heir = service.fitness.heir(node, service.node.status(), service.node.state(), |_| None);
        let Some(to) = heir else { return };
        self.note(format!("node {node} asks node {to} to lead: {unfit:?}"));
        self.feed(node, Input::TransferLeadership { to });
    }
}
