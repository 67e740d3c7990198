//! Transfers leadership away from an unhealthy leader, like the daemon's `service::event_loop::leader_transfer`.

use crate::world::World;
use model::{BootTime, NodeId};
use node::Input;
use node::leader::health::HealthSample;

impl World {
    /// Checks the leader's health. Called at each tick.
    pub(crate) fn check_leader_health(&mut self, node: NodeId) {
        let computer = &self.computers[&node];
        let (now, unwritten_since) = (computer.boot(self.now), computer.disk.unwritten_since());
        let Some(service) = self.service(node) else { return };
        let members = &service.hand_over.members;
        let sample = HealthSample {
            now,
            is_leader: service.node.is_leader(),
            is_member: service.node.is_member(),
            quorum_confirmed: service.lease_machine.quorum_confirmed().unwrap_or(BootTime(0)),
            awaits_term_writes: service.lease_machine.awaits_term_writes(),
            unwritten_since,
            is_behind_a_follower: service.node.is_behind_a_follower(),
            lease_ms: members.lease_ms,
            delay_ms: members.delay_ms,
        };
        let Some(fault) = service.health.check(&sample) else { return };
        let next_leader =
            service.health.choose_next_leader(node, service.node.status(), service.node.state(), |_| None);
        let Some(to) = next_leader else { return };
        self.log(format!("node {node} asks node {to} to lead: {fault:?}"));
        self.feed(node, Input::Resign { to, fault });
    }
}
