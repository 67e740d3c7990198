//! Backup and restore of the cluster database.
//!
//! A restore uses the same commands as an administrator would: objects first ([`objects`]), then values ([`values`]).
//! It therefore starts and stops nothing, never violates a rule of the cluster, and can be repeated if it is
//! interrupted.

mod node_ids;
mod objects;
#[cfg(test)]
mod tests;
mod values;

use crate::Client;
use crate::request::decode_failed;
use api::stored::{list, text};
use model::fold::fold;
use model::hive::Key;
use model::security::part;
use model::{Refusal, Win32Code};
use proto::backup::{Backup, decode_backup};
use proto::client::BackupRequest;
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
        let mut chunks = self.call(|mut rpc| async move { rpc.backup(BackupRequest {}).await }).await?;
        let mut file = Vec::new();
        while let Some(chunk) = chunks.message().await.map_err(|status| self.refusal(&status))? {
            file.extend_from_slice(&chunk.data);
        }
        parse_backup(&file)?;
        Ok(file)
    }

    /// Restores a backup: the names, owners, members, dependencies and properties of objects, and all keys outside of
    /// objects. The access list and the tokens are not restored.
    ///
    /// If objects were created or deleted since the backup, `force` is required. Deleted objects are then recreated,
    /// offline and with new ids, and newer objects are left alone. A restore never starts, stops or deletes an object,
    /// so nothing can end up running twice.
    ///
    /// These errors occur before anything is changed:
    ///
    /// - ERROR_INVALID_DATA: `file` is not a valid backup.
    /// - ERROR_INVALID_PARAMETER: the backup belongs to another cluster.
    /// - ERROR_INVALID_STATE: objects were created or deleted since the backup, and `force` is not set.
    /// - ERROR_OBJECT_ALREADY_EXISTS: another object now has the name of a deleted one.
    ///
    /// If the cluster refuses one of the commands after that, the earlier ones remain in effect and the restore can be
    /// repeated.
    pub async fn restore(&self, file: &[u8], force: bool) -> Result<Restored, Refusal> {
        let (target, current) = (parse_backup(file)?, parse_backup(&self.backup().await?)?);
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
        let difference = objects::Difference::between(&current.hive, &target.hive);
        if !force {
            difference.check_same_objects()?;
        }
        difference.check_names_available()?;
        let target = api::new_ids::renumbered(&target.hive, &difference.missing_ids(), crate::request::new_guid);
        let target = node_ids::translate(&target, &current.hive);
        let owner = model::NodeId(self.status().await?.node_id);
        let commands = objects::commands(&current.hive, &target, owner);
        for command in &commands {
            self.execute(command).await?;
        }
        let current = parse_backup(&self.backup().await?)?;
        let plan = values::RestorePlan::new(&current.hive, &target);
        for steps in plan.batches {
            self.batch("", steps).await?;
        }
        for (path, descriptor) in plan.security {
            self.set_key_security(&path, descriptor, part::ALL).await?;
        }
        let (made_again, made_since) = difference.titles();
        let changes = commands.len() - made_again.len();
        Ok(Restored { values: plan.values, keys: plan.keys, made_again, made_since, changes })
    }
}

fn parse_backup(file: &[u8]) -> Result<Backup, Refusal> {
    let configured = |backup: Backup| Backup { hive: api::copies::without_copies(&backup.hive), ..backup };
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
