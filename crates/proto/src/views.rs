//! Typed accessors for the states in views. The fields remain strings, because programs read them.

use crate::client;
use model::{GroupState, NetInterfaceState, NetworkState, NodeState, ResourceState};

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
