//! One operation on one copy, with the notifications before and after it.

use crate::Node;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Operation {
    Start,
    Stop,
    Promote,
    Demote,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Phase {
    Pre,
    Action,
    Post,
}

/// The copies as they were before the transition, and what happens to them. Agents tell a switchover from a failover by
/// finding both a demotion and a promotion here.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct NotifyLists {
    pub active: BTreeSet<Node>,
    pub inactive: BTreeSet<Node>,
    pub promoted: Option<Node>,
    pub start: Option<Node>,
    pub stop: Option<Node>,
    pub promote: Option<Node>,
    pub demote: Option<Node>,
}

/// A call of the agent: `notify`, or in the action phase `promote` or `demote`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Step {
    /// Each copy takes its steps in this order.
    pub id: u64,
    pub operation: Operation,
    pub phase: Phase,
    pub lists: NotifyLists,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Transition {
    pub step: Step,
    /// The copies that have yet to take the step.
    pub waiting: BTreeSet<Node>,
}

impl Operation {
    pub fn name(self) -> &'static str {
        match self {
            Operation::Start => "start",
            Operation::Stop => "stop",
            Operation::Promote => "promote",
            Operation::Demote => "demote",
        }
    }

    /// Returns whether the resource host does this by itself, as for any other resource.
    pub(super) fn is_start_or_stop(self) -> bool {
        matches!(self, Operation::Start | Operation::Stop)
    }
}
