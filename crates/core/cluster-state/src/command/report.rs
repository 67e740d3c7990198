//! The log format of the reports that nodes send about their resources.

use model::checkpoint::SavedFile;
use model::{Attempt, Epoch, Incarnation, NodeId, ResourceId, Value};
use std::sync::Arc;

/// A batch of reports from one node's resource host. Reports are resent until the state reflects them; stale ones are
/// ignored.
#[derive(Clone, PartialEq, Debug)]
pub struct Reports {
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub reports: Vec<ResourceReport>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct ResourceReport {
    pub resource: ResourceId,
    pub epoch: Epoch,
    pub attempt: Attempt,
    /// Sequence number within the attempt, from 1.
    pub sequence: u64,
    pub status: ReportStatus,
    /// Type-specific status code; 0 if there is none.
    pub code: u32,
    /// Human-readable reason; may be empty.
    pub message: String,
    pub ages: ReportAges,
    /// The file of a [`ReportStatus::Saved`] report.
    pub file: Option<Arc<SavedFile>>,
}

impl ResourceReport {
    /// Returns the size of the attached file.
    pub fn file_bytes(&self) -> usize {
        self.file.as_ref().and_then(|file| file.image.as_ref().ok()).map_or(0, |image| image.content.len())
    }
}

/// How long before the report was sent each step happened on the node; 0 if not reported. For display only.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ReportAges {
    /// Time since the node learned that it should run the attempt.
    pub seen_ms: u32,
    /// Time since its resource host was instructed to start the attempt.
    pub started_ms: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReportStatus {
    /// Still pending but making progress. Resets the pending timeout (policies 3).
    Progress {
        checkpoint: u32,
    },
    Online,
    /// Stopped gracefully; nothing of the attempt is left.
    Offline,
    /// Like [`ReportStatus::Offline`], and another node has received the machine's entire state (policies 31).
    HandedOver,
    /// Failed. If `gone` is set, nothing of the attempt is left; otherwise it is being terminated and `Gone` follows.
    Failed {
        gone: bool,
    },
    /// The leftovers of a failed or terminated attempt are gone.
    Gone,
    /// The host killed the attempt because the lease expired, and nothing of it is left (leases 28).
    Aborted,
    /// The resource type has locked or unlocked the resource (policies 10, locked mode).
    Locked {
        locked: bool,
    },
    /// In maintenance mode: a health check has failed, which has no effect, or has passed for the first time since a
    /// failure.
    Health {
        good: bool,
    },
    /// A checkpointed file of the resource has changed (policies 30).
    Saved,
}

impl ReportStatus {
    /// Returns whether nothing of the attempt is left.
    pub fn is_final(self) -> bool {
        match self {
            Self::Offline | Self::HandedOver | Self::Gone | Self::Aborted => true,
            Self::Failed { gone } => gone,
            Self::Progress { .. } | Self::Online | Self::Locked { .. } | Self::Health { .. } | Self::Saved => false,
        }
    }
}

/// The status that a resource type reports for an online resource.
#[derive(Clone, PartialEq, Debug)]
pub struct Description {
    pub resource: ResourceId,
    pub attempt: Attempt,
    /// Status text, as a sentence fragment.
    pub text: String,
    /// Code of a problem that does not take the resource offline; 0 for none.
    pub code: u32,
    /// Read-only private properties.
    pub properties: Vec<(String, Value)>,
}
