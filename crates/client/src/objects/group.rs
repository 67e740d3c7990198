//! Handle for a group.

use super::{Node, Resource};
use crate::{Client, GroupView, Object, Reply};
use model::{GroupState, Refusal};
use std::time::Duration;

/// Handle for a group. Once the group is deleted, every request fails with ERROR_GROUP_NOT_FOUND.
///
/// Operations may still be in progress when the call returns ([`Reply::Pending`]). Use [`Group::wait_for`] to wait for
/// the result.
#[derive(Clone, Debug)]
pub struct Group {
    pub(super) client: Client,
    id: String,
}

impl Group {
    pub(super) fn object(&self) -> Object<'_> {
        Object::Group(&self.id)
    }

    pub(super) fn new(client: &Client, view: &GroupView) -> Group {
        Group::with_id(client, view.id.clone())
    }

    pub(super) fn with_id(client: &Client, id: String) -> Group {
        Group { client: client.clone(), id }
    }

    /// Returns the group's id, a GUID of 36 characters.
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns a snapshot of the group.
    pub async fn view(&self) -> Result<GroupView, Refusal> {
        self.client.group(&self.id).await
    }

    /// Returns the group's current name.
    pub async fn name(&self) -> Result<String, Refusal> {
        Ok(self.view().await?.name)
    }

    /// Renames the group. Fails with ERROR_ALREADY_EXISTS or ERROR_INVALID_NAME.
    pub async fn rename(&self, name: &str) -> Result<(), Refusal> {
        self.client.rename_group(&self.id, name).await
    }

    /// Returns the group's state, which is derived from the states of its resources.
    pub async fn state(&self) -> Result<GroupState, Refusal> {
        Ok(GroupState::from_name(&self.view().await?.state).unwrap_or(GroupState::Unknown))
    }

    /// Returns the node that owns the group.
    pub async fn owner(&self) -> Result<Node, Refusal> {
        let id = self.view().await?.owner_id.to_string();
        Ok(Node::new(&self.client, &self.client.node(&id).await?))
    }

    /// Waits until the group is in the state `wanted`. Fails with ERROR_TIMEOUT after `timeout`.
    pub async fn wait_for(&self, wanted: GroupState, timeout: Duration) -> Result<(), Refusal> {
        self.wait_until(|view| view.state == wanted.name(), timeout).await.map(drop)
    }

    /// Waits until the group's view satisfies `until`, and returns that view. Fails with ERROR_TIMEOUT after `timeout`.
    pub async fn wait_until(
        &self,
        until: impl FnMut(&GroupView) -> bool,
        timeout: Duration,
    ) -> Result<GroupView, Refusal> {
        self.client.wait_for_group(&self.id, until, timeout).await
    }

    /// Brings the group online.
    pub async fn online(&self) -> Result<Reply, Refusal> {
        self.client.online_group(&self.id, None).await
    }

    /// Moves the group to `node` and brings it online there.
    pub async fn online_on(&self, node: &Node) -> Result<Reply, Refusal> {
        self.client.online_group(&self.id, Some(node.id())).await
    }

    /// Takes the group offline.
    pub async fn offline(&self) -> Result<Reply, Refusal> {
        self.client.offline_group(&self.id).await
    }

    /// Moves the group to `node`, or to a node that the cluster chooses.
    pub async fn move_to(&self, node: Option<&Node>) -> Result<Reply, Refusal> {
        self.client.move_group(&self.id, node.map(Node::id)).await
    }

    /// Cancels a running or queued move. Fails with ERROR_INVALID_STATE if there is none.
    pub async fn cancel(&self) -> Result<Reply, Refusal> {
        self.client.cancel_group_operation(&self.id).await
    }

    /// Replaces the preferred owners. `nodes` is in order of preference; an empty slice clears the list.
    pub async fn set_preferred_owners(&self, nodes: &[&Node]) -> Result<(), Refusal> {
        let ids: Vec<String> = nodes.iter().map(|node| node.id().to_owned()).collect();
        self.client.set_preferred_owners(&self.id, &ids).await
    }

    /// Returns the group's resources.
    pub async fn resources(&self) -> Result<Vec<Resource>, Refusal> {
        let views = self.client.resources_of(&self.id).await?;
        Ok(views.iter().map(|view| Resource::new(&self.client, view)).collect())
    }

    /// Creates an offline resource of an installed type in this group. Fails with ERROR_OBJECT_ALREADY_EXISTS,
    /// ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND or ERROR_INVALID_NAME.
    pub async fn create_resource(&self, name: &str, type_name: &str) -> Result<Resource, Refusal> {
        self.client.create_resource(&self.id, name, type_name, false).await?;
        Ok(Resource::new(&self.client, &self.client.resource(name).await?))
    }

    /// Deletes the group. Fails with ERROR_DIR_NOT_EMPTY if it has resources.
    pub async fn delete(self) -> Result<(), Refusal> {
        self.client.delete_group(&self.id, false).await.map(drop)
    }

    /// Takes the group's resources offline, deletes them, and deletes the group.
    pub async fn destroy(self) -> Result<Reply, Refusal> {
        self.client.delete_group(&self.id, true).await
    }
}
