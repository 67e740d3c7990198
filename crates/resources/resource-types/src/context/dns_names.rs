//! Names in the DNS as a type sees them. The host knows the name server, and speaks to it.

use crate::{Call, Failure};
use model::ResourceId;
use std::net::IpAddr;
use std::time::Duration;

/// The property by which the host of a Network Name is told of the addresses that it depends on: an id a line, and behind it the address as it is
/// set, if it is. The cluster makes it for the host alone.
pub const ADDRESS_PROVIDERS: &str = "AddressProviders";

/// Where the cluster has its names registered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NameBackend {
    /// Not told yet.
    Unknown,
    Nowhere,
    /// The services write them into /etc/hosts of the nodes.
    HostsFile,
    /// In this zone of the DNS, by a name server whose settings have this number: others have a higher one.
    Zone {
        zone: String,
        settings: u64,
    },
    /// The name server is set and cannot be used, for this reason.
    Unusable(String),
}

/// All that a Network Name is to have in the DNS.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DnsRecordSpec {
    /// Whose it is: what others have registered stays.
    pub owner: ResourceId,
    /// With their domains, the main one first.
    pub names: Vec<String>,
    pub addresses: Vec<IpAddr>,
    pub ttl_s: u32,
    /// The addresses are to have the main name too.
    pub reverse: bool,
    /// Those of the name server for which it was made.
    pub settings: u64,
}

/// What became of an order.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Registration {
    /// What is registered now: names, and addresses that have the main one.
    pub records: Vec<String>,
    /// The names that do not have the addresses of the order, as far as is known.
    pub missing: Vec<String>,
    /// What went wrong first. The rest was done as far as possible.
    pub failure: Option<Failure>,
    /// As a FILETIME.
    pub at: u64,
}

pub trait Names {
    fn backend(&self) -> NameBackend;

    /// The addresses that these resources serve here now.
    fn served(&self, resources: &[ResourceId]) -> Vec<IpAddr>;

    /// Makes it be so. `former` is what was registered before, and goes if it is not wanted any more. Ends within the time that the name server has;
    /// may be dropped, and asked again.
    fn register<'a>(&'a self, spec: &'a DnsRecordSpec, previous: &'a [String]) -> Call<'a, Registration>;

    /// Counts the changes of what [`Names::backend`] and [`Names::served`] answer.
    fn change_count(&self) -> u64;

    /// Ends when the count is another one, or after this time.
    fn changed(&self, since: u64, within: Duration) -> Call<'_, ()>;
}
