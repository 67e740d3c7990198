//! Group commands: create, delete, bring online, take offline and move.

use crate::Client;
use crate::request::new_guid;
use model::flags::{MoveFlags, OfflineGroupFlags, OnlineGroupFlags};
use model::{GroupId, NodeId, Refusal, Value};
use proto::answer::Reply;
use proto::command::Command;
use proto::command::types::GroupCommand;

impl Client {
    /// Creates an empty group, owned by the node of the connected service. `group_type` is a WSFC group type; 9999
    /// denotes a group with no special purpose.
    pub async fn create_group(&self, name: &str, group_type: u32) -> Result<GroupId, Refusal> {
        self.create_group_on(name, group_type, NodeId(self.status().await?.node_id)).await
    }

    /// Like [`Client::create_group`], with `owner` as the initial owner.
    pub async fn create_group_on(&self, name: &str, group_type: u32, owner: NodeId) -> Result<GroupId, Refusal> {
        let id = GroupId(new_guid());
        self.execute_group(GroupCommand::Create { id, name: name.into(), group_type, owner }).await?;
        Ok(id)
    }

    /// Deletes a group. With `force`, its resources are taken offline and deleted too.
    pub async fn delete_group(&self, group: &str, force: bool) -> Result<Reply, Refusal> {
        self.execute_group(GroupCommand::Delete { group: group.into(), force }).await
    }

    /// Renames a group.
    pub async fn rename_group(&self, group: &str, name: &str) -> Result<(), Refusal> {
        self.execute_group(GroupCommand::Rename { group: group.into(), name: name.into() }).await.map(|_| ())
    }

    /// Replaces a group's preferred owners. `nodes` is in order of preference.
    pub async fn set_preferred_owners(&self, group: &str, nodes: &[String]) -> Result<(), Refusal> {
        self.execute_group(GroupCommand::SetPreferredOwners { group: group.into(), nodes: nodes.to_vec() })
            .await
            .map(|_| ())
    }

    /// Brings a group online on `node`, or on its current owner if `node` is `None`. The groups that it starts after
    /// come online too.
    pub async fn online_group(&self, group: &str, node: Option<&str>) -> Result<Reply, Refusal> {
        self.online_group_with(group, node, OnlineGroupFlags::NONE).await
    }

    /// Like [`Client::online_group`], but leaves the groups that it starts after as they are.
    pub async fn online_group_alone(&self, group: &str) -> Result<Reply, Refusal> {
        // Below level 5 no request starts other groups, and the flag is unknown.
        let needs_flag = self.cluster().await?.functional_level >= 5;
        let flags = if needs_flag { OnlineGroupFlags::WITHOUT_PROVIDERS } else { OnlineGroupFlags::NONE };
        self.online_group_with(group, None, flags).await
    }

    /// Like [`Client::online_group`], with flags. Never waits, regardless of the flags; use [`Client::wait_for_group`]
    /// for that.
    pub async fn online_group_with(
        &self,
        group: &str,
        node: Option<&str>,
        flags: OnlineGroupFlags,
    ) -> Result<Reply, Refusal> {
        let (group, node, flags) = (group.into(), node.map(str::to_owned), flags.bits());
        self.execute_group(GroupCommand::Online { group, node, flags }).await
    }

    /// Takes a group offline. [`Reply::Pending`] means that it is still stopping.
    pub async fn offline_group(&self, group: &str) -> Result<Reply, Refusal> {
        self.offline_group_with(group, OfflineGroupFlags::NONE).await
    }

    /// Like [`Client::offline_group`], with flags.
    pub async fn offline_group_with(&self, group: &str, flags: OfflineGroupFlags) -> Result<Reply, Refusal> {
        self.execute_group(GroupCommand::Offline { group: group.into(), flags: flags.bits() }).await
    }

    /// Moves a group to `node`, or to a node that the cluster chooses.
    pub async fn move_group(&self, group: &str, node: Option<&str>) -> Result<Reply, Refusal> {
        self.move_group_with(group, node, MoveFlags::NONE, Vec::new()).await
    }

    /// Like [`Client::move_group`], with flags. `parameters` maps the name of a resource type to a value for the
    /// resources of that type.
    pub async fn move_group_with(
        &self,
        group: &str,
        node: Option<&str>,
        flags: MoveFlags,
        parameters: Vec<(String, Value)>,
    ) -> Result<Reply, Refusal> {
        let (group, node, flags) = (group.into(), node.map(str::to_owned), flags.bits());
        self.execute_group(GroupCommand::Move { group, node, flags, parameters }).await
    }

    /// Cancels a running or queued move. The group stays on, or returns to, its original node.
    pub async fn cancel_group_operation(&self, group: &str) -> Result<Reply, Refusal> {
        self.execute_group(GroupCommand::Cancel { group: group.into(), flags: 0 }).await
    }

    async fn execute_group(&self, command: GroupCommand) -> Result<Reply, Refusal> {
        self.execute(&Command::Group(command)).await
    }
}
