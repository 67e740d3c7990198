//! The interface through which resource types register DNS names. The host knows the name server and sends the updates.

use crate::{Call, Failure};
use model::ResourceId;
use std::net::IpAddr;
use std::time::Duration;

/// The backend in which the cluster registers its names.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NameBackend {
    /// The host has not received the setting yet.
    Unknown,
    Nowhere,
    /// The services write the names to /etc/hosts on the nodes.
    HostsFile,
    /// A DNS zone. `settings` is the version of the name server's settings, which increases when they change.
    Zone {
        zone: String,
        settings: u64,
    },
    /// A name server is configured but cannot be used, for this reason.
    Unusable(String),
}

/// The DNS records that a Network Name should have.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DnsRecordSpec {
    /// The owner of the records. Records of other owners are left alone.
    pub owner: ResourceId,
    /// Fully qualified names, the primary one first.
    pub names: Vec<String>,
    pub addresses: Vec<IpAddr>,
    pub ttl_s: u32,
    /// Also point the PTR records of the addresses to the primary name.
    pub reverse: bool,
    /// The version of the name server's settings that this was built for.
    pub settings: u64,
}

/// The result of a registration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Registration {
    /// The names that are now registered, and the addresses that have a PTR record.
    pub records: Vec<String>,
    /// Names that are not known to have the requested addresses.
    pub missing: Vec<String>,
    /// The first error. The remaining updates were still attempted where possible.
    pub failure: Option<Failure>,
    /// Time of the registration, as a FILETIME.
    pub at: u64,
}

pub trait Names {
    fn backend(&self) -> NameBackend;

    /// Returns the addresses that these resources currently serve on this node.
    fn served(&self, resources: &[ResourceId]) -> Vec<IpAddr>;

    /// Registers the records in `spec`, and removes those in `previous` that are no longer wanted. Resolves within the
    /// name server's timeout. Cancel-safe.
    fn register<'a>(&'a self, spec: &'a DnsRecordSpec, previous: &'a [String]) -> Call<'a, Registration>;

    /// Returns a counter that increases whenever the result of [`Names::backend`] or [`Names::served`] changes.
    fn change_count(&self) -> u64;

    /// Resolves when the counter differs from `since`, or after `within`.
    fn changed(&self, since: u64, within: Duration) -> Call<'_, ()>;
}
