//! Implements [`resource_types::Names`]: tracks the name server settings from the service and the addresses served on
//! this node, and sends DNS updates.

use crate::lease::clock::file_time;
use dns::{DesiredRecords, Key, NameServer, Owner, Zone};
use host_proto::host as wire;
use model::ResourceId;
use resource_types::{Call, DnsRecordSpec, Failure, NameBackend, Names, Registration};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::rc::Rc;
use std::time::{Duration, SystemTime};
use tokio::sync::Notify;
use tokio::time::timeout;

pub(crate) struct HostNames {
    /// The settings as last received from the service.
    server: RefCell<Option<wire::NameServer>>,
    place: RefCell<NameBackend>,
    zone: RefCell<Option<Rc<Zone>>>,
    served: RefCell<BTreeMap<IpAddr, ResourceId>>,
    changes: Cell<u64>,
    changed: Notify,
}

impl HostNames {
    pub(crate) fn new() -> HostNames {
        HostNames {
            server: RefCell::default(),
            place: RefCell::new(NameBackend::Unknown),
            zone: RefCell::default(),
            served: RefCell::default(),
            changes: Cell::new(0),
            changed: Notify::new(),
        }
    }

    fn notify_change(&self) {
        self.changes.set(self.changes.get() + 1);
        self.changed.notify_waiters();
    }

    pub(crate) fn add_served(&self, address: IpAddr, resource: ResourceId) {
        self.served.borrow_mut().insert(address, resource);
        self.notify_change();
    }

    pub(crate) fn remove_served(&self, address: IpAddr) {
        if self.served.borrow_mut().remove(&address).is_some() {
            self.notify_change();
        }
    }

    /// Applies name server settings. Unchanged settings are ignored, because a new service sends them again.
    pub(crate) fn set_server(&self, server: wire::NameServer) {
        if self.server.replace(Some(server.clone())).as_ref() == Some(&server) {
            return;
        }
        let settings = self.changes.get() + 1;
        let (place, zone) = parse_server(server, settings);
        *self.place.borrow_mut() = place;
        *self.zone.borrow_mut() = zone.map(Rc::new);
        self.notify_change();
    }

    async fn register(&self, request: &DnsRecordSpec, former: &[String]) -> Registration {
        let desired = DesiredRecords {
            names: request.names.clone(),
            addresses: request.addresses.clone(),
            ttl_s: request.ttl_s,
            reverse: request.reverse,
        };
        let zone = self.zone.borrow().clone();
        let result = match zone {
            Some(zone) => zone.reconcile(Owner(request.owner.0.0), &desired, former).await,
            // There is no zone any more. The next request will see the new settings.
            None => dns::ReconcileOutcome { records: former.to_vec(), ..dns::ReconcileOutcome::default() },
        };
        let failure = result.error.map(|error| Failure::new(error.code, error.message));
        Registration { records: result.records, missing: result.missing, failure, at: file_time(SystemTime::now()) }
    }
}

fn parse_server(server: wire::NameServer, settings: u64) -> (NameBackend, Option<Zone>) {
    if server.hosts_file {
        return (NameBackend::HostsFile, None);
    }
    if !server.problem.is_empty() {
        return (NameBackend::Unusable(server.problem), None);
    }
    if server.address.is_empty() {
        return (NameBackend::Nowhere, None);
    }
    let secret = server.key_secret.to_vec();
    let key = Key { name: server.key_name, algorithm: server.key_algorithm, secret };
    let key = Some(key).filter(|key| !key.name.is_empty());
    let name = server.zone.trim().trim_end_matches('.').to_owned();
    match Zone::new(&NameServer { address: server.address, zone: server.zone, key }) {
        Ok(zone) => (NameBackend::Zone { zone: name, settings }, Some(zone)),
        Err(error) => (NameBackend::Unusable(error.message), None),
    }
}

impl Names for HostNames {
    fn backend(&self) -> NameBackend {
        self.place.borrow().clone()
    }

    fn served(&self, resources: &[ResourceId]) -> Vec<IpAddr> {
        let served = self.served.borrow();
        served.iter().filter(|(_, resource)| resources.contains(resource)).map(|(address, _)| *address).collect()
    }

    fn register<'a>(&'a self, request: &'a DnsRecordSpec, former: &'a [String]) -> Call<'a, Registration> {
        Box::pin(self.register(request, former))
    }

    fn change_count(&self) -> u64 {
        self.changes.get()
    }

    fn changed(&self, since: u64, within: Duration) -> Call<'_, ()> {
        Box::pin(async move {
            let change = async {
                while self.changes.get() == since {
                    self.changed.notified().await;
                }
            };
            // After the timeout the caller checks again anyway.
            let _ = timeout(within, change).await;
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Guid;

    #[tokio::test(flavor = "current_thread")]
    async fn waiters_wake_on_address_and_server_changes() {
        let names = HostNames::new();
        let (resource, address) = (ResourceId(Guid([1; 16])), IpAddr::from([10, 0, 0, 80]));
        assert_eq!(names.backend(), NameBackend::Unknown);
        let since = names.change_count();
        tokio::join!(names.changed(since, Duration::MAX), async { names.add_served(address, resource) });
        assert_eq!(names.served(&[resource]), [address]);
        assert_eq!(names.served(&[ResourceId(Guid([2; 16]))]), Vec::<IpAddr>::new());
        // This change happens while nobody is waiting.
        names.set_server(wire::NameServer { address: "ns1".into(), zone: "example.org.".into(), ..Default::default() });
        names.changed(since, Duration::MAX).await;
        let first = names.backend();
        assert!(matches!(&first, NameBackend::Zone { zone, .. } if zone == "example.org"), "{first:?}");
        names.set_server(wire::NameServer { address: "ns1".into(), zone: "example.org".into(), ..Default::default() });
        assert_ne!(names.backend(), first, "other settings, perhaps with another key");
        names.set_server(wire::NameServer { address: "n s".into(), zone: "example.org".into(), ..Default::default() });
        assert!(matches!(names.backend(), NameBackend::Unusable(_)));
        names.set_server(wire::NameServer::default());
        assert_eq!(names.backend(), NameBackend::Nowhere);
    }
}
