//! Transfers leadership when this leader gets no response from a majority, or when its disk hangs.

use crate::event_loop::EventLoop;
use node::leader::health::{HealthSample, LeaderFault};
use node::{Input, Now};

impl EventLoop {
    pub(crate) fn check_leader_fitness(&mut self, now: Now) {
        let health = &mut self.loop_state.health;
        let seen = HealthSample {
            now: now.boot,
            is_leader: self.node.is_leader(),
            is_member: self.node.is_member(),
            quorum_confirmed: self.heartbeats.contacts().quorum_confirmed(),
            awaits_term_writes: self.heartbeats.contacts().awaits_term_writes(),
            unwritten_since: health.unwritten.front().map(|(_, since)| *since),
            is_behind_a_follower: self.node.is_behind_a_follower(),
            lease_ms: health.lease_ms,
            delay_ms: health.delay_ms,
        };
        if let Some(unfit) = health.fitness.check(&seen) {
            self.transfer_leadership(now, unfit);
        }
    }

    fn transfer_leadership(&mut self, now: Now, unfit: LeaderFault) {
        let (fitness, contacts) = (&mut self.loop_state.health.fitness, self.heartbeats.contacts());
        let last_seen = |node| contacts.last_seen(node);
        let next_leader =
            fitness.choose_next_leader(self.host.node(), self.node.status(), self.node.state(), last_seen);
        let Some(to) = next_leader else { return };
        match unfit {
            LeaderFault::NoQuorumResponse { silent_ms } => tracing::warn!(
                "no majority has answered this leader over UDP for {silent_ms} ms, so no lease is renewed: node {to} is \
                 asked to lead; unless a node has just stalled or stopped, check the network and the firewall for UDP"
            ),
            LeaderFault::DiskHangs { waited_ms } => {
                tracing::warn!(
                    "the disk has not written for {waited_ms} ms: node {to} is asked to lead, if it can be elected"
                );
            }
        }
        self.node.handle(now, Input::Resign { to, fault: unfit });
    }
}
