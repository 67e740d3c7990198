//! Peer listeners on this node's additional addresses: one in each further network that nodes may use, besides the
//! address with which the node was added.

use crate::system::clock::boot_time;
use model::BootTime;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Result;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::sync::Arc;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tonic::service::Routes;
use transport::PeerService;

/// Retry interval for binding: an address may appear shortly after the cluster learns of it, and a port may be in use
/// for a while.
const RETRY_INTERVAL_MS: u64 = 2_000;

pub struct ExtraListeners {
    /// Address with which this node was added.
    primary: SocketAddr,
    service: PeerService,
    /// Routes for remote users and joining machines, which may use any of the addresses.
    extra_routes: Routes,
    runtime: Handle,
    open: BTreeMap<IpAddr, Listener>,
    failed: BTreeMap<IpAddr, BootTime>,
}

struct Listener {
    heartbeats: Arc<UdpSocket>,
    links: JoinHandle<()>,
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.links.abort();
    }
}

impl ExtraListeners {
    pub fn new(primary: SocketAddr, service: PeerService, extra_routes: Routes, runtime: Handle) -> ExtraListeners {
        ExtraListeners { primary, service, extra_routes, runtime, open: BTreeMap::new(), failed: BTreeMap::new() }
    }

    /// Opens and closes listeners to match `desired`. Returns whether anything changed.
    pub fn reconcile(&mut self, desired: &BTreeSet<IpAddr>) -> bool {
        let (before, now) = (self.open.len(), boot_time());
        self.open.retain(|address, _| desired.contains(address));
        self.failed.retain(|address, _| desired.contains(address));
        let mut changed = self.open.len() != before;
        // A wildcard listener already covers every address.
        let missing =
            desired.iter().filter(|address| !self.primary.ip().is_unspecified() && !self.open.contains_key(*address));
        let missing: Vec<IpAddr> = missing.copied().collect();
        for address in missing {
            if self.failed.get(&address).is_some_and(|failed| now < failed.plus_ms(RETRY_INTERVAL_MS)) {
                continue;
            }
            match self.listen(address) {
                Ok(open) => {
                    self.failed.remove(&address);
                    self.open.insert(address, open);
                    changed = true;
                }
                Err(error) => {
                    if self.failed.insert(address, now).is_none() {
                        tracing::warn!(%address, %error, "other nodes cannot reach this one over this address");
                    }
                }
            }
        }
        changed
    }

    fn listen(&self, address: IpAddr) -> Result<Listener> {
        let at = SocketAddr::new(address, self.primary.port());
        let heartbeats = UdpSocket::bind(at)?;
        heartbeats.set_nonblocking(true)?;
        let listener = TcpListener::bind(at)?;
        listener.set_nonblocking(true)?;
        let _on_runtime = self.runtime.enter();
        let serving = transport::serve(
            tokio::net::TcpListener::from_std(listener)?,
            self.service.clone(),
            self.extra_routes.clone(),
            std::future::pending(),
        );
        let links = self.runtime.spawn(async move {
            if let Err(error) = serving.await {
                tracing::warn!(%at, %error, "other nodes are not served over this address any more");
            }
        });
        Ok(Listener { heartbeats: Arc::new(heartbeats), links })
    }

    pub fn heartbeat_sockets(&self) -> BTreeMap<IpAddr, Arc<UdpSocket>> {
        self.open.iter().map(|(address, open)| (*address, open.heartbeats.clone())).collect()
    }
}
