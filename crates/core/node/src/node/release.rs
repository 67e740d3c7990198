//! Ends the incarnation after its resource host has released everything, because it gets no other host (leases 8, 9).

use super::Node;
use crate::effects::EndCause;
use crate::host::released_command;
use model::release::RELEASE_RESEND_TIMEOUT_MS;
use model::{BootTime, Released};

/// Interval for repeating the proposal, which the log may have dropped.
const RETRY_MS: u64 = 200;

pub(super) struct OwnRelease {
    message: Released,
    retry_at: BootTime,
    /// From then on the host no longer sends the message to the peers.
    gives_up_at: BootTime,
}

impl Node {
    /// Returns whether this incarnation's resource host has released everything.
    pub fn has_released(&self) -> bool {
        self.release.is_some()
    }

    pub(super) fn handle_host_finished(&mut self, now: BootTime, message: Released) {
        self.proposals.push(released_command(message.clone()));
        let (retry_at, gives_up_at) = (now.plus_ms(RETRY_MS), now.plus_ms(RELEASE_RESEND_TIMEOUT_MS));
        self.release = Some(OwnRelease { message, retry_at, gives_up_at });
    }

    /// The cluster ignores a release that omits what an earlier host has started. Only the end of the service then frees
    /// the node's groups. A stop has its own time limits.
    pub(super) fn drive_release(&mut self, now: BootTime) {
        let (is_listed, is_stopping) = (self.is_member() || self.is_isolated(), self.is_stopping());
        let Some(release) = &mut self.release else { return };
        if now >= release.gives_up_at && !is_stopping {
            self.ended.get_or_insert(EndCause::HostFinished);
        } else if now >= release.retry_at && is_listed {
            release.retry_at = now.plus_ms(RETRY_MS);
            self.proposals.push(released_command(release.message.clone()));
        }
    }
}
