//! Prints the progress of a run, and sums it up.

use crate::fault::{Fault, Injection};
use crate::finding::{Finding, Kind};
use crate::options::name;
use crate::workload::Workload;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::{Duration, UNIX_EPOCH};

#[derive(Default)]
pub struct Report {
    pub rounds: usize,
    /// The rounds in which each kind was found.
    findings: BTreeMap<Kind, BTreeSet<usize>>,
    recoveries: Recoveries,
    recoveries_by_fault: BTreeMap<Fault, Recoveries>,
    /// How much was judged, which tells a clean run from an idle one.
    outages: BTreeMap<Workload, Recoveries>,
    counters: BTreeMap<&'static str, usize>,
}

/// Times from the repair to service; `None` where the service did not return by itself.
#[derive(Default)]
struct Recoveries(Vec<Option<Duration>>);

impl Report {
    pub fn begin_round(&mut self) {
        self.rounds += 1;
        println!("round {}", self.rounds);
    }

    /// Prints a line with the time in UTC, which the cluster's events and logs use too.
    pub fn log(&self, text: &str) {
        let now = UNIX_EPOCH.elapsed().unwrap_or_default();
        let seconds = now.as_secs();
        println!(
            "  {:02}:{:02}:{:02}.{:03} {text}",
            seconds / 3600 % 24,
            seconds / 60 % 60,
            seconds % 60,
            now.subsec_millis()
        );
    }

    pub fn count(&mut self, counter: &'static str, amount: usize) {
        *self.counters.entry(counter).or_default() += amount;
    }

    pub fn add(&mut self, findings: impl IntoIterator<Item = Finding>) {
        for Finding { kind, detail } in findings {
            self.log(&format!("FOUND chaos/{}: {detail}", name(&kind)));
            self.findings.entry(kind).or_default().insert(self.rounds);
        }
    }

    pub fn add_recovery(&mut self, injections: &[Injection], recovery: Option<Duration>) {
        if let Some(time) = recovery {
            self.log(&format!("in service after {:.1} s", time.as_secs_f64()));
        }
        self.recoveries.0.push(recovery);
        for injection in injections {
            self.recoveries_by_fault.entry(injection.fault).or_default().0.push(recovery);
        }
    }

    /// Records when a workload that was down after the repair came back.
    pub fn add_outage(&mut self, workload: Workload, time: Duration) {
        self.log(&format!("{} was back after {:.1} s", name(&workload), time.as_secs_f64()));
        self.outages.entry(workload).or_default().0.push(Some(time));
    }

    /// Each kind counts once in a round.
    pub fn finding_count(&self) -> usize {
        self.findings.values().map(BTreeSet::len).sum()
    }
}

impl fmt::Display for Recoveries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut times: Vec<Duration> = self.0.iter().flatten().copied().collect();
        times.sort_unstable();
        write!(f, "{} of {} recovered", times.len(), self.0.len())?;
        let Some(longest) = times.last() else { return Ok(()) };
        let median = (times[(times.len() - 1) / 2] + times[times.len() / 2]) / 2;
        write!(f, ", median {:.1} s, longest {:.1} s", median.as_secs_f64(), longest.as_secs_f64())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "\nfrom repair to all nodes and workloads in service: {}", self.recoveries)?;
        for (fault, recoveries) in &self.recoveries_by_fault {
            writeln!(f, "  {:<27} {recoveries}", name(fault))?;
        }
        let outages = Recoveries(self.outages.values().flat_map(|outages| outages.0.clone()).collect());
        writeln!(f, "from repair to the return of a workload that was down: {outages}")?;
        for (workload, outages) in &self.outages {
            writeln!(f, "  {:<27} {outages}", name(workload))?;
        }
        writeln!(f, "rounds: {}", self.rounds)?;
        for (counter, count) in &self.counters {
            writeln!(f, "{counter}: {count}")?;
        }
        self.findings
            .iter()
            .try_for_each(|(kind, rounds)| writeln!(f, "FOUND chaos/{} in rounds {rounds:?}", name(kind)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn summary_has_median_longest_and_failures() {
        let times = [Some(9), None, Some(1), Some(3), Some(2)].map(|seconds| seconds.map(Duration::from_secs));
        assert_eq!(Recoveries(times.to_vec()).to_string(), "4 of 5 recovered, median 2.5 s, longest 9.0 s");
    }
}
