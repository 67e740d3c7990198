//! JSON output of `group list` and `group show`.

use super::super::ResourceView;
use super::super::text_or_none;
use proto::client as wire;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct GroupView {
    pub(crate) id: String,
    pub(crate) name: String,
    /// Online, Offline, Failed, PartialOnline, Pending, Unknown.
    pub(crate) state: String,
    /// Name of the owner node.
    pub(crate) owner: Option<String>,
    pub(crate) owner_id: Option<u32>,
    /// Increases with each new owner; applications can use it as a fencing token.
    pub(crate) epoch: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) url: Option<String>,
    /// Reason for the current state.
    pub(crate) reason: Option<String>,
    /// Reason why resources that should be online are not being started.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) waiting: Option<String>,
    /// When the group will fail back to a preferred node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) failback: Option<String>,
    /// Names of its resources.
    pub(crate) resources: Vec<String>,
    /// Names of nodes, in order.
    pub(crate) preferred_owners: Vec<String>,
    /// Last requested state: 1 online, 0 offline.
    pub(crate) persistent_state: u32,
    pub(crate) priority: u32,
    pub(crate) failover_count: u32,
    pub(crate) group_type: u32,
    pub(crate) type_name: String,
    pub(crate) status_information: u64,
    pub(crate) core: bool,
    /// For a copy, the name of its template.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) copy_of: Option<String>,
    /// Names of the groups that it starts after.
    pub(crate) depends_on: Vec<String>,
    /// Name of the group set that it starts after.
    pub(crate) depends_on_set: Option<String>,
    /// Name of the group set that it belongs to.
    pub(crate) group_set: Option<String>,
    /// Name of the paused node from which it was drained.
    pub(crate) drained_from: Option<String>,
    /// Time when it entered locked mode: RFC 3339, UTC.
    pub(crate) locked_since: Option<String>,
    /// How long it has to stay online before a new configuration counts as working; 0 if health checks show that.
    pub(crate) probation_ms: u32,
    /// Names of its resources that need a restart for a change to take effect.
    pub(crate) to_restart: Vec<String>,
}

impl From<wire::GroupView> for GroupView {
    fn from(view: wire::GroupView) -> GroupView {
        GroupView {
            id: view.id,
            name: view.name,
            state: view.state,
            owner: text_or_none(view.owner),
            owner_id: (view.owner_id != 0).then_some(view.owner_id),
            epoch: view.epoch,
            url: text_or_none(view.url),
            reason: text_or_none(view.reason),
            waiting: text_or_none(view.waiting),
            failback: text_or_none(view.failback),
            resources: view.resources,
            preferred_owners: view.preferred_owners,
            persistent_state: view.persistent_state,
            priority: view.priority,
            failover_count: view.failover_count,
            group_type: view.group_type,
            type_name: view.type_name,
            status_information: view.status_information,
            core: view.core,
            copy_of: text_or_none(view.copy_of),
            depends_on: view.depends_on,
            depends_on_set: text_or_none(view.depends_on_set),
            group_set: text_or_none(view.group_set),
            drained_from: text_or_none(view.drained_from),
            locked_since: text_or_none(view.locked_since),
            probation_ms: view.probation_ms,
            to_restart: view.to_restart,
        }
    }
}

/// Output of `group show`: the group, with the details of its resources.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct GroupDetailView {
    #[serde(flatten)]
    pub(crate) group: GroupView,
    pub(crate) resource_details: Vec<ResourceView>,
    pub(crate) forbidden_nodes: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) node_checks: Vec<String>,
    /// Present only for a template.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) copies: Option<Vec<GroupView>>,
}
