//! JSON output of `resource list|show` and `resource-type list|show`.

use super::super::text_or_none;
use proto::client as wire;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct ResourceView {
    pub(crate) id: String,
    pub(crate) name: String,
    #[serde(rename = "type")]
    pub(crate) type_name: String,
    /// Online, Offline, Failed, OnlinePending, OfflinePending, Initializing, Inherited, Unknown.
    pub(crate) state: String,
    /// Name of the group.
    pub(crate) group: String,
    pub(crate) group_id: String,
    /// Name of the owner node.
    pub(crate) owner: Option<String>,
    pub(crate) owner_id: Option<u32>,
    /// Increases with each start of the resource.
    pub(crate) attempt: u64,
    pub(crate) epoch: u64,
    /// Dependency expression with resource names.
    pub(crate) dependencies: Option<String>,
    /// Names of nodes.
    pub(crate) possible_owners: Vec<String>,
    /// Last status text that the resource type reported.
    pub(crate) status_text: Option<String>,
    pub(crate) status_code: u32,
    pub(crate) restart_count: u32,
    /// Last requested state: 1 online, 0 offline.
    pub(crate) persistent_state: u32,
    pub(crate) separate_monitor: bool,
    /// True in maintenance mode, where failed health checks are ignored.
    pub(crate) maintenance: bool,
    pub(crate) core: bool,
    /// CLUSRES_STATUS.
    pub(crate) status_information: u64,
    /// RFC 3339, UTC.
    pub(crate) maintenance_since: Option<String>,
}

impl From<wire::ResourceView> for ResourceView {
    fn from(view: wire::ResourceView) -> ResourceView {
        ResourceView {
            id: view.id,
            name: view.name,
            type_name: view.type_name,
            state: view.state,
            group: view.group,
            group_id: view.group_id,
            owner: text_or_none(view.owner),
            owner_id: (view.owner_id != 0).then_some(view.owner_id),
            attempt: view.attempt,
            epoch: view.epoch,
            dependencies: text_or_none(view.dependencies),
            possible_owners: view.possible_owners,
            status_text: text_or_none(view.status_text),
            status_code: view.status_code,
            restart_count: view.restart_count,
            persistent_state: view.persistent_state,
            separate_monitor: view.separate_monitor,
            maintenance: view.maintenance,
            core: view.core,
            status_information: view.status_information,
            maintenance_since: text_or_none(view.maintenance_since),
        }
    }
}

/// Output of `resource show`.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct ResourceDetailView {
    #[serde(flatten)]
    pub(crate) resource: ResourceView,
    /// Last lines of its log, if the resource has failed.
    pub(crate) last_words: Vec<LogLineView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) usage: Option<UsageView>,
}

/// A line of `resource log`.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct LogLineView {
    /// RFC 3339, UTC.
    pub(crate) time: String,
    /// Name of the node.
    pub(crate) node: String,
    /// `stdout`, `stderr`, or `host` for the resource host's messages about the resource.
    pub(crate) stream: String,
    pub(crate) text: String,
}

impl From<wire::ResourceLogLine> for LogLineView {
    fn from(line: wire::ResourceLogLine) -> LogLineView {
        LogLineView { time: line.time, node: line.node, stream: line.stream, text: line.text }
    }
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct ResourceTypeView {
    pub(crate) name: String,
    pub(crate) display_name: String,
    pub(crate) dll_name: String,
    pub(crate) looks_alive_ms: u32,
    pub(crate) is_alive_ms: u32,
    /// Names of nodes.
    pub(crate) possible_owners: Vec<String>,
    /// Names of the resources of this type.
    pub(crate) resources: Vec<String>,
    pub(crate) resource_class: u32,
    pub(crate) built_in: bool,
}

impl From<wire::ResourceTypeView> for ResourceTypeView {
    fn from(view: wire::ResourceTypeView) -> ResourceTypeView {
        ResourceTypeView {
            name: view.name,
            display_name: view.display_name,
            dll_name: view.dll_name,
            looks_alive_ms: view.looks_alive_ms,
            is_alive_ms: view.is_alive_ms,
            possible_owners: view.possible_owners,
            resources: view.resources,
            resource_class: view.resource_class,
            built_in: view.built_in,
        }
    }
}

/// Output of `resource-type list --agents`.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct AgentView {
    /// The name of its resource type.
    pub(crate) name: String,
    pub(crate) meaning: String,
    /// Reason why a cluster cannot run the agent.
    pub(crate) refused: Option<String>,
}

impl From<ocf::InstalledAgent> for AgentView {
    fn from(listed: ocf::InstalledAgent) -> AgentView {
        AgentView { name: listed.agent.to_string(), meaning: listed.description, refused: listed.refused }
    }
}

/// What the processes of an online resource use.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct UsageView {
    pub(crate) memory_bytes: u64,
    /// CPU time since its start.
    pub(crate) cpu_ms: u64,
    pub(crate) processes: u64,
}

impl UsageView {
    pub(crate) fn decode(output: &[u8]) -> Option<UsageView> {
        let [memory_bytes, cpu_us, processes] = output.as_chunks().0.first_chunk()?.map(u64::from_le_bytes);
        Some(UsageView { memory_bytes, cpu_ms: cpu_us / 1_000, processes })
    }
}
