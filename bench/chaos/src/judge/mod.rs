//! The judgements: pure functions from what was done and observed to findings.

pub mod data;
pub mod demand;
pub mod exclusion;
pub mod linearizability;
pub mod maintenance;
pub mod panic;
pub mod pause;
pub mod service;
pub mod status;
#[cfg(test)]
mod tests;

use crate::command::Command;
use crate::fault::{Fault, Injection};
use crate::observe::snapshot::Snapshot;
use crate::workload::Workload;

/// The number of an event, which unlike its text never changes (docs/events.md).
const NODE_IS_ISOLATED: u32 = 864;

/// A cluster, and what a round has done to it.
#[derive(Clone, Default)]
pub struct Scenario {
    pub nodes: Vec<&'static str>,
    pub has_witness: bool,
    pub workloads: Vec<Workload>,
    pub injections: Vec<Injection>,
    /// The command, and its target.
    pub command: Option<(Command, &'static str)>,
    /// The healthy cluster at the start of the round.
    pub before: Snapshot,
}

impl Scenario {
    fn has(&self, matches: impl Fn(Fault) -> bool) -> bool {
        self.injections.iter().any(|injection| matches(injection.fault))
    }

    fn has_at(&self, node: &str, fault: Fault) -> bool {
        self.injections.iter().any(|injection| injection.fault == fault && injection.node == node)
    }

    /// Returns whether the cluster has removed the node since the start of the round, even if it is back.
    fn has_lost(&self, node: &str, now: &Snapshot) -> bool {
        let is_replaced =
            self.before.node(node).zip(now.node(node)).is_some_and(|(old, new)| old.incarnation != new.incarnation);
        is_replaced || now.events.iter().any(|event| event.number == NODE_IS_ISOLATED && event.subject_name == node)
    }
}
