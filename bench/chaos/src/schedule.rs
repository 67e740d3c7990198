//! The fault schedule. The order, targets and durations of the faults depend only on the seed.

use crate::fault::Fault;
use fastrand::Rng;
use std::fmt;
use std::time::Duration;

const DURATION_MS: std::ops::Range<u64> = 200..6_000;
const PAUSE_MS: std::ops::Range<u64> = 0..1_500;

/// The node that a fault targets. It is resolved when the fault is injected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FaultTarget {
    /// The node that owns the first group.
    Owner,
    Leader,
    /// The node with this index in the lab, starting at 0.
    Node(usize),
}

impl fmt::Display for FaultTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FaultTarget::Owner => f.write_str("the owner"),
            FaultTarget::Leader => f.write_str("the leader"),
            FaultTarget::Node(index) => write!(f, "n{}", index + 1),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Injection {
    pub fault: Fault,
    pub target: FaultTarget,
    pub duration: Duration,
    /// Delay between the recovery and the next fault.
    pub pause: Duration,
}

/// An endless sequence of faults. Every fault occurs once before any repeats.
pub struct Schedule {
    rng: Rng,
    faults: Vec<Fault>,
    remaining: Vec<Fault>,
    nodes: usize,
}

impl Schedule {
    pub fn new(seed: u64, faults: Vec<Fault>, nodes: usize) -> Schedule {
        Schedule { rng: Rng::with_seed(seed), faults, remaining: Vec::new(), nodes }
    }
}

impl Iterator for Schedule {
    type Item = Injection;

    fn next(&mut self) -> Option<Injection> {
        if self.remaining.is_empty() {
            self.remaining.clone_from(&self.faults);
            self.rng.shuffle(&mut self.remaining);
        }
        let target = match self.rng.u8(0..4) {
            0 => FaultTarget::Leader,
            1 => FaultTarget::Node(self.rng.usize(0..self.nodes)),
            _ => FaultTarget::Owner,
        };
        Some(Injection {
            fault: self.remaining.pop()?,
            target,
            duration: Duration::from_millis(self.rng.u64(DURATION_MS)),
            pause: Duration::from_millis(self.rng.u64(PAUSE_MS)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::ValueEnum;

    fn first(seed: u64, count: usize) -> Vec<Injection> {
        Schedule::new(seed, Fault::value_variants().to_vec(), 5).take(count).collect()
    }

    #[test]
    fn seed_determines_schedule() {
        assert_eq!(first(7, 100), first(7, 100));
        assert_ne!(first(7, 100), first(8, 100));
    }

    #[test]
    fn every_fault_occurs_once_before_any_repeats() {
        let all = Fault::value_variants();
        let mut seen: Vec<Fault> = first(3, all.len()).iter().map(|injection| injection.fault).collect();
        seen.sort_unstable();
        assert_eq!(seen, all);
    }
}
