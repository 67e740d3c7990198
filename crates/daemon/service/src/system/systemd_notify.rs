//! Status notifications to systemd (sd_notify). They do nothing when there is no service manager.

use sd_notify::NotifyState;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// Extension of the stop timeout: longer than the interval of the notifications, plus a stall between two of them.
const TIMEOUT_EXTENSION_MS: u32 = 60_000;
const _: () = assert!(4 * node::stop::STEP_TIMEOUT_MS <= TIMEOUT_EXTENSION_MS as u64);
const EXTEND_TIMEOUT: NotifyState<'static> = NotifyState::ExtendTimeoutUsec(TIMEOUT_EXTENSION_MS * 1_000);

/// While it is set, the watchdog stays off: the next program may be one that does not feed it.
static IS_RELOADING: Mutex<bool> = Mutex::new(false);

pub fn ready(status: &str) {
    *IS_RELOADING.lock().unwrap_or_else(PoisonError::into_inner) = false;
    notify(&[NotifyState::Ready, NotifyState::Status(status)]);
}

/// Reports a reload; the next program then reports ready from this same process.
pub fn reloading() {
    *IS_RELOADING.lock().unwrap_or_else(PoisonError::into_inner) = true;
    let mut states = vec![NotifyState::Reloading, NotifyState::WatchdogUsec(0)];
    states.extend(NotifyState::monotonic_usec_now());
    notify(&states);
}

/// Has systemd restart the service unless this is repeated within `limit`. Zero turns that off.
pub fn watchdog(limit: Duration) {
    let is_reloading = IS_RELOADING.lock().unwrap_or_else(PoisonError::into_inner);
    if !*is_reloading {
        // `WatchdogUsec` ends at 71 minutes.
        notify(&[NotifyState::Custom(&format!("WATCHDOG_USEC={}", limit.as_micros())), NotifyState::Watchdog]);
    }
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
