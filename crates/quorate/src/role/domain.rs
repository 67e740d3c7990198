//! Plans the role of a libvirt domain.

use super::{PlannedResource, RESILIENCY_PERIOD_S, RolePlan, VIRTUAL_MACHINE_GROUP, assignment, with_overrides};
use crate::args::properties::parse_assignment;
use crate::args::workloads::role::Role;
use resource_schema::types::libvirt_domain::{DOMAIN_XML, LIBVIRT_DOMAIN, TPM_STATE};
use resource_schema::{DISK_ID, DRBD, MOUNT_POINTS, PHYSICAL_DISK};

/// A disk that holds data of the domain.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct DomainDisk {
    /// For a DRBD disk, `drbd.` followed by the name of its DRBD resource.
    pub(crate) id: String,
    /// The name of its resource, if it has one.
    pub(crate) resource: Option<String>,
    pub(crate) mount: Option<String>,
}

pub(crate) const DRBD_PREFIX: &str = "drbd.";

/// Returns the arguments with the name of the role filled in. Without a name, the first property was taken for it.
pub(crate) fn named(role: &Role, domain: &str) -> Role {
    let mut role = role.clone();
    let property = Some(&role.name).filter(|name| name.contains('=')).and_then(|name| parse_assignment(name).ok());
    if property.is_some() || role.name.is_empty() {
        role.properties.splice(..0, property);
        domain.clone_into(&mut role.name);
    }
    role
}

/// Returns one resource for each disk, in order, followed by the domain.
pub(crate) fn plan(role: &Role, disks: &[DomainDisk], xml: &str, tpm_state: Option<&str>) -> RolePlan {
    let mut plan = RolePlan {
        group: role.name.clone(),
        group_type: VIRTUAL_MACHINE_GROUP,
        resiliency_period_s: Some(RESILIENCY_PERIOD_S),
        ..RolePlan::default()
    };
    let mut dependencies = Vec::new();
    for (index, disk) in disks.iter().enumerate() {
        let number = if index == 0 { String::new() } else { (index + 1).to_string() };
        let name = disk.resource.clone().unwrap_or_else(|| format!("{}-disk{number}", role.name));
        let id = disk.resource.is_none().then(|| assignment(DISK_ID, &disk.id));
        let properties = id.into_iter().chain(disk.mount.iter().map(|mount| assignment(MOUNT_POINTS, mount))).collect();
        let type_name = if disk.id.starts_with(DRBD_PREFIX) { DRBD } else { PHYSICAL_DISK };
        dependencies.push(vec![plan.add(PlannedResource::new(name, type_name, properties))]);
    }
    let own = [assignment(DOMAIN_XML, xml)].into_iter().chain(tpm_state.map(|state| assignment(TPM_STATE, state)));
    let properties = with_overrides(own.collect(), &role.properties);
    plan.add(PlannedResource { dependencies, ..PlannedResource::new(role.name.clone(), LIBVIRT_DOMAIN, properties) });
    plan
}
