//! Waits for the outcome of an operation: its object reaches the goal, or stops changing short of it.

use crate::{Client, GroupSetView, GroupView, ResourceView};
use model::{GroupState, ObjectKind, Refusal, ResourceState};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// An object that stays this long in a stable state other than the goal is considered stuck there. This is longer than
/// the default RestartDelay.
const STALL_TIMEOUT: Duration = Duration::from_secs(2);

/// A bit of a group's StatusInformation.
const WAITING_FOR_DEPENDENCIES: u64 = 0x1000;

/// The rules by which a group waits for its dependents or for notifications.
const DEFERRAL_RULES: [&str; 3] = ["policies 11.27", "policies 33.8", "policies 34.5"];

impl Client {
    /// Like [`Client::wait_for_group`], but also returns the view of a group that has stopped changing without
    /// reaching its goal. A state other than Pending does not prove that: a Failed group may be about to restart.
    pub async fn wait_for_group_outcome(
        &self,
        group: &str,
        is_reached: impl Fn(&GroupView) -> bool,
        timeout: Duration,
    ) -> Result<GroupView, Refusal> {
        let started = Instant::now();
        loop {
            let mut stall = StallDetector::default();
            let until = |now: &GroupView| {
                let status = (now.state() != GroupState::Pending)
                    .then(|| format!("{} {} {}", now.state, now.owner_id, now.epoch));
                is_reached(now) || stall.is_stalled(status)
            };
            let now = self.wait_for_group(group, until, timeout.saturating_sub(started.elapsed())).await?;
            if is_reached(&now)
                || !(waits_for_pending_provider(self, &now).await || is_pending_despite_failure(self, &now).await)
            {
                return Ok(now);
            }
        }
    }

    /// Like [`Client::wait_for_group_outcome`], for a resource.
    pub async fn wait_for_resource_outcome(
        &self,
        resource: &str,
        is_reached: impl Fn(&ResourceView) -> bool,
        timeout: Duration,
    ) -> Result<ResourceView, Refusal> {
        let started = Instant::now();
        loop {
            let mut stall = StallDetector::default();
            let until = |now: &ResourceView| {
                let status =
                    (!now.state().is_pending()).then(|| format!("{} {} {}", now.state, now.owner_id, now.attempt));
                is_reached(now) || stall.is_stalled(status)
            };
            let now = self.wait_for_resource(resource, until, timeout.saturating_sub(started.elapsed())).await?;
            if is_reached(&now) || !awaits_its_turn(self, &now).await {
                return Ok(now);
            }
        }
    }
}

async fn waits_for_pending_provider(client: &Client, group: &GroupView) -> bool {
    if group.waiting.is_empty() {
        return false;
    }
    // Twice, because the start may pass from a set to a group between two queries.
    for _ in (0..2).filter(|_| group.status_information & WAITING_FOR_DEPENDENCIES != 0 || !group.depends_on.is_empty())
    {
        if let (Ok(groups), Ok(sets)) = (client.groups().await, client.group_sets().await)
            && has_starting_provider(group, &groups, &sets)
        {
            return true;
        }
    }
    // The group itself comes last, because it starts the moment that its provider is online.
    client.group(&group.id).await.is_ok_and(|it| it.state() == GroupState::Pending || it.state != group.state)
}

/// Returns whether a group that this one starts after, directly or not, is pending, or a set is in its StartupDelay.
fn has_starting_provider(group: &GroupView, groups: &[GroupView], sets: &[GroupSetView]) -> bool {
    let by_name = BTreeMap::from_iter(groups.iter().map(|it| (&it.name, it)));
    let (mut open, mut seen) = (vec![group], BTreeSet::from([&group.name]));
    while let Some(dependent) = open.pop() {
        let own = sets.iter().find(|set| set.name == dependent.group_set);
        let is_awaited = |set: &&GroupSetView| {
            set.is_global
                || set.name == dependent.depends_on_set
                || own.is_some_and(|it| it.depends_on.contains(&set.name))
        };
        let awaited = Vec::from_iter(sets.iter().filter(|set| !set.ready).filter(is_awaited));
        let names = dependent.depends_on.iter().chain(awaited.iter().flat_map(|set| &set.groups));
        let providers =
            Vec::from_iter(names.filter(|name| seen.insert(*name)).filter_map(|name| by_name.get(name).copied()));
        if awaited.iter().any(|set| set.ready_in_ms.is_some())
            || providers.iter().any(|it| it.state() == GroupState::Pending)
        {
            return true;
        }
        open.extend(providers.into_iter().filter(|it| it.state() != GroupState::Online));
    }
    false
}

/// A group with a failed resource is Failed even while its other resources start or stop.
async fn is_pending_despite_failure(client: &Client, group: &GroupView) -> bool {
    let id = &group.id;
    // The queries follow the order of the steps, so that none is missed between two of them.
    group.state() == GroupState::Failed
        && (has_deferred_steps(client, id).await
            || client.resources_of(id).await.is_ok_and(|all| all.iter().any(|it| it.state().is_pending()))
            || client.group(id).await.is_ok_and(|it| it.state != group.state))
}

async fn has_deferred_steps(client: &Client, group: &str) -> bool {
    let explained = client.explain(Some(ObjectKind::Group), group, None).await;
    explained.is_ok_and(|it| it.obstacles.iter().any(|obstacle| DEFERRAL_RULES.contains(&obstacle.rule.as_str())))
}

/// A resource keeps its state while its providers start, its dependents stop or other copies are notified, however long
/// that takes.
async fn awaits_its_turn(client: &Client, resource: &ResourceView) -> bool {
    let group = &resource.group_id;
    let is_changing = |it: &ResourceView| it.state().is_pending() || it.id == resource.id && it.state != resource.state;
    if has_deferred_steps(client, group).await {
        return true;
    }
    // A group with a failed resource is never Pending, so its resources count too.
    resource.state() != ResourceState::Failed
        && (client.group(group).await.is_ok_and(|it| it.state() == GroupState::Pending)
            || client.resources_of(group).await.is_ok_and(|all| all.iter().any(is_changing)))
}

/// Detects that an object has stopped changing.
#[derive(Default)]
struct StallDetector {
    status: Option<(String, Instant)>,
}

impl StallDetector {
    /// Returns true once `status` has been the same for [`STALL_TIMEOUT`]. `status` is `None` while an operation is
    /// pending.
    fn is_stalled(&mut self, status: Option<String>) -> bool {
        match (status, &self.status) {
            (Some(now), Some((before, since))) if now == *before => since.elapsed() >= STALL_TIMEOUT,
            (status, _) => {
                self.status = status.map(|now| (now, Instant::now()));
                false
            }
        }
    }
}
