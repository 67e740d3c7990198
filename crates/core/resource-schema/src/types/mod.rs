//! The built-in resource types. Each has a file with its description, and a row in the table here.
//!
//! Where the sources on WSFC leave a property open, these choices apply: `CommandLine` and `CurrentDirectory` are SZ,
//! not EXPAND_SZ; `EnableNetBIOS` defaults to 1 (0 in later versions); `Network` of an IP Address is writable; `Static`
//! and `PrefixLength` of an IPv6 Address are writable, since none could be created otherwise.

pub mod cloud_witness;
pub mod container;
pub mod drbd;
pub mod file_share;
pub mod file_share_witness;
pub mod generic_application;
pub mod generic_script;
pub mod generic_service;
pub mod ip_address;
pub mod libvirt_domain;
pub mod network_name;
pub mod physical_disk;
pub mod postgresql;
pub mod power_agent;
pub mod role;
pub mod scheduled_task;
pub mod virtual_machine;

use crate::built_in::BuiltInType;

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
    libvirt_domain::TYPE,
    network_name::TYPE,
    physical_disk::TYPE,
    postgresql::TYPE,
    power_agent::TYPE,
    role::PRIMARY_TYPE,
    scheduled_task::TYPE,
    role::STANDBY_TYPE,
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
