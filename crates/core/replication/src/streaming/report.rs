//! What a replica reports about itself. Each report replaces the previous one.

use super::{Health, UserSlots};
use super::{Position, Wal};
use crate::Node;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Report {
    /// Increases within an attempt, so that a delayed report is recognized.
    pub sequence: u64,
    /// Changes when the data directory is replaced; `None` while it is empty.
    pub data_id: Option<u64>,
    /// The end of the log before the server first streamed in this attempt.
    pub started_at: Option<Position>,
    pub status: Status,
    /// What an administrator should know, as a clause.
    pub problem: Option<String>,
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub details: Details,
}

/// What a report says beside the status of its replica.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Details {
    /// The server takes no connections, not even from other replicas. Its position was read from its files.
    pub is_closed: bool,
    /// The server has not been started since it was shut down as a primary.
    pub is_cleanly_stopped: bool,
    /// The server replays a restored backup from the archive.
    pub is_restoring: bool,
    /// The standbys whose replay lags by more than the limit.
    pub lagging: BTreeSet<Node>,
    /// A checksum of `pg_hba.conf`, and of each setting in this node's own files.
    pub configuration: BTreeMap<String, u32>,
    /// The mount points of the data, the log and the tablespaces.
    pub mount_points: BTreeSet<String>,
    /// The port of this attempt. The replicas differ in it while they are restarted for a new one.
    pub port: Option<u16>,
    /// The replica may have log that the archive lacks, and that no other replica would archive.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub has_unarchived_log: bool,
    #[serde(skip_serializing_if = "crate::is_default")]
    pub health: Health,
    /// The latest term in which it was to catch up, and got nothing from its source.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub stalled_in: Option<u64>,
    /// `None` until they have been read.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub user_slots: Option<UserSlots>,
}

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub enum Status {
    #[default]
    Starting,
    Empty,
    /// The server will confirm nothing more to a primary of an earlier term.
    Detached {
        term: u64,
        wal: Wal,
    },
    Standby {
        term: u64,
    },
    Rewinding {
        percent: u8,
    },
    Copying {
        percent: u8,
    },
    Primary(PrimaryStatus),
    /// The server is no longer the primary of this term, and will not become it.
    Demoted {
        term: u64,
    },
}

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct PrimaryStatus {
    pub term: u64,
    pub wal: Wal,
    /// The end of a record that is known to be on the primary's disk.
    pub durable_lsn: u64,
    /// The beginning of the oldest segment that the primary still has.
    pub oldest_lsn: u64,
    /// Before its first checkpoint, `pg_rewind` takes the primary for a server of the old timeline.
    pub has_checkpoint: bool,
    /// How far each streaming standby has replayed.
    pub replayed: BTreeMap<Node, u64>,
    /// The standbys that are streaming, or have been until a moment ago.
    pub standbys: BTreeSet<Node>,
    /// The latest quorum that is in effect and has confirmed all that was written before it.
    pub confirmed_quorum: Option<u64>,
}
