//! Hand-over: replaces the local service with the installed binary while the node's resources keep running.

use crate::Client;
use crate::connection::rpc;
use crate::request::decode_reply;
use crate::request::plan::cannot_be_planned;
use model::{Refusal, Win32Code};
use proto::client::{HandOverRequest, LocalStatus};
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Interval between status checks of the new service.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Timeout for the new service to take over. Exceeds the longest lease granted for a hand-over.
const SUCCESSOR_TIMEOUT: Duration = Duration::from_secs(30);

impl Client {
    /// Replaces the connected service with the installed binary, without stopping its resources. Returns once the new
    /// service holds its own lease and the cluster has recorded the hand-over.
    ///
    /// A refusal means that the service was not replaced, except for ERROR_CLUSTER_NODE_DOWN (5050): the node restarted
    /// with a new incarnation, and its groups failed over. After ERROR_TIMEOUT, the hand-over may still complete.
    pub async fn hand_over(&self) -> Result<LocalStatus, Refusal> {
        if self.is_planning() {
            return Err(cannot_be_planned());
        }
        let before = self.status().await?;
        let request = self.call_once(|channel| async { rpc(channel).hand_over(HandOverRequest {}).await });
        // A connection error is expected: the old program closes the connection when it is replaced.
        if let Ok(reply) = request.await
            && let Err(refusal) = decode_reply(reply)
        {
            return Err(self.name_upgrade_step(refusal).await);
        }
        self.changed.store(true, Ordering::Relaxed);
        let deadline = Instant::now() + SUCCESSOR_TIMEOUT;
        loop {
            if let Ok(now) = self.status().await {
                if now.incarnation != before.incarnation {
                    return Err(restarted(&now));
                }
                let replaced = now.hand_overs > before.hand_overs && !now.handing_over;
                if replaced && now.member && now.lease_remaining_ms.is_some() {
                    return Ok(now);
                }
            }
            if Instant::now() > deadline {
                return Err(timed_out(&before));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// A service that is too old for a rolling upgrade suggests a restart, after which its node could not join.
    async fn name_upgrade_step(&self, refusal: Refusal) -> Refusal {
        if refusal.code != Win32Code::ERROR_REVISION_MISMATCH {
            return refusal;
        }
        match self.cluster().await {
            Ok(cluster) if !cluster.allows_rolling_upgrade() => {
                let message = format!(
                    "There is no rolling upgrade from functional level {}, so the old service keeps running: stop all \
                     nodes, install this release on each, and then start them",
                    cluster.functional_level
                );
                Refusal::new(refusal.code, message).next("quorate cluster backup saved")
            }
            _ => refusal,
        }
    }
}

fn restarted(now: &LocalStatus) -> Refusal {
    let message = format!(
        "The service of {} was replaced, but its membership ended before the new program could take over: its groups went to other nodes",
        now.node_name
    );
    Refusal::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, message).next("quorate events")
}

fn timed_out(before: &LocalStatus) -> Refusal {
    let seconds = SUCCESSOR_TIMEOUT.as_secs();
    let message = format!("The new program has not taken over from {} within {seconds} s", before.node_name);
    Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate status")
}
