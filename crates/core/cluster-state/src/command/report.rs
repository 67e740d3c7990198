//! What nodes report of the resources that they run, as the log carries it.

use model::checkpoint::SavedFile;
use model::{Attempt, Epoch, Incarnation, NodeId, ResourceId, Value};
use std::sync::Arc;

/// Reports of one node's resource host. Resent until the state reflects them; older ones are ignored.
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
    /// Grows with each report about this attempt, from 1.
    pub sequence: u64,
    pub status: ReportStatus,
    /// The type's own code, 0 when it has none.
    pub code: u32,
    /// The reason in words, or empty.
    pub message: String,
    pub ages: ReportAges,
    /// With [`ReportStatus::Saved`].
    pub file: Option<Arc<SavedFile>>,
}

impl ResourceReport {
    /// Bytes of the file that it brings.
    pub fn file_bytes(&self) -> usize {
        self.file.as_ref().and_then(|file| file.image.as_ref().ok()).map_or(0, |image| image.content.len())
    }
}

/// How long before a report was sent its node did what led to it; 0 when it does not say. For people only.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ReportAges {
    /// The node learned that the attempt is wanted of it.
    pub seen_ms: u32,
    /// Its resource host was told to start it.
    pub started_ms: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReportStatus {
    /// Still pending, and alive: restarts the pending timeout (policies 3).
    Progress {
        checkpoint: u32,
    },
    Online,
    /// Stopped in order; nothing of the attempt is left.
    Offline,
    /// As [`ReportStatus::Offline`], and another node has all that it was (policies 31). From functional level 2 on.
    HandedOver,
    /// Failed. `gone`: nothing of the attempt is left; otherwise it is being terminated and `Gone` follows.
    Failed {
        gone: bool,
    },
    /// What was left of a failed or terminated attempt is gone.
    Gone,
    /// The type locks the resource, or gives it free again (policies 10, locked mode).
    Locked {
        locked: bool,
    },
    /// In maintenance mode: a health check failed, which changes nothing, or the first one was good again after that.
    Health {
        good: bool,
    },
    /// A file that moves with the resource has changed (policies 30).
    Saved,
}

/// What the type of an online resource reports of it.
#[derive(Clone, PartialEq, Debug)]
pub struct Description {
    pub resource: ResourceId,
    pub attempt: Attempt,
    /// A part of a sentence.
    pub text: String,
    /// The code of a problem that the resource has although it is online; 0 for none.
    pub code: u32,
    /// Read-only private properties.
    pub properties: Vec<(String, Value)>,
}
