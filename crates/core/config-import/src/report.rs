//! The report: what became of each construct of the input.

use crate::failover::Failover;
use serde_json::{Value as Json, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;
use std::sync::Arc;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Location {
    pub file: Arc<str>,
    /// Counted from 1.
    pub line: usize,
}

impl Location {
    pub(crate) fn start_of(path: &Path) -> Location {
        Location { file: path.to_string_lossy().into(), line: 1 }
    }

    pub(crate) fn construct(&self, text: &str) -> Construct {
        Construct { location: self.clone(), text: text.into() }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.line)
    }
}

/// A part of the input, as the report quotes it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Construct {
    pub location: Location,
    pub text: Arc<str>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Verdict {
    /// The cluster does the same, or has no need for the construct.
    Exact,
    /// The cluster behaves differently, or the importer has assumed something.
    Approximated,
    /// The construct has no equivalent or is a mistake, so the result is incomplete.
    Refused,
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Verdict::Exact => "exact",
            Verdict::Approximated => "approximated",
            Verdict::Refused => "refused",
        })
    }
}

#[derive(Debug)]
pub struct Finding<'a> {
    pub construct: &'a Construct,
    pub verdict: Verdict,
    pub reason: String,
}

impl fmt::Display for Finding<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}: {}: {}", self.construct.location, self.verdict, self.construct.text, self.reason)
    }
}

/// One finding for each construct. Several stages may judge a construct; the worst verdict stands, with its reasons.
#[derive(Default, Debug)]
pub struct Report {
    verdicts: BTreeMap<Construct, (Verdict, BTreeSet<String>)>,
    /// What holds for the result as a whole.
    pub(crate) notes: Vec<String>,
    pub(crate) failovers: Vec<Failover>,
}

impl Report {
    pub(crate) fn add(&mut self, construct: &Construct, verdict: Verdict, reason: impl Into<String>) {
        let (worst, reasons) = self.verdicts.entry(construct.clone()).or_insert((verdict, BTreeSet::new()));
        if verdict > *worst {
            *worst = verdict;
            reasons.clear();
        }
        if verdict == *worst {
            reasons.insert(reason.into());
        }
    }

    pub(crate) fn exact(&mut self, construct: &Construct, reason: impl Into<String>) {
        self.add(construct, Verdict::Exact, reason);
    }

    pub(crate) fn approximate(&mut self, construct: &Construct, reason: impl Into<String>) {
        self.add(construct, Verdict::Approximated, reason);
    }

    pub(crate) fn refuse(&mut self, construct: &Construct, reason: impl Into<String>) {
        self.add(construct, Verdict::Refused, reason);
    }

    /// Returns the value of `result`, or refuses the construct with its error.
    pub(crate) fn ok_or_refuse<T>(&mut self, construct: &Construct, result: Result<T, impl fmt::Display>) -> Option<T> {
        result.map_err(|error| self.refuse(construct, error.to_string())).ok()
    }

    /// Forgets an approximation that a later stage has made untrue.
    pub(crate) fn retract_approximation(&mut self, construct: &Construct) {
        if matches!(self.verdicts.get(construct), Some((Verdict::Approximated, _))) {
            self.verdicts.remove(construct);
        }
    }

    pub(crate) fn has_finding(&self, construct: &Construct) -> bool {
        self.verdicts.contains_key(construct)
    }

    /// Returns the findings by file and line.
    pub fn findings(&self) -> impl Iterator<Item = Finding<'_>> {
        self.verdicts.iter().map(|(construct, (verdict, reasons))| Finding {
            construct,
            verdict: *verdict,
            reason: reasons.iter().map(String::as_str).collect::<Vec<_>>().join("; "),
        })
    }

    pub fn count(&self, verdict: Verdict) -> usize {
        self.verdicts.values().filter(|(found, _)| *found == verdict).count()
    }

    pub fn to_json(&self) -> Json {
        let findings = self.findings().map(|Finding { construct, verdict, reason }| {
            json!({
                "file": *construct.location.file,
                "line": construct.location.line,
                "construct": *construct.text,
                "verdict": verdict.to_string(),
                "reason": reason,
            })
        });
        json!({
            "findings": findings.collect::<Json>(),
            "failovers": self.failovers.iter().map(Failover::to_json).collect::<Json>(),
            "notes": self.notes,
            "exact": self.count(Verdict::Exact),
            "approximated": self.count(Verdict::Approximated),
            "refused": self.count(Verdict::Refused),
        })
    }
}

/// A line for each finding, group and note, and one with the totals.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.findings().try_for_each(|finding| writeln!(f, "{finding}"))?;
        self.failovers.iter().try_for_each(|failover| writeln!(f, "failover: {failover}"))?;
        self.notes.iter().try_for_each(|note| writeln!(f, "note: {note}"))?;
        let verdicts = [Verdict::Exact, Verdict::Approximated, Verdict::Refused];
        f.write_str(&verdicts.map(|verdict| format!("{} {verdict}", self.count(verdict))).join(", "))
    }
}
