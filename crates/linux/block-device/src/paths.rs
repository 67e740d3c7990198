//! Sends commands to a disk through its paths. A SCSI registration belongs to one path, and the kernel's call for all
//! paths of a multipath map fails as soon as one of them is down.

use crate::device::{Access, Device};
use crate::operation::PathReport;
use crate::parallel::{Wait, in_parallel, is_answer};
use crate::reservation::{DeviceError, ReservationState, Reservations};
use crate::{Disk, Key, Machine, PathState, device_mapper};
use std::io;
use std::time::Duration;

/// Time after which a request is also sent on the next path.
const NEXT_PATH_DELAY: Duration = Duration::from_millis(300);
/// A path counts as lost if it answers this much later than the fastest one.
const SLOW_PATH_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns the paths that are worth a try. Blocked ones are only if there is no other, since a command waits on them.
fn candidates(machine: &Machine, mut paths: Vec<Disk>) -> Result<Vec<Disk>, DeviceError> {
    let best = paths.iter().map(|path| machine.path_state(&path.name)).min();
    if best.is_none_or(|best| best == PathState::Failed) {
        let reasons: Vec<String> = paths.iter().filter_map(|path| machine.path_failure(&path.name)).collect();
        let reason = if reasons.is_empty() { "it has no path".to_owned() } else { reasons.join(", ") };
        return Err(io::Error::other(reason).into());
    }
    paths.retain(|path| Some(machine.path_state(&path.name)) <= best);
    Ok(paths)
}

/// Returns the disk's answer among the results of its paths, or else the most hopeful error.
fn best_result<T>(results: impl IntoIterator<Item = Result<T, DeviceError>>) -> Result<T, DeviceError> {
    let rank = |result: &Result<T, DeviceError>| match result {
        Ok(_) => 0,
        Err(DeviceError::Conflict | DeviceError::Unsupported) => 1,
        Err(DeviceError::Busy(_)) => 2,
        Err(DeviceError::Io(_)) => 3,
    };
    results.into_iter().min_by_key(rank).unwrap_or_else(|| Err(io::Error::other("it has no path").into()))
}

/// Returns the first answer to a request that is safe to send on several paths.
pub(crate) fn on_any_path<T: Send + 'static>(
    machine: &Machine,
    paths: Vec<Disk>,
    request: impl Fn(&Disk) -> Result<T, DeviceError> + Send + Sync + 'static,
) -> Result<T, DeviceError> {
    best_result(in_parallel(&candidates(machine, paths)?, Wait::First(NEXT_PATH_DELAY), request))
}

/// The result of trying every path of a disk.
pub(crate) struct ProbedPaths {
    /// Never empty.
    pub(crate) working: Vec<Disk>,
    /// What is wrong with each of the others.
    pub(crate) lost: Vec<String>,
}

impl ProbedPaths {
    /// Also counts the paths as lost that answer, but that the disk's map has failed. A standby controller reports
    /// reservations, and a path that has returned stays failed without multipathd. Fails if no path is left.
    pub(crate) fn usable(&self, machine: &Machine, disk: &Disk) -> Result<PathReport, DeviceError> {
        // A failure of dmsetup says nothing about the disk, and is no reason for a failover. These paths have
        // just answered, and if the map uses none of them, its I/O fails or stalls, which the health check notices.
        let failed = device_mapper::failed_paths(disk).unwrap_or_default();
        let is_failed = |path: &&Disk| machine.attribute(&path.name, "dev").is_some_and(|it| failed.contains(&it));
        let unused = self.working.iter().filter(is_failed).map(|path| format!("{} is failed in the map", path.name));
        let unused: Vec<String> = unused.collect();
        let report = PathReport {
            working: self.working.len() - unused.len(),
            lost: [&self.lost[..], &unused].concat(),
            warnings: Vec::new(),
        };
        if report.working == 0 { Err(io::Error::other(report.lost.join(", ")).into()) } else { Ok(report) }
    }
}

/// Tries every path of the disk with a command that changes nothing. Fails if none answers.
pub(crate) fn probe(machine: &Machine, disk: &Disk) -> Result<ProbedPaths, DeviceError> {
    let all = machine.paths_of(disk);
    let tried = candidates(machine, all.clone())?;
    let results =
        in_parallel(&tried, Wait::AfterFirst(SLOW_PATH_TIMEOUT), |path| Device::open(path, Access::Shared)?.read());
    if !results.iter().any(is_answer) {
        return Err(best_result(results).expect_err("a success is an answer"));
    }
    let untried = all.iter().filter(|path| !tried.contains(path));
    let lost = untried.filter_map(|path| machine.path_failure(&path.name)).collect();
    let mut probed = ProbedPaths { working: Vec::new(), lost };
    for (path, result) in tried.into_iter().zip(results) {
        match result {
            Err(error @ (DeviceError::Io(_) | DeviceError::Busy(_))) => {
                probed.lost.push(format!("{}: {error}", path.name))
            }
            _ => probed.working.push(path),
        }
    }
    Ok(probed)
}

/// Several paths to one disk, which act as one.
pub(crate) struct Paths<R = Device>(Vec<R>);

impl Paths {
    pub(crate) fn open(paths: &[Disk]) -> Result<Paths, DeviceError> {
        let devices = paths.iter().map(|path| Device::open(path, Access::Shared));
        Ok(Paths(devices.collect::<io::Result<_>>()?))
    }
}

impl<R: Reservations> Paths<R> {
    /// Tries one path after the other. A conflict may only mean that this path has no key.
    fn on_first<T>(&mut self, command: impl Fn(&mut R) -> Result<T, DeviceError>) -> Result<T, DeviceError> {
        let mut failures = Vec::new();
        for path in &mut self.0 {
            match command(path) {
                Ok(answer) => return Ok(answer),
                failure => failures.push(failure),
            }
        }
        best_result(failures)
    }
}

impl<R: Reservations> Reservations for Paths<R> {
    fn read(&mut self) -> Result<ReservationState, DeviceError> {
        self.on_first(R::read)
    }

    fn register(&mut self, own: Key) -> Result<(), DeviceError> {
        self.0.iter_mut().try_for_each(|path| path.register(own))
    }

    fn unregister(&mut self, own: Key) -> Result<(), DeviceError> {
        best_result(self.0.iter_mut().map(|path| path.unregister(own)))
    }

    fn reserve(&mut self, own: Key) -> Result<(), DeviceError> {
        self.on_first(|path| path.reserve(own))
    }

    fn preempt(&mut self, own: Key, other: Key) -> Result<(), DeviceError> {
        self.on_first(|path| path.preempt(own, other))
    }

    fn clear(&mut self, own: Key) -> Result<(), DeviceError> {
        self.on_first(|path| path.clear(own))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reservation::tests::{FakePath, claimant, reserved_by_node_3};
    use crate::reservation::{acquire, check, release};

    #[test]
    fn every_path_of_the_owner_may_write_and_none_of_its_predecessor() {
        let disk = reserved_by_node_3();
        let paths = |numbers: &[u32]| Paths(numbers.iter().map(|number| FakePath::new(&disk, *number)).collect());
        let writers =
            || [3, 10, 11, 20, 21].into_iter().filter(|path| disk.borrow().may_write(*path)).collect::<Vec<_>>();
        acquire(&mut paths(&[10, 11]), claimant(1, 2), &|| true).unwrap();
        assert_eq!(writers(), [10, 11]);
        // Path 20 is down during the failover, and returns without a key.
        acquire(&mut paths(&[21]), claimant(2, 3), &|| true).unwrap();
        assert_eq!(writers(), [21]);
        check(&mut paths(&[20, 21]), claimant(2, 3).key).unwrap();
        release(&mut paths(&[20, 21]), claimant(2, 3).key).unwrap();
        assert_eq!(writers().len(), 5);
    }
}
