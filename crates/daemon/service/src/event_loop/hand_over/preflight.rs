//! Checks whether the installed program can take over. The checks block, so they run outside the event loop.

use crate::runtime::event::ProbeError;
use host_proto::handover::FORMAT_VERSION;
use model::VersionRange;
use std::fs::File;
use std::path::Path;
use std::time::{Duration, Instant};

/// A starting program syncs five times. With syncs slower than this, it falls behind the log meanwhile (leases 18).
const SYNC_LATENCY_MAX: Duration = Duration::from_secs(1);
/// Fewer slow syncs may be a moment's load, such as the installation of the package.
const SYNC_ATTEMPTS: u32 = 3;

/// Returns the functional levels of `program`. `lock` is the lock file of the log.
pub(super) fn check(program: &Path, host_protocol: u32, lock: &File) -> Result<VersionRange, ProbeError> {
    let versions = resource_host::versions::query(program)?;
    if !versions.host_protocols.contains(&host_protocol) {
        return Err(ProbeError::HostProtocol(host_protocol));
    }
    if !versions.hand_over_formats.contains(&FORMAT_VERSION) {
        return Err(ProbeError::HandOverFormat);
    }
    check_sync_latency(lock)?;
    Ok(versions.levels)
}

/// Measures the disk directly, because the log of an idle cluster has no recent writes to judge it by.
fn check_sync_latency(lock: &File) -> Result<(), ProbeError> {
    for _ in 0..SYNC_ATTEMPTS {
        let started_at = Instant::now();
        // The file is empty. Truncating it changes only its timestamps, a write that needs no free space.
        lock.set_len(0).and_then(|()| lock.sync_all()).map_err(ProbeError::Disk)?;
        if started_at.elapsed() <= SYNC_LATENCY_MAX {
            return Ok(());
        }
    }
    Err(ProbeError::SlowDisk)
}
