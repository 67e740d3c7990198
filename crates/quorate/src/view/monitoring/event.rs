//! JSON output of `events`.

use super::super::text_or_none;
use client::AccountNames;
use proto::client as wire;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct EventView {
    pub(crate) sequence: u64,
    /// RFC 3339, UTC.
    pub(crate) time: String,
    /// Information, Warning, Error.
    pub(crate) level: String,
    /// cluster, node, group, resource, resource_type, network, network_interface.
    pub(crate) subject_kind: Option<&'static str>,
    pub(crate) subject_id: Option<String>,
    pub(crate) subject_name: Option<String>,
    /// The rule behind the decision.
    pub(crate) rule: Option<String>,
    pub(crate) text: String,
    /// Nodes that were not chosen.
    pub(crate) refused: Vec<CandidateView>,
    /// Phases of bringing a group online, in milliseconds since the first phase; empty for other events.
    #[serde(serialize_with = "as_object")]
    #[schemars(with = "std::collections::BTreeMap<String, u32>")]
    pub(crate) phases: Vec<(String, u32)>,
    /// Reason that the requester gave, if a request directly caused the event.
    pub(crate) reason: Option<String>,
    /// Requester's account: its name on this machine, or its SID if it is unknown here.
    pub(crate) account: Option<String>,
    /// Node or remote address from which the request came.
    pub(crate) machine: Option<String>,
    /// Kind of event, which `events --explain` describes. Null for events that are stored as plain text.
    pub(crate) number: Option<u32>,
}

impl EventView {
    /// Describes the requester as far as known, such as `root on n1`.
    pub(crate) fn requester(&self) -> Option<String> {
        match (&self.account, &self.machine) {
            (Some(account), Some(machine)) => Some(format!("{account} on {machine}")),
            (account, machine) => {
                account.clone().or_else(|| machine.as_ref().map(|machine| format!("a user on {machine}")))
            }
        }
    }
}

/// A node that was not chosen, and why.
#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct CandidateView {
    pub(crate) node: String,
    pub(crate) reason: String,
}

/// Serializes the phases as an object, preserving their order.
pub(super) fn as_object<S: Serializer>(phases: &[(String, u32)], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(phases.iter().map(|(phase, ms)| (phase, ms)))
}

impl EventView {
    pub(crate) fn new(view: wire::EventView, names: &AccountNames) -> EventView {
        EventView {
            subject_kind: kind_name(view.subject_kind()),
            sequence: view.sequence,
            time: view.time,
            level: view.level,
            subject_id: text_or_none(view.subject_id),
            subject_name: text_or_none(view.subject_name),
            rule: text_or_none(view.rule),
            text: view.text,
            refused: view
                .refused
                .into_iter()
                .map(|candidate| CandidateView { node: candidate.node, reason: candidate.reason })
                .collect(),
            phases: view.phases.into_iter().map(|phase| (phase.phase, phase.ms)).collect(),
            reason: text_or_none(view.reason),
            account: text_or_none(view.account).map(|sid| sid.parse().map_or(sid, |sid| names.of(&sid))),
            machine: text_or_none(view.machine),
            number: (view.number > 0).then_some(view.number),
        }
    }
}

pub(crate) fn kind_name(kind: wire::ObjectKind) -> Option<&'static str> {
    match kind {
        wire::ObjectKind::Unspecified => None,
        wire::ObjectKind::Resource => Some("resource"),
        wire::ObjectKind::ResourceType => Some("resource_type"),
        wire::ObjectKind::Group => Some("group"),
        wire::ObjectKind::Node => Some("node"),
        wire::ObjectKind::Network => Some("network"),
        wire::ObjectKind::NetworkInterface => Some("network_interface"),
        wire::ObjectKind::Cluster => Some("cluster"),
        wire::ObjectKind::GroupSet => Some("group_set"),
        wire::ObjectKind::AffinityRule => Some("affinity_rule"),
        wire::ObjectKind::FaultDomain => Some("fault_domain"),
    }
}
