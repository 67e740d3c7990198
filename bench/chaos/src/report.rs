//! Collects and prints the results of a run, and saves the evidence of a failed one.

use crate::cluster::{GROUPS, TestCluster};
use crate::fault::Fault;
use crate::ledger;
use crate::linearizability::Records;
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::time::Duration;

#[derive(Default)]
pub struct Report {
    /// Number of injections and longest recovery time for each fault.
    faults: BTreeMap<Fault, (usize, Duration)>,
    operations: usize,
    unknown: usize,
    incarnations: usize,
    longest_gap: Duration,
    /// The violations found; empty for a clean run.
    pub violations: Vec<String>,
}

impl Report {
    pub fn add_fault(&mut self, fault: Fault, recovery_time: Option<Duration>) {
        let (count, longest) = self.faults.entry(fault).or_default();
        *count += 1;
        *longest = recovery_time.unwrap_or_default().max(*longest);
    }

    pub fn add_records(&mut self, records: &Records) {
        (self.operations, self.unknown) = (records.count(), records.unknown());
        self.violations.extend(records.check().err());
    }

    /// Checks what the groups have written so far. Returns whether the run is still clean.
    pub fn add_ledgers(&mut self, target: &TestCluster) -> bool {
        self.incarnations = 0;
        for group in GROUPS {
            let text = std::fs::read_to_string(target.ledger(group)).unwrap_or_default();
            match ledger::check(&text) {
                Ok(incarnations) => {
                    self.incarnations += incarnations.len();
                    self.longest_gap = self.longest_gap.max(ledger::longest_gap(&incarnations));
                }
                Err(violation) => {
                    let violation = format!("{group}: {violation}");
                    if !self.violations.contains(&violation) {
                        self.violations.push(violation);
                    }
                }
            }
        }
        self.violations.is_empty()
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:<20} {:>5}  whole again after at most", "fault", "times")?;
        for (fault, (count, longest)) in &self.faults {
            writeln!(f, "{:<20} {count:>5}  {:.1} s", fault.name(), longest.as_secs_f64())?;
        }
        writeln!(f, "{} operations, {} of them with an unknown outcome", self.operations, self.unknown)?;
        let gap = self.longest_gap.as_secs_f64();
        writeln!(
            f,
            "{} owners of {} groups, one after the other; at most {gap:.2} s without one",
            self.incarnations,
            GROUPS.len()
        )?;
        for violation in &self.violations {
            writeln!(f, "WRONG: {violation}")?;
        }
        writeln!(f, "{}", if self.violations.is_empty() { "clean" } else { "not clean" })
    }
}

/// Copies the logs and ledgers out of the lab before it deletes them.
pub fn save_evidence(target: &TestCluster, dir: &Path) {
    let logs = target.lab.nodes().iter().map(|node| (node.log("service"), format!("{}.log", node.name())));
    let ledgers = GROUPS.iter().map(|group| (target.ledger(group), format!("{group}.txt")));
    let saved = std::fs::create_dir_all(dir)
        .and_then(|()| logs.chain(ledgers).try_for_each(|(from, name)| std::fs::copy(from, dir.join(name)).map(drop)));
    match saved {
        Ok(()) => eprintln!("logs and ledgers are in {}", dir.display()),
        Err(error) => eprintln!("{}: {error}", dir.display()),
    }
}
