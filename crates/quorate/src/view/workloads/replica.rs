//! JSON output of `replica list`.

use crate::view::text_or_none;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct ReplicaView {
    pub(crate) resource: String,
    pub(crate) node: String,
    /// Primary, Standby, Joining or Stopped.
    pub(crate) role: String,
    pub(crate) timeline: Option<u32>,
    pub(crate) lag_bytes: Option<u64>,
    pub(crate) score: Option<i64>,
    pub(crate) activity: Option<String>,
    pub(crate) problem: Option<String>,
}

impl From<client::ReplicaView> for ReplicaView {
    fn from(view: client::ReplicaView) -> ReplicaView {
        let client::ReplicaView { resource, node, role, timeline, lag_bytes, score, activity, problem, .. } = view;
        ReplicaView {
            resource,
            node,
            role,
            timeline,
            lag_bytes,
            score,
            activity: text_or_none(activity),
            problem: text_or_none(problem),
        }
    }
}
