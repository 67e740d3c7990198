//! The evidence that a move for a node check helps (policies 32.13).
//!
//! Nodes probe at different moments, so an outage of all of them looks like one of the first to notice, and its end like
//! one of the last. So the target has to pass a probe that began after the owner's failure was logged, and the owner has to
//! fail one that began after that pass was logged. The nodes ask here which probe is wanted of them.

use crate::apply::Apply;
use crate::runtime::{CheckResult, Evidence};
use crate::state::State;
use model::{GroupId, NodeId};

impl Apply<'_> {
    pub(super) fn confirm_check_result(&mut self, node: NodeId, name: &str, new: Evidence) {
        let Some(stored) = self.state.check_result(node, name).cloned() else { return };
        if stored.evidence.is_some_and(|old| old.probed_after >= new.probed_after) {
            return;
        }
        let changed_at = stored.evidence.map_or(0, |old| old.changed_at);
        self.store_check_result(node, name, CheckResult { evidence: Some(Evidence { changed_at, ..new }), ..stored });
        for group in Vec::from_iter(self.state.config.groups_with_check(name).map(|group| group.id)) {
            self.dirty.extend(self.state.same_node_groups(group, |_| true).into_iter().chain([group]));
        }
    }
}

impl State {
    /// Returns the evidence of a node on which the check fails, or on which it passes.
    fn evidence_of(&self, node: NodeId, name: &str, fails: bool) -> Option<Evidence> {
        self.check_result(node, name).filter(|result| result.failure.is_some() == fails)?.evidence
    }

    /// Returns whether each check in which the target is better than the owner has shown that in the right order.
    pub(crate) fn is_proven_healthier(&self, group: GroupId, target: NodeId) -> bool {
        let (owner, together) =
            (self.group(group).owner, self.same_node_groups(group, |id| self.group_desired_online(id)));
        together.into_iter().chain([group]).flat_map(|id| &self.config.group(id).checks).all(|check| {
            let both = self.evidence_of(owner, &check.name, true).zip(self.evidence_of(target, &check.name, false));
            both.is_none_or(|(failed, passed)| {
                passed.probed_after >= failed.changed_at && failed.probed_after >= passed.reported_at
            })
        })
    }

    /// Returns the index after which a probe of this node has to begin, if a move may wait for its result.
    pub fn wanted_probe(&self, node: NodeId, name: &str) -> Option<u64> {
        let result = self.check_result(node, name).filter(|_| self.needs_evidence())?;
        let Some(own) = result.evidence else { return Some(0) };
        let fails = result.failure.is_some();
        let has_group = |owner| self.config.groups_with_check(name).any(|it| self.group(it.id).owner == owner);
        let wanted = self.config.nodes.keys().filter_map(|&other| {
            let theirs = self.evidence_of(other, name, !fails)?;
            let after = match fails {
                true => (theirs.probed_after >= own.changed_at).then_some(theirs.reported_at)?,
                false => theirs.changed_at,
            };
            (own.probed_after < after && has_group(if fails { node } else { other })).then_some(after)
        });
        wanted.max()
    }
}
