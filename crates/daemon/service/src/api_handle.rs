//! The handle through which requests and background tasks reach this node. The `api` module implements the gRPC
//! methods on it.

use crate::heartbeat::Contacts;
use crate::host::HostPid;
use crate::host::resource_log::ResourceLogs;
use crate::planner::Planner;
use crate::router::Router;
use crate::runtime::notifications::StepUpdates;
use crate::runtime::published_state::PublishedState;
use crate::settings::Settings;
use crate::system::clock::boot_time;
use crate::vault::Vault;
use crate::web_login::Web;
use crate::witness::WitnessStores;
use cluster_state::State;
use model::{BootTime, Incarnation, NodeId, ResourceId};
use proto::client::ValidateReply;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::{Mutex, broadcast, watch};

/// The latest validation result, and its time.
#[derive(Clone, Default)]
pub struct ValidationCache {
    /// Locked while a validation runs.
    pub time: Arc<Mutex<Option<BootTime>>>,
    pub reply: watch::Sender<ValidateReply>,
    /// Why the latest automatic backup of this node has failed.
    pub backup_error: watch::Sender<Option<String>>,
}

/// The volumes that this node could not mount, with the reasons.
pub type MissingVolumes = Arc<watch::Sender<BTreeMap<ResourceId, String>>>;

#[derive(Clone)]
pub struct ClientApi {
    pub router: Router,
    pub settings: Arc<Settings>,
    pub incarnation: Incarnation,
    pub contacts: Arc<Contacts>,
    pub notifications: broadcast::Sender<StepUpdates>,
    pub host_pid: HostPid,
    pub started: BootTime,
    pub hand_overs: u32,
    pub vault: Arc<Vault>,
    pub witnesses: WitnessStores,
    pub logs: ResourceLogs,
    pub last_validation: ValidationCache,
    pub foresight: Planner,
    pub missing_volumes: MissingVolumes,
    pub web: Web,
    /// True if the connection cannot be intercepted: it uses the local Unix socket or TLS.
    pub is_secure: bool,
}

impl ClientApi {
    pub fn me(&self) -> NodeId {
        NodeId(self.settings.node_id)
    }

    /// Returns a handle whose states are, or are not, those for accounts that can only read.
    #[must_use]
    pub fn with_filter(&self, is_filtered: bool) -> ClientApi {
        let mut api = self.clone();
        api.router.latest = api.router.latest.with_filter(is_filtered);
        api
    }

    /// Returns whether `state` lists this run of the service as a member, rather than an earlier one or none.
    pub fn is_member(&self, state: &State) -> bool {
        state.active_incarnation(self.me()) == Some(self.incarnation)
    }

    /// Returns the time since the last sign of life from another node.
    pub fn silence_ms(&self, node: NodeId) -> Option<u64> {
        // Two nodes without a vote exchange no heartbeats, so their connection is the only sign of life.
        let has_vote = self.router.latest.get().votes().flatten().any(|owner| owner == node || owner == self.me());
        if !has_vote && self.router.links.is_up(node) {
            return Some(0);
        }
        Some(boot_time().since_ns(self.contacts.last_seen(node)?) / 1_000_000)
    }

    /// Returns true if this node is the leader and a quorum has confirmed that within one lease. A partitioned leader
    /// may not know yet that it was replaced.
    pub fn is_confirmed_leader(&self, published: &PublishedState) -> bool {
        let confirmed = self.contacts.quorum_confirmed().plus_ms(published.state.members().lease_ms) > boot_time();
        confirmed && published.is_led_by(self.me())
    }
}
