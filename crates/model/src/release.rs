//! The release message, with which a resource host declares that everything it ran has stopped and that it will start
//! nothing again (leases 8, 9), and the timeouts of a release.

use crate::id::{Epoch, GroupId, Incarnation, NodeId};
use crate::value::Value;

/// Epoch that marks a group as not released, because part of it may still be running. No group ever reaches this epoch.
pub const NOT_RELEASED: Epoch = Epoch(u64::MAX);

/// Content of a release message. It counts only with a valid signature of its incarnation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Released {
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub cause: ReleaseCause,
    /// Every group in which the host was told to start a resource, with the latest epoch.
    pub groups: Vec<(GroupId, Epoch)>,
}

/// Time after lease expiry at which the guard kills the host's processes, if the host has not stopped them.
pub const HOST_GRACE_MS: u64 = 10;
/// Time after lease expiry at which the host itself is killed, if it has not finished the release.
pub const HOST_KILL_DELAY_MS: u64 = 35;
/// Time that the guard waits for the host to confirm a freeze, before it treats the host as hung (leases 27).
pub const FREEZE_CONFIRM_TIMEOUT_MS: u64 = 1_000;
/// Interval at which the release message is resent. Resending stops after [`RELEASE_RESEND_TIMEOUT_MS`].
pub const RELEASE_RESEND_INTERVAL_MS: u64 = 50;
pub const RELEASE_RESEND_TIMEOUT_MS: u64 = 10_000;

/// Reason why a resource host released everything and ended its incarnation (leases 8).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReleaseCause {
    /// The service died: the host saw its pipe close.
    ServiceDied,
    /// The lease expired without renewal.
    LeaseEnded,
    /// The service was asked to stop.
    Stopped,
}

/// Private property with the timeout of `terminate` during a release, in milliseconds. 0 means that the resource starts
/// nothing that outlives its own processes, so nothing needs to be terminated.
pub const TERMINATE_TIMEOUT: &str = "TerminateTimeout";
/// Default for [`TERMINATE_TIMEOUT`].
pub const TERMINATE_TIMEOUT_MS: u32 = 10_000;

/// Returns the timeout of `terminate` when a node releases a resource that started something outside its own processes.
pub fn terminate_limit_ms(terminate_timeout: Option<&Value>, deadlock_timeout_ms: u32) -> u32 {
    let configured = match terminate_timeout {
        Some(Value::Dword(ms)) => Some(*ms),
        // The property is not in any table, so it is stored as the user typed it.
        Some(Value::Sz(ms)) => ms.trim().parse().ok(),
        _ => None,
    };
    configured.unwrap_or_else(|| TERMINATE_TIMEOUT_MS.min(deadlock_timeout_ms))
}

/// The status code of a resource whose `terminate` keeps failing, so that part of it may still be running.
pub const STOP_FAILED: crate::Win32Code = crate::Win32Code::ERROR_RESMON_INVALID_STATE;

/// The control code with which an administrator confirms that nothing of such a resource is left. Its flag *internal*
/// keeps it from reaching a resource library.
pub const CONFIRM_STOPPED: u32 = 0x0170_1002;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terminate_timeout_defaults_to_ten_seconds() {
        assert_eq!(terminate_limit_ms(None, 300_000), 10_000);
        assert_eq!(terminate_limit_ms(None, 4_000), 4_000);
        assert_eq!(terminate_limit_ms(Some(&Value::Dword(0)), 300_000), 0);
        assert_eq!(terminate_limit_ms(Some(&Value::Sz(" 60000 ".into())), 300_000), 60_000);
        assert_eq!(terminate_limit_ms(Some(&Value::Sz("soon".into())), 300_000), 10_000);
    }
}
