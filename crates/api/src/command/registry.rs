//! Commands on the keys and values of the cluster database.

use super::{Command, Effect, PropertyChange, PropertyScope, ResourceCommand, ResourceTypeCommand, Suggestion};
use crate::keys::{self, PathKind};
use bytes::Bytes;
use model::Value;
use model::hive::join;

#[derive(Clone, PartialEq, Debug)]
pub enum RegistryCommand {
    /// Creates every missing key of `path`; an existing key is not an error.
    CreateKey {
        path: String,
    },
    /// Refused with ERROR_ACCESS_DENIED when the key has subkeys, unless `tree`.
    DeleteKey {
        path: String,
        tree: bool,
    },
    SetValue {
        path: String,
        name: String,
        value: Value,
    },
    /// Deletes a value. A missing value is ERROR_FILE_NOT_FOUND if `must_exist` is set, and otherwise not an error.
    DeleteValue {
        path: String,
        name: String,
        must_exist: bool,
    },
    /// Replaces the given `parts` ([`model::security::part`]) of the key's effective security descriptor, and stores
    /// the result on the key. With `None`, the key inherits its parent's descriptor again.
    SetSecurity {
        path: String,
        descriptor: Option<Bytes>,
        parts: u32,
    },
    /// Applies all steps or none (policies 26.3 to 26.5).
    Batch {
        root: String,
        steps: Vec<BatchStep>,
    },
}

/// Maximum number of steps in one batch. Every node applies a batch as one log entry, and does nothing else in the
/// meantime.
pub const BATCH_STEPS_MAX: usize = 50_000;

/// One command of a batch (CLUSTER_REG_COMMAND). Key paths are relative to the batch root; values act on the current
/// key.
#[derive(Clone, PartialEq, Debug)]
pub enum BatchStep {
    SetValue { name: String, value: Value },
    CreateKey { path: String },
    DeleteKey { path: String },
    DeleteValue { name: String },
    ValueExists { name: String },
    ValueNotExists { name: String },
    ValueEquals { name: String, value: Value },
    ValueNotEquals { name: String, value: Value },
    ValueGreater { name: String, value: Value },
    ValueLess { name: String, value: Value },
    KeyExists { path: String },
    KeyNotExists { path: String },
}

impl RegistryCommand {
    pub(super) fn declaration(&self) -> (Effect, Suggestion<'_>) {
        let (Self::CreateKey { path }
        | Self::DeleteKey { path, .. }
        | Self::SetValue { path, .. }
        | Self::DeleteValue { path, .. }
        | Self::SetSecurity { path, .. }
        | Self::Batch { root: path, .. }) = self;
        (if self.is_configuration() { Effect::Configuration } else { Effect::Administration }, Suggestion::Key(path))
    }

    /// Returns the commands that would make the same changes to the private properties of resources and their types.
    pub fn as_property_commands(&self) -> Vec<Command> {
        let change =
            |name: &String, value: Option<&Value>| PropertyChange { name: name.clone(), value: value.cloned() };
        match self {
            RegistryCommand::SetValue { path, name, value } => {
                Vec::from_iter(property_command(path, || vec![change(name, Some(value))]))
            }
            RegistryCommand::DeleteValue { path, name, .. } => {
                Vec::from_iter(property_command(path, || vec![change(name, None)]))
            }
            RegistryCommand::Batch { root, steps } => {
                let of_step = |step: &BatchStep| match step {
                    BatchStep::SetValue { name, value } => Some(change(name, Some(value))),
                    BatchStep::DeleteValue { name } => Some(change(name, None)),
                    _ => None,
                };
                let of_key = |steps: &[BatchStep]| {
                    let changes = || steps.iter().filter_map(of_step).collect();
                    match &steps[0] {
                        BatchStep::CreateKey { path } => property_command(&join(root, path), changes),
                        _ => property_command(root, changes),
                    }
                };
                steps.chunk_by(|_, next| !matches!(next, BatchStep::CreateKey { .. })).filter_map(of_key).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns whether the command may change properties. Application data does not count as configuration.
    fn is_configuration(&self) -> bool {
        match self {
            RegistryCommand::SetValue { path, .. } | RegistryCommand::DeleteValue { path, .. } => is_property_key(path),
            RegistryCommand::Batch { root, steps } if root.is_empty() => {
                // A value belongs to the key that the last key step named, initially the root.
                let mut in_property_key = true;
                steps.iter().any(|step| match step {
                    BatchStep::CreateKey { path } => {
                        in_property_key = is_property_key(path);
                        false
                    }
                    BatchStep::SetValue { .. } | BatchStep::DeleteValue { .. } => in_property_key,
                    _ => false,
                })
            }
            RegistryCommand::Batch { root, .. } => is_property_key(root),
            RegistryCommand::CreateKey { .. }
            | RegistryCommand::DeleteKey { .. }
            | RegistryCommand::SetSecurity { .. } => false,
        }
    }
}

fn property_command(path: &str, changes: impl FnOnce() -> Vec<PropertyChange>) -> Option<Command> {
    let scope = PropertyScope::Private;
    match keys::classify_path(path) {
        PathKind::Parameters { class: keys::RESOURCES, key } => {
            Some(Command::Resource(ResourceCommand::SetProperties { resource: key.into(), scope, changes: changes() }))
        }
        PathKind::Parameters { class: keys::RESOURCE_TYPES, key } => {
            let command = ResourceTypeCommand::SetProperties { type_name: key.into(), scope, changes: changes() };
            Some(Command::ResourceType(command))
        }
        _ => None,
    }
}

/// Returns whether the values of this key can be properties of an object.
fn is_property_key(path: &str) -> bool {
    matches!(
        keys::classify_path(path),
        PathKind::Root | PathKind::RootParameters | PathKind::Object { .. } | PathKind::Parameters { .. }
    )
}
