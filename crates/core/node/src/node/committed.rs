//! Applies committed entries to the node's state, and takes and installs its snapshots.

use super::{Node, NodeError};
use crate::apply::{Applied, apply_entry};
use crate::effects::{ClientResponse, Effects, EndCause, SnapshotTask};
use crate::input::Now;
use crate::internal_error::{InternalError, Operation};
use crate::leader::state_comparison::ComparisonTask;
use crate::snapshots::decode::decode_state;
use consensus::io::{LogEntry, Snapshot};
use model::{BootTime, ResourceId};

/// Limits the memory for the entries that are retained behind a snapshot.
const TRAILING_BYTES: u64 = 16 << 20;

impl Node {
    pub(super) fn apply(
        &mut self,
        entry: &LogEntry,
        last_index: u64,
        effects: &mut Effects,
        touched: &mut Vec<ResourceId>,
    ) {
        self.applied_term = entry.term;
        let level = self.state.is_formed().then(|| self.state.version().level);
        let Applied { outcome, request, starts_comparison } = self.advance_state(entry, last_index);
        let Some(command) = entry.command() else { return };
        self.snapshots.record_applied_bytes(command.len());
        if level.is_some_and(|level| level != self.state.version().level) {
            self.snapshots.record_level_change(entry.index);
        }
        if self.state.check_readable(self.versions).is_err() {
            // The entry raised the functional level, so this program must not apply any later entry.
            self.ended = Some(EndCause::UnknownLevel);
        }
        // A node that is replaying its old log does not take part in past comparisons.
        if starts_comparison && self.is_member() {
            effects.comparison = Some(ComparisonTask { state: self.state.clone(), index: entry.index });
        }
        // Check after each entry: a lagging node may apply its join and its removal in one batch.
        self.was_member |= self.is_member();
        effects.notifications.extend(outcome.notifications);
        effects.batches.extend(outcome.batch.map(|batch| (entry.index, batch)));
        touched.extend(outcome.touched);
        if let (Some(request), Some(reply)) = (request, outcome.reply) {
            self.requests.respond(request, &ClientResponse::Applied(reply), &mut self.responses);
        }
    }

    /// Applies a committed entry. If that fails, the node has to stop: another release may have applied the entry, so
    /// skipping it could give a group two owners.
    fn advance_state(&mut self, entry: &LogEntry, last_index: u64) -> Applied {
        if let Some(applied) = self.speculation.commit(&self.consensus, &mut self.state, entry, last_index) {
            return applied;
        }
        apply_entry(&mut self.state, entry.index, entry.command()).unwrap_or_else(|error| match error {
            NodeError::Apply(..) => panic!(
                "{error}. If another node runs, install its release here. If none does, stop all services, and skip \
                 the entry on one node: quorate quorum force --others-are-off"
            ),
            NodeError::ResultDiffers { .. } => panic!(
                "{error}. Going on could lose data. Install the release that wrote the log; if this is that release, \
                 evict the node and add it again, and keep its log for a bug report: quorate report"
            ),
            _ => panic!("{error}. Install the release that the other nodes run."),
        })
    }

    pub(super) fn install_snapshot(&mut self, now: Now, snapshot: &Snapshot, effects: &mut Effects) {
        // The shell validated the snapshot on arrival (`check_snapshot`). If decoding fails anyway, this node's state
        // is unknown.
        self.state = decode_state(snapshot, self.versions).unwrap_or_else(|error| panic!("{error}"));
        #[cfg(feature = "fault-injection")]
        self.state.inject_faults(self.faults.policies);
        self.state.set_dedup_limits(self.response_retention);
        self.applied_term = snapshot.term;
        self.snapshots.restore(snapshot.index, snapshot.data.len() as u64);
        self.agent.awaits_watchdog = self.awaits_watchdog();
        if !self.is_catching_up() {
            self.agent.reconcile_all(&self.state, now.boot, &mut effects.host);
        }
        effects.published = Some(self.state.clone());
        effects.missed_notifications = true;
    }

    pub(super) fn start_snapshot_if_due(&mut self, now: BootTime, effects: &mut Effects) {
        let index = self.state.index();
        if !self.snapshots.is_due(index) || self.snapshots.is_backing_off(now) {
            return;
        }
        let Some(voters) = self.consensus.voters_at(index) else { return };
        if self.snapshots.start(index) {
            let task = SnapshotTask { state: self.state.clone(), index, term: self.applied_term, voters };
            effects.snapshot = Some(task);
        }
    }

    pub(super) fn finish_snapshot(&mut self, snapshot: Snapshot) {
        let upto = self.snapshots.finish(snapshot.index, snapshot.data.len() as u64);
        let later_bytes = self.consensus.entries_bytes_since(snapshot.index);
        let is_affordable = |index: &u64| self.consensus.entries_bytes_since(*index) <= later_bytes + TRAILING_BYTES;
        let upto = (upto..snapshot.index).find(is_affordable).unwrap_or(snapshot.index);
        self.consensus.offer_snapshot(snapshot);
        self.consensus.compact(upto);
    }

    pub(super) fn abandon_snapshot(&mut self, now: Now, error: InternalError) {
        self.snapshots.fail(now.boot);
        self.report_internal_error(Operation::Snapshot, error);
    }
}
