//! The Rust client: safe and async. The command line, the C library and the web page have no other door to a cluster.
//!
//! Every answer is either what was asked for or a [`model::Refusal`]: the code of WSFC, one sentence, and the
//! command to try next. A command carries a request id, so the client may ask again after a lost connection without
//! anything being done twice. A refusal means that nothing was done, but for one: ERROR_TIMEOUT of a change says that it is not known.
//!
//! Never here: decisions, configuration of the service, text for a terminal.
//!
//! Programs start at [`Cluster`], and go on to its [`Group`]s, [`Resource`]s and [`Node`]s. [`Client`], below it, has everything the cluster can be
//! asked, by the names of objects.
//!
//! Start reading at [`Endpoint`] (which cluster), then [`Client`].

mod cluster;
mod connection;
mod database;
mod groups;
pub mod lifecycle;
mod monitoring;
mod nodes;
mod objects;
mod query;
mod request;
mod security;
mod storage;

/// Alerts: which events are reported, and how.
pub use api::alert::{About, Alert, Choice, Delivery, Topic, Way};
pub use cluster::Object;
pub use cluster::name_server::{DnsKey, DnsServer};
pub use cluster::witness::{CloudPlace, CloudSecret};
pub use connection::Client;
pub use connection::endpoint::Endpoint;
pub use database::backup::Restored;
pub use database::configuration::DoneTogether;
pub use database::registry::Key;
pub use groups::checkpoint::{Checkpoint, SavedFile};
pub use groups::group_set::Domains;
pub use monitoring::watch::{BatchWatch, EventWatch, ResourceLog, Watch};
pub use nodes::joining::{JoiningMachine, NotConfigured};
pub use objects::{Cluster, Group, Node, NotificationStream, Resource, properties};
pub use query::items::{Items, ItemsQuery};
pub use query::{EventsQuery, ReadResult};
pub use security::access::{account_name, account_sid};
pub use security::encryption::CryptContainer;
pub use security::token::{AccessToken, AccountNames};
pub use storage::disk::{DiskPurpose, NewDisk, find_disk};
pub use storage::drbd::CurrentCopy;

/// Where names are registered, as it is stored.
pub use api::name_server::NameServer;
/// What refuses, and what states and values are.
pub use model::flags::ResumeFailback;
/// Who may do what.
pub use model::security::access::{
    AccessList, Change as AccessChange, Entry as AccessEntry, Kind as AccessKind, Rights,
};
pub use model::security::sid::{Account, Sid};
pub use model::{GroupState, NodeState, Refusal, ResourceState, Value, Win32Code};
/// What commands are made of.
pub use proto::answer::{BatchRecord, ObjectKind, Reply};
/// What queries answer.
pub use proto::client::{
    AffinityRuleView, Candidate, ClusterView, Consistency, ControlResourceReply, ControlResourceRequest, EventView,
    FaultDomainView, Finding, GroupSetView, GroupView, ItemView, LocalStatus, Membership, NetworkInterfaceView,
    NetworkView, NodeView, Notification, PeerStatus, PropertyView, ResourceLogLine, ResourceTypeView, ResourceView,
    RotatedKey, Severity, StateView, WitnessView,
};
pub use proto::client::{Disk, DiskPath, DisksReply, FileSystem, MissingNode, Volume, VolumeOnNode, VolumesReply};
/// What explanations and plans say.
pub use proto::client::{ExplanationView, LossView, PlanView, PlannedGroupView, PlannedResourceView, StatementView};
pub use proto::command::Command;
pub use proto::command::types::{BatchStep, GroupDependency, PropertyChange, PropertyScope};
/// What is kept of a change of the configuration.
pub use proto::history::{Change, ChangedObject, ChangedValue, Fate};
/// What a machine is told that becomes a node.
pub use proto::join::{CreatedCluster, JoinCode as ShownJoinCode, NodeAddress, NodeConfiguration};
pub use proto::joining::JoinCode;

/// CLUSTER_OBJECT_TYPE: what a notification is about.
pub mod object_type {
    pub const CLUSTER: u32 = 1;
    pub const GROUP: u32 = 2;
    pub const RESOURCE: u32 = 3;
    pub const RESOURCE_TYPE: u32 = 4;
    pub const NETWORK_INTERFACE: u32 = 5;
    pub const NETWORK: u32 = 6;
    pub const NODE: u32 = 7;
    pub const REGISTRY: u32 = 8;
    pub const SHARED_VOLUME: u32 = 10;
    pub const UPGRADE: u32 = 12;
    pub const GROUP_SET: u32 = 13;
}
