//! The behaviour of the built-in resource types. Each has a file here, named like its file in `resource-schema`, and a
//! row in the table.

mod cloud_witness;
pub(crate) mod container;
mod drbd;
pub(crate) mod file_share;
mod file_share_witness;
pub(crate) mod generic_application;
mod generic_script;
mod generic_service;
pub(crate) mod ip_address;
mod libvirt_domain;
mod network_name;
pub(crate) mod physical_disk;
pub(crate) mod postgresql;
mod power_agent;
pub(crate) mod scheduled_task;
pub mod virtual_machine;

use crate::{ResourceType, ocf};
use resource_schema::types as schema;

pub use drbd::DrbdReplicas;
pub use virtual_machine::{MEMORY as MACHINE_MEMORY, MIGRATION as MACHINE_MIGRATION};

/// Creates the instance of a type for one attempt.
pub type Constructor = fn() -> Box<dyn ResourceType>;

/// The constructor of each implementation, by its DllName.
const CONSTRUCTORS: &[(&str, Constructor)] = &[
    (schema::cloud_witness::TYPE.implementation, cloud_witness::create),
    (schema::container::TYPE.implementation, container::create),
    (schema::drbd::TYPE.implementation, drbd::create),
    (schema::file_share::TYPE.implementation, file_share::create),
    (schema::file_share_witness::TYPE.implementation, file_share_witness::create),
    (schema::generic_application::TYPE.implementation, generic_application::create),
    (schema::generic_script::TYPE.implementation, generic_script::create),
    (schema::generic_service::TYPE.implementation, generic_service::create),
    (schema::ip_address::IPV4_TYPE.implementation, ip_address::create_ipv4),
    (schema::ip_address::IPV6_TYPE.implementation, ip_address::create_ipv6),
    (schema::libvirt_domain::TYPE.implementation, libvirt_domain::create),
    (schema::network_name::TYPE.implementation, network_name::create),
    (schema::physical_disk::TYPE.implementation, physical_disk::create),
    (schema::postgresql::TYPE.implementation, postgresql::create),
    (schema::power_agent::TYPE.implementation, power_agent::create),
    (schema::scheduled_task::TYPE.implementation, scheduled_task::create),
    (schema::virtual_machine::TYPE.implementation, virtual_machine::create),
    (resource_schema::ocf::TYPE.implementation, ocf::create),
];

/// Returns the constructor for a built-in type or an OCF agent, or `None` for any other type.
pub fn constructor(type_name: &str) -> Option<Constructor> {
    let known = resource_schema::implementation(type_name)?;
    CONSTRUCTORS.iter().find(|(implementation, _)| *implementation == known.implementation).map(|(_, create)| *create)
}

#[cfg(test)]
mod tests {
    use super::*;
    use resource_schema::BUILT_IN_TYPES;

    #[test]
    fn every_built_in_type_has_its_behaviour() {
        let roles = [schema::role::PRIMARY_TYPE.name, schema::role::STANDBY_TYPE.name];
        for name in BUILT_IN_TYPES
            .iter()
            .map(|built_in| built_in.name)
            .filter(|name| !roles.contains(name))
            .chain(["ocf:heartbeat:pgsql"])
        {
            assert!(constructor(name).is_some(), "{name} has no row in CONSTRUCTORS");
        }
        assert_eq!(CONSTRUCTORS.len() + roles.len(), BUILT_IN_TYPES.len() + 1);
        assert!(constructor("Fax").is_none());
    }
}
