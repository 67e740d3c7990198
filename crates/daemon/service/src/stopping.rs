//! The service stops: its resources are taken offline, and the cluster takes note.

use crate::event_loop::{Ended, EventLoop};
use model::BootTime;
use node::timing::STOP_LIMIT_MS;
use node::{Input, Now};

/// How long a stopping service waits for a leader who could take note: there is none when all nodes stop at once.
pub(crate) const ALONE_LIMIT_MS: u64 = 1_000;

impl EventLoop {
    pub(crate) fn is_stopping(&self) -> bool {
        self.memory.watch.stopping_since.is_some()
    }

    /// It was asked to stop, and perhaps its groups are being moved away first.
    pub(crate) fn was_asked_to_stop(&self) -> bool {
        self.is_stopping() || self.memory.watch.leaving.is_some()
    }

    pub(crate) fn begin_stop(&mut self, now: Now) {
        if !self.is_stopping() {
            tracing::info!("stopping: resources are taken offline here");
            crate::notify::stopping();
            self.memory.watch.stopping_since = Some(now.boot);
            self.node.handle(now, Input::Stopping);
            self.host.finish();
        }
    }

    /// A stopping service is done when the cluster has taken note, or cannot.
    pub(crate) fn watch_stop(&mut self, now: BootTime) {
        let Some(since) = self.memory.watch.stopping_since else { return };
        let waited_ms = now.since_ns(since) / 1_000_000;
        let finished = self.host.has_finished();
        if let Some(end) = self.memory.watch.ends_with_cluster.clone() {
            return self.watch_others_end(end, waited_ms, finished, STOP_LIMIT_MS);
        }
        let released = finished && !self.node.is_member() && !self.node.leaves_vote_behind();
        let alone = finished && self.node.leader().is_none() && waited_ms > ALONE_LIMIT_MS;
        let late = waited_ms > STOP_LIMIT_MS;
        if late && !finished {
            let seconds = STOP_LIMIT_MS / 1_000;
            tracing::warn!("not everything was taken offline within {seconds} s: what still runs is ended now");
        }
        if released || alone || late {
            self.memory.ended = Some(Ended::Stopped);
        }
    }
}
