//! Wire conversions of the progress of rolling updates and restarts.

use super::wire;
use cluster_state::runtime::{HealthGate, UpdateProgress};
use model::ClusterTime;

pub(super) fn to_wire(gate: &HealthGate) -> wire::HealthGate {
    wire::HealthGate {
        started_ms: gate.started.0,
        checks: gate.checks.clone(),
        stable_since_ms: gate.stable_since.map(|at| at.0),
        due_ms: gate.due.map(|at| at.0),
    }
}

pub(super) fn from_wire(gate: wire::HealthGate) -> HealthGate {
    HealthGate {
        started: ClusterTime(gate.started_ms),
        checks: gate.checks,
        stable_since: gate.stable_since_ms.map(ClusterTime),
        due: gate.due_ms.map(ClusterTime),
    }
}

pub(super) fn update_to_wire(progress: &UpdateProgress) -> wire::UpdateProgress {
    wire::UpdateProgress { revision: progress.revision, gate: Some(to_wire(&progress.gate)) }
}

pub(super) fn update_from_wire(progress: wire::UpdateProgress) -> UpdateProgress {
    UpdateProgress { revision: progress.revision, gate: progress.gate.map(from_wire).unwrap_or_default() }
}
