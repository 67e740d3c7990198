//! Limits on the work of one import. Includes, parameters and loops can each multiply a small file without bound.

use crate::{ImportError, Location};

const STEPS_MAX: usize = 200_000;
const BYTES_MAX: usize = 16 << 20;
const LINE_BYTES_MAX: usize = 4096;
const DEPTH_MAX: usize = 32;

#[derive(Default)]
pub(crate) struct Budget {
    steps: usize,
    bytes: usize,
}

impl Budget {
    /// Accounts for one file, line, statement, substitution or path of the given size.
    pub(super) fn spend(&mut self, location: &Location, bytes: usize) -> Result<(), ImportError> {
        self.steps += 1;
        self.bytes += bytes;
        check(location, self.steps, STEPS_MAX, "lines, statements and expansions")?;
        check(location, self.bytes, BYTES_MAX, "bytes after expansion")
    }
}

pub(super) fn check_line(location: &Location, line: &str) -> Result<(), ImportError> {
    check(location, line.len(), LINE_BYTES_MAX, "bytes in a line")
}

pub(super) fn check_depth(location: &Location, depth: usize) -> Result<(), ImportError> {
    check(location, depth, DEPTH_MAX, "levels of nested blocks, includes or parameters")
}

fn check(location: &Location, used: usize, limit: usize, unit: &'static str) -> Result<(), ImportError> {
    if used > limit { Err(ImportError::Limit { location: location.clone(), limit, unit }) } else { Ok(()) }
}
