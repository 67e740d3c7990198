//! JSON output of `node-check list` and `node-check show`.

use crate::view::text_or_none;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct NodeCheckView {
    pub(crate) name: String,
    /// command, http, tcp, process, link or ping.
    pub(crate) probe: String,
    pub(crate) target: String,
    pub(crate) user: Option<String>,
    pub(crate) interval_ms: u32,
    pub(crate) timeout_ms: u32,
    pub(crate) rise: u32,
    pub(crate) fall: u32,
    pub(crate) invert: bool,
    /// The groups that name the check.
    pub(crate) groups: Vec<String>,
    pub(crate) results: Vec<CheckResultView>,
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct CheckResultView {
    pub(crate) node: String,
    /// Passing, Failing or Unknown.
    pub(crate) state: String,
    pub(crate) reason: Option<String>,
    /// RFC 3339, UTC.
    pub(crate) since: Option<String>,
}

impl From<client::NodeCheckView> for NodeCheckView {
    fn from(view: client::NodeCheckView) -> NodeCheckView {
        let client::NodeCheckView { name, probe, target, interval_ms, timeout_ms, rise, fall, invert, groups, .. } =
            view;
        let results = view.results.into_iter().map(|result| CheckResultView {
            node: result.node,
            state: result.state,
            reason: text_or_none(result.reason),
            since: text_or_none(result.since),
        });
        let (user, results) = (text_or_none(view.user), results.collect());
        NodeCheckView { name, probe, target, user, interval_ms, timeout_ms, rise, fall, invert, groups, results }
    }
}
