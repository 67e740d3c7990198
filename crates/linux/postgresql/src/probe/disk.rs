//! Writes a block to each file system of the database. A disk that finishes other writes is busy, however long ours takes.

use super::{Probes, TICK};
use crate::data_directory::DataDirectory;
use os::write_probe::{self, Writability};
use replication::streaming::{Fault, Status};
use rustix::fs::{major, minor};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

const INTERVAL: Duration = Duration::from_secs(1);
/// A new primary needs a few segments of log at once.
const ROOM_BYTES: u64 = 64 << 20;
/// The column of a device's `stat` with the writes that it has finished (the kernel's block/stat.rst).
const WRITES_COLUMN: usize = 4;

/// The writes that each device had finished at the end of the last probe.
type Counts = BTreeMap<u64, Option<u64>>;

impl Probes {
    pub(super) async fn watch_disks(&self) -> Infallible {
        let (mut counts, mut failing_for) = (Counts::new(), Duration::ZERO);
        loop {
            let probing = self.probing();
            let has_data = matches!(
                self.reports.borrow().status,
                Status::Primary(_) | Status::Standby { .. } | Status::Detached { .. }
            );
            let room = if has_data { self.probe_disks(&mut counts).await } else { Writability::Room(u64::MAX) };
            let fault = match room {
                Writability::Full => Some(Fault::DiskIsFull),
                Writability::Rejected => Some(Fault::DiskRejectsWrites),
                Writability::Room(_) | Writability::Unknown => None,
            };
            // A query that fills the disk gives the room back when it fails.
            let is_lasting = failing_for >= self.limit();
            self.update(|findings| {
                findings.disk = fault.filter(|_| is_lasting);
                findings.is_short_of_room = !matches!(room, Writability::Room(ROOM_BYTES..));
                findings.disk_inquiry = probing.inquiry;
            });
            let paused = self.pause(INTERVAL, &probing).await;
            failing_for = if fault.is_some() { failing_for + paused } else { Duration::ZERO };
        }
    }

    /// Reports a disk that hangs while it waits for the result.
    async fn probe_disks(&self, counts: &mut Counts) -> Writability {
        let (data, device, mut known) = (self.data.clone(), Arc::new(AtomicU64::new(0)), std::mem::take(counts));
        let current = Arc::clone(&device);
        let mut work = spawn_blocking(move || (write_everywhere(&data, &current, &mut known), known));
        // Not every file system has a device. The log shows progress too.
        let progress = || finished_writes(device.load(Ordering::Relaxed)).unwrap_or_else(|| self.flushed_lsn());
        let (mut last, mut stalled_for) = (None, Duration::ZERO);
        loop {
            if let Ok(done) = timeout(TICK, &mut work).await {
                let result;
                (result, *counts) = done.unwrap_or((Writability::Unknown, Counts::new()));
                return result;
            }
            let now = progress();
            stalled_for =
                if last.replace(now).is_none_or(|last| last == now) { stalled_for + TICK } else { Duration::ZERO };
            self.update(|findings| findings.disk = (stalled_for >= self.limit()).then_some(Fault::DiskHangs));
        }
    }
}

/// Returns the result of the first file system that fails, or else of the fullest.
fn write_everywhere(data: &DataDirectory, current: &AtomicU64, counts: &mut Counts) -> Writability {
    let directories = [data.path.clone()].into_iter().chain(data.linked_directories().unwrap_or_default());
    let by_device = BTreeMap::from_iter(directories.map(|path| (fs::metadata(&path).map_or(0, |it| it.dev()), path)));
    let mut least = u64::MAX;
    for (device, directory) in by_device {
        current.store(device, Ordering::Relaxed);
        // A disk that has just finished other writes needs no flush to show that it works, and that would slow them down.
        let count = finished_writes(device);
        match write_probe::probe(&directory, count.is_none() || counts.get(&device).is_none_or(|last| *last == count)) {
            Writability::Room(room) => least = least.min(room),
            failed => return failed,
        }
        counts.insert(device, finished_writes(device));
    }
    Writability::Room(least)
}

fn finished_writes(device: u64) -> Option<u64> {
    let counters = fs::read_to_string(format!("/sys/dev/block/{}:{}/stat", major(device), minor(device))).ok()?;
    counters.split_whitespace().nth(WRITES_COLUMN)?.parse().ok()
}
