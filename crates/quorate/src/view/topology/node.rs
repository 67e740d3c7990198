//! JSON output of `node list`, `node show` and `node join-code`.

use super::super::text_or_none;
use proto::client as wire;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct NodeView {
    pub(crate) id: u32,
    pub(crate) name: String,
    /// Up, Down, Paused, Joining, Unknown.
    pub(crate) state: String,
    /// Process ID of its service; null while the node is Down.
    pub(crate) pid: Option<u32>,
    pub(crate) incarnation: Option<String>,
    pub(crate) address: String,
    pub(crate) version: Option<String>,
    pub(crate) is_leader: bool,
    pub(crate) is_voter: bool,
    /// True for the node that responded.
    pub(crate) is_local: bool,
    pub(crate) lease_remaining_ms: Option<u64>,
    pub(crate) last_contact_ms: Option<u64>,
    /// Names of the groups it owns.
    pub(crate) groups: Vec<String>,
    /// Generation of its storage.
    pub(crate) storage: u32,
    /// Lowest functional level that its software supports; null until it first joins.
    pub(crate) lowest_version: Option<String>,
    pub(crate) highest_version: Option<String>,
    /// CLUSTER_NODE_STATUS.
    pub(crate) status_information: u32,
    /// NodeDrainStatus: 0 not initiated, 1 in progress, 2 completed, 3 failed.
    pub(crate) drain_status: u32,
    /// Name of the node that it is drained to.
    pub(crate) drain_target: Option<String>,
    /// Win32 code.
    pub(crate) drain_error_code: u32,
    /// RFC 3339, UTC.
    pub(crate) paused_since: Option<String>,
    /// What its groups need in total.
    pub(crate) memory_needed_mb: u64,
    /// What its groups may need; null if there is no limit.
    pub(crate) memory_offered_mb: Option<u64>,
}

/// Output of `node join-code`.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct JoinCodeView {
    pub(crate) code: String,
    pub(crate) host_name: String,
    /// Address on which the service waits to be configured.
    pub(crate) listen_address: String,
    /// The machine's addresses, excluding loopback and link-local ones.
    pub(crate) addresses: Vec<String>,
}

impl From<wire::NodeView> for NodeView {
    fn from(view: wire::NodeView) -> NodeView {
        NodeView {
            id: view.id,
            name: view.name,
            state: view.state,
            pid: (view.pid != 0).then_some(view.pid),
            incarnation: text_or_none(view.incarnation),
            address: view.address,
            version: text_or_none(view.version),
            is_leader: view.is_leader,
            is_voter: view.is_voter,
            is_local: view.is_local,
            lease_remaining_ms: view.lease_remaining_ms,
            last_contact_ms: view.last_contact_ms,
            groups: view.groups,
            storage: view.storage,
            lowest_version: text_or_none(view.lowest_version),
            highest_version: text_or_none(view.highest_version),
            status_information: view.status_information,
            drain_status: view.drain_status,
            drain_target: text_or_none(view.drain_target),
            drain_error_code: view.drain_error_code,
            paused_since: text_or_none(view.paused_since),
            memory_needed_mb: view.memory_needed_mb,
            memory_offered_mb: view.memory_offered_mb,
        }
    }
}
