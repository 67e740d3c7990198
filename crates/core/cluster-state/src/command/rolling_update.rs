//! The report by which a node takes part in a rolling update.

use model::{Incarnation, NodeId};

/// The result of a step that the node has performed itself (policies 37.2).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UpdateStepReport {
    pub node: NodeId,
    pub incarnation: Incarnation,
    /// The revision of the run that asked for the step, so that a late report has no effect.
    pub revision: u64,
    pub outcome: StepOutcome,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StepOutcome {
    Succeeded,
    /// The step has failed, and may be repeated.
    Retryable(String),
    Failed(String),
}
