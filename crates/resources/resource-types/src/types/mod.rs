//! The built-in resource types. Each has a file with its description and behaviour, and a row in the table here.
//!
//! Where the sources on WSFC leave a property open, these choices apply: `CommandLine` and `CurrentDirectory` are SZ,
//! not EXPAND_SZ; `EnableNetBIOS` defaults to 1 (0 in later versions); `Network` of an IP Address is writable; `Static`
//! and `PrefixLength` of an IPv6 Address are writable, since none could be created otherwise.

mod cloud_witness;
mod container;
mod drbd;
pub(crate) mod file_share;
mod file_share_witness;
mod generic_application;
mod generic_script;
mod generic_service;
mod ip_address;
mod network_name;
mod physical_disk;
mod power_agent;
pub mod virtual_machine;

use crate::built_in::BuiltInType;

pub use cloud_witness::CLOUD_WITNESS;
pub use drbd::{DRBD, DRBD_RESOURCE, DrbdReplicas};
pub(crate) use file_share::{
    CLIENTS, MAX_USERS, OPTIONS, READ_ONLY, REMARK, SHARE_FLAGS, SHARE_NAME, STATE_DIRECTORY, shared_path,
};
pub use file_share::{FILE_SHARE, FILE_SHARE_ADDRESSES, FILE_SHARE_PROTOCOL, FILE_SHARE_SERVER};
pub use file_share_witness::{FILE_SHARE_WITNESS, SHARE_PATH};
pub use generic_service::{GENERIC_SERVICE, SERVICE_NAME, check_service_name};
pub use ip_address::{ADDRESS_TYPES, RENEW_LEASE};
pub use network_name::{DNS_RECORDS, NETWORK_NAME, REGISTER_DNS_RECORDS};
pub use physical_disk::{DISK_ID, MOUNT_POINTS, PHYSICAL_DISK, USE_RESERVATIONS};
pub use power_agent::{POWER_AGENT, check_power_agent};
pub use virtual_machine::{MEMORY as MACHINE_MEMORY, MIGRATION as MACHINE_MIGRATION, VIRTUAL_MACHINE};

/// All built-in types, sorted by name.
pub const BUILT_IN_TYPES: &[BuiltInType] = &[
    cloud_witness::TYPE,
    container::TYPE,
    drbd::TYPE,
    file_share::TYPE,
    file_share_witness::TYPE,
    generic_application::TYPE,
    generic_script::TYPE,
    generic_service::TYPE,
    ip_address::IPV4_TYPE,
    ip_address::IPV6_TYPE,
    network_name::TYPE,
    physical_disk::TYPE,
    power_agent::TYPE,
    virtual_machine::TYPE,
];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::find;
    use model::fold;
    use model::name::check_resource_type_name;

    #[test]
    fn types_have_valid_names_and_sorted_properties() {
        for built_in in BUILT_IN_TYPES {
            assert_eq!(check_resource_type_name(built_in.name), Ok(()));
            assert!(built_in.private.is_sorted_by_key(|property| fold::fold(property.name)), "{}", built_in.name);
            assert_eq!(find(&built_in.name.to_uppercase()).map(|found| found.name), Some(built_in.name));
        }
        assert!(BUILT_IN_TYPES.is_sorted_by_key(|built_in| fold::fold(built_in.name)));
        assert!(find("Fax").is_none());
    }
}
