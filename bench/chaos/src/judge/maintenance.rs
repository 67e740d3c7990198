//! What an administrator has stopped in maintenance mode stays stopped.

use super::Scenario;
use crate::fault::Fault;
use crate::finding::{Finding, Kind};
use crate::observe::ledger::Instance;
use crate::observe::snapshot::Snapshot;
use crate::workload::Workload;

/// Judges a workload that was stopped by hand at `stopped_ns`, while maintenance mode is still on.
pub fn judge(
    scenario: &Scenario,
    now: &Snapshot,
    workload: Workload,
    instances: &[Instance],
    stopped_ns: u64,
) -> Option<Finding> {
    let started = instances.iter().find(|instance| instance.started_ns > stopped_ns)?;
    // The groups of a node that is lost or shuts down still move (policies 4.14).
    let has_left = |node: &&str| scenario.has_lost(node, now) || scenario.has_at(node, Fault::ServiceStopped);
    if scenario.before.nodes_running(workload).iter().any(has_left) {
        return None;
    }
    Some(Finding::new(
        Kind::StartInMaintenance,
        format!("{workload:?} was stopped by hand, and the cluster started it on {}", started.node),
    ))
}
