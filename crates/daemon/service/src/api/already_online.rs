//! Confirms that something is "already online" before a client is told so. After a power loss of all nodes, the state
//! lists the dead services and their groups as up until their leases have expired. A service that is no member yet
//! asks their heartbeats; one that is stale for another reason refuses.

use crate::api_handle::ClientApi;
use crate::assessment::stale_refusal;
use crate::router::outcome_unknown;
use crate::runtime::published_state::PublishedState;
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, ResourceCommand};
use cluster_state::outcome::Reply;
use model::{Attempt, GroupId, GroupState, Refusal, ResourceId, ResourceState};
use proto::client::{Consistency, Freshness};
use std::time::Duration;
use tokio::time::timeout;

/// Interval for looking at heartbeats, which do not change the state.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The states that a command has found, and that may date from before a power loss.
#[derive(PartialEq, Eq)]
pub(super) struct Unconfirmed {
    group: GroupId,
    group_state: GroupState,
    resources: Vec<(ResourceId, ResourceState, Attempt)>,
}

pub(super) fn applies_to(api: &ClientApi, latest: &PublishedState, command: &Command) -> bool {
    let claims_online = matches!(
        command,
        Command::Group(GroupCommand::Online { .. } | GroupCommand::Move { .. })
            | Command::Resource(ResourceCommand::Online { .. })
    );
    claims_online && api.freshness(latest, Consistency::Local) != Freshness::Current
}

/// Returns the states to confirm, if there are any. Call it before the command is executed.
pub(super) async fn find(api: &ClientApi, command: &Command) -> Result<Option<Unconfirmed>, Refusal> {
    api.router.read().await?;
    // After a join or an election, the lease and the leader are about to come.
    let has_settled = |_: &PublishedState, freshness| !matches!(freshness, Freshness::NoLease | Freshness::NoQuorum);
    let (published, freshness) = api.await_freshness(Consistency::Linearizable, has_settled).await;
    let state = &published.state;
    let is_online = |found: &Unconfirmed| found.resources.iter().any(|(_, state, _)| *state == ResourceState::Online);
    let found = group_of(state, command).map(|group| Unconfirmed::of(state, group)).filter(is_online);
    match freshness {
        Freshness::Restarted | Freshness::NotMember => Ok(found),
        stale if stale != Freshness::Current && found.is_some() => Err(stale_refusal(stale)),
        _ => Ok(None),
    }
}

impl Unconfirmed {
    fn of(state: &State, group: GroupId) -> Unconfirmed {
        let config = state.config();
        let resources = config.groups.get(&group).into_iter().flat_map(|group| group.resources.iter());
        let resources = resources
            .flat_map(|id| config.with_copies(*id))
            .filter_map(|id| state.resource_runtime(id).map(|runtime| (id, runtime.state, runtime.attempt)))
            .collect();
        Unconfirmed { group, group_state: state.group_state(group), resources }
    }

    /// Waits until the owners prove to be alive, or the old leases have expired. If the group has changed by then, the
    /// reply is Pending instead of Done, so that the client waits for the outcome.
    pub(super) async fn confirm(self, api: &ClientApi) -> Result<Reply, Refusal> {
        wait_until(api, |state| self.has_live_owners(api, state) || !lists_predecessor(api, state)).await?;
        // The other dead nodes are removed by entries of their own, which precede this node's join. A node that cannot
        // join, such as a quarantined one, still has to answer.
        let lease = Duration::from_millis(api.router.latest.get().state.members().lease_ms);
        let joined = wait_until(api, |state| self.has_live_owners(api, state) || api.is_member(state));
        timeout(lease, joined).await.unwrap_or(Ok(()))?;
        let now = Unconfirmed::of(&api.router.latest.get().state, self.group);
        Ok(if now == self { Reply::Done } else { Reply::Pending })
    }

    /// Returns whether the incarnations that run the resources have sent heartbeats since this service started.
    fn has_live_owners(&self, api: &ClientApi, state: &State) -> bool {
        let online = self.resources.iter().filter(|(_, found, _)| *found == ResourceState::Online);
        let mut owners = online.filter_map(|(id, ..)| state.listed_owner(state.config().resources.get(id)?.group));
        owners.all(|node| api.contacts.incarnation(node) == state.active_incarnation(node))
    }
}

fn group_of(state: &State, command: &Command) -> Option<GroupId> {
    match command {
        Command::Group(GroupCommand::Online { group, .. } | GroupCommand::Move { group, .. }) => {
            state.resolve_group(group).ok()
        }
        Command::Resource(ResourceCommand::Online { resource, .. }) => {
            state.resolve_resource(resource).ok().map(|id| state.config().resources[&id].group)
        }
        _ => None,
    }
}

fn lists_predecessor(api: &ClientApi, state: &State) -> bool {
    state.active_incarnation(api.me()).is_some_and(|listed| listed != api.incarnation)
}

async fn wait_until(api: &ClientApi, condition: impl Fn(&State) -> bool) -> Result<(), Refusal> {
    let mut latest = api.router.latest.clone();
    while !condition(&latest.get().state) {
        if timeout(POLL_INTERVAL, latest.changed()).await == Ok(false) {
            return Err(outcome_unknown("this node's service is stopping"));
        }
    }
    Ok(())
}
