//! The two disk threads. One makes log batches durable, with one sync for all queued batches. The other encodes and
//! saves snapshots, so that a large snapshot delays no log write.

use crate::runtime::event::{Event, EventSender};
use crate::runtime::instruments::SYNC_LATENCY;
use consensus::io::Persist;
use node::{Input, SnapshotTask};
use raft_log::{LogStore, SnapshotStore};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc;
use std::time::Instant;

/// Handle that queues batches for the log thread and tasks for the snapshot thread.
pub struct LogWriter {
    batches: mpsc::Sender<Persist>,
    tasks: mpsc::Sender<SnapshotTask>,
}

impl LogWriter {
    pub fn start(
        log: impl LogStore + Send + 'static,
        snapshots: impl SnapshotStore + Send + 'static,
        events: EventSender,
    ) -> LogWriter {
        let (batches, queued_batches) = mpsc::channel();
        let (tasks, queued_tasks) = mpsc::channel();
        let log_events = events.clone();
        spawn_thread("log", move || write_batches(log, &queued_batches, &log_events));
        spawn_thread("snapshots", move || save_snapshots(snapshots, &queued_tasks, &events));
        LogWriter { batches, tasks }
    }

    pub fn write(&self, batch: Persist) {
        drop(self.batches.send(batch));
    }

    pub fn save(&self, task: SnapshotTask) {
        drop(self.tasks.send(task));
    }
}

/// Spawns a named thread that aborts the process if it panics. A panic is a broken invariant, and a service without its
/// disk or lease thread would look alive to its peers while doing nothing. The resource host sees the exit and releases
/// everything.
pub(crate) fn spawn_thread(name: &str, run: impl FnOnce() + Send + 'static) {
    let run_or_abort = move || {
        if catch_unwind(AssertUnwindSafe(run)).is_err() {
            std::process::abort();
        }
    };
    let thread = std::thread::Builder::new().name(name.into()).spawn(run_or_abort);
    thread.expect("the system can start a thread");
}

fn write_batches(mut log: impl LogStore, queued_batches: &mpsc::Receiver<Persist>, events: &EventSender) {
    while let Ok(first) = queued_batches.recv() {
        let mut group = vec![first];
        group.extend(queued_batches.try_iter());
        let started_at = Instant::now();
        if let Err(error) = log.write(&group) {
            events.send(Event::Fatal(error.to_string()));
            return;
        }
        SYNC_LATENCY.observe(started_at.elapsed());
        let number = group.last().map_or(0, |batch| batch.number);
        events.input(Input::Persisted(number));
    }
}

fn save_snapshots(mut store: impl SnapshotStore, tasks: &mpsc::Receiver<SnapshotTask>, events: &EventSender) {
    while let Ok(task) = tasks.recv() {
        let snapshot = match task.encode() {
            Ok(snapshot) => snapshot,
            Err(error) => {
                events.input(Input::SnapshotFailed(error));
                continue;
            }
        };
        match store.save_snapshot(&snapshot) {
            Ok(()) => events.input(Input::SnapshotTaken(snapshot)),
            Err(error) if error.is_disk_full() => {
                tracing::warn!("a snapshot is postponed, and the log keeps growing: {error}");
                events.input(Input::SnapshotPostponed);
            }
            Err(error) => return events.send(Event::Fatal(error.to_string())),
        }
        // This thread has held a second copy of the state, and now sleeps.
        mimalloc::collect(true);
    }
}
