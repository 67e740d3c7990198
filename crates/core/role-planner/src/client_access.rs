//! Plans the addresses and network name of a role.

use super::{Address, PlannedResource, RolePlan, assignment};
use std::net::{IpAddr, Ipv4Addr};

/// Indexes of the resources through which clients reach the role.
pub(super) struct AccessPoint {
    pub(super) addresses: Vec<usize>,
    name: Option<usize>,
}

pub(super) fn add(plan: &mut RolePlan, given: &[Address], network_name: Option<&str>) -> AccessPoint {
    let count = given.len();
    let mut addresses = Vec::new();
    for (index, address) in given.iter().enumerate() {
        let number = if count > 1 { format!("-{}", index + 1) } else { String::new() };
        addresses.push(plan.add(address_resource(format!("{}-address{number}", plan.group), *address)));
    }
    let name = network_name.map(|name| {
        let mut resource =
            PlannedResource::new(format!("{}-name", plan.group), "Network Name", vec![assignment("Name", name)]);
        resource.dependencies.push(addresses.clone());
        plan.add(resource)
    });
    AccessPoint { addresses, name }
}

impl AccessPoint {
    /// Returns the dependencies of a resource that serves clients; empty if the role has no address.
    pub(super) fn dependencies(&self) -> Vec<Vec<usize>> {
        let served = self.name.map_or_else(|| self.addresses.clone(), |name| vec![name]);
        [served].into_iter().filter(|list| !list.is_empty()).collect()
    }
}

pub fn address_resource(name: String, Address { address, prefix }: Address) -> PlannedResource {
    let mut properties = vec![assignment("Address", &address.to_string())];
    match address {
        IpAddr::V4(_) => {
            properties.extend(prefix.map(|bits| assignment("SubnetMask", &mask(bits).to_string())));
            PlannedResource::new(name, "IP Address", properties)
        }
        IpAddr::V6(_) => {
            properties.extend(prefix.map(|bits| assignment("PrefixLength", &bits.to_string())));
            PlannedResource::new(name, "IPv6 Address", properties)
        }
    }
}

/// Returns the subnet mask for a prefix length of at least 1.
fn mask(bits: u8) -> Ipv4Addr {
    Ipv4Addr::from(u32::MAX << (32 - u32::from(bits)))
}
