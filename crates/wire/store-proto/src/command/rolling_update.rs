//! Wire conversions of the reports about a rolling update.

use cluster_state::command::{StepOutcome, UpdateStepReport};
use model::{Incarnation, NodeId};
use proto::log::node_command as wire;

pub(super) fn report_to_wire(report: &UpdateStepReport) -> wire::UpdateStepReport {
    wire::UpdateStepReport {
        node: report.node.0,
        incarnation: report.incarnation.0,
        revision: report.revision,
        failure: match &report.outcome {
            StepOutcome::Succeeded => None,
            StepOutcome::Retryable(why) | StepOutcome::Failed(why) => Some(why.clone()),
        },
        may_retry: matches!(report.outcome, StepOutcome::Retryable(_)),
    }
}

pub(super) fn report_from_wire(report: wire::UpdateStepReport) -> UpdateStepReport {
    UpdateStepReport {
        node: NodeId(report.node),
        incarnation: Incarnation(report.incarnation),
        revision: report.revision,
        outcome: match report.failure {
            None => StepOutcome::Succeeded,
            Some(why) if report.may_retry => StepOutcome::Retryable(why),
            Some(why) => StepOutcome::Failed(why),
        },
    }
}
