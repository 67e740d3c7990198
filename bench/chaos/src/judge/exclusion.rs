//! Nothing runs twice, and no address answers on two nodes.

use super::Scenario;
use crate::finding::{Finding, Kind};
use crate::observe::address::Ownership;
use crate::observe::ledger::Instance;
use crate::workload::Workload;

/// Time that the daemons of a machine that has stood still get to stop the applications, which wake up with them.
const WAKE_UP_NS: u64 = 1_000_000_000;

pub struct Exclusion<'a> {
    pub scenario: &'a Scenario,
    pub repaired_ns: u64,
}

impl Exclusion<'_> {
    pub fn judge(&self, workload: Workload, instances: &[Instance]) -> Vec<Finding> {
        let mut instances = instances.to_vec();
        instances.sort_by_key(|instance| (instance.epoch, instance.started_ns));
        let mut findings = Vec::new();
        for (old, new) in pairs(&instances).filter(|(old, new)| workload != Workload::Copies || old.node == new.node) {
            if old.epoch == new.epoch && old.node != new.node {
                findings.push(Finding::new(
                    Kind::RunsTwice,
                    format!("{workload:?} has two owners in one epoch: {old:?}, {new:?}"),
                ));
            } else if old.last_ns >= new.started_ns && !self.needs_fencing(workload, old) {
                let overlap_ms = (old.last_ns - new.started_ns) / 1_000_000;
                let detail =
                    format!("{workload:?} ran on {} until {overlap_ms} ms after its start on {}", old.node, new.node);
                findings.push(Finding::new(Kind::RunsTwice, detail));
            }
        }
        findings
    }

    /// Returns whether the manual says that only a watchdog or a power agent prevents this. The lab has neither.
    fn needs_fencing(&self, workload: Workload, old: &Instance) -> bool {
        let was_suspended = self.scenario.injections.iter().any(|injection| injection.suspends(&old.node));
        // The next owner of the script waits for its `terminate`.
        was_suspended && workload != Workload::Script && old.last_ns <= self.repaired_ns + WAKE_UP_NS
    }
}

/// No fault excuses this, because the kernel closes the gate of an address by itself.
pub fn judge_address(address: &str, ownerships: &[Ownership]) -> Option<Finding> {
    let (a, b) = pairs(ownerships).find(|(a, b)| a.node != b.node && a.from_ns < b.to_ns && b.from_ns < a.to_ns)?;
    Some(Finding::new(Kind::AddressAnswersTwice, format!("{address}: {a:?} and {b:?}")))
}

/// Pairs each item with every later one.
fn pairs<T>(items: &[T]) -> impl Iterator<Item = (&T, &T)> {
    items.iter().enumerate().flat_map(|(index, first)| items[index + 1..].iter().map(move |second| (first, second)))
}
