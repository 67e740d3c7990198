//! What a cluster has to achieve without an administrator: a healthy majority serves requests while a fault lasts, and
//! everything runs again soon after it. A violation is named after its cause, so that a known one hides no other.

use crate::actors::client::Client;
use crate::fact::Scene;
use crate::invariants::{can_elect, healthy_nodes};
use crate::machine::clock::MS;
use crate::world::World;
use cluster_state::runtime::Recovery;
use model::{ClusterTime, NodeId};

/// Longest time for which a healthy majority may leave requests unanswered. It covers the removal of a hung leader.
const STALL_MS_MAX: u64 = 15_000;

const WRITES_PER_RECOVERY: u64 = 20;

#[derive(Default)]
pub(crate) struct Progress {
    index: u64,
    healthy: Vec<NodeId>,
    /// Since this time the same nodes have been healthy, clients have been waiting, and nothing was committed.
    stalled_since: u64,
}

impl World {
    pub(crate) fn check_majority_serves(&mut self) {
        if !self.profile.default_policies {
            return;
        }
        let World { now, computers, network, quorum_witness, .. } = &*self;
        let state = self.oracle.state();
        let scene =
            Scene { now: *now, computers, network, quorum_witness, state, disk_allowance_ms: self.disk_allowance_ms() };
        let healthy = healthy_nodes(&scene);
        let has_votes = can_elect(&scene, &healthy);
        // A node that has only just returned may have lost its vote to dynamic quorum.
        let must_serve = healthy.len() * 2 > state.config().nodes.len() && has_votes;
        let is_stalled = state.index() == self.progress.index && !self.clients.iter().all(Client::is_idle);
        if !must_serve || !is_stalled || healthy != self.progress.healthy {
            self.progress = Progress { index: state.index(), healthy, stalled_since: self.now };
            return;
        }
        if self.now - self.progress.stalled_since <= (STALL_MS_MAX + self.disk_allowance_ms()) * MS {
            return;
        }
        self.progress.stalled_since = self.now;
        let text = format!("nodes {healthy:?} are healthy, but have committed nothing for {STALL_MS_MAX} ms");
        self.fail(if has_votes { "majority_serves" } else { "majority-lost-to-quarantine" }, text);
    }

    /// Returns the time that slow disks add to an election and the commits after it.
    pub(crate) fn disk_allowance_ms(&self) -> u64 {
        WRITES_PER_RECOVERY * self.profile.disk_latency_ms
    }

    /// Returns whether a failed resource will be tried again before the deadline.
    pub(crate) fn awaits_retry(&self, deadline: ClusterTime) -> bool {
        let state = self.oracle.state();
        let mut resources = state.config().resources.keys().filter_map(|id| state.resource_runtime(*id));
        self.profile.default_policies
            && resources.any(|resource| matches!(resource.recovery, Recovery::RetryAt(at) if at <= deadline))
    }

    /// Checks that a cluster that has come to rest has given up on nothing.
    pub(crate) fn check_everything_recovered(&mut self) {
        let state = self.oracle.state().clone();
        for resource in state.config().resources.values() {
            let recovery = state.resource_runtime(resource.id).map(|runtime| runtime.recovery);
            // Limits that the administrator has set may rightly leave a resource failed.
            if self.profile.default_policies && matches!(recovery, Some(Recovery::RetryAt(_) | Recovery::StayFailed)) {
                self.fail("stays-failed", format!("\"{}\" is not tried again in time: {recovery:?}", resource.name));
            }
        }
    }
}
