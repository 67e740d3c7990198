//! Cleans up after earlier incarnations, before this one starts its resource host (leases 10).

use crate::runtime::event::{Event, EventSender};
use crate::runtime::log_writer::spawn_thread;
use resource_host::leftovers::{self, CleanupError};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Cleans up at once, unless a release is pending. A `terminate` can take long, and meanwhile the node has to vote, and
/// to show that it is alive (leases 34). `lock` is the lock of the log, if there is a log.
pub fn begin(state_dir: &Path, lock: Option<File>) -> Result<Option<PendingCleanup>, CleanupError> {
    // Volumes first, because processes may be blocked on them.
    shared_volume::abandon(&resource_types::volumes_directory(state_dir))?;
    if leftovers::is_release_pending(state_dir)? {
        leftovers::kill_applications(state_dir)?;
        return Ok(Some(PendingCleanup { state_dir: state_dir.to_owned(), is_in_background: false, _lock: lock }));
    }
    kill_all(state_dir).map(|()| None)
}

/// A guard for what [`begin`] has left. If the start fails, at whichever step, dropping it finishes the cleanup.
pub struct PendingCleanup {
    state_dir: PathBuf,
    is_in_background: bool,
    /// Keeps another service from starting a host, which the cleanup would kill.
    _lock: Option<File>,
}

impl PendingCleanup {
    /// Finishes the cleanup, however long it takes, and then sends [`Event::CleanedUp`].
    pub fn finish_in_background(mut self, events: EventSender) {
        self.is_in_background = true;
        spawn_thread("cleanup", move || {
            wait_for_release(&self.state_dir);
            while let Err(error) = kill_all(&self.state_dir) {
                tracing::error!("this node cannot join yet: {error}");
                std::thread::sleep(RETRY_DELAY);
            }
            events.send(Event::CleanedUp);
        });
    }

    /// A host that has yet to terminate something is spared, because no new host would take that over. Waiting for it
    /// would delay the next attempt to start, and with it this node's vote.
    fn finish_after_failed_start(&self) -> Result<(), CleanupError> {
        if leftovers::is_terminating(&self.state_dir)? {
            return Ok(());
        }
        wait_for_release(&self.state_dir);
        kill_all(&self.state_dir)
    }
}

impl Drop for PendingCleanup {
    fn drop(&mut self) {
        if !self.is_in_background
            && let Err(error) = self.finish_after_failed_start()
        {
            tracing::error!("{error}");
        }
    }
}

fn wait_for_release(state_dir: &Path) {
    if let Err(error) = leftovers::wait_for_release(state_dir) {
        tracing::warn!(%error, "a `terminate` of the previous incarnation cannot be waited for, and is called again");
    }
}

fn kill_all(state_dir: &Path) -> Result<(), CleanupError> {
    let killed = leftovers::clean_up(state_dir)?;
    if !killed.is_empty() {
        tracing::warn!(processes = ?killed, "killed processes left over from an earlier incarnation of this node");
    }
    Ok(())
}
