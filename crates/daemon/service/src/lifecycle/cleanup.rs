//! Cleans up after earlier incarnations, before this one starts its resource host (leases 10).

use crate::runtime::event::{Event, EventSender};
use crate::runtime::log_writer::spawn_thread;
use resource_host::leftovers::{self, CleanupError};
use std::path::{Path, PathBuf};
use std::time::Duration;

const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Cleans up at once and returns true, unless a release is pending. A `terminate` can take long, and meanwhile the
/// node has to vote, and to show that it is alive (leases 34).
pub fn begin(state_dir: &Path) -> Result<bool, CleanupError> {
    // Volumes first, because processes may be blocked on them.
    shared_volume::abandon(&resource_types::volumes_directory(state_dir))?;
    if leftovers::is_release_pending(state_dir)? {
        leftovers::kill_applications(state_dir)?;
        return Ok(false);
    }
    kill_all(state_dir).map(|()| true)
}

/// Does what [`begin`] has left, however long it takes, and then sends [`Event::CleanedUp`].
pub fn finish_in_background(state_dir: PathBuf, events: EventSender) {
    spawn_thread("cleanup", move || {
        wait_for_release(&state_dir);
        while let Err(error) = kill_all(&state_dir) {
            tracing::error!("this node cannot join yet: {error}");
            std::thread::sleep(RETRY_DELAY);
        }
        events.send(Event::CleanedUp);
    });
}

/// Cleans up although the service cannot start. A host that has yet to terminate something is spared, because no new
/// host would take that over. Waiting for it would delay the next attempt to start, and with it this node's vote.
pub fn after_failed_start(state_dir: &Path) {
    let finished = begin(state_dir).and_then(|is_clean| {
        if is_clean || leftovers::is_terminating(state_dir)? {
            return Ok(());
        }
        wait_for_release(state_dir);
        kill_all(state_dir)
    });
    if let Err(error) = finished {
        tracing::error!("{error}");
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
