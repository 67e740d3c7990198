//! The JSON output of `-o json`: one struct per object, with the field names that scripts rely on.
//!
//! Fields are never renamed or removed, and readers ignore unknown fields. [`tests`] pins the names.

mod access;
mod configuration;
mod database;
pub(crate) mod monitoring;
mod plan;
mod property;
pub(crate) mod storage;
pub(crate) mod topology;
pub(crate) mod workloads;

pub(crate) use access::{AccessEntryView, AccessTokenView, SecretView};
pub(crate) use configuration::{ChangeView, ChangedObjectView, ConfigurationView, MatchView};
pub(crate) use database::{KeyView, TreeView, ValueView};
pub(crate) use monitoring::alert::{AlertView, DeliveryView};
pub(crate) use monitoring::check::{CheckStatus, CheckView, Measure};
pub(crate) use monitoring::event::EventView;
pub(crate) use monitoring::explain::{EventKindView, ExplanationView, StatementView};
pub(crate) use monitoring::health::{FindingView, HealthFaultView};
pub(crate) use monitoring::overview::{Held, Overview, OverviewView, Problem};
pub(crate) use plan::{LossView, PlanView, PlannedGroupView};
pub(crate) use property::{DecodedProperty, PropertyView, value_json};
pub(crate) use storage::disk::{DiskView, FileSystemView};
pub(crate) use storage::volume::{VolumeOnNodeView, VolumeView};
pub(crate) use topology::cluster::{ClusterView, RestoredView, RotatedKeyView, StatusView, UpdateView};
pub(crate) use topology::dns::{NameServerView, RegisteredNameView};
pub(crate) use topology::network::{NetworkInterfaceView, NetworkView};
pub(crate) use topology::node::{JoinCodeView, NodeView};
pub(crate) use topology::quorum::QuorumView;
pub(crate) use topology::upgrade::UpgradePlanView;
pub(crate) use workloads::checkpoint::CheckpointView;
pub(crate) use workloads::domain::DomainView;
pub(crate) use workloads::group::{GroupDetailView, GroupView};
pub(crate) use workloads::group_set::GroupSetView;
pub(crate) use workloads::placement::{AffinityRuleView, FaultDomainView};
pub(crate) use workloads::resource::UsageView;
pub(crate) use workloads::resource::{AgentView, LogLineView, ResourceDetailView, ResourceTypeView, ResourceView};
pub(crate) use workloads::role::RolePlanView;
pub(crate) use workloads::task::{RunView, TaskView};

use model::Win32Code;
use schemars::JsonSchema;
use serde::Serialize;

/// Result of a command that changes something and has no object to show.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct DoneView {
    /// 0, or an informational success code: 997 or 5024.
    pub(crate) code: u32,
    pub(crate) name: &'static str,
    pub(crate) message: String,
}

impl DoneView {
    pub(crate) fn new(code: Win32Code, message: impl Into<String>) -> DoneView {
        DoneView { code: code.number(), name: code.name(), message: message.into() }
    }
}

/// Maps protobuf's empty string to `None`.
fn text_or_none(text: String) -> Option<String> {
    (!text.is_empty()).then_some(text)
}

#[cfg(test)]
mod tests;
