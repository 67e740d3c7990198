//! The address resources through which clients reach a resource, as the cluster lists them at its start.

use model::ResourceId;
use resource_schema::{ADDRESS_PROVIDERS, Start};
use std::net::IpAddr;

/// An address resource, with its address if the cluster knows that already.
pub(crate) type Provider = (ResourceId, Option<IpAddr>);

pub(crate) fn providers(start: &Start) -> Vec<Provider> {
    let provider = |line: &String| {
        let (id, address) = line.split_once(' ').unwrap_or((line, ""));
        Some((id.parse().ok()?, address.parse().ok()))
    };
    start.list(ADDRESS_PROVIDERS).iter().filter_map(provider).collect()
}
