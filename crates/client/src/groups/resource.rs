//! Commands for resources and resource types.

use crate::request::plan::cannot_be_planned;
use crate::{Client, Transaction};
use model::dependency::without_outer_parentheses;
use model::flags::{OfflineResourceFlags, OnlineResourceFlags};
use model::release::CONFIRM_STOPPED;
use model::{Refusal, ResourceId, Win32Code};
use proto::answer::Reply;
use proto::client::{ControlResourceReply, ControlResourceRequest};
use proto::command::Command;
use proto::command::types::{ResourceCommand, ResourceTypeCommand};

impl Client {
    /// Creates a resource in `group` and returns its id. With `separate_monitor`, it runs in its own resource host
    /// process.
    pub async fn create_resource(
        &self,
        group: &str,
        name: &str,
        type_name: &str,
        separate_monitor: bool,
    ) -> Result<ResourceId, Refusal> {
        let mut transaction = Transaction::new();
        let id = transaction.create_resource(group, name, type_name, separate_monitor);
        self.commit(transaction).await?;
        Ok(id)
    }

    /// Deletes a resource.
    pub async fn delete_resource(&self, resource: &str) -> Result<Reply, Refusal> {
        self.execute_resource(ResourceCommand::Delete { resource: resource.into() }).await
    }

    /// Renames a resource.
    pub async fn rename_resource(&self, resource: &str, name: &str) -> Result<Reply, Refusal> {
        self.execute_resource(ResourceCommand::Rename { resource: resource.into(), name: name.into() }).await
    }

    /// Sends a control code to the library of a resource or resource type. ERROR_INVALID_FUNCTION in the reply means
    /// that the cluster's default handling applies. The request is sent again if the connection is lost before the
    /// reply.
    pub async fn control_resource(&self, request: ControlResourceRequest) -> Result<ControlResourceReply, Refusal> {
        if self.is_planning() {
            return Err(cannot_be_planned());
        }
        self.call(request, async |mut rpc, request| rpc.control_resource(request).await).await
    }

    /// Confirms that nothing is left of a resource that the cluster has failed to stop, so that it can start again or be
    /// deleted. If part of it still runs, it may then run on two nodes.
    pub async fn confirm_resource_stopped(&self, resource: &str) -> Result<(), Refusal> {
        let view = self.resource(resource).await?;
        let request = ControlResourceRequest { resource: view.id, code: CONFIRM_STOPPED, ..Default::default() };
        let code = Win32Code(self.control_resource(request).await?.code);
        let (name, owner) = (view.name, view.owner);
        let refusal = match code {
            Win32Code::ERROR_SUCCESS => return Ok(()),
            Win32Code::ERROR_INVALID_FUNCTION => {
                Refusal::new(code, format!("Node {owner} is down, so it cannot confirm a stop"))
            }
            _ => Refusal::new(
                Win32Code::ERROR_INVALID_STATE,
                format!("Resource \"{name}\" has no failed stop to confirm on its owner {owner}"),
            ),
        };
        Err(refusal.next(format!("quorate explain {} --kind resource", model::shell_word(&name))))
    }

    /// Makes `resource` come online only when `provider` is online.
    pub async fn add_dependency(&self, resource: &str, provider: &str) -> Result<Reply, Refusal> {
        let (resource, provider) = (resource.into(), provider.into());
        self.execute_resource(ResourceCommand::AddDependency { resource, provider }).await
    }

    /// Removes the dependency of `resource` on `provider`.
    pub async fn remove_dependency(&self, resource: &str, provider: &str) -> Result<Reply, Refusal> {
        let (resource, provider) = (resource.into(), provider.into());
        self.execute_resource(ResourceCommand::RemoveDependency { resource, provider }).await
    }

    /// Replaces all dependencies of a resource. `expression` is an AND of OR sets over `[name]` or `[id]`; an empty one
    /// clears them.
    pub async fn set_dependencies(&self, resource: &str, expression: &str) -> Result<Reply, Refusal> {
        let (resource, expression) = (resource.into(), without_outer_parentheses(expression).into());
        self.execute_resource(ResourceCommand::SetDependencies { resource, expression }).await
    }

    /// Adds a node to those that may run the resource.
    pub async fn add_possible_owner(&self, resource: &str, node: &str) -> Result<Reply, Refusal> {
        let (resource, node) = (resource.into(), node.into());
        self.execute_resource(ResourceCommand::AddPossibleOwner { resource, node }).await
    }

    /// Removes a node from those that may run the resource.
    pub async fn remove_possible_owner(&self, resource: &str, node: &str) -> Result<Reply, Refusal> {
        let (resource, node) = (resource.into(), node.into());
        self.execute_resource(ResourceCommand::RemovePossibleOwner { resource, node }).await
    }

    /// Moves a resource and its whole dependency tree to another group.
    pub async fn change_resource_group(&self, resource: &str, group: &str) -> Result<Reply, Refusal> {
        let (resource, group) = (resource.into(), group.into());
        self.execute_resource(ResourceCommand::ChangeGroup { resource, group }).await
    }

    /// Brings a resource online. [`Reply::Pending`] means that it is still starting.
    pub async fn online_resource(&self, resource: &str) -> Result<Reply, Refusal> {
        self.online_resource_with(resource, OnlineResourceFlags::NONE).await
    }

    /// Like [`Client::online_resource`], with flags.
    pub async fn online_resource_with(&self, resource: &str, flags: OnlineResourceFlags) -> Result<Reply, Refusal> {
        self.execute_resource(ResourceCommand::Online { resource: resource.into(), flags: flags.bits() }).await
    }

    /// Takes a resource offline. [`Reply::Pending`] means that it is still stopping.
    pub async fn offline_resource(&self, resource: &str) -> Result<Reply, Refusal> {
        self.offline_resource_with(resource, OfflineResourceFlags::NONE).await
    }

    /// Like [`Client::offline_resource`], with flags.
    pub async fn offline_resource_with(&self, resource: &str, flags: OfflineResourceFlags) -> Result<Reply, Refusal> {
        self.execute_resource(ResourceCommand::Offline { resource: resource.into(), flags: flags.bits() }).await
    }

    /// Takes a resource offline and brings it online again.
    pub async fn restart_resource(&self, resource: &str) -> Result<Reply, Refusal> {
        self.execute_resource(ResourceCommand::Restart { resource: resource.into() }).await
    }

    /// Marks a resource as failed, which triggers the same recovery as a real failure.
    pub async fn fail_resource(&self, resource: &str) -> Result<Reply, Refusal> {
        self.execute_resource(ResourceCommand::Fail { resource: resource.into() }).await
    }

    /// Turns maintenance mode on or off. While it is on, the resource's health is ignored.
    pub async fn set_resource_maintenance(&self, resource: &str, on: bool) -> Result<Reply, Refusal> {
        self.execute_resource(ResourceCommand::SetMaintenance { resource: resource.into(), on }).await
    }

    /// Registers a resource type. The two health check intervals are in milliseconds.
    pub async fn create_resource_type(
        &self,
        name: &str,
        display_name: &str,
        dll_name: &str,
        looks_alive_ms: u32,
        is_alive_ms: u32,
    ) -> Result<(), Refusal> {
        self.execute_done(Command::ResourceType(ResourceTypeCommand::Create {
            name: name.into(),
            display_name: display_name.into(),
            dll_name: dll_name.into(),
            looks_alive_ms,
            is_alive_ms,
        }))
        .await
    }

    /// Deletes a resource type.
    pub async fn delete_resource_type(&self, type_name: &str) -> Result<(), Refusal> {
        self.execute_done(Command::ResourceType(ResourceTypeCommand::Delete { type_name: type_name.into() })).await
    }

    async fn execute_resource(&self, command: ResourceCommand) -> Result<Reply, Refusal> {
        self.execute(&Command::Resource(command)).await
    }
}
