//! Group sets, and the dependencies that determine the start order of groups.

use crate::Client;
use crate::request::new_guid;
use model::{GroupSetId, Refusal};
use proto::command::Command;
use proto::command::types::{GroupCommand, GroupDependency, GroupSetCommand};

/// Fault and update domains: either how many an availability set has, or the zero-based indexes of those that a group
/// is in.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Domains {
    pub fault: u32,
    pub update: u32,
}

impl Client {
    /// Creates an empty group set.
    pub async fn create_group_set(&self, name: &str) -> Result<GroupSetId, Refusal> {
        let id = GroupSetId(new_guid());
        self.execute_group_set(GroupSetCommand::Create { id, name: name.into() }).await?;
        Ok(id)
    }

    /// Creates an empty availability set: a group set whose groups are assigned fault and update domains. It needs at
    /// least one of each.
    pub async fn create_availability_set(
        &self,
        name: &str,
        domains: Domains,
        reserve_spare_node: bool,
    ) -> Result<GroupSetId, Refusal> {
        let id = GroupSetId(new_guid());
        self.execute_group_set(GroupSetCommand::CreateAvailabilitySet {
            id,
            name: name.into(),
            fault_domains: domains.fault,
            update_domains: domains.update,
            reserve_spare_node,
        })
        .await?;
        Ok(id)
    }

    /// Deletes a group set, but not its groups. Fails with ERROR_DIR_NOT_EMPTY while anything depends on the set.
    pub async fn delete_group_set(&self, set: &str) -> Result<(), Refusal> {
        self.execute_group_set(GroupSetCommand::Delete { set: set.into() }).await
    }

    /// Renames a group set.
    pub async fn rename_group_set(&self, set: &str, name: &str) -> Result<(), Refusal> {
        self.execute_group_set(GroupSetCommand::Rename { set: set.into(), name: name.into() }).await
    }

    /// Adds a group to a set. A group can be in at most one set.
    pub async fn add_to_group_set(&self, set: &str, group: &str) -> Result<(), Refusal> {
        self.execute_group_set(GroupSetCommand::AddGroup { set: set.into(), group: group.into() }).await
    }

    /// Adds a group to the given zero-based domains of an availability set. Fails with ERROR_NOT_SUPPORTED for any
    /// other set.
    pub async fn add_to_group_set_in(&self, set: &str, group: &str, domains: Domains) -> Result<(), Refusal> {
        let Domains { fault: fault_domain, update: update_domain } = domains;
        let (set, group) = (set.into(), group.into());
        self.execute_group_set(GroupSetCommand::AddGroupToDomains { set, group, fault_domain, update_domain }).await
    }

    /// Removes a group from a group set.
    pub async fn remove_from_group_set(&self, set: &str, group: &str) -> Result<(), Refusal> {
        self.execute_group_set(GroupSetCommand::RemoveGroup { set: set.into(), group: group.into() }).await
    }

    /// Makes the groups of `set` start after those of `provider`.
    pub async fn add_group_set_dependency(&self, set: &str, provider: &str) -> Result<(), Refusal> {
        let (set, provider) = (set.into(), provider.into());
        self.execute_group_set(GroupSetCommand::AddDependency { set, provider }).await
    }

    /// Removes the dependency of `set` on the group set `provider`.
    pub async fn remove_group_set_dependency(&self, set: &str, provider: &str) -> Result<(), Refusal> {
        let (set, provider) = (set.into(), provider.into());
        self.execute_group_set(GroupSetCommand::RemoveDependency { set, provider }).await
    }

    /// Adds a dependency on a set in another cluster, both given by name. The dependency is stored and displayed, but
    /// does not affect the start order.
    pub async fn add_remote_dependency(&self, set: &str, cluster: &str, provider: &str) -> Result<(), Refusal> {
        let (set, cluster, provider) = (set.into(), cluster.into(), provider.into());
        self.execute_group_set(GroupSetCommand::AddRemoteDependency { set, cluster, provider }).await
    }

    /// Removes the dependency of `set` on the group set `provider` of another cluster.
    pub async fn remove_remote_dependency(&self, set: &str, cluster: &str, provider: &str) -> Result<(), Refusal> {
        let (set, cluster, provider) = (set.into(), cluster.into(), provider.into());
        self.execute_group_set(GroupSetCommand::RemoveRemoteDependency { set, cluster, provider }).await
    }

    /// Replaces a set's dependencies with an expression of the form `[name] and [id]`. An empty expression clears them.
    pub async fn set_group_set_dependencies(&self, set: &str, expression: &str) -> Result<(), Refusal> {
        let (set, expression) = (set.into(), expression.into());
        self.execute_group_set(GroupSetCommand::SetDependencies { set, expression }).await
    }

    /// Changes the groups or the set that a group starts after.
    pub async fn change_group_dependency(&self, group: &str, change: GroupDependency) -> Result<(), Refusal> {
        self.execute_done(Command::Group(GroupCommand::Depend { group: group.into(), change })).await
    }

    async fn execute_group_set(&self, command: GroupSetCommand) -> Result<(), Refusal> {
        self.execute_done(Command::GroupSet(command)).await
    }
}
