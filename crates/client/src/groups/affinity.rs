//! Affinity rules, which keep groups together or apart.

use crate::Client;
use crate::request::new_guid;
use model::{AffinityType, Refusal};
use proto::command::Command;
use proto::command::types::AffinityCommand;

impl Client {
    /// Atomically creates an affinity rule with its groups. Fails with ERROR_CLUSTER_AFFINITY_CONFLICT if the rule is
    /// enabled and would conflict with others.
    pub async fn create_affinity_rule(
        &self,
        name: &str,
        kind: AffinityType,
        groups: &[String],
        enabled: bool,
    ) -> Result<(), Refusal> {
        let (name, id, rule_type) = (name.to_owned(), new_guid(), kind.number());
        self.affinity(AffinityCommand::Create { name, id, rule_type, groups: groups.to_vec(), enabled }).await
    }

    /// Deletes an affinity rule. Its groups are not affected.
    pub async fn delete_affinity_rule(&self, rule: &str) -> Result<(), Refusal> {
        self.affinity(AffinityCommand::Delete { rule: rule.into() }).await
    }

    /// Adds a group to an affinity rule.
    pub async fn add_group_to_affinity_rule(&self, rule: &str, group: &str) -> Result<(), Refusal> {
        self.affinity(AffinityCommand::AddGroup { rule: rule.into(), group: group.into() }).await
    }

    /// Removes a group from an affinity rule.
    pub async fn remove_group_from_affinity_rule(&self, rule: &str, group: &str) -> Result<(), Refusal> {
        self.affinity(AffinityCommand::RemoveGroup { rule: rule.into(), group: group.into() }).await
    }

    async fn affinity(&self, command: AffinityCommand) -> Result<(), Refusal> {
        self.execute_done(Command::Affinity(command)).await
    }
}
