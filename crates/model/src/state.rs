//! Object states, with the names and numbers of the WSFC API.

use std::fmt;

macro_rules! states {
    ($(#[$doc:meta])* $name:ident { $($(#[$vdoc:meta])* $variant:ident = $number:literal),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum $name { $($(#[$vdoc])* $variant),+ }

        impl $name {
            /// Returns the number in the WSFC API.
            pub fn number(self) -> i32 {
                match self { $($name::$variant => $number),+ }
            }

            pub fn from_number(number: i32) -> Option<$name> {
                match number { $($number => Some($name::$variant),)+ _ => None }
            }

            /// Returns the name in the WSFC API, without the prefix of its type.
            pub fn name(self) -> &'static str {
                match self { $($name::$variant => stringify!($variant)),+ }
            }

            pub fn from_name(name: &str) -> Option<$name> {
                match name { $(stringify!($variant) => Some($name::$variant),)+ _ => None }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.name())
            }
        }
    };
}

states!(
    /// CLUSTER_NODE_STATE (CMRP 3.1.4.2.69).
    NodeState {
        Unknown = -1,
        /// Active member.
        Up = 0,
        /// Not an active member.
        Down = 1,
        /// Active member, group activity suspended.
        Paused = 2,
        Joining = 3,
    }
);

states!(
    /// CLUSTER_GROUP_STATE (CMRP 3.1.4.2.46): computed from the resources at query time.
    GroupState { Unknown = -1, Online = 0, Offline = 1, Failed = 2, PartialOnline = 3, Pending = 4 }
);

states!(
    /// CLUSTER_RESOURCE_STATE (CMRP 3.1.4.2.13).
    ResourceState {
        Unknown = -1,
        Inherited = 0,
        Initializing = 1,
        Online = 2,
        Offline = 3,
        Failed = 4,
        OnlinePending = 129,
        OfflinePending = 130,
    }
);

states!(
    /// CLUSTER_NETWORK_STATE (CMRP 3.1.4.2.83): computed from the network's interfaces at query time.
    NetworkState {
        Unknown = -1,
        /// No node that could use it is active.
        Unavailable = 0,
        Down = 1,
        Partitioned = 2,
        Up = 3,
    }
);

states!(
    /// CLUSTER_NETINTERFACE_STATE, with the numbers from the C header. The protocol documents use different ones.
    NetInterfaceState {
        Unknown = -1,
        /// Its node is not active, or has not reported on the interface yet.
        Unavailable = 0,
        Failed = 1,
        Unreachable = 2,
        Up = 3,
    }
);

states!(
    /// CLUSTER_SHARED_VOLUME_STATE: how a node accesses a shared volume.
    VolumeState {
        Unavailable = 0,
        /// No node serves it at the moment.
        Paused = 1,
        /// The node writes to the disk itself.
        Active = 2,
        ActiveRedirected = 3,
        ActiveVolumeRedirected = 4,
    }
);

impl ResourceState {
    pub fn is_pending(self) -> bool {
        matches!(self, ResourceState::OnlinePending | ResourceState::OfflinePending)
    }

    /// Returns whether the resource is unhealthy: it has failed, or it should be online and is not.
    pub fn is_unwell(self, is_desired: bool) -> bool {
        match self {
            ResourceState::Online => false,
            ResourceState::Failed => true,
            _ => is_desired,
        }
    }
}
