//! Typed accessors for the states in views. The fields remain strings, because programs read them.

use crate::client;
use model::level::SUPPORTED_VERSIONS;
use model::{GroupState, NetInterfaceState, NetworkState, NodeState, ResourceState};

/// A node that has not been heard from for this long counts as unreachable.
const UNREACHABLE_AFTER_MS: u64 = 2_000;

impl client::NodeView {
    /// Returns whether the node that has answered hears from this one. That holds without quorum too.
    pub fn is_reachable(&self) -> bool {
        self.is_local || self.last_contact_ms.is_some_and(|age| age < UNREACHABLE_AFTER_MS)
    }

    /// Returns the highest functional level of the program with which the node last joined.
    pub fn highest_level(&self) -> Option<u32> {
        self.highest_version.split('.').next()?.parse().ok()
    }
}

impl client::ClusterView {
    /// Returns whether this release can replace the cluster's node by node.
    pub fn allows_rolling_upgrade(&self) -> bool {
        self.functional_level >= SUPPORTED_VERSIONS.lowest.level.into()
    }
}

macro_rules! states {
    ($($view:ident: $state:ident;)*) => {$(
        impl client::$view {
            /// Returns the state, or `Unknown` if this version does not know it.
            pub fn state(&self) -> $state {
                $state::from_name(&self.state).unwrap_or($state::Unknown)
            }
        }
    )*};
}

states! {
    NodeView: NodeState;
    GroupView: GroupState;
    ResourceView: ResourceState;
    NetworkView: NetworkState;
    NetworkInterfaceView: NetInterfaceState;
}
