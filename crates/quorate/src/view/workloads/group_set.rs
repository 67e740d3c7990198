//! JSON output of `group-set list` and `group-set show`.

use super::super::text_or_none;
use proto::client as wire;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct GroupSetView {
    pub(crate) id: String,
    pub(crate) name: String,
    /// Names of its groups, in the order in which they were added.
    pub(crate) groups: Vec<String>,
    /// True if its dependents may start.
    pub(crate) ready: bool,
    /// Time left of its StartupDelay; null unless the delay is running.
    pub(crate) ready_in_ms: Option<u64>,
    /// Names of the sets that its groups start after.
    pub(crate) depends_on: Vec<String>,
    /// Dependencies on sets of other clusters, as CLUSTER\SET. They are recorded but do not affect the start order.
    pub(crate) depends_on_remote: Vec<String>,
    /// Names of the sets that explicitly depend on it.
    pub(crate) dependent_sets: Vec<String>,
    pub(crate) dependent_groups: Vec<String>,
    /// True if every other set and group starts after it.
    pub(crate) is_global: bool,
    /// Number of groups that must meet the startup setting; null for all.
    pub(crate) startup_count: Option<u32>,
    pub(crate) startup_delay_s: u32,
    /// Delay, Online, OSHeartbeat, ApplicationReady.
    pub(crate) startup_setting: Option<String>,
    pub(crate) status_information: u64,
}

impl From<wire::GroupSetView> for GroupSetView {
    fn from(view: wire::GroupSetView) -> GroupSetView {
        let setting = match view.startup_setting {
            1 => "Delay",
            2 => "Online",
            3 => "OSHeartbeat",
            4 => "ApplicationReady",
            _ => "",
        };
        GroupSetView {
            id: view.id,
            name: view.name,
            groups: view.groups,
            ready: view.ready,
            ready_in_ms: view.ready_in_ms,
            depends_on: view.depends_on,
            depends_on_remote: view.depends_on_remote,
            dependent_sets: view.dependent_sets,
            dependent_groups: view.dependent_groups,
            is_global: view.is_global,
            startup_count: model::limit::from_number(view.startup_count),
            startup_delay_s: view.startup_delay_s,
            startup_setting: text_or_none(setting.into()),
            status_information: view.status_information,
        }
    }
}
