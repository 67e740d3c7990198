//! The oracle of the cluster's true history. It sees every entry that any node applies, and applies each to its own
//! state, once and in order. The state of every node is compared with it.

use crate::fact::Fact;
use crate::world::World;
use cluster_state::State;
use cluster_state::command::{LogCommand, MemberCommand};
use cluster_state::dedup::DedupLimits;
use consensus::io::{EntryKind, LogEntry, Persist, Stored};
use model::NodeId;
use std::collections::BTreeMap;

/// Number of past states retained for comparison with lagging nodes.
const HISTORY_STATES_MAX: usize = 3_000;
/// Approximate number of entries between two comparisons of a node's state.
const COMPARE_ENTRIES: u64 = 64;

pub(crate) struct Oracle {
    state: State,
    history: BTreeMap<u64, State>,
    /// The highest index seen by any completed operation.
    completed: u64,
}

impl Oracle {
    pub(crate) fn new(faults: cluster_state::InjectedFaults, retention: DedupLimits) -> Oracle {
        let mut state = State::empty();
        state.inject_faults(faults);
        state.set_dedup_limits(retention);
        Oracle { state, history: BTreeMap::new(), completed: 0 }
    }

    /// Restarts the history from `state`, after a forced quorum.
    pub(crate) fn restart_from(
        &mut self,
        state: &State,
        faults: cluster_state::InjectedFaults,
        retention: DedupLimits,
    ) {
        let mut state = State::from_image(state.to_image()).expect("it was a state");
        state.inject_faults(faults);
        state.set_dedup_limits(retention);
        *self = Oracle { completed: state.index(), state, history: BTreeMap::new() };
        self.save_to_history();
    }

    /// Returns the latest state that any node has reached.
    pub(crate) fn state(&self) -> &State {
        &self.state
    }

    pub(crate) fn state_at(&self, index: u64) -> Option<State> {
        if index == self.state.index() { Some(self.state.clone()) } else { self.history.get(&index).cloned() }
    }

    pub(crate) fn completed(&self) -> u64 {
        self.completed
    }

    pub(crate) fn complete(&mut self, index: u64) {
        self.completed = self.completed.max(index);
    }

    fn save_to_history(&mut self) {
        self.history.insert(self.state.index(), self.state.clone());
        if self.history.len() > HISTORY_STATES_MAX {
            self.history.pop_first();
        }
    }
}

/// A copy of the entries in one node's log.
pub(crate) struct LogMirror(BTreeMap<u64, LogEntry>);

impl LogMirror {
    pub(crate) fn new(stored: &Stored) -> LogMirror {
        LogMirror(stored.entries.iter().map(|entry| (entry.index, entry.clone())).collect())
    }

    pub(crate) fn append(&mut self, batch: &Persist) {
        if batch.snapshot.is_some() {
            self.0.clear();
        }
        if let Some(first) = batch.entries.first() {
            self.0.split_off(&first.index);
        }
        self.0.extend(batch.entries.iter().map(|entry| (entry.index, entry.clone())));
    }

    pub(crate) fn changes_voters_after(&self, index: u64) -> bool {
        self.0.range(index + 1..).any(|(_, entry)| entry.kind == EntryKind::Voters)
    }

    fn get(&self, index: u64) -> Option<LogEntry> {
        self.0.get(&index).cloned()
    }
}

impl World {
    /// Feeds the entries that a node has newly applied to the oracle and the invariants.
    pub(crate) fn observe_state(&mut self, node: NodeId) {
        let Some(service) = self.service(node) else { return };
        let (observed, index) = (service.observed_index, service.node.state().index());
        if observed == index {
            return;
        }
        service.observed_index = index;
        let entries: Vec<Option<LogEntry>> = (observed + 1..=index).map(|index| service.log.get(index)).collect();
        let mut jumped = false;
        for (index, entry) in (observed + 1..).zip(entries) {
            match entry {
                Some(entry) => self.entry_applied(node, &entry),
                // The entry with the founding voters is never stored.
                None if index == 1 => self.skip_founding_entry(),
                None => jumped = true,
            }
        }
        if jumped && self.oracle.state.index() < index {
            let text = format!("node {node} came to the state at {index}, which nobody has applied");
            return self.fail("leader_completeness", text);
        }
        if jumped {
            self.log(format!("node {node} installed the state at {index}"));
        }
        if jumped || observed / COMPARE_ENTRIES != index / COMPARE_ENTRIES {
            self.compare_state(node, jumped);
        }
    }

    /// Compares the state that a starting service has loaded from its disk.
    pub(crate) fn state_loaded(&mut self, node: NodeId) {
        if self.service(node).is_some_and(|service| service.observed_index > 0) {
            self.compare_state(node, true);
        }
    }

    pub(crate) fn compare_state(&mut self, node: NodeId, whole: bool) {
        if self.forced.is_left_behind(node) {
            return;
        }
        let Some(service) = self.service(node) else { return };
        let state = service.node.state().clone();
        let expected = match self.canary.skips_state_comparison() {
            true => None,
            false => self.oracle.state_at(state.index()),
        };
        self.observe(&Fact::HasState { node, state: &state, expected: expected.as_ref(), whole });
    }

    fn skip_founding_entry(&mut self) {
        if self.oracle.state.index() == 0 {
            self.oracle.state.skip(1);
            self.oracle.save_to_history();
        }
    }

    fn entry_applied(&mut self, node: NodeId, entry: &LogEntry) {
        let LogEntry { index, term, .. } = *entry;
        self.observe(&Fact::EntryApplied { node, index, term, bytes: &entry.data });
        let known = self.oracle.state.index();
        if index <= known {
            return;
        }
        if index > known + 1 {
            return self.fail("leader_completeness", format!("node {node} applied entry {index} before {}", known + 1));
        }
        let before = self.oracle.state.clone();
        if entry.kind != EntryKind::Command || entry.data.is_empty() {
            self.oracle.state.skip(index);
        } else {
            self.apply_to_oracle(node, entry, &before);
        }
        self.counts.entries = index;
        self.oracle.save_to_history();
    }

    fn apply_to_oracle(&mut self, node: NodeId, entry: &LogEntry, before: &State) {
        let index = entry.index;
        let decoded = match store_proto::decode_entry(&entry.data) {
            Ok(decoded) => decoded,
            Err(error) => return self.fail("equal_states", format!("entry {index} cannot be decoded: {error}")),
        };
        let outcome = self.oracle.state.apply(index, &decoded);
        let after = self.oracle.state.clone();
        self.trace_entry(node, index, &decoded, before, &after);
        self.observe(&Fact::TookEffect { index, entry: &decoded, outcome: &outcome, before, after: &after });
        if let LogCommand::Member(MemberCommand::Join { node, incarnation, .. }) = &decoded.command
            && before.active_incarnation(*node) != Some(*incarnation)
        {
            self.isolate_new_member(*node, after.members().longest_lease_ms);
        }
    }
}
