//! A resource host's last word: "everything I ran is gone, and I start nothing again" (leases 8, 9).

use crate::id::{Epoch, GroupId, Incarnation, NodeId};
use crate::value::Value;

/// A group of which something may be left is listed at this epoch, which no group ever has: it is not released.
pub const NOT_RELEASED: Epoch = Epoch(u64::MAX);

/// What is said. It proves something only with the signature of its incarnation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Released {
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub cause: ReleaseCause,
    /// Every group of which the host was told to start something, with the latest epoch.
    pub groups: Vec<(GroupId, Epoch)>,
}

/// After the end of the lease: the host gets so long before the guard kills what it runs.
pub const HOST_GRACE_MS: u64 = 10;
/// After the end of the lease: the host gets so long to have let go before it is killed itself.
pub const HOST_KILL_DELAY_MS: u64 = 35;
/// How often the last word is said, and for how long at most.
pub const RELEASE_RESEND_INTERVAL_MS: u64 = 50;
pub const RELEASE_RESEND_TIMEOUT_MS: u64 = 10_000;

/// Why a resource host let everything go and ended its incarnation (leases 8).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReleaseCause {
    /// The service died: the host saw its pipe close.
    ServiceDied,
    /// The lease ended without renewal.
    LeaseEnded,
    /// The service was asked to stop.
    Stopped,
}

/// The private property that says how long `terminate` may take when a node lets go, in milliseconds. 0: the resource starts nothing that
/// outlives its own processes, so nothing has to be terminated.
pub const TERMINATE_TIMEOUT: &str = "TerminateTimeout";
/// Where that is not set.
pub const TERMINATE_TIMEOUT_MS: u32 = 10_000;

/// How long `terminate` may take when a node lets go of a resource that started something elsewhere.
pub fn terminate_limit_ms(terminate_timeout: Option<&Value>, deadlock_timeout_ms: u32) -> u32 {
    let configured = match terminate_timeout {
        Some(Value::Dword(ms)) => Some(*ms),
        // The property is in no table, so it is stored as it was typed.
        Some(Value::Sz(ms)) => ms.trim().parse().ok(),
        _ => None,
    };
    configured.unwrap_or_else(|| TERMINATE_TIMEOUT_MS.min(deadlock_timeout_ms))
}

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
