//! Policies 5.2, 5.3 and 6.8: a resource restarts in place at most RestartThreshold times per RestartPeriod, and a
//! group fails over at most FailoverThreshold times per FailoverPeriod.
//!
//! The counts come from the observed history, not from the state's own counters. A request, a change of owner, the end
//! of the owner's incarnation and a retry reset them.

use super::{Invariant, InvariantError};
use crate::fact::{Fact, Scene};
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, LogCommand, MemberCommand, ReportStatus, ResourceCommand};
use cluster_state::policy::resources::recovery;
use cluster_state::runtime::{MoveCause, Recovery};
use model::{ClusterTime, GroupId, ResourceId, ResourceState};
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Thresholds {
    restarts: BTreeMap<ResourceId, Vec<ClusterTime>>,
    failovers: BTreeMap<GroupId, Vec<ClusterTime>>,
}

impl Invariant for Thresholds {
    fn name(&self) -> &'static str {
        "thresholds"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let Fact::TookEffect { index, entry, before, after, .. } = fact else { return Ok(()) };
        let requested = matches!(
            entry.command,
            LogCommand::Client(
                Command::Group(GroupCommand::Online { .. } | GroupCommand::Offline { .. } | GroupCommand::Move { .. })
                    | Command::Resource(ResourceCommand::Online { .. } | ResourceCommand::Offline { .. })
            ) | LogCommand::Member(
                MemberCommand::Down { .. } | MemberCommand::Released { .. } | MemberCommand::Join { .. }
            )
        );
        self.count_failovers(*index, requested, before, after)?;
        self.count_restarts(*index, &entry.command, requested, before, after)
    }
}

impl Thresholds {
    fn count_restarts(
        &mut self,
        index: u64,
        command: &LogCommand,
        requested: bool,
        before: &State,
        after: &State,
    ) -> Result<(), InvariantError> {
        for config in after.config().resources.values().filter(|it| !after.config().is_template(it.group)) {
            let (id, now) = (config.id, after.time());
            let (Some(old), Some(new)) = (before.resource_runtime(id), after.resource_runtime(id)) else { continue };
            // A copy keeps its owner, whose isolation may also end by a timer.
            let has_lost_owner =
                after.group_runtime(config.group).is_some_and(|group| after.active_incarnation(group.owner).is_none());
            if (requested || has_lost_owner) && old != new || owner_changed(before, after, config.group) {
                self.restarts.remove(&id);
                continue;
            }
            if matches!(old.recovery, Recovery::RetryAt(_)) && new.recovery == Recovery::Free {
                self.restarts.remove(&id);
            }
            if !restarts_in_place(before, after, config.group, id)
                || reports_abort(command, id)
                || new.retries == Some(0)
            {
                continue;
            }
            let period_ms = u64::from(config.restart_period_ms);
            let counted = self.restarts.entry(id).or_default();
            counted.retain(|restart| now.since_ms(*restart) < period_ms);
            counted.push(now);
            let (count, allowed) = (counted.len(), config.restart_threshold);
            if count > allowed as usize {
                let name = &config.name;
                return Err(InvariantError(format!(
                    "entry {index} restarts \"{name}\" {count} times in {period_ms} ms, and not {allowed}"
                )));
            }
        }
        self.restarts.retain(|id, _| after.config().resources.contains_key(id));
        Ok(())
    }

    fn count_failovers(
        &mut self,
        index: u64,
        requested: bool,
        before: &State,
        after: &State,
    ) -> Result<(), InvariantError> {
        for config in after.config().groups.values() {
            let (id, now) = (config.id, after.time());
            let (Some(old), Some(new)) = (before.group_runtime(id), after.group_runtime(id)) else { continue };
            let moving = |state: &cluster_state::runtime::GroupRuntime| {
                matches!(state.moving.map(|moving| moving.why), Some(MoveCause::ResourceFailed(_)))
            };
            // The start of a queued move also counts as a request, although it was made much earlier.
            let dequeued = old.queued.is_some() && new.queued.is_none();
            if (requested || dequeued) && old.failovers.len() > new.failovers.len() {
                self.failovers.remove(&id);
            }
            if dequeued && new.failovers.is_empty() {
                // Within one entry, the group failed over and then moved to its queued target.
                self.failovers.remove(&id);
                continue;
            }
            let immediate = || old.epoch != new.epoch && failed_over(before, after, &id.to_string());
            // Retries are not counted (policies 5.15, 36.5).
            let is_retry =
                config.resources.iter().filter_map(|id| after.resource_runtime(*id)).any(|it| it.retries.is_some());
            if is_retry || moving(old) || !(moving(new) || immediate()) {
                continue;
            }
            let window_ms = recovery::failover_window_ms(config);
            let counted = self.failovers.entry(id).or_default();
            counted.retain(|failover| now.since_ms(*failover) < window_ms);
            counted.push(now);
            let (count, allowed) = (counted.len(), recovery::failover_limit(config, after.config().nodes.len()));
            if count > allowed {
                let name = &config.name;
                return Err(InvariantError(format!(
                    "entry {index} fails \"{name}\" over {count} times in {window_ms} ms, and not {allowed}"
                )));
            }
        }
        self.failovers.retain(|id, _| after.config().groups.contains_key(id));
        Ok(())
    }
}

/// A restart after an abort counts towards no limit (policies 13.13).
fn reports_abort(command: &LogCommand, id: ResourceId) -> bool {
    let LogCommand::Reports(batch) = command else { return false };
    batch.reports.iter().any(|report| report.resource == id && report.status == ReportStatus::Aborted)
}

fn owner_changed(before: &State, after: &State, group: GroupId) -> bool {
    let epoch = |state: &State| state.group_runtime(group).map(|group| group.epoch);
    epoch(before) != epoch(after)
}

/// Returns true if the entry responded to a failure of the resource with a restart in place.
///
/// While the group is moving or being preempted, nothing in it should be online, so a failure triggers no recovery
/// (policies 5.5). If the move is abandoned in the same entry, because the last resource has stopped and the target can
/// no longer take the group, everything comes back online in place (policies 9.5). That is not a restart either.
fn restarts_in_place(before: &State, after: &State, group: GroupId, id: ResourceId) -> bool {
    let (Some(old), Some(new)) = (before.resource_runtime(id), after.resource_runtime(id)) else { return false };
    if before.group_runtime(group).is_some_and(|group| group.moving.is_some() || group.preempted_by.is_some()) {
        return false;
    }
    let ran = matches!(old.state, ResourceState::Online | ResourceState::OnlinePending) && old.hold.is_none();
    let waits = new.state == ResourceState::Failed && matches!(new.recovery, Recovery::RestartAt(_));
    // There is no RestartDelay, or it has already elapsed.
    let immediate = new.attempt > old.attempt && new.hold.is_none();
    ran && (waits || immediate)
}

/// Returns true if the entry's events report a failover of the group. A group with nothing left to stop is never seen
/// as moving.
fn failed_over(before: &State, after: &State, group: &str) -> bool {
    let new = after.events_after(before.to_image().next_event - 1, usize::MAX);
    new.iter().any(|event| {
        event.subject.id == group && event.rule.starts_with("policies 6") && event.text.to_string().contains("moved")
    })
}
