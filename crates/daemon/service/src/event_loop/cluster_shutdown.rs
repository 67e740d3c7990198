//! Local handling of a cluster-wide shutdown or destruction. Resources are stopped in order, and the service exits once
//! all other nodes have seen the entry too, or none is left to wait for.
//!
//! After a destruction the node's settings and state are removed, and the restarted service waits to be configured
//! (docs/decisions/0006-joining.md).

use crate::event_loop::{EventLoop, ExitReason};
use node::Now;

/// How long to wait for the other nodes, on top of a single node's stop timeout. They need this node's vote and log
/// until they have applied the same entry.
const PEERS_TIMEOUT_MS: u64 = 10_000;
/// How long to wait when there is no leader any more, because it has applied the entry and exited.
const LEADERLESS_TIMEOUT_MS: u64 = 1_000;

impl EventLoop {
    /// Starts stopping if the local state, which only a majority can have changed, shows that the cluster was shut down
    /// or destroyed. A destruction takes effect even if the service is already stopping for another reason.
    pub(crate) fn check_cluster_shutdown(&mut self, now: Now) {
        let (state, me) = (self.node.state(), self.host.node());
        let destroyed = state.config().cluster.destroyed;
        let shut_down = state.is_shut_down(me) && self.node.is_member() && !self.is_stopping();
        let (reason, text) = match self.loop_state.health.cluster_exit {
            Some(ExitReason::Destroyed) => return,
            _ if destroyed => {
                let text = "destroyed: the resources on this node are stopped, and its settings and state are removed";
                (ExitReason::Destroyed, text)
            }
            None if shut_down => (
                ExitReason::ShutDown,
                "shut down: the resources on this node are taken offline, and this service stops",
            ),
            _ => return,
        };
        tracing::warn!("the cluster was {text}");
        self.loop_state.health.cluster_exit = Some(reason);
        if destroyed { self.start_shutdown(now) } else { self.start_drain(now) }
    }

    /// Exits once the other nodes are done, or on timeout. `finished`: the resource host has stopped everything.
    /// `limit_ms`: the time it is given for that.
    pub(crate) fn await_peers_exit(&mut self, reason: ExitReason, waited_ms: u64, finished: bool, limit_ms: u64) {
        let state = self.node.state();
        let mut nodes = state.config().nodes.keys();
        let all_left = nodes.all(|node| state.active_incarnation(*node).is_none());
        let leaderless = self.node.leader().is_none() && waited_ms > LEADERLESS_TIMEOUT_MS;
        let timed_out = waited_ms > limit_ms + PEERS_TIMEOUT_MS;
        if (finished && (all_left || leaderless)) || timed_out {
            self.loop_state.exit_reason = Some(reason);
        }
    }
}
