//! Word to the service manager: ready and stopping. Without one, nothing happens.

use sd_notify::NotifyState;

/// Longer than a stop takes once the groups have been moved away, and than a stall between two words.
pub const TIMEOUT_EXTENSION_MS: u32 = 60_000;
const EXTEND_TIMEOUT: NotifyState<'static> = NotifyState::ExtendTimeoutUsec(TIMEOUT_EXTENSION_MS * 1_000);

pub fn ready(status: &str) {
    notify(&[NotifyState::Ready, NotifyState::Status(status)]);
}

/// The next program says ready, as this very process.
pub fn reloading() {
    let mut states = vec![NotifyState::Reloading];
    states.extend(NotifyState::monotonic_usec_now());
    notify(&states);
}

pub fn stopping() {
    notify(&[NotifyState::Stopping, EXTEND_TIMEOUT]);
}

/// To be said again before [`TIMEOUT_EXTENSION_MS`] are over: without it the manager ends what takes longer than its own limit.
pub fn extend_timeout() {
    notify(&[EXTEND_TIMEOUT]);
}

fn notify(states: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(states) {
        tracing::debug!(%error, "the service manager could not be told");
    }
}
