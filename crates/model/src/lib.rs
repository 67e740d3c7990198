//! Core types of the cluster: ids, states, Win32 codes, property tables, the hive, the property list codec, dependency
//! expressions and messages.
//!
//! Everything is plain data and pure functions, and iteration is in key order, so that nodes with the same state
//! compute the same results. Out of scope: I/O, clocks, randomness, policy.
//!
//! Start reading at [`id`] and [`state`], then [`hive`] (where the configuration is stored) and [`property`] (one table
//! per kind of object, which drives validation, listing, help and documentation).

pub mod affinity;
mod backup_mode;
pub mod budget;
pub mod checkpoint;
pub mod code;
pub mod dependency;
pub mod disk_controls;
pub mod flags;
pub mod fold;
pub mod group_type;
pub mod health;
mod hex;
pub mod hive;
pub mod id;
pub mod level;
pub mod limit;
pub mod message;
pub mod name;
mod node_keys;
pub mod object_kind;
pub mod ports;
pub mod property;
pub mod property_list;
pub mod refusal;
pub mod release;
pub mod request;
pub mod secret;
pub mod security;
pub mod state;
pub mod subnet;
mod suggestion;
mod text_encoding;
pub mod time;
pub mod value;
pub mod value_list;
mod votes;
pub mod watchdog;

pub use affinity::{AffinityType, FaultDomainType};
pub use backup_mode::{BackupMode, SET_BACKUP_MODE};
pub use code::Win32Code;
pub use hex::{from_hex, to_hex};
pub use hive::Hive;
pub use id::{
    Attempt, Epoch, FaultDomainId, GroupId, GroupSetId, Guid, Incarnation, NetInterfaceId, NetworkId, NodeId,
    RequestId, ResourceId, VoterId,
};
pub use level::{Feature, Version, VersionRange};
pub use message::{Message, MessageArg, Refused};
pub use node_keys::{NodeKeys, NotNodeKeys, Pass, PublicKey};
pub use object_kind::ObjectKind;
pub use refusal::{Refusal, shell_word};
pub use release::{NOT_RELEASED, ReleaseCause, Released};
pub use request::{Reason, Request, Requester};
pub use state::{GroupState, NetInterfaceState, NetworkState, NodeState, ResourceState, VolumeState};
pub use subnet::{NotASubnet, Subnet};
pub use suggestion::near_name;
pub use text_encoding::saved_text;
pub use time::{BootTime, ClusterTime, LocalTime, WallTime};
pub use value::Value;
pub use votes::VOTERS_MAX;

/// The version of the program and its packages. The crates keep their own, which users' manifests name.
pub const PRODUCT_VERSION: &str = "0.5.0";

/// The directory under which every node mounts the shared volumes, each by its name.
pub const SHARED_VOLUMES_ROOT: &str = "/ClusterStorage";
