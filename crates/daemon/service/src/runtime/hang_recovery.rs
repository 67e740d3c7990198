//! HangRecoveryAction: has systemd restart a service whose event loop stands still.
//!
//! Safety does not depend on it, because such a service loses its lease. It brings the node back.

use super::log_writer::spawn_thread;
use crate::system::systemd_notify;
use cluster_state::config::ClusterConfig;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;

const NOTHING: u32 = 0;
const LOG: u32 = 1;
const LIMIT_MIN: Duration = Duration::from_secs(60);
/// A machine that was paused for less than FreezeTimeout keeps its resources, which a restart would end.
const MARGIN: Duration = Duration::from_secs(30);

/// The event loop's end. A thread talks to systemd, which may be slow to listen.
pub(crate) struct HangRecovery(SyncSender<Policy>);

#[derive(Clone, Copy)]
struct Policy {
    action: u32,
    limit: Duration,
}

impl HangRecovery {
    pub(crate) fn start() -> HangRecovery {
        let (sender, receiver) = sync_channel(1);
        spawn_thread("hang recovery", move || relay(&receiver));
        HangRecovery(sender)
    }

    pub(crate) fn show_progress(&self, cluster: &ClusterConfig) {
        let limit = LIMIT_MIN.max(Duration::from_millis(cluster.freeze_timeout_ms) + MARGIN);
        // If the thread is busy, the next sign of life will do.
        let _ = self.0.try_send(Policy { action: cluster.hang_recovery_action, limit });
    }
}

fn relay(progress: &Receiver<Policy>) {
    let mut policy = Policy { action: NOTHING, limit: LIMIT_MIN };
    loop {
        match progress.recv_timeout(policy.limit) {
            Ok(next) => {
                policy = next;
                systemd_notify::watchdog(if policy.action > LOG { policy.limit } else { Duration::ZERO });
            }
            Err(RecvTimeoutError::Timeout) if policy.action == NOTHING => {}
            Err(RecvTimeoutError::Timeout) => tracing::error!("the service has hung for {} s", policy.limit.as_secs()),
            Err(RecvTimeoutError::Disconnected) => return systemd_notify::watchdog(Duration::ZERO),
        }
    }
}
