//! What names on this node depend on: where they are registered, as the service says, and the addresses that are served here. And the way to the
//! name server, for [`resource_types::Names`].

use crate::clock::file_time;
use dns::{Key, NameServer, Owner, Wanted, Zone};
use host_proto::host as wire;
use model::ResourceId;
use resource_types::{Call, Failure, NameOrder, NamePlace, Names, Registration};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::rc::Rc;
use std::time::{Duration, SystemTime};
use tokio::sync::Notify;
use tokio::time::timeout;

pub(crate) struct HostNames {
    /// As the service has said it.
    server: RefCell<Option<wire::NameServer>>,
    place: RefCell<NamePlace>,
    zone: RefCell<Option<Rc<Zone>>>,
    served: RefCell<BTreeMap<IpAddr, ResourceId>>,
    changes: Cell<u64>,
    changed: Notify,
}

impl HostNames {
    pub(crate) fn new() -> HostNames {
        HostNames {
            server: RefCell::default(),
            place: RefCell::new(NamePlace::Unknown),
            zone: RefCell::default(),
            served: RefCell::default(),
            changes: Cell::new(0),
            changed: Notify::new(),
        }
    }

    fn note_change(&self) {
        self.changes.set(self.changes.get() + 1);
        self.changed.notify_waiters();
    }

    pub(crate) fn serve(&self, address: IpAddr, resource: ResourceId) {
        self.served.borrow_mut().insert(address, resource);
        self.note_change();
    }

    pub(crate) fn serve_no_more(&self, address: IpAddr) {
        if self.served.borrow_mut().remove(&address).is_some() {
            self.note_change();
        }
    }

    /// A service that begins says it once more.
    pub(crate) fn take_server(&self, server: wire::NameServer) {
        if self.server.replace(Some(server.clone())).as_ref() == Some(&server) {
            return;
        }
        let settings = self.changes.get() + 1;
        let (place, zone) = read_server(server, settings);
        *self.place.borrow_mut() = place;
        *self.zone.borrow_mut() = zone.map(Rc::new);
        self.note_change();
    }

    async fn register(&self, order: &NameOrder, former: &[String]) -> Registration {
        let wanted = Wanted {
            names: order.names.clone(),
            addresses: order.addresses.clone(),
            ttl_s: order.ttl_s,
            reverse: order.reverse,
        };
        let zone = self.zone.borrow().clone();
        let done = match zone {
            Some(zone) => zone.replace(Owner(order.owner.0.0), &wanted, former).await,
            // The next order has another place.
            None => dns::Registered { records: former.to_vec(), ..dns::Registered::default() },
        };
        let failure = done.error.map(|error| Failure::new(error.code, error.message));
        Registration { records: done.records, missing: done.missing, failure, at: file_time(SystemTime::now()) }
    }
}

fn read_server(server: wire::NameServer, settings: u64) -> (NamePlace, Option<Zone>) {
    if server.hosts_file {
        return (NamePlace::HostsFile, None);
    }
    if !server.problem.is_empty() {
        return (NamePlace::Unusable(server.problem), None);
    }
    if server.address.is_empty() {
        return (NamePlace::Nowhere, None);
    }
    let secret = server.key_secret.to_vec();
    let key = Key { name: server.key_name, algorithm: server.key_algorithm, secret };
    let key = Some(key).filter(|key| !key.name.is_empty());
    let name = server.zone.trim().trim_end_matches('.').to_owned();
    match Zone::of(&NameServer { address: server.address, zone: server.zone, key }) {
        Ok(zone) => (NamePlace::Zone { zone: name, settings }, Some(zone)),
        Err(error) => (NamePlace::Unusable(error.message), None),
    }
}

impl Names for HostNames {
    fn place(&self) -> NamePlace {
        self.place.borrow().clone()
    }

    fn served(&self, resources: &[ResourceId]) -> Vec<IpAddr> {
        let served = self.served.borrow();
        served.iter().filter(|(_, resource)| resources.contains(resource)).map(|(address, _)| *address).collect()
    }

    fn register<'a>(&'a self, order: &'a NameOrder, former: &'a [String]) -> Call<'a, Registration> {
        Box::pin(self.register(order, former))
    }

    fn changes(&self) -> u64 {
        self.changes.get()
    }

    fn changed(&self, since: u64, within: Duration) -> Call<'_, ()> {
        Box::pin(async move {
            let news = async {
                while self.changes.get() == since {
                    self.changed.notified().await;
                }
            };
            // After that time it is looked at all the same.
            let _ = timeout(within, news).await;
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Guid;

    #[tokio::test(flavor = "current_thread")]
    async fn who_waits_hears_of_addresses_and_servers() {
        let names = HostNames::new();
        let (resource, address) = (ResourceId(Guid([1; 16])), IpAddr::from([10, 0, 0, 80]));
        assert_eq!(names.place(), NamePlace::Unknown);
        let since = names.changes();
        tokio::join!(names.changed(since, Duration::MAX), async { names.serve(address, resource) });
        assert_eq!(names.served(&[resource]), [address]);
        assert_eq!(names.served(&[ResourceId(Guid([2; 16]))]), Vec::<IpAddr>::new());
        // Meanwhile it had no listener.
        names.take_server(wire::NameServer {
            address: "ns1".into(),
            zone: "example.org.".into(),
            ..Default::default()
        });
        names.changed(since, Duration::MAX).await;
        let first = names.place();
        assert!(matches!(&first, NamePlace::Zone { zone, .. } if zone == "example.org"), "{first:?}");
        names.take_server(wire::NameServer { address: "ns1".into(), zone: "example.org".into(), ..Default::default() });
        assert_ne!(names.place(), first, "other settings, perhaps with another key");
        names.take_server(wire::NameServer { address: "n s".into(), zone: "example.org".into(), ..Default::default() });
        assert!(matches!(names.place(), NamePlace::Unusable(_)));
        names.take_server(wire::NameServer::default());
        assert_eq!(names.place(), NamePlace::Nowhere);
    }
}
