//! The schema of the built-in resource types: their names, properties, classes and safeguards, one file each in
//! `types/`. The cluster and its clients decide with it, and send a resource host a [`Start`].
//!
//! Out of scope: what a type does, which is in the crate `resource-types`. This crate opens no files.
//!
//! Start reading at [`BuiltInType`], then `types/generic_application.rs`.

mod built_in;
pub mod control_codes;
pub mod data_in_use;
pub mod declarations;
pub mod health_properties;
mod leftover;
pub mod machine_memory;
pub mod mount_properties;
mod name_error;
mod network_names;
pub mod ocf;
mod secrets;
mod start;
pub mod storage_in_use;
pub mod types;

pub use built_in::{BuiltInType, CAN_BE_QUORUM, ResourceClass, data, find, implementation, private_properties};
pub use leftover::{LEFTOVER, Leftover, LeftoverRule, ResourceSettings};
pub use name_error::NameError;
pub use network_names::{NetworkNames, aliases};
pub use secrets::{Secrets, escape_secret, is_command_line, is_password};
pub use start::Start;
pub use types::BUILT_IN_TYPES;
pub use types::cloud_witness::CLOUD_WITNESS;
pub use types::drbd::{DRBD, DRBD_RESOURCE};
pub use types::file_share::{
    FILE_SHARE, FILE_SHARE_ADDRESSES, FILE_SHARE_PROTOCOL, FILE_SHARE_SERVER, check_share_name,
};
pub use types::file_share_witness::{FILE_SHARE_WITNESS, SHARE_PATH};
pub use types::generic_service::{GENERIC_SERVICE, SERVICE_NAME, check_service_name};
pub use types::ip_address::{ADDRESS_TYPES, RENEW_LEASE};
pub use types::network_name::{ADDRESS_PROVIDERS, DNS_RECORDS, NETWORK_NAME, REGISTER_DNS_RECORDS};
pub use types::physical_disk::{
    CHECK_DISK, DISK_ID, MOUNT_POINTS, NODE_IS_SILENT, PHYSICAL_DISK, SHARED_VOLUME, VOLUME_MEMBERS, WITNESS_DISK,
    member_name,
};
pub use types::power_agent::{POWER_AGENT, check_power_agent};
pub use types::virtual_machine::{GROUP_DISKS, VIRTUAL_MACHINE};
