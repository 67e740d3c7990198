//! Handle for a resource.

use super::{Group, Node};
use crate::{Client, Object, Reply, ResourceView};
use model::{Refusal, ResourceState};
use std::time::Duration;

/// Handle for a resource. Once the resource is deleted, every request fails with ERROR_RESOURCE_NOT_FOUND.
///
/// Operations may still be in progress when the call returns ([`Reply::Pending`]). Use [`Resource::wait_for`] to wait
/// for the result.
#[derive(Clone, Debug)]
pub struct Resource {
    pub(super) client: Client,
    id: String,
}

impl Resource {
    pub(super) fn object(&self) -> Object<'_> {
        Object::Resource(&self.id)
    }

    pub(super) fn new(client: &Client, view: &ResourceView) -> Resource {
        Resource::with_id(client, view.id.clone())
    }

    pub(super) fn with_id(client: &Client, id: String) -> Resource {
        Resource { client: client.clone(), id }
    }

    /// Returns the resource's id, a GUID of 36 characters.
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns a snapshot of the resource.
    pub async fn view(&self) -> Result<ResourceView, Refusal> {
        self.client.resource(&self.id).await
    }

    /// Returns the resource's current name.
    pub async fn name(&self) -> Result<String, Refusal> {
        Ok(self.view().await?.name)
    }

    /// Renames the resource. Fails with ERROR_ALREADY_EXISTS or ERROR_INVALID_NAME.
    pub async fn rename(&self, name: &str) -> Result<Reply, Refusal> {
        self.client.rename_resource(&self.id, name).await
    }

    /// Returns the resource's current state.
    pub async fn state(&self) -> Result<ResourceState, Refusal> {
        Ok(ResourceState::from_name(&self.view().await?.state).unwrap_or(ResourceState::Unknown))
    }

    /// Returns the group that contains the resource.
    pub async fn group(&self) -> Result<Group, Refusal> {
        let id = self.view().await?.group_id;
        Ok(Group::new(&self.client, &self.client.group(&id).await?))
    }

    /// Waits until the resource is in the state `wanted`. Fails with ERROR_TIMEOUT after `timeout`.
    pub async fn wait_for(&self, wanted: ResourceState, timeout: Duration) -> Result<(), Refusal> {
        let until = |view: &ResourceView| view.state == wanted.name();
        self.client.wait_for_resource(&self.id, until, timeout).await.map(drop)
    }

    /// Brings the resource online, together with everything that it depends on.
    pub async fn online(&self) -> Result<Reply, Refusal> {
        self.client.online_resource(&self.id).await
    }

    /// Takes the resource offline, together with everything that depends on it.
    pub async fn offline(&self) -> Result<Reply, Refusal> {
        self.client.offline_resource(&self.id).await
    }

    /// Takes the resource offline and brings it online again.
    pub async fn restart(&self) -> Result<Reply, Refusal> {
        self.client.restart_resource(&self.id).await
    }

    /// Marks the resource as failed, which triggers the same recovery as a real failure.
    pub async fn fail(&self) -> Result<Reply, Refusal> {
        self.client.fail_resource(&self.id).await
    }

    /// Turns maintenance mode on or off. While it is on, the resource's health is ignored.
    pub async fn set_maintenance(&self, on: bool) -> Result<Reply, Refusal> {
        self.client.set_resource_maintenance(&self.id, on).await
    }

    /// Makes the resource come online only when `provider` is online. Fails with ERROR_CIRCULAR_DEPENDENCY,
    /// ERROR_DEPENDENCY_ALREADY_EXISTS, or ERROR_INVALID_PARAMETER if `provider` is in another group.
    pub async fn depend_on(&self, provider: &Resource) -> Result<Reply, Refusal> {
        self.client.add_dependency(&self.id, &provider.id).await
    }

    /// Removes the dependency on `provider`. Fails with ERROR_DEPENDENCY_NOT_FOUND if there is none.
    pub async fn no_longer_depend_on(&self, provider: &Resource) -> Result<Reply, Refusal> {
        self.client.remove_dependency(&self.id, &provider.id).await
    }

    /// Replaces all dependencies. `expression` is an AND of OR sets over `[name]` or `[id]`; an empty one clears them.
    pub async fn set_dependencies(&self, expression: &str) -> Result<Reply, Refusal> {
        self.client.set_dependencies(&self.id, expression).await
    }

    /// Adds a node to those that may run the resource.
    pub async fn add_possible_owner(&self, node: &Node) -> Result<Reply, Refusal> {
        self.client.add_possible_owner(&self.id, node.id()).await
    }

    /// Removes a node from those that may run the resource.
    pub async fn remove_possible_owner(&self, node: &Node) -> Result<Reply, Refusal> {
        self.client.remove_possible_owner(&self.id, node.id()).await
    }

    /// Moves the resource and its whole dependency tree to another group.
    pub async fn change_group(&self, group: &Group) -> Result<Reply, Refusal> {
        self.client.change_resource_group(&self.id, group.id()).await
    }

    /// Deletes the resource. Fails with ERROR_INVALID_STATE unless it is offline, and with
    /// ERROR_DEPENDENT_RESOURCE_EXISTS if another resource depends on it.
    pub async fn delete(self) -> Result<(), Refusal> {
        self.client.delete_resource(&self.id).await.map(drop)
    }
}
