//! Who has to confirm a commit, and so who has to be asked before a promotion.

use crate::Node;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct CommitPolicy {
    /// The number of standbys that confirm a commit, if that many are streaming.
    pub synchronous: usize,
    /// With fewer standbys than this, commits wait.
    pub minimum: usize,
}

/// One value of `synchronous_standby_names` on one primary.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Quorum {
    pub id: u64,
    pub primary: Node,
    pub standbys: BTreeSet<Node>,
    /// With 0, the primary commits alone. With more than there are standbys, it commits nothing.
    pub required: usize,
    /// Members whose data was replaced, and who have forgotten what they confirmed.
    pub lost: BTreeSet<Node>,
}

impl CommitPolicy {
    pub(super) fn required(self, standbys: &BTreeSet<Node>) -> usize {
        self.synchronous.min(standbys.len()).max(self.minimum)
    }
}

impl Quorum {
    pub(super) fn alone(id: u64, primary: Node) -> Quorum {
        Quorum { id, primary, standbys: BTreeSet::new(), required: 0, lost: BTreeSet::new() }
    }

    /// Returns whether each commit under this quorum is on at least one of the nodes.
    pub(super) fn is_covered_by(&self, nodes: &BTreeSet<Node>) -> bool {
        let trusted = nodes - &self.lost;
        trusted.contains(&self.primary) || self.standbys.difference(&trusted).count() < self.required
    }

    pub(super) fn members(&self) -> impl Iterator<Item = Node> {
        self.standbys.iter().copied().filter(|_| self.required > 0).chain([self.primary])
    }
}
