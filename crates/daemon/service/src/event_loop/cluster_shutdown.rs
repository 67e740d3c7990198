//! The end of a whole cluster on this machine: what runs here is ended in order, and the service ends once every other node has taken note too, or none
//! is there to wait for. Of a cluster that was destroyed the node's settings and state are removed then: the next life of the
//! service waits to be configured (docs/decisions/0006-joining.md).

use crate::event_loop::{EventLoop, ExitReason};
use crate::lifecycle::setup::{self, StartOptions};
use model::{Refusal, Win32Code};
use node::Now;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// How long the others are waited for, beyond what one node is given. They need this node's copy of the log until they have read the same in theirs.
const PEERS_TIMEOUT_MS: u64 = 10_000;
/// ... and how long when there is no leader any more: the leader has read it, and has gone.
const LEADERLESS_TIMEOUT_MS: u64 = 1_000;
/// The threads of a life that is over close its files.
const UNLOCK_TIMEOUT: Duration = Duration::from_secs(10);
const UNLOCK_POLL_INTERVAL: Duration = Duration::from_millis(20);

impl EventLoop {
    /// By this node's own copy of the state, to which only a majority can have brought it.
    /// A destroyed one is forgotten also where the service is stopping for another reason.
    pub(crate) fn check_cluster_shutdown(&mut self, now: Now) {
        let (state, me) = (self.node.state(), self.host.node());
        let destroyed = state.config().cluster.destroyed;
        let shut_down = state.is_shut_down(me) && self.node.is_member() && !self.is_stopping();
        let (reason, text) = match self.loop_state.health.cluster_exit {
            Some(ExitReason::Destroyed) => return,
            _ if destroyed => {
                let text = "destroyed: what runs here is ended, and this machine forgets that it was a node";
                (ExitReason::Destroyed, text)
            }
            _ if shut_down => {
                (ExitReason::ShutDown, "shut down: what runs here is taken offline, and this service stops")
            }
            _ => return,
        };
        tracing::warn!("the cluster was {text}");
        self.loop_state.health.cluster_exit = Some(reason);
        self.loop_state.health.drain = None;
        self.start_shutdown(now);
    }

    /// `finished`: the resource host has ended everything. `limit_ms`: how long it is given for that.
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

/// Removes what made this machine a node, once the life that is over has let go of it.
pub(crate) fn reset_node(start: &StartOptions) -> Result<(), Refusal> {
    let deadline = Instant::now() + UNLOCK_TIMEOUT;
    loop {
        match setup::reset(&start.settings, &start.state_dir) {
            Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_NODE_UP && Instant::now() < deadline => {
                sleep(UNLOCK_POLL_INTERVAL);
            }
            done => return done.map(|_| ()),
        }
    }
}
