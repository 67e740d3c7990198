//! Compares what runs with what a configuration file asks for, and makes it so.

use super::Session;
use crate::exit_status::Failure;
use crate::probation::{self, Since};
use crate::shell;
use crate::wait::{self, GroupGoal, ResourceGoal};
use client::{Fate, GroupView, Reply, Win32Code};
use config_file::{DesiredConfig, DisplayedValue, ObjectDiff, ValueDiff};
use model::GroupState;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct LiveState {
    /// The IDs of the file's groups.
    pub(super) groups: BTreeSet<String>,
    /// The groups to bring online (`true`) or offline, by name.
    pub(super) requests: BTreeMap<String, bool>,
    /// The groups that the file wants online, and that are meant to be online already.
    online: Vec<GroupView>,
    /// The running resources of the file's groups that have older properties than the stored ones, with their groups.
    outdated: BTreeMap<String, String>,
}

impl LiveState {
    pub(super) async fn read(session: &Session<'_>, desired: &DesiredConfig) -> Result<LiveState, Failure> {
        let (requests, groups) = (desired.group_states.clone(), desired.group_ids());
        let mut live = LiveState { groups, requests, ..LiveState::default() };
        let mut views = probation::current_views(session, live.groups.iter().map(String::as_str)).await?;
        for group in live.groups.iter().filter_map(|id| views.remove(id)) {
            if live.requests.get(&group.name) != Some(&false) {
                live.outdated.extend(group.to_restart.iter().map(|name| (name.clone(), group.name.clone())));
            }
            let is_partial = group.state() == GroupState::PartialOnline && !group.unwell;
            if is_partial && desired.online_groups.contains(&group.id) {
                let (name, start) = (&group.name, shell::quorate(&["group", "online", &group.name]));
                session.output.warn(&format!("some resources of {name} are offline by request; `{start}` starts them"));
            }
            live.online.extend(desired.online_groups.contains(&group.id).then_some(group));
        }
        Ok(live)
    }

    /// Refuses if the service is too old to say which resources need a restart. It cannot assess the cluster either.
    pub(super) async fn require_service(session: &Session<'_>) -> Result<(), Failure> {
        match session.client.brief_assessment(Vec::new()).await {
            Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_OLD_VERSION => Err(refusal.into()),
            _ => Ok(()),
        }
    }

    /// Adds the groups that are started or stopped to the description of the changes.
    pub(super) fn describe(&self, mut changes: Vec<ObjectDiff>) -> Vec<ObjectDiff> {
        let requested = self.requests.iter().map(|(name, online)| (name, value("online", !online, *online)));
        let unwell = self.online.iter().filter(|group| group.unwell).map(|group| {
            let state = if group.state() == GroupState::Online { "not serving" } else { &group.state };
            (&group.name, value("state", state, GroupState::Online.name()))
        });
        let mut values = BTreeMap::from_iter(requested.chain(unwell));
        for group in changes.iter_mut().filter(|change| change.kind == "group") {
            group.values.extend(values.remove(&group.name));
        }
        changes.extend(values.into_iter().map(|(name, value)| changed("group", name, "", value)));
        changes
    }

    pub(super) fn describe_restarts(&self, changes: &mut Vec<ObjectDiff>) {
        for (name, group) in &self.outdated {
            let value = value("needs restart", true, false);
            match changes.iter_mut().find(|change| change.kind == "resource" && change.name == *name) {
                Some(change) => change.values.push(value),
                None => changes.push(changed("resource", name, group, value)),
            }
        }
    }

    pub(super) fn outdated(&self) -> impl Iterator<Item = String> {
        self.outdated.keys().cloned()
    }

    /// Starts and stops the groups, restarts the resources `to_restart`, and makes sure that all of it stays up. Returns
    /// whether something is still pending.
    pub(super) async fn converge(
        &self,
        session: &Session<'_>,
        changes: &[ObjectDiff],
        to_restart: &[String],
    ) -> Result<bool, Failure> {
        let has_new_resource = |group: &GroupView| {
            changes.iter().any(|it| it.kind == "resource" && it.fate == Fate::Made && it.group == group.name)
        };
        let to_start = self.online.iter().filter(|group| group.unwell || has_new_resource(group));
        let requests =
            BTreeMap::from_iter(self.requests.clone().into_iter().chain(to_start.map(|it| (it.name.clone(), true))));
        let (mut started, is_pending) = request_states(session, &requests).await?;
        started.extend(restart(session, to_restart).await?);
        if session.global.no_wait {
            return Ok(is_pending);
        }
        let ids = BTreeSet::from_iter(started.iter().chain(self.online.iter().map(|group| &group.id)));
        let mut current = probation::current_views(session, ids.iter().map(|id| id.as_str())).await?;
        // A start does not help a group that is online, and does not serve.
        let is_stuck = |before: &&GroupView| before.unwell && before.state() == GroupState::Online;
        if let Some(now) = self.online.iter().filter(is_stuck).filter_map(|it| current.get(&it.id)).find(|it| it.unwell)
        {
            let message = format!("Group {} is online, and does not serve: {}", now.name, now.reason);
            return Err(Failure::failed(Win32Code::ERROR_RESOURCE_FAILED, message)
                .next(shell::quorate(&["explain", &now.name])));
        }
        let since = |id: &String| if started.contains(id) { Since::Now } else { Since::ItsStart };
        let watched = ids.into_iter().filter_map(|id| Some((current.remove(id)?, since(id))));
        probation::stay_online(session, watched.collect()).await?;
        Ok(false)
    }
}

/// Requests all states before it waits for any, because groups may depend on each other. Returns the IDs of the groups
/// that were started, and whether any request was pending.
async fn request_states(
    session: &Session<'_>,
    states: &BTreeMap<String, bool>,
) -> Result<(BTreeSet<String>, bool), Failure> {
    let (mut started, mut starting, mut stopping) = (BTreeSet::new(), Vec::new(), Vec::new());
    for (name, online) in states {
        let before = session.client.group(name).await?;
        let reply = match online {
            true if before.persistent_state != 0 && before.state() == GroupState::Pending => Reply::Pending,
            true => session.client.online_group_alone(name).await?,
            false => session.client.offline_group(name).await?,
        };
        if reply == Reply::Pending {
            started.extend(online.then(|| before.id.clone()));
            if *online { &mut starting } else { &mut stopping }.push(before);
        }
    }
    let is_pending = !starting.is_empty() || !stopping.is_empty();
    if !session.global.no_wait {
        wait::groups(session, stopping, &GroupGoal::Offline).await?;
        let running = wait::groups(session, starting, &GroupGoal::Online(None)).await?;
        // A group that was deleted in the meantime fails the command.
        for id in started.iter().filter(|id| !running.contains_key(*id)) {
            session.client.group(id).await?;
        }
    }
    Ok((started, is_pending))
}

/// Restarts one resource after the other, unless it has been restarted with its provider. Returns the IDs of their groups.
async fn restart(session: &Session<'_>, resources: &[String]) -> Result<Vec<String>, Failure> {
    let mut groups = Vec::new();
    for name in resources {
        let before = session.client.group(&session.client.resource(name).await?.group_id).await?;
        if !before.to_restart.contains(name) {
            continue;
        }
        let resource = session.client.resource(name).await?;
        session.client.restart_resource(name).await?;
        groups.push(before.id.clone());
        if !session.global.plan {
            wait::resource(session, resource, ResourceGoal::Restarted).await?;
            wait::running_again(session, vec![before]).await?;
        }
    }
    Ok(groups)
}

fn value<T: ToString + Into<serde_json::Value>>(name: &str, before: T, after: T) -> ValueDiff {
    let shown = |value: T| Some(DisplayedValue { text: value.to_string(), json: value.into() });
    ValueDiff { name: name.into(), before: shown(before), after: shown(after) }
}

fn changed(kind: &'static str, name: &str, group: &str, value: ValueDiff) -> ObjectDiff {
    ObjectDiff { kind, name: name.into(), group: group.into(), fate: Fate::Changed, values: vec![value] }
}
