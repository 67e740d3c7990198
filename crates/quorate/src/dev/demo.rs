//! The demo role: a group with a web server, created once and then left to the user.

use super::directory::DevCluster;
use crate::exit_status::Failure;
use crate::shell::shell_word;
use client::{Client, Command, GroupView, Object, PropertyScope};
use model::GroupState;
use model::{GroupId, NodeId, Refusal, ResourceId, Value, Version, Win32Code};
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

/// Creates any missing parts of the demo and, if it should be online, waits until it is. This repairs an interrupted
/// start and keeps the user's later changes.
pub(super) async fn ensure(client: &Client, cluster: &DevCluster, program: &Path) -> Result<GroupView, Failure> {
    let demo = &cluster.demo;
    match client.group(&demo.group).await {
        Ok(_) => {}
        Err(refusal) if refusal.code == Win32Code::ERROR_GROUP_NOT_FOUND => create_group(client, cluster).await?,
        Err(refusal) => return Err(refusal.into()),
    }
    let created = match client.resource(&demo.resource).await {
        Ok(_) => false,
        Err(refusal) if refusal.code == Win32Code::ERROR_RESOURCE_NOT_FOUND => {
            create_resource(client, cluster).await?;
            true
        }
        Err(refusal) => return Err(refusal.into()),
    };
    set_command_line(client, cluster, program).await?;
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

async fn create_group(client: &Client, cluster: &DevCluster) -> Result<(), Refusal> {
    let id = GroupId(cluster.demo.group.parse().map_err(|_| invalid_id(&cluster.demo.group))?);
    let owner = NodeId(client.status().await?.node_id);
    let create = GroupCommand::Create { id, name: GROUP.to_owned(), group_type: GROUP_TYPE, owner };
    client.execute(&Command::Group(create)).await?;
    let url = Value::Sz(cluster.demo.url());
    client.set_property(Object::Group(&cluster.demo.group), PropertyScope::Private, "Url", Some(url)).await?;
    Ok(())
}

async fn create_resource(client: &Client, cluster: &DevCluster) -> Result<(), Refusal> {
    let id = ResourceId(cluster.demo.resource.parse().map_err(|_| invalid_id(&cluster.demo.resource))?);
    let create = ResourceCommand::Create {
        id,
        group: cluster.demo.group.clone(),
        name: RESOURCE.to_owned(),
        type_name: RESOURCE_TYPE.to_owned(),
        separate_monitor: false,
    };
    client.execute(&Command::Resource(create)).await?;
    if client.cluster().await?.functional_level >= Version::THIRD.level.into() {
        // All nodes share this machine, so a frozen server would keep its port from the next owner.
        let resource = Object::Resource(&cluster.demo.resource);
        client.set_property(resource, PropertyScope::Common, "Freezable", Some(Value::Dword(0))).await?;
    }
    Ok(())
}

/// Updates the command line, because the binary may have moved since the last start.
async fn set_command_line(client: &Client, cluster: &DevCluster, program: &Path) -> Result<(), Refusal> {
    let program_word = shell_word(&program.display().to_string());
    let desired = [
        ("CommandLine", format!("{program_word} demo-web --listen {}", cluster.demo.address())),
        ("CurrentDirectory", "/".to_owned()),
    ];
    let object = Object::Resource(&cluster.demo.resource);
    let current = client.properties(object, PropertyScope::Private).await?;
    for (name, text) in desired {
        let value = current.iter().find(|property| property.name == name).and_then(|property| property.value.clone());
        let value = value.and_then(|value| proto::command::value_from_wire(value).ok());
        let is_same = matches!(&value, Some(Value::Sz(old) | Value::ExpandSz(old)) if *old == text);
        if !is_same {
            let value = match value {
                Some(Value::ExpandSz(_)) => Value::ExpandSz(text),
                _ => Value::Sz(text),
            };
            client.set_property(object, PropertyScope::Private, name, Some(value)).await?;
        }
    }
    Ok(())
}

fn invalid_id(text: &str) -> Refusal {
    Refusal::new(Win32Code::ERROR_INVALID_DATA, format!("{text:?} in cluster.json is not a valid ID"))
}
