//! Before this node serves a volume to nodes that know of the removal of another one, it has made sure that the removed node writes nothing more there,
//! and that its locks are free. So what ran on that node may start elsewhere at once.

use super::Volumes;
use super::attached::blocking;
use cluster_state::State;
use model::{Incarnation, NodeId};
use resource_types::member_name;
use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::sleep;

/// After the kernel has refused it.
const TRY_AGAIN: Duration = Duration::from_millis(200);

/// A life of a node.
type Member = (NodeId, Incarnation);

#[derive(Default)]
pub(super) struct Fence {
    /// All nodes that were removed up to this index of the log are fenced.
    reached: watch::Sender<u64>,
    admitted: Mutex<Admitted>,
}

#[derive(Default)]
struct Admitted {
    members: BTreeSet<Member>,
    carried: Vec<(Member, JoinHandle<()>)>,
}

impl Fence {
    pub(super) async fn reached(&self, index: u64) {
        // It lives as long as this.
        drop(self.reached.subscribe().wait_for(|reached| *reached >= index).await);
    }

    /// Carries on for as long as the member is one; false when it is none.
    pub(super) fn admit(&self, member: Member, carrying: impl Future<Output = ()> + Send + 'static) -> bool {
        let mut admitted = self.admitted();
        admitted.carried.retain(|(_, task)| !task.is_finished());
        let is_member = admitted.members.contains(&member);
        if is_member {
            admitted.carried.push((member, tokio::spawn(carrying)));
        }
        is_member
    }

    /// From now on these alone. Answers what was carried for others, and whether there were others.
    fn replace(&self, members: BTreeSet<Member>) -> (Vec<JoinHandle<()>>, bool) {
        let mut admitted = self.admitted();
        let has_lost = admitted.members.is_empty() || !admitted.members.is_subset(&members);
        let carried = std::mem::take(&mut admitted.carried);
        let (stay, gone) = carried.into_iter().partition(|(member, _)| members.contains(member));
        admitted.carried = stay;
        admitted.members = members;
        (gone.into_iter().map(|(_, task)| task).collect(), has_lost)
    }

    /// No panic leaves it half changed.
    fn admitted(&self) -> MutexGuard<'_, Admitted> {
        self.admitted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Volumes {
    /// As long as this service runs.
    pub(super) async fn keep_fence(&self) {
        let mut latest = self.api.router.latest.clone();
        loop {
            let published = latest.get();
            let members = members(&published.state);
            let (gone, has_lost) = self.fence.replace(members.clone());
            for task in gone {
                task.abort();
                // Ended or aborted: nothing of it reaches a server any more.
                drop(task.await);
            }
            while has_lost && !self.expire_others(&published.state, &members).await {
                sleep(TRY_AGAIN).await;
            }
            self.fence.reached.send_replace(published.state.index());
            if !latest.changed().await {
                return;
            }
        }
    }

    /// What they have said already is done or refused when this ends.
    async fn expire_others(&self, state: &State, members: &BTreeSet<Member>) -> bool {
        let names: Vec<String> = members.iter().map(|(node, life)| member_name(*node, *life)).collect();
        for volume in state.shared_volumes() {
            let (place, names) = (self.place(volume.resource), names.clone());
            if let Err(error) = blocking(move || shared_volume::expire_others(&place, &names)).await {
                tracing::warn!(volume = volume.name, %error, "a node that was removed cannot be fenced yet, and others wait");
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
    async fn who_is_no_member_is_cut_off_and_not_let_in() {
        let fence = Fence::default();
        let member = |node, life| (NodeId(node), Incarnation(life));
        assert!(!fence.admit(member(1, 1), std::future::pending()));
        fence.replace(BTreeSet::from([member(1, 1), member(2, 1)]));
        assert!(fence.admit(member(1, 1), std::future::pending()) && fence.admit(member(2, 1), std::future::pending()));
        let (gone, has_lost) = fence.replace(BTreeSet::from([member(1, 2), member(2, 1)]));
        assert_eq!((gone.len(), has_lost), (1, true));
        assert!(!fence.admit(member(1, 1), async {}) && fence.admit(member(1, 2), async {}));
        let (gone, has_lost) = fence.replace(BTreeSet::from([member(1, 2), member(2, 1), member(3, 1)]));
        assert_eq!((gone.len(), has_lost), (0, false));
    }
}
