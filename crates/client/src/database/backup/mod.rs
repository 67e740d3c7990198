//! Backup and restore of the cluster database.
//!
//! A restore uses the same commands as an administrator would: one transaction for the configuration, then batches for
//! the [`application_data`]. It therefore starts and stops nothing, never violates a rule of the cluster, and can be
//! repeated if it is interrupted.

mod application_data;
mod node_ids;
mod objects;
mod recreated;
#[cfg(test)]
mod tests;

use crate::Client;
use crate::request::decode_failed;
use api::record::SECRETS;
use api::stored::text;
use application_data::RestorePlan;
use model::fold::fold;
use model::hive::{Key, join};
use model::security::part;
use model::{Guid, Hive, NodeId, Refusal, Win32Code};
use prost::Message;
use proto::backup::{Backup, decode_backup};
use proto::client::BackupRequest;
use proto::command::types::TRANSACTION_STEPS_MAX;
use proto::command::{Command, command_to_wire};
use std::collections::BTreeSet;

/// Summary of a restore, returned by [`Client::restore`].
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Restored {
    /// Number of values that were set or deleted.
    pub values: usize,
    /// Number of keys outside of objects that were created or deleted.
    pub keys: usize,
    /// Objects that had been deleted since the backup. They were recreated with new ids and are offline.
    pub made_again: Vec<String>,
    /// Objects that were created since the backup. They were left unchanged.
    pub made_since: Vec<String>,
    /// Number of commands that changed names, owners, members or dependencies.
    pub changes: usize,
}

impl Client {
    /// Returns the verified contents of a backup file: a consistent snapshot of the configuration.
    pub async fn backup(&self) -> Result<Vec<u8>, Refusal> {
        self.fetch_backup(BackupRequest::default()).await
    }

    async fn fetch_backup(&self, request: BackupRequest) -> Result<Vec<u8>, Refusal> {
        let mut chunks = self.call(request, async |mut rpc, request| rpc.backup(request).await).await?;
        let mut file = Vec::new();
        while let Some(chunk) = chunks.message().await.map_err(|status| self.refusal(&status))? {
            file.extend_from_slice(&chunk.data);
        }
        parse_backup(&file)?;
        Ok(file)
    }

    /// Restores a backup: the names, owners, members, dependencies and properties of objects, and all keys outside of
    /// objects. The access list and the tokens are not restored, and a secret that exists keeps its value. First the node
    /// saves the present state among its automatic backups.
    ///
    /// If objects were created or deleted since the backup, `force` is required. Deleted objects are then recreated,
    /// offline and with new ids, and newer objects, secrets, alerts and node checks are left alone. A restore never starts, stops or deletes an object,
    /// so nothing can end up running twice.
    ///
    /// These errors occur before anything is changed:
    ///
    /// - ERROR_INVALID_DATA: `file` is not a valid backup.
    /// - ERROR_INVALID_PARAMETER: the backup belongs to another cluster.
    /// - ERROR_INVALID_STATE: objects were created or deleted since the backup, and `force` is not set.
    /// - ERROR_OBJECT_ALREADY_EXISTS: another object now has the name of a deleted one.
    ///
    /// The configuration is restored in one transaction, unless it is too large for one.
    /// A restore that fails later can be repeated.
    pub async fn restore(&self, file: &[u8], force: bool) -> Result<Restored, Refusal> {
        self.restore_backup(parse_backup(file)?, force, false).await
    }

    /// Like [`Client::restore`], and gives the secrets the values that they had, even those that were replaced since.
    pub async fn restore_with_secrets(&self, file: &[u8], force: bool) -> Result<Restored, Refusal> {
        self.restore_backup(parse_backup(file)?, force, true).await
    }

    async fn restore_backup(&self, mut target: Backup, force: bool, with_secrets: bool) -> Result<Restored, Refusal> {
        let current = parse_backup(&self.backup().await?)?;
        // The instance changes when quorum is forced or the cluster is rebuilt, but the ids of its objects do not.
        let origin = |backup: &Backup| backup.hive.value("", api::keys::CLUSTER_NAME_RESOURCE).cloned();
        if target.instance != current.instance && origin(&target) != origin(&current) {
            let message = format!(
                "This is a backup of another cluster, {}, which can be rebuilt on a machine that is not a node",
                target.cluster_name
            );
            return Err(
                Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate cluster rebuild FILE --help")
            );
        }
        target.hive = recreated::with_current_ids(&target.hive, &current.hive);
        // A secret that was replaced may have leaked, and what it opened has the new one.
        for secret in current.hive.key(SECRETS).into_iter().flat_map(Key::subkeys).filter(|_| !with_secrets) {
            drop(target.hive.delete_key(&join(SECRETS, secret.name()), true, target.taken));
        }
        let difference = objects::Difference::between(&current.hive, &target.hive);
        if !force {
            difference.check_same_objects()?;
        }
        difference.check_names_available()?;
        let owner = NodeId(self.status().await?.node_id);
        let missing = difference.missing_ids();
        let (steps, data) = plan_restore(&current.hive, &target.hive, &missing, owner, &mut crate::request::new_guid)?;
        let set_values: usize = steps.iter().map(changed_values).sum();
        let other_steps = steps.iter().filter(|step| changed_values(step) == 0).count();
        if !self.is_planning() && (!steps.is_empty() || !data.batches.is_empty()) {
            self.fetch_backup(BackupRequest { is_kept: true }).await?;
        }
        self.execute_restore_steps(steps).await?;
        for steps in data.batches {
            self.batch("", steps).await?;
        }
        for (path, descriptor) in data.security {
            self.set_key_security(&path, descriptor, part::ALL).await?;
        }
        let (made_again, made_since) = difference.titles();
        let changes = other_steps.saturating_sub(made_again.len());
        Ok(Restored { values: set_values + data.values, keys: data.keys, made_again, made_since, changes })
    }

    async fn execute_restore_steps(&self, steps: Vec<Command>) -> Result<(), Refusal> {
        let (mut transaction, mut bytes) = (Vec::new(), 0);
        for step in steps {
            let size = command_to_wire(&step).encoded_len();
            if transaction.len() == TRANSACTION_STEPS_MAX || bytes + size > proto::MESSAGE_BYTES_MAX / 2 {
                self.execute_all(std::mem::take(&mut transaction)).await?;
                bytes = 0;
            }
            transaction.push(step);
            bytes += size;
        }
        self.execute_all(transaction).await.map(drop)
    }
}

/// Returns the commands for the configuration, and the writes for the rest. The `missing` objects get new ids.
fn plan_restore(
    current: &Hive,
    backup: &Hive,
    missing: &[String],
    owner: NodeId,
    new_id: &mut dyn FnMut() -> Guid,
) -> Result<(Vec<Command>, RestorePlan), Refusal> {
    let backup = node_ids::translate(&recreated::with_new_ids(backup, missing, new_id), current);
    let steps = config_file::plan_steps(current, &config_file::restored_config(current, &backup)?, owner, new_id);
    Ok((steps.into_iter().map(|step| step.command).collect(), RestorePlan::new(current, &backup)))
}

/// Returns how many values a step sets or deletes.
fn changed_values(step: &Command) -> usize {
    use proto::command::types::*;
    match step {
        Command::Registry(RegistryCommand::SetValue { .. } | RegistryCommand::DeleteValue { .. }) => 1,
        Command::Cluster(ClusterCommand::SetProperties { changes, .. })
        | Command::Group(GroupCommand::SetProperties { changes, .. })
        | Command::Resource(ResourceCommand::SetProperties { changes, .. })
        | Command::ResourceType(ResourceTypeCommand::SetProperties { changes, .. })
        | Command::GroupSet(GroupSetCommand::SetProperties { changes, .. })
        | Command::Affinity(AffinityCommand::SetProperties { changes, .. })
        | Command::FaultDomain(FaultDomainCommand::SetProperties { changes, .. }) => changes.len(),
        _ => 0,
    }
}

fn parse_backup(file: &[u8]) -> Result<Backup, Refusal> {
    let configured = |mut backup: Backup| {
        api::migration::raise_backup(&mut backup.hive);
        Backup { hive: api::copies::without_copies(&backup.hive), ..backup }
    };
    decode_backup(file).map(configured).map_err(|error| Refusal {
        message: format!("This is not a valid backup of a cluster database ({error})"),
        ..decode_failed(&error)
    })
}

/// Returns the names of the subkeys of both keys without duplicates: those of `target` first, each in hive order.
fn subkey_names(current: Option<&Key>, target: Option<&Key>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let both = target.into_iter().chain(current).flat_map(Key::subkeys).map(|key| key.name().to_owned());
    both.filter(|name| seen.insert(fold(name))).collect()
}
