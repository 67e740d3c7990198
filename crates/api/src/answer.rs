//! Replies to requests, and notifications about changes.

use model::Value;

pub use model::ObjectKind;

/// Outcome of an accepted request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reply {
    Done,
    /// ERROR_IO_PENDING: the operation was accepted and is still in progress (policies 2).
    Pending,
    /// ERROR_RESOURCE_PROPERTIES_STORED: stored, effective after the resource restarts.
    Stored,
}

/// Notification about one change. `flag` is exactly one of the V2 filter flags of the object type.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Notification {
    /// CLUSTER_OBJECT_TYPE number.
    pub object_type: u32,
    pub flag: u64,
    pub object_id: String,
    pub parent_id: String,
    pub name: String,
    pub type_name: String,
    pub buffer: Vec<u8>,
}

/// One record of a batch notification for a watched key. Paths are relative to that key. A value belongs to the key
/// that the last key record named, initially the watched key itself.
#[derive(Clone, PartialEq, Debug)]
pub enum BatchRecord {
    CreateKey {
        path: String,
    },
    DeleteKey {
        path: String,
    },
    /// Previous content of the value that the next record overwrites or deletes.
    ValueDeleted {
        name: String,
        value: Value,
    },
    SetValue {
        name: String,
        value: Value,
    },
    DeleteValue {
        name: String,
    },
}
