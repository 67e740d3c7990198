//! Records: the parts of the configuration that are plain keys of the database instead of objects. Clients write them
//! with registry commands. They are in the history and can be part of a transaction.

use crate::alert::ALERTS;
use crate::classification::RECORD_KEYS as CLASSES;
use crate::command::{BatchStep, Command, RegistryCommand};
use crate::history::{ChangedObject, changed_object};
use crate::keys::{FILE_CHECKPOINTS, REGISTRY_CHECKPOINTS, RESOURCES};
use crate::node_check::NODE_CHECKS;
use model::fold::equals;
use model::hive::{Hive, Key, diff_subkeys, join};

/// Key with one subkey for each secret.
pub const SECRETS: &str = "ClusterSecrets";
/// Value of a secret's key: the secret, [sealed](crate::sealed) for the cluster name resource.
pub const SECRET_VALUE: &str = "Value";

/// Returns whether the path is that of all secrets, or below it.
pub fn is_among_secrets(path: &str) -> bool {
    path.split('\\').find(|name| !name.is_empty()).is_some_and(|first| equals(first, SECRETS))
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RecordKind {
    Alert,
    Secret,
    NodeCheck,
    FileCheckpoint,
    /// The list of a resource's checkpointed keys.
    KeyCheckpoints,
}

impl RecordKind {
    /// Returns the kind of the record whose key this is.
    pub fn of(path: &str) -> Option<RecordKind> {
        let mut parts = path.split('\\').filter(|part| !part.is_empty());
        match (parts.next()?, parts.next()?, parts.next(), parts.count()) {
            (class, _, None, _) if equals(class, ALERTS) => Some(RecordKind::Alert),
            (class, _, None, _) if equals(class, SECRETS) => Some(RecordKind::Secret),
            (class, _, None, _) if equals(class, NODE_CHECKS) => Some(RecordKind::NodeCheck),
            (class, ..) if !equals(class, RESOURCES) => None,
            (_, _, Some(list), 1) if equals(list, FILE_CHECKPOINTS) => Some(RecordKind::FileCheckpoint),
            (_, _, Some(list), 0) if equals(list, REGISTRY_CHECKPOINTS) => Some(RecordKind::KeyCheckpoints),
            _ => None,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            RecordKind::Alert => "alert",
            RecordKind::Secret => "secret",
            RecordKind::NodeCheck => "node check",
            RecordKind::FileCheckpoint => "checkpoint",
            RecordKind::KeyCheckpoints => "checkpoint list",
        }
    }
}

/// Returns the id of the resource that a key belongs to.
pub fn resource_of(path: &str) -> Option<&str> {
    path.strip_prefix(RESOURCES)?.strip_prefix('\\')?.split('\\').next()
}

pub fn changes_a_record(command: &Command) -> bool {
    writes_key(command, |path| {
        RecordKind::of(path).is_some() || CLASSES.iter().any(|class| equals(path.trim_matches('\\'), class))
    })
}

pub fn changes_a_file_checkpoint(command: &Command) -> bool {
    writes_key(command, |path| RecordKind::of(path) == Some(RecordKind::FileCheckpoint))
}

/// Returns whether a registry command creates, changes or deletes a key whose path matches.
pub(crate) fn writes_key(command: &Command, matches: impl Fn(&str) -> bool) -> bool {
    let Command::Registry(command) = command else { return false };
    match command {
        RegistryCommand::CreateKey { path }
        | RegistryCommand::DeleteKey { path, .. }
        | RegistryCommand::SetValue { path, .. }
        | RegistryCommand::DeleteValue { path, .. } => matches(path),
        RegistryCommand::Batch { root, steps } => {
            let selects_key = |step: &BatchStep| match step {
                BatchStep::CreateKey { path } | BatchStep::DeleteKey { path } => matches(&join(root, path)),
                _ => false,
            };
            matches(root) || steps.iter().any(selects_key)
        }
        RegistryCommand::SetSecurity { .. } => false,
    }
}

/// Returns the records that differ between two versions of the database.
pub fn changed_records(before: &Hive, after: &Hive) -> Vec<ChangedObject> {
    let below = |parent: &str| -> Vec<ChangedObject> {
        let pairs = diff_subkeys(before.key(parent), after.key(parent));
        pairs.into_iter().filter_map(|(old, new)| changed_object(parent, old, new)).collect()
    };
    let mut changed = Vec::from_iter(CLASSES.iter().flat_map(|class| below(class)));
    for (old, new) in diff_subkeys(before.key(RESOURCES), after.key(RESOURCES)) {
        let resource = join(RESOURCES, new.or(old).map_or("", Key::name));
        changed.extend(below(&join(&resource, FILE_CHECKPOINTS)));
        let [old, new] = [old, new].map(|key| key?.subkey(REGISTRY_CHECKPOINTS));
        changed.extend(changed_object(&resource, old, new));
    }
    changed
}
