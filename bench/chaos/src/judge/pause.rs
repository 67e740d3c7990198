//! A pause that the nodes survive keeps the process IDs.

use super::Scenario;
use crate::finding::{Finding, Kind};
use crate::observe::snapshot::Snapshot;
use crate::workload::Workload;

/// Returns `None` if the round was no such pause.
pub fn judge(scenario: &Scenario, now: &Snapshot) -> Option<Vec<Finding>> {
    if scenario.has(|fault| !fault.is_pause()) {
        return None;
    }
    // A node that still reaches the witness takes over, and a resource host gives up on a service that stands still.
    // Otherwise the loss of a node is no excuse.
    let may_lose_node = scenario.has_witness || scenario.has(|fault| !fault.is_network_pause());
    if may_lose_node && scenario.nodes.iter().any(|node| scenario.has_lost(node, now)) {
        return None;
    }
    let mut findings = Vec::new();
    for (workload, before) in &scenario.before.processes {
        // The script cannot be frozen, and the task ends by itself.
        if matches!(workload, Workload::Script | Workload::Task)
            || scenario.command.is_some_and(|(command, _)| command.restarts(*workload))
        {
            continue;
        }
        let after = now.processes.get(workload).cloned().unwrap_or_default();
        for (node, pid) in before.difference(&after) {
            let detail = format!("{workload:?} had process {pid} on {node}, and now has {after:?}");
            findings.push(Finding::new(Kind::PauseRestartsProcess, detail));
        }
    }
    Some(findings)
}
