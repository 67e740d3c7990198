//! The trace of a run. The last lines are retained for the failure report, and all lines are printed on request.

pub(crate) mod entries;

use crate::machine::clock::MS;
use std::collections::VecDeque;

const RETAINED_LINES: usize = 40;

pub(crate) struct Trace {
    print: bool,
    last: VecDeque<String>,
    /// Hash of all lines. Two runs of the same seed must have the same hash.
    hash: u64,
}

impl Trace {
    pub(crate) fn new(print: bool) -> Trace {
        Trace { print, last: VecDeque::new(), hash: 0xcbf2_9ce4_8422_2325 }
    }

    pub(crate) fn log(&mut self, now: u64, text: &str) {
        let line = format!("{:>10.3} ms  {text}", now as f64 / MS as f64);
        for byte in line.bytes() {
            self.hash = (self.hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
        }
        if self.print {
            println!("{line}");
        }
        if self.last.len() == RETAINED_LINES {
            self.last.pop_front();
        }
        self.last.push_back(line);
    }

    pub(crate) fn last_lines(&self) -> Vec<String> {
        self.last.iter().cloned().collect()
    }

    pub(crate) fn hash(&self) -> u64 {
        self.hash
    }
}
