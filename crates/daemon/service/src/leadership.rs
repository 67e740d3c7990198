//! A leader that is heard by no majority, or whose disk hangs, has another node lead.

use crate::event_loop::EventLoop;
use node::fitness::{Seen, Unfit};
use node::{Input, Now};

impl EventLoop {
    pub(crate) fn watch_fitness(&mut self, now: Now) {
        let watch = &mut self.memory.watch;
        let seen = Seen {
            now: now.boot,
            leads: self.node.is_leader(),
            is_member: self.node.is_member(),
            quorum_confirmed: self.heartbeats.contacts().quorum_confirmed(),
            unwritten_since: watch.unwritten.front().map(|(_, since)| *since),
            lease_ms: watch.lease_ms,
            delay_ms: watch.delay_ms,
        };
        if let Some(unfit) = watch.fitness.look(&seen) {
            self.hand_leadership_over(now, unfit);
        }
    }

    fn hand_leadership_over(&mut self, now: Now, unfit: Unfit) {
        let (fitness, contacts) = (&mut self.memory.watch.fitness, self.heartbeats.contacts());
        let last_heard = |node| contacts.last_heard(node);
        let heir = fitness.heir(self.host.node(), self.node.status(), self.node.state(), last_heard);
        let Some(to) = heir else { return };
        match unfit {
            Unfit::Unheard { silent_ms } => tracing::warn!(
                "no majority has answered this leader over UDP for {silent_ms} ms, so no lease is renewed: node {to} is \
                 asked to lead; check the network and the firewall for UDP"
            ),
            Unfit::DiskHangs { waited_ms } => {
                tracing::warn!("the disk has not written for {waited_ms} ms: node {to} is asked to lead");
            }
        }
        self.node.handle(now, Input::TransferLeadership { to });
    }
}
