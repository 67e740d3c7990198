//! No commit is lost, and a restore works.

use crate::finding::{Finding, Kind};
use lab::Skip;

/// Takes the numbers of acknowledged rows and of rows that were read, which the primary lacks.
pub fn commits([committed, read]: [usize; 2]) -> Option<Finding> {
    let detail = format!("PostgreSQL has lost {committed} commits and {read} rows that were read");
    (committed + read > 0).then(|| Finding::new(Kind::CommitLost, detail))
}

/// Takes the number of acknowledged rows that a restore from the archive lacks.
pub fn archive(missing: Result<usize, Skip>) -> Option<Finding> {
    let detail = match missing {
        Ok(0) => return None,
        Ok(count) => format!("a restore from the archive lacks {count} rows"),
        Err(Skip(error)) => error,
    };
    Some(Finding::new(Kind::ArchiveIsIncomplete, detail))
}

pub fn restore(result: Result<(), Skip>, is_as_saved: bool) -> Option<Finding> {
    match result {
        Ok(()) if is_as_saved => None,
        Ok(()) => Some(Finding::new(Kind::RestoreFails, "the restore has succeeded, but a changed value is not back")),
        Err(Skip(error)) => Some(Finding::new(Kind::RestoreFails, error)),
    }
}
