//! Whether all nodes have the same state (policies 23).
//!
//! Every node decides by itself what follows from the log, so one that is damaged, or has another program, can come to run what others
//! run. Now and then the leader has them compared: each sums up its state as it is after one and the same entry, in parts, and says so in
//! the log. The state of a majority is right; a node with another one ends its life. The parts tell which objects differ.

use crate::apply::Apply;
use crate::hash::StableHash;
use crate::outcome::{Level, Reply};
use crate::runtime::events::name_of_node;
use crate::state::State;
use api::keys::Object;
use imbl::{OrdMap, OrdSet};
use model::{Incarnation, Message, NodeId, Refused, fold, message};

/// Objects are spread over all parts but the first, which sums up everything else.
pub const PARTS: usize = 256;
/// Objects that the event names.
const NAMED_OBJECTS_MAX: usize = 5;

#[derive(Clone, PartialEq, Debug)]
pub struct Comparison {
    /// The entry after which the states are compared.
    pub index: u64,
    pub digests: OrdMap<NodeId, Digest>,
    /// Nodes whose state is not that of the majority.
    pub differing: OrdSet<NodeId>,
}

/// A state in numbers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Digest {
    /// Of the program that made it: two programs may keep one and the same thing differently.
    pub version: String,
    pub parts: Vec<u32>,
}

/// In which part an object is, by its key in the cluster database.
pub fn part_of(path: &str) -> usize {
    1 + (StableHash::new(fold::fold_text(path).as_bytes()).raw() % (PARTS as u64 - 1)) as usize
}

impl Apply<'_> {
    /// The leader asks every node for its state after this entry.
    pub(crate) fn start_comparison(&mut self) -> Result<Reply, Refused> {
        let comparison = Comparison { index: self.state.index, digests: OrdMap::new(), differing: OrdSet::new() };
        self.state.runtime.comparison = Some(comparison);
        Ok(Reply::Done)
    }

    /// What comes too late, or of an earlier life, is of no use.
    pub(crate) fn compare_state(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        index: u64,
        digest: &Digest,
    ) -> Result<Reply, Refused> {
        let is_active = self.state.active_incarnation(node) == Some(incarnation);
        let comparison =
            self.state.runtime.comparison.as_mut().filter(|comparison| comparison.index == index && is_active);
        if let Some(comparison) = comparison.filter(|_| digest.parts.len() == PARTS) {
            comparison.digests.insert(node, digest.clone());
            self.detect_divergence();
        }
        Ok(Reply::Done)
    }

    fn detect_divergence(&mut self) {
        let Some(comparison) = self.state.runtime.comparison.clone() else { return };
        let nodes = self.state.config.nodes.len();
        let majority = comparison.digests.values().find(|digest| {
            let agreeing = comparison.digests.values().filter(|other| other == digest);
            agreeing.count() * 2 > nodes
        });
        let Some(expected) = majority else { return };
        let differs = |(node, digest): &(&NodeId, &Digest)| {
            digest.version == expected.version && *digest != expected && !comparison.differing.contains(*node)
        };
        for (node, digest) in comparison.digests.iter().filter(differs) {
            if let Some(comparison) = &mut self.state.runtime.comparison {
                comparison.differing.insert(*node);
            }
            let both = digest.parts.iter().zip(&expected.parts).enumerate();
            let parts: Vec<usize> = both.filter(|(_, (own, expected))| own != expected).map(|(part, _)| part).collect();
            let objects = self.state.objects_in(&parts);
            let objects = (!objects.is_empty()).then(|| message!(StateDiffersIn { objects }));
            let text =
                message!(StateDiffers { node: name_of_node(self.state, *node), index: comparison.index, objects });
            self.record_node(Level::Error, *node, "policies 23.1", text, Vec::new());
        }
    }

    /// A new life has read its state again.
    pub(crate) fn forget_comparison(&mut self, node: NodeId) {
        if let Some(comparison) = &mut self.state.runtime.comparison {
            comparison.digests.remove(&node);
            comparison.differing.remove(&node);
        }
    }
}

impl State {
    /// The state of this node is not that of the majority: its life is to end.
    pub fn has_diverged(&self, node: NodeId) -> bool {
        self.runtime.comparison.as_ref().is_some_and(|comparison| comparison.differing.contains(&node))
    }

    /// After which entry the latest comparison is.
    pub fn compared_at(&self) -> Option<u64> {
        self.runtime.comparison.as_ref().map(|comparison| comparison.index)
    }

    /// The first objects that these parts sum up.
    fn objects_in(&self, parts: &[usize]) -> Vec<Message> {
        let groups = self.config.groups.keys().map(|id| Object::Group(*id));
        let resources = self.config.resources.keys().map(|id| Object::Resource(*id));
        let nodes = self.config.nodes.keys().map(|id| Object::Node(*id));
        let sets = self.config.group_sets.keys().map(|id| Object::GroupSet(*id));
        let objects = groups.chain(resources).chain(nodes).chain(sets);
        let named = objects.filter(|object| parts.contains(&part_of(&object.path()))).take(NAMED_OBJECTS_MAX);
        named.map(|object| message!(AnObject { object: self.named(&object) })).collect()
    }
}
