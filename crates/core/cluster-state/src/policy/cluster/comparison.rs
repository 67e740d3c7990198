//! Detects nodes whose state has diverged (policies 23).
//!
//! Every node applies the log independently, so one with damaged data or a different binary could start what others
//! already run. The leader therefore requests a comparison periodically: each node checksums its state as of the same
//! entry, in parts, and reports the result through the log. The majority is taken to be correct, and a node that
//! differs restarts. The parts narrow down which objects differ.

use crate::apply::Apply;
use crate::hash::StableHash;
use crate::outcome::{Level, Reply};
use crate::policy::events::name_of_node;
use crate::runtime::{Comparison, Digest};
use crate::state::State;
use api::keys::Object;
use imbl::{OrdMap, OrdSet};
use model::{Incarnation, Message, NodeId, Refused, fold, message};

/// Number of checksums in a digest. Objects are spread over all parts except the first, which covers everything else.
pub const PARTS: usize = 256;
/// Maximum number of objects named in the event.
const NAMED_OBJECTS_MAX: usize = 5;

/// Returns the part that covers an object, given its key in the cluster database.
pub fn part_of(path: &str) -> usize {
    1 + (StableHash::new(fold::fold_text(path).as_bytes()).raw() % (PARTS as u64 - 1)) as usize
}

impl Apply<'_> {
    /// Starts a comparison of the states as of this entry.
    pub(crate) fn start_comparison(&mut self) -> Result<Reply, Refused> {
        let comparison = Comparison { index: self.state.index, digests: OrdMap::new(), differing: OrdSet::new() };
        self.state.runtime.comparison = Some(comparison);
        Ok(Reply::Done)
    }

    /// Stores a node's digest. Ignores one for an earlier comparison or from an earlier incarnation.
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

    /// Drops a node's result when it rejoins, because the new incarnation has reloaded its state.
    pub(crate) fn forget_comparison(&mut self, node: NodeId) {
        if let Some(comparison) = &mut self.state.runtime.comparison {
            comparison.digests.remove(&node);
            comparison.differing.remove(&node);
        }
    }
}

impl State {
    /// Returns whether the node's state differs from the majority's, in which case it must restart.
    pub fn has_diverged(&self, node: NodeId) -> bool {
        self.runtime.comparison.as_ref().is_some_and(|comparison| comparison.differing.contains(&node))
    }

    /// Returns the entry index of the latest comparison.
    pub fn compared_at(&self) -> Option<u64> {
        self.runtime.comparison.as_ref().map(|comparison| comparison.index)
    }

    /// Returns the first few objects covered by these parts.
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
