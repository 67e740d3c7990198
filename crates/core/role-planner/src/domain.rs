//! Plans the role of a libvirt domain.

use super::{PlannedResource, RESILIENCY_PERIOD_S, RolePlan, VIRTUAL_MACHINE_GROUP, assignment, with_overrides};
use model::property::input::Assignment;
use resource_schema::types::libvirt_domain::{DOMAIN_XML, LIBVIRT_DOMAIN, TPM_STATE};
use resource_schema::{DISK_ID, DRBD, MOUNT_POINTS, PHYSICAL_DISK};

/// A disk that holds data of the domain.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DomainDisk {
    /// For a DRBD disk, `drbd.` followed by the name of its DRBD resource.
    pub id: String,
    /// The name of its resource, if it has one.
    pub resource: Option<String>,
    pub mount: Option<String>,
}

pub const DRBD_PREFIX: &str = "drbd.";

/// Returns one resource for each disk, in order, followed by the domain.
pub fn plan(
    role: &str,
    overrides: &[Assignment],
    disks: &[DomainDisk],
    xml: &str,
    tpm_state: Option<&str>,
) -> RolePlan {
    let mut plan = RolePlan {
        group: role.to_owned(),
        group_type: VIRTUAL_MACHINE_GROUP,
        resiliency_period_s: Some(RESILIENCY_PERIOD_S),
        ..RolePlan::default()
    };
    let mut dependencies = Vec::new();
    for (index, disk) in disks.iter().enumerate() {
        let number = if index == 0 { String::new() } else { (index + 1).to_string() };
        let name = disk.resource.clone().unwrap_or_else(|| format!("{role}-disk{number}"));
        let id = disk.resource.is_none().then(|| assignment(DISK_ID, &disk.id));
        let properties = id.into_iter().chain(disk.mount.iter().map(|mount| assignment(MOUNT_POINTS, mount))).collect();
        let type_name = if disk.id.starts_with(DRBD_PREFIX) { DRBD } else { PHYSICAL_DISK };
        dependencies.push(vec![plan.add(PlannedResource::new(name, type_name, properties))]);
    }
    let own = [assignment(DOMAIN_XML, xml)].into_iter().chain(tpm_state.map(|state| assignment(TPM_STATE, state)));
    let properties = with_overrides(own.collect(), overrides);
    plan.add(PlannedResource { dependencies, ..PlannedResource::new(role.to_owned(), LIBVIRT_DOMAIN, properties) });
    plan
}
