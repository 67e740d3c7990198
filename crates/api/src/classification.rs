//! What each part of the cluster database is. Export, history, revert, restore and rebuild all ask here, so a new key or
//! value has to be classified only once.
//!
//! A resource type adds its read-only private properties, which are [`DataClass::Status`].

use crate::command::PropertyScope;
use crate::history::OPERATIONAL_VALUES;
use crate::{alert, https, keys, node_check, record, rolling_update, token};
use model::fold::equals;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum DataClass {
    /// What administrators have set up: the objects, their settings and the records.
    Configuration,
    /// What applications have stored. A restore brings it back, but files and the history do not have it.
    ApplicationData,
    /// What should run, and where, as of the latest request. Only a rebuild takes it from a backup.
    Operation,
    /// Who the cluster is, which machines it has, and who may use it. An old version could split the cluster or grant
    /// revoked rights, so only a rebuild takes it from a backup.
    Identity,
    /// What the cluster has recorded about its own work. It is never taken from a backup or a file.
    Status,
}

/// Top-level keys whose subkeys are records ([`crate::record`]).
pub const RECORD_KEYS: &[&str] = &[alert::ALERTS, record::SECRETS, node_check::NODE_CHECKS];
pub const STATUS_KEYS: &[&str] = &[alert::DELIVERIES, rolling_update::KEY];
const IDENTITY_KEYS: &[&str] = &[
    keys::NODES,
    keys::NETWORKS,
    keys::NETWORK_INTERFACES,
    keys::EVICTED_NODES,
    keys::DELETED_NAMES,
    keys::VAULT,
    keys::ACCOUNT_NAMES,
    token::KEYS,
    token::EXPIRY,
    https::KEY,
    https::IDEMPOTENCY_KEYS,
    https::LOGOUTS,
];
const IDENTITY_VALUES: &[&str] = &[
    keys::CLUSTER_NAME,
    keys::CLUSTER_INSTANCE_ID,
    keys::CLUSTER_NAME_RESOURCE,
    keys::CLUSTER_GROUP,
    keys::AVAILABLE_STORAGE,
    keys::FUNCTIONAL_LEVEL,
    keys::UPGRADE_VERSION,
    keys::UPGRADE_IN_PROGRESS,
    keys::FIX_QUORUM,
    keys::LEFT_BEHIND,
    keys::QUORUM_RESOURCE,
    keys::WITNESS_PLACES,
    keys::WITNESS_LATENCY,
    model::security::access::PROPERTY,
];

impl DataClass {
    /// Classifies a key directly below the root, with everything in it.
    pub fn of_key(name: &str) -> DataClass {
        let is_in = |list: &[&str]| list.iter().any(|other| equals(other, name));
        if is_in(IDENTITY_KEYS) || is_in(keys::RESERVED_CLASSES) {
            DataClass::Identity
        } else if is_in(STATUS_KEYS) {
            DataClass::Status
        } else if is_in(keys::CLASSES) || is_in(RECORD_KEYS) || equals(name, keys::PARAMETERS) {
            DataClass::Configuration
        } else {
            DataClass::ApplicationData
        }
    }

    /// Classifies a key directly below that of an object.
    pub fn of_object_subkey(name: &str) -> DataClass {
        match [keys::PARAMETERS, keys::FILE_CHECKPOINTS, keys::REGISTRY_CHECKPOINTS].iter().any(|it| equals(it, name)) {
            true => DataClass::Configuration,
            // A client of an NFS server may have lost its locks since.
            false if equals(name, keys::NFS_CLIENTS) => DataClass::Status,
            false => DataClass::ApplicationData,
        }
    }

    /// Classifies a value of an object. `class` is the key that contains such objects, and empty for the cluster.
    pub fn of_value(class: &str, scope: PropertyScope, name: &str) -> DataClass {
        let is_in = |list: &[&str]| list.iter().any(|other| equals(other, name));
        match scope {
            PropertyScope::Common if is_in(OPERATIONAL_VALUES) => DataClass::Operation,
            PropertyScope::Common if class.is_empty() && is_in(IDENTITY_VALUES) => DataClass::Identity,
            PropertyScope::Private if class.is_empty() && equals(name, model::health::PROPERTY) => DataClass::Status,
            _ => DataClass::Configuration,
        }
    }
}
