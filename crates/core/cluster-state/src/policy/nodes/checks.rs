//! Stores the results of node checks (policies 32.2). Nodes apply rise and fall themselves, and report only changes.

use crate::apply::Apply;
use crate::command::CheckResults;
use crate::config::truncate;
use crate::outcome::{Level, Reply};
use crate::policy::events::name_of_node;
use crate::runtime::{CheckResult, Evidence};
use crate::state::State;
use api::node_check::{NODE_CHECKS, NodeCheck, REASON_CHARS_MAX};
use model::fold::Probe;
use model::hive::Key;
use model::{GroupId, Message, NodeId, Refused, message};

impl Apply<'_> {
    /// Ignores the results of another incarnation, and those of checks that no longer exist.
    pub(crate) fn set_check_results(&mut self, report: &CheckResults) -> Result<Reply, Refused> {
        let node = report.node;
        if !self.state.is_active(node, report.incarnation) {
            return Ok(Reply::Done);
        }
        let (mut recovered, mut worsened): (Vec<GroupId>, Vec<GroupId>) = Default::default();
        for (name, failure) in &report.results {
            let was_failing = self.state.check_result(node, name).map(|result| result.failure.is_some());
            let index = self.state.index;
            let evidence = report.probed_after.map(|probed_after| Evidence {
                changed_at: index,
                reported_at: index,
                probed_after,
            });
            if was_failing == Some(failure.is_some()) {
                evidence.into_iter().for_each(|evidence| self.confirm_check_result(node, name, evidence));
                continue;
            }
            if !self.state.has_node_check(name) {
                continue;
            }
            let failure = failure.as_deref().map(|why| truncate(why, REASON_CHARS_MAX));
            if failure.is_some() || was_failing.is_some() {
                self.record_check_result(node, name, failure.as_deref());
            }
            for group in Vec::from_iter(self.state.config.groups_with_check(name).map(|group| group.id)) {
                let affected = [vec![group], self.state.same_node_groups(group, |_| true)].concat();
                self.dirty.extend(&affected);
                // A rolling restart may be waiting for this result.
                self.dirty.extend(self.state.config.required_templates(group));
                if failure.is_none() { &mut recovered } else { &mut worsened }.extend(affected);
            }
            let result = CheckResult { failure, since: self.state.wall, evidence };
            self.store_check_result(node, name, result);
        }
        self.fail_back_to_recovered(node, recovered);
        self.fail_back_from_worsened(node, worsened);
        Ok(Reply::Done)
    }

    fn record_check_result(&mut self, id: NodeId, check: &str, failure: Option<&str>) {
        let node = name_of_node(self.state, id);
        let (level, text) = match failure {
            Some(why) => (
                Level::Warning,
                message!(NodeCheckFailed { check, node, why: Message::from_text(why).without_full_stop() }),
            ),
            None => (Level::Information, message!(NodeCheckRecovered { check, node })),
        };
        self.record_node(level, id, "policies 32.2", text, Vec::new());
    }

    pub(crate) fn forget_deleted_checks(&mut self) {
        for (node, runtime) in self.state.runtime.nodes.clone() {
            for name in runtime.check_results.keys() {
                if !self.state.has_node_check(name) {
                    self.change_node(node, |runtime| drop(runtime.check_results.remove(name)));
                }
            }
        }
    }
}

impl State {
    /// Returns the definitions of all node checks, sorted by name.
    pub fn node_checks(&self) -> Vec<NodeCheck> {
        let all = self.hive.key(NODE_CHECKS);
        all.into_iter().flat_map(Key::subkeys).filter_map(|key| NodeCheck::read(key).ok()).collect()
    }

    pub fn has_node_check(&self, name: &str) -> bool {
        self.hive.key(NODE_CHECKS).is_some_and(|all| all.subkey(name).is_some())
    }

    pub fn check_result(&self, node: NodeId, name: &str) -> Option<&CheckResult> {
        self.runtime.nodes.get(&node)?.check_results.get(&Probe::new(name))
    }
}
