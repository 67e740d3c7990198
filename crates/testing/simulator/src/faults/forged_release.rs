//! Forged release messages: they claim that a node has released everything, but are not signed with the key of its
//! current incarnation (leases 9).

use crate::event::{Datagram, Event};
use crate::machine::clock::MS;
use crate::world::World;
use membership::output::PathPolicy;
use model::{Incarnation, NodeId, ReleaseCause, Released};

impl World {
    pub(crate) fn schedule_forged_release(&mut self) {
        if self.profile.forged_releases {
            let at = self.now + self.random.between(500, 5_000) * MS;
            self.schedule(at, Event::ForgedRelease);
        }
    }

    pub(crate) fn send_forged_release(&mut self) {
        if !self.chaos {
            return;
        }
        self.schedule_forged_release();
        let (node, signed_by) = (self.pick_victim(), Incarnation(self.random.number()));
        let state = self.oracle.state();
        let Some(incarnation) = state.active_incarnation(node) else { return };
        let groups = state.config().groups.keys().filter_map(|group| {
            let runtime = state.group_runtime(*group)?;
            (runtime.owner == node).then_some((*group, runtime.epoch))
        });
        let released = Released { node, incarnation, cause: ReleaseCause::ServiceDied, groups: groups.collect() };
        self.log(format!("fault: a false last word of node {node}"));
        let others: Vec<NodeId> = self.computers.keys().copied().filter(|other| *other != node).collect();
        for to in others {
            self.send_datagram(node, to, Datagram::Released { released: released.clone(), signed_by }, PathPolicy::All);
        }
    }
}
