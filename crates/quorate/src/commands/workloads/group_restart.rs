//! Implements `quorate group restart`. Resources that were offline stay so.

use super::group::{offline, run_operation};
use super::{copies, resource};
use crate::commands::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::probation;
use crate::wait::{self, GroupGoal, ResourceGoal};
use client::{Reply, ResourceView, raw};
use model::ResourceState;
use proto::command::Command;
use proto::command::types::ResourceCommand;

pub(super) async fn run(session: &Session<'_>, group: &str) -> Result<Outcome, Failure> {
    let client = &session.client;
    let global = session.global.waiting();
    let waiting = Session { client: client.clone(), output: session.output, global: &global };
    let before = client.group(group).await?;
    let (stopped, running): (Vec<_>, Vec<_>) =
        client.resources_of(group).await?.into_iter().partition(|resource| resource.state() == ResourceState::Offline);
    if copies::is_template(session, group).await? {
        // The copies restart one at a time, so that one of them always runs.
        for first in stopped.iter().chain(&running).filter(|resource| resource.dependencies.is_empty()) {
            drop(resource::restart(&waiting, &first.id).await?);
        }
        return Ok(copies::group_state(session, client.group(group).await?.into()).await);
    }
    let is_up = !running.is_empty() && running.iter().all(|resource| resource.state() == ResourceState::Online);
    if is_up {
        request_restarts(session, &running).await?;
        if session.global.no_wait {
            return Ok(Outcome::done(Reply::Pending, format!("Restarting {}", before.name)));
        }
        for resource in running {
            wait::resource(session, resource, ResourceGoal::Restarted).await?;
        }
    } else {
        // Nothing is stopped that could not be started again, as on a paused node.
        let trial = client.clone().planning();
        trial.offline_group(group).await?;
        trial.online_group(group, None).await?;
        drop(offline(&waiting, group, false).await?);
        if stopped.is_empty() || running.is_empty() {
            let started = run_operation(session, group, client.online_group_alone(group), GroupGoal::Online(None));
            let outcome = started.await.map_err(Failure::after_changes)?;
            return copies::after_probation(session, group, outcome).await;
        }
        start(&waiting, &running).await.map_err(Failure::after_changes)?;
    }
    // What was down may have been changed, and has not shown that it can run.
    if !is_up || !before.to_restart.is_empty() {
        probation::stays_online(session, group).await?;
    }
    Ok(copies::group_state(session, client.group(group).await?.into()).await)
}

/// Restarts the resources that need no other, and with them all that depend on them. The cluster completes that by
/// itself, so the group does not stay offline if this program or its service ends.
async fn request_restarts(session: &Session<'_>, running: &[ResourceView]) -> Result<(), Failure> {
    let first = || running.iter().filter(|resource| resource.dependencies.is_empty());
    for resource in first() {
        raw::check(&session.client, &Command::Resource(ResourceCommand::Restart { resource: resource.id.clone() }))
            .await?;
    }
    for (nth, resource) in first().enumerate() {
        let requested = session.client.restart_resource(&resource.id).await.map_err(Failure::from);
        requested.map_err(|failure| if nth > 0 { failure.after_changes() } else { failure })?;
    }
    Ok(())
}

async fn start(session: &Session<'_>, resources: &[ResourceView]) -> Result<(), Failure> {
    for resource in resources {
        let before = session.client.resource(&resource.id).await?;
        if session.client.online_resource(&resource.id).await? == Reply::Pending && !session.global.no_wait {
            wait::resource(session, before, ResourceGoal::Online).await?;
        }
    }
    Ok(())
}
