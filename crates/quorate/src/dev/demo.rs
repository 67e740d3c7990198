//! The demo role: a group with a web server, created once and then left to the user.

use super::directory::DevCluster;
use crate::exit_status::Failure;
use crate::shell::shell_word;
use client::{Client, GroupView, PropertyChange, PropertyScope, raw};
use model::GroupState;
use model::{GroupId, NodeId, Refusal, ResourceId, Value, Win32Code};
use proto::command::Command;
use proto::command::types::{GroupCommand, ResourceCommand};
use std::path::Path;
use std::time::Duration;

pub(super) const GROUP: &str = "Web";
const RESOURCE: &str = "Web Server";
const RESOURCE_TYPE: &str = "Generic Application";

/// CLUSGROUP_TYPE GenericApplication.
const GROUP_TYPE: u32 = 107;

/// How long to wait for the demo. After that its current state is reported, and the cluster keeps trying.
const ONLINE_TIMEOUT: Duration = Duration::from_secs(30);

/// Creates any missing parts of the demo in one change and, if it should be online, waits until it is. This keeps the
/// user's later changes.
pub(super) async fn ensure(client: &Client, cluster: &DevCluster, program: &Path) -> Result<GroupView, Failure> {
    let demo = &cluster.demo;
    let mut steps = match client.group(&demo.group).await {
        Ok(_) => Vec::new(),
        Err(refusal) if refusal.code == Win32Code::ERROR_GROUP_NOT_FOUND => group_steps(client, cluster).await?,
        Err(refusal) => return Err(refusal.into()),
    };
    let created = match client.resource(&demo.resource).await {
        Ok(_) => false,
        Err(refusal) if refusal.code == Win32Code::ERROR_RESOURCE_NOT_FOUND => {
            steps.extend(resource_steps(cluster)?);
            true
        }
        Err(refusal) => return Err(refusal.into()),
    };
    // The binary may have moved since the last start. A value that is the same changes nothing.
    let line = format!("{} demo-web --listen {}", shell_word(&program.display().to_string()), demo.address());
    let changes = vec![change("CommandLine", Value::Sz(line)), change("CurrentDirectory", "/".into())];
    steps.push(Command::Resource(ResourceCommand::SetProperties {
        resource: demo.resource.clone(),
        scope: PropertyScope::Private,
        changes,
    }));
    client.commit(raw::transaction(steps)).await?;
    if created {
        client.online_group(&demo.group, None).await?;
    }
    let current = client.group(&demo.group).await?;
    if current.persistent_state == 0 {
        return Ok(current);
    }
    let waited = client.wait_for_group(&demo.group, |group| group.state() == GroupState::Online, ONLINE_TIMEOUT).await;
    match waited {
        Err(refusal) if refusal.code == Win32Code::ERROR_TIMEOUT => Ok(client.group(&demo.group).await?),
        waited => Ok(waited?),
    }
}

async fn group_steps(client: &Client, cluster: &DevCluster) -> Result<Vec<Command>, Refusal> {
    let id = GroupId(cluster.demo.group.parse().map_err(|_| invalid_id(&cluster.demo.group))?);
    let owner = NodeId(client.status().await?.node_id);
    let create = GroupCommand::Create { id, name: GROUP.to_owned(), group_type: GROUP_TYPE, owner };
    let (group, changes) = (cluster.demo.group.clone(), vec![change("Url", Value::Sz(cluster.demo.url()))]);
    Ok([create, GroupCommand::SetProperties { group, scope: PropertyScope::Private, changes }]
        .map(Command::Group)
        .into())
}

fn resource_steps(cluster: &DevCluster) -> Result<Vec<Command>, Refusal> {
    let id = ResourceId(cluster.demo.resource.parse().map_err(|_| invalid_id(&cluster.demo.resource))?);
    let create = ResourceCommand::Create {
        id,
        group: cluster.demo.group.clone(),
        name: RESOURCE.to_owned(),
        type_name: RESOURCE_TYPE.to_owned(),
        separate_monitor: false,
    };
    // All nodes share this machine, so a frozen server would keep its port from the next owner.
    let (resource, changes) = (cluster.demo.resource.clone(), vec![change("Freezable", Value::Dword(0))]);
    Ok([create, ResourceCommand::SetProperties { resource, scope: PropertyScope::Common, changes }]
        .map(Command::Resource)
        .into())
}

fn change(name: &str, value: Value) -> PropertyChange {
    PropertyChange { name: name.into(), value: Some(value) }
}

fn invalid_id(text: &str) -> Refusal {
    Refusal::new(Win32Code::ERROR_INVALID_DATA, format!("{text:?} in cluster.json is not a valid ID"))
}
