//! The end of a host: everything is killed, what runs elsewhere is terminated, nothing is ever started again, and then the peers are
//! told (leases 8).

use crate::host::{Host, ServiceReader};
use crate::monitor::context_factory::ContextFactory;
use crate::monitor::reporter::AttemptReporter;
use crate::process::attempt::{Spawner, no_lease};
use crate::released::{self, SignedReleased};
use crate::storage::volumes;
use host_proto::host::{Finished, ToHost, from_host, to_host};
use host_proto::start_from_wire;
use model::release::{RELEASE_RESEND_INTERVAL_MS, RELEASE_RESEND_TIMEOUT_MS};
use model::{Epoch, GroupId, NOT_RELEASED, ReleaseCause, Released};
use resource_types::Start;
use std::collections::BTreeSet;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior, interval};

/// A peer's machine answered so many times in a row that the port is closed.
const REFUSALS_MAX: u32 = 20;

/// Ends when nothing is left and the peers were told for long enough, or were heard to know it.
pub(crate) async fn release(mut host: Host, cause: ReleaseCause, reader: &mut ServiceReader) {
    let ContextFactory { spawner, addresses, services } = host.context_factory.clone();
    let Spawner { children, lease, node, .. } = &*spawner;
    lease.give_up();
    children.notify_guard_releasing();
    // Dropped before they run again.
    host.monitors.abort_all();
    host.stop_preparing();
    // The gates shut first; nothing waits for the other.
    tokio::join!(addresses.remove_all(), services.stop_all(), volumes::abandon(&node.state_dir), children.kill_all());
    let mut unreleased = BTreeSet::new();
    if !host.terminations.is_empty() {
        children.notify_guard_terminating();
        // The next owner of a disk that can be reserved keeps this node from it.
        unreleased = host.terminations.terminate_recorded(Start::release_timeout, Start::is_fenced).await;
        children.kill_all().await;
    }
    children.remove_cgroup();
    children.dismiss_guard();
    let epoch_of = |group: &GroupId, epoch: &Epoch| if unreleased.contains(group) { NOT_RELEASED } else { *epoch };
    let released = Released {
        node: node.id,
        incarnation: node.incarnation,
        cause,
        groups: host.groups.iter().map(|(group, epoch)| (*group, epoch_of(group, epoch))).collect(),
    };
    let signed = released::sign(&released, &host.release_seed).expect("the seed was checked when it came");
    host.outbox.send(from_host::Message::Finished(Finished { released: Some(signed.to_message()) }));
    tokio::select! {
        () = notify_peers(&signed, &host.peers) => {}
        () = refuse_starts(&host, reader) => {}
    }
    // It answers when the gates are gone from the kernel.
    let _ = addresses.keeper().sync_lease().await;
}

/// Answers starts that come too late. Ends when the service says Finish (again): it needs no more.
async fn refuse_starts(host: &Host, reader: &mut ServiceReader) {
    while let Ok(Some(message)) = reader.next::<ToHost>().await {
        match message.message {
            Some(to_host::Message::Finish(_)) => return,
            Some(to_host::Message::Start(start)) => {
                if let Ok(start) = start_from_wire(start) {
                    AttemptReporter::new(Rc::clone(&host.outbox), &start).report_failed(&no_lease(), true);
                }
            }
            _ => {}
        }
    }
    // The service is gone. That is no reason to be silent.
    std::future::pending().await
}

struct Peer {
    socket: UdpSocket,
    refusals: u32,
}

/// Repeats the datagram until a peer acknowledges it, none listens, or time is up.
async fn notify_peers(signed: &SignedReleased, peers: &[SocketAddr]) {
    let Some(datagram) = signed.to_datagram() else { return };
    let acknowledgement = signed.acknowledgement();
    // A peer that cannot be reached waits for the end of the lease.
    let mut peers: Vec<Peer> = peers.iter().filter_map(|address| connect(*address).ok()).collect();
    let mut ticks = interval(Duration::from_millis(RELEASE_RESEND_INTERVAL_MS));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let end = Instant::now() + Duration::from_millis(RELEASE_RESEND_TIMEOUT_MS);
    while Instant::now() < end && !peers.is_empty() {
        ticks.tick().await;
        if peers.iter().any(|peer| peer.has_acknowledged(&acknowledgement)) {
            return;
        }
        for peer in &mut peers {
            peer.send(&datagram);
        }
        peers.retain(|peer| peer.refusals < REFUSALS_MAX);
    }
}

/// A connected socket, because it reports when the other end's port is closed.
fn connect(address: SocketAddr) -> io::Result<Peer> {
    let socket = match address {
        SocketAddr::V4(_) => UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?,
        SocketAddr::V6(_) => UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0))?,
    };
    socket.set_nonblocking(true)?;
    socket.connect(address)?;
    Ok(Peer { socket, refusals: 0 })
}

impl Peer {
    fn send(&mut self, datagram: &[u8]) {
        match self.socket.send(datagram) {
            Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => self.refusals += 1,
            // A network that is down now may be up at the next repetition.
            Err(_) => {}
            Ok(_) => self.refusals = 0,
        }
    }

    fn has_acknowledged(&self, expected: &[u8]) -> bool {
        let mut buffer = [0; 128];
        while let Ok(length) = self.socket.recv(&mut buffer) {
            if &buffer[..length] == expected {
                return true;
            }
        }
        false
    }
}
