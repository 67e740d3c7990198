//! The recovery policy for a failed resource that should be online: restart in place, fail the group over, or stay
//! Failed (policies 5 and 6). Pure functions.

use crate::config::{GroupConfig, ResourceConfig};
use imbl::Vector;
use model::ClusterTime;

/// Values of RestartAction.
pub const DONT_RESTART: u32 = 0;
pub const RESTART_NO_NOTIFY: u32 = 1;

const MS_PER_HOUR: u64 = 3_600_000;

/// The inputs of one recovery decision.
#[derive(Clone, Copy, Debug)]
pub struct Failure<'a> {
    pub resource: &'a ResourceConfig,
    /// Times of earlier restarts in place, oldest first.
    pub restarts: &'a Vector<ClusterTime>,
    /// A retry starts the resource only once on each node.
    pub skips_restarts: bool,
    pub now: ClusterTime,
    /// Nothing may go online on a paused node (policies 12).
    pub owner_paused: bool,
    /// The group may fail over and has a target.
    pub can_fail_over: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RecoveryAction {
    /// Restart in place. `number` counts the restarts within RestartPeriod from 1.
    Restart { at: ClusterTime, number: usize },
    /// Fail the group over. `paused` means that restarts are left but the owner is paused.
    FailOver { paused: bool },
    /// Stay Failed.
    Stay,
}

/// Chooses the recovery (policies 5, steps 1 to 4). On a paused owner the group fails over immediately if it can,
/// because a restart would have to wait until the node is resumed.
pub fn plan_recovery(failure: Failure<'_>) -> RecoveryAction {
    let Failure { resource, now, .. } = failure;
    if resource.restart_action == DONT_RESTART {
        return RecoveryAction::Stay;
    }
    let may_fail_over = resource.restart_action != RESTART_NO_NOTIFY && failure.can_fail_over;
    let counted = count_recent(failure.restarts, u64::from(resource.restart_period_ms), now);
    let restarts_left = !failure.skips_restarts && counted < resource.restart_threshold as usize;
    if restarts_left && !(failure.owner_paused && may_fail_over) {
        return RecoveryAction::Restart { at: now.plus_ms(u64::from(resource.restart_delay_ms)), number: counted + 1 };
    }
    if may_fail_over {
        return RecoveryAction::FailOver { paused: restarts_left };
    }
    RecoveryAction::Stay
}

/// Returns the time of the next retry: RetryPeriodOnFailure from now (policies 5.4).
pub fn retry_at(resource: &ResourceConfig, now: ClusterTime) -> Option<ClusterTime> {
    resource.retry_period_ms.map(|period_ms| now.plus_ms(period_ms.into()))
}

/// Counts the times that lie within the window that ends now.
pub fn count_recent(times: &Vector<ClusterTime>, window_ms: u64, now: ClusterTime) -> usize {
    times.iter().filter(|time| now.since_ms(**time) < window_ms).count()
}

/// Returns how often the group may fail over within FailoverPeriod.
pub fn failover_limit(group: &GroupConfig, nodes: usize) -> usize {
    group.failover_threshold.map_or(nodes.saturating_sub(1), |limit| limit as usize)
}

/// Counts the group's failovers within FailoverPeriod. Requested moves and failovers caused by a node going down are
/// not included.
pub fn recent_failovers(group: &GroupConfig, failovers: &Vector<ClusterTime>, now: ClusterTime) -> usize {
    count_recent(failovers, failover_window_ms(group), now)
}

pub fn failover_window_ms(group: &GroupConfig) -> u64 {
    u64::from(group.failover_period_hours) * MS_PER_HOUR
}
