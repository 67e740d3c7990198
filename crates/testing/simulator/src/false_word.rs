//! Somebody says in the name of a node that it has let go of everything. He does not have the key of the node's present life (leases 9).

use crate::clock::MS;
use crate::event::{Datagram, Event};
use crate::world::World;
use membership::output::Over;
use model::{Incarnation, NodeId, ReleaseCause, Released};

impl World {
    pub(crate) fn plan_false_word(&mut self) {
        if self.profile.false_words {
            let at = self.now + self.random.between(500, 5_000) * MS;
            self.push(at, Event::FalseWord);
        }
    }

    pub(crate) fn say_false_word(&mut self) {
        if !self.chaos {
            return;
        }
        self.plan_false_word();
        let (node, signed_by) = (self.victim(), Incarnation(self.random.number()));
        let state = self.witness.state();
        let Some(incarnation) = state.active_incarnation(node) else { return };
        let groups = state.config().groups.keys().filter_map(|group| {
            let runtime = state.group_runtime(*group)?;
            (runtime.owner == node).then_some((*group, runtime.epoch))
        });
        let released = Released { node, incarnation, cause: ReleaseCause::ServiceDied, groups: groups.collect() };
        self.note(format!("fault: a false last word of node {node}"));
        let others: Vec<NodeId> = self.computers.keys().copied().filter(|other| *other != node).collect();
        for to in others {
            self.send_datagram(node, to, Datagram::LastWord { released: released.clone(), signed_by }, Over::All);
        }
    }
}
