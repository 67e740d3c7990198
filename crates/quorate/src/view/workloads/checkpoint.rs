//! JSON output of `resource checkpoint`.

use super::super::text_or_none;
use client::{Checkpoint, SavedFile};
use serde::Serialize;

#[derive(Serialize, Clone, Debug)]
pub(crate) struct CheckpointView {
    pub(crate) path: String,
    /// `file` or `key`.
    pub(crate) kind: &'static str,
    /// Null for a key, or for a file that was never saved.
    pub(crate) bytes: Option<u64>,
    /// File mode in octal, such as 0640.
    pub(crate) mode: Option<String>,
    pub(crate) owner: Option<String>,
    pub(crate) group: Option<String>,
    pub(crate) saved: Option<String>,
    /// Reason why the current content is not saved.
    pub(crate) problem: Option<String>,
}

impl From<Checkpoint> for CheckpointView {
    fn from(checkpoint: Checkpoint) -> CheckpointView {
        let kind = if checkpoint.is_file() { "file" } else { "key" };
        let Checkpoint { path, saved, problem } = checkpoint;
        let saved_field = |member: fn(&SavedFile) -> &String| saved.as_ref().map(|saved| member(saved).clone());
        CheckpointView {
            path,
            kind,
            bytes: saved.as_ref().map(|saved| saved.bytes),
            mode: saved.as_ref().map(|saved| format!("{:04o}", saved.mode)),
            owner: saved_field(|saved| &saved.owner),
            group: saved_field(|saved| &saved.group),
            saved: saved_field(|saved| &saved.at),
            problem: text_or_none(problem),
        }
    }
}
