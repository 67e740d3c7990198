//! Commands on the keys and values of the cluster database.

use super::{Effect, Suggestion};
use crate::keys::{self, PathKind};
use bytes::Bytes;
use model::Value;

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

/// Returns whether the values of this key can be properties of an object.
fn is_property_key(path: &str) -> bool {
    matches!(
        keys::classify_path(path),
        PathKind::Root | PathKind::RootParameters | PathKind::Object { .. } | PathKind::Parameters { .. }
    )
}
