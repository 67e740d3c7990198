//! I/O fencing for shared volumes. Before this node serves a request from a node that knows of another node's removal,
//! it ensures that the removed node can no longer write and that its locks are released. So the removed node's groups
//! can start elsewhere at once.

use super::Volumes;
use super::mount::blocking;
use cluster_state::State;
use model::{Incarnation, NodeId};
use resource_schema::member_name;
use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::sleep;

/// Delay before a failed fencing operation is retried.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// One incarnation of a node.
type Member = (NodeId, Incarnation);

#[derive(Default)]
pub(super) struct Fence {
    /// All nodes that were removed up to this log index are fenced.
    reached: watch::Sender<u64>,
    admitted: Mutex<Admitted>,
}

#[derive(Default)]
struct Admitted {
    members: BTreeSet<Member>,
    relays: Vec<(Member, JoinHandle<()>)>,
}

impl Fence {
    pub(super) async fn reached(&self, index: u64) {
        // This cannot fail: `self` owns the sender.
        drop(self.reached.subscribe().wait_for(|reached| *reached >= index).await);
    }

    /// Runs `relay` for as long as `member` stays a member. Returns false if it is not one now.
    pub(super) fn admit(&self, member: Member, relay: impl Future<Output = ()> + Send + 'static) -> bool {
        let mut admitted = self.admitted();
        admitted.relays.retain(|(_, task)| !task.is_finished());
        let is_member = admitted.members.contains(&member);
        if is_member {
            admitted.relays.push((member, tokio::spawn(relay)));
        }
        is_member
    }

    /// Replaces the set of admitted members. Returns the relay tasks of the removed ones, and whether any member may
    /// have been removed.
    fn replace(&self, members: BTreeSet<Member>) -> (Vec<JoinHandle<()>>, bool) {
        let mut admitted = self.admitted();
        let needs_expiry = admitted.members.is_empty() || !admitted.members.is_subset(&members);
        let relays = std::mem::take(&mut admitted.relays);
        let (retained, removed) = relays.into_iter().partition(|(member, _)| members.contains(member));
        admitted.relays = retained;
        admitted.members = members;
        (removed.into_iter().map(|(_, task)| task).collect(), needs_expiry)
    }

    /// Ignores poisoning: no panic can leave the data half updated.
    fn admitted(&self) -> MutexGuard<'_, Admitted> {
        self.admitted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Volumes {
    /// Fences removed nodes until the service stops.
    pub(super) async fn run_fencing(&self) {
        let mut latest = self.api.router.latest.clone();
        loop {
            let published = latest.get();
            let members = members(&published.state);
            let (removed, needs_expiry) = self.fence.replace(members.clone());
            for task in removed {
                task.abort();
                // Once the task has finished or been aborted, none of its data can reach a server.
                drop(task.await);
            }
            while needs_expiry && !self.expire_others(&published.state, &members).await {
                sleep(RETRY_INTERVAL).await;
            }
            self.fence.reached.send_replace(published.state.index());
            if !latest.changed().await {
                return;
            }
        }
    }

    /// Expires all non-members on the servers of all volumes. On success, their pending requests have been completed or
    /// rejected.
    async fn expire_others(&self, state: &State, members: &BTreeSet<Member>) -> bool {
        let names: Vec<String> = members.iter().map(|(node, incarnation)| member_name(*node, *incarnation)).collect();
        for volume in state.shared_volumes() {
            let (place, names) = (self.place(volume.resource), names.clone());
            if let Err(error) = blocking(move || shared_volume::expire_others(&place, &names)).await {
                tracing::warn!(volume = volume.name, %error, "cannot fence a removed node yet, so other nodes have to wait");
                return false;
            }
        }
        true
    }
}

fn members(state: &State) -> BTreeSet<Member> {
    state.config().nodes.keys().filter_map(|node| Some((*node, state.active_incarnation(*node)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn fence_disconnects_and_rejects_non_members() {
        let fence = Fence::default();
        let member = |node, incarnation| (NodeId(node), Incarnation(incarnation));
        assert!(!fence.admit(member(1, 1), std::future::pending()));
        fence.replace(BTreeSet::from([member(1, 1), member(2, 1)]));
        assert!(fence.admit(member(1, 1), std::future::pending()) && fence.admit(member(2, 1), std::future::pending()));
        let (removed, needs_expiry) = fence.replace(BTreeSet::from([member(1, 2), member(2, 1)]));
        assert_eq!((removed.len(), needs_expiry), (1, true));
        assert!(!fence.admit(member(1, 1), async {}) && fence.admit(member(1, 2), async {}));
        let (removed, needs_expiry) = fence.replace(BTreeSet::from([member(1, 2), member(2, 1), member(3, 1)]));
        assert_eq!((removed.len(), needs_expiry), (0, false));
    }
}
