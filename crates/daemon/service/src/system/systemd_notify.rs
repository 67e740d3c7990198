//! Status notifications to systemd (sd_notify). They do nothing when there is no service manager.

use sd_notify::NotifyState;

/// Extension of the stop timeout: longer than the interval of the notifications, plus a stall between two of them.
const TIMEOUT_EXTENSION_MS: u32 = 60_000;
const _: () = assert!(4 * node::stop::STEP_TIMEOUT_MS <= TIMEOUT_EXTENSION_MS as u64);
const EXTEND_TIMEOUT: NotifyState<'static> = NotifyState::ExtendTimeoutUsec(TIMEOUT_EXTENSION_MS * 1_000);

pub fn ready(status: &str) {
    notify(&[NotifyState::Ready, NotifyState::Status(status)]);
}

/// Reports a reload; the next program then reports ready from this same process.
pub fn reloading() {
    let mut states = vec![NotifyState::Reloading];
    states.extend(NotifyState::monotonic_usec_now());
    notify(&states);
}

pub fn stopping() {
    notify(&[NotifyState::Stopping, EXTEND_TIMEOUT]);
}

/// Extends the stop timeout. Must be repeated within `TIMEOUT_EXTENSION_MS`, or systemd kills a service that exceeds
/// its own timeout.
pub fn extend_timeout() {
    notify(&[EXTEND_TIMEOUT]);
}

fn notify(states: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(states) {
        tracing::debug!(%error, "the service manager could not be notified");
    }
}
