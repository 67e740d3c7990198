//! Whether packets as large as the network cards of this machine are set to arrive at the other nodes.
//!
//! A switch that passes on less drops them without a word. The nodes keep their own packets small, but what runs on them may not:
//! an administrator finds the size in the log, before a user finds that large answers never come.

use crate::runtime::published_state::StateReader;
use model::{Guid, NodeId};
use rustix::net::sockopt::{ip_mtu, ipv6_mtu};
use std::collections::BTreeSet;
use std::io::Result;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::net::{UdpSocket, lookup_host};
use tokio::time::{Instant, sleep, timeout_at};

/// First bytes of a question, which is filled up to the size that is tried, and of its answer, which is not. The instance of the
/// cluster and a number follow. Programs that do not know the question say nothing.
const PROBE: u8 = b'P';
const REPLY: u8 = b'A';
const HEADER_BYTES: usize = 1 + 16 + 8;

const PROBE_INTERVAL: Duration = Duration::from_secs(60);
const REPLY_TIMEOUT: Duration = Duration::from_millis(500);
/// Single losses are no finding.
const ATTEMPTS: u64 = 4;
/// Every path passes this on.
const MTU_MIN: usize = 1_280;
/// No card of a network has more; a machine's way to itself has.
const MTU_MAX: usize = 16_384;

/// What to say to this datagram, if it is a question of this cluster.
pub fn reply_to(datagram: &[u8], instance: Guid) -> Option<[u8; HEADER_BYTES]> {
    let mut reply: [u8; HEADER_BYTES] = *datagram.first_chunk()?;
    let is_probe = reply[0] == PROBE && reply[1..17] == instance.0;
    reply[0] = REPLY;
    is_probe.then_some(reply)
}

/// Looks again and again, for as long as the service runs.
pub async fn watch(latest: StateReader, me: NodeId, from: IpAddr, instance: Guid) {
    let mut lost = BTreeSet::new();
    loop {
        sleep(PROBE_INTERVAL).await;
        let nodes = latest.get().state.node_addresses();
        for (node, address) in nodes.into_iter().filter(|(node, _)| *node != me) {
            // Other checks notice a node that cannot be asked.
            let Ok(found) = probe_mtu(&address, from, instance).await else { continue };
            match found {
                Some(size) if lost.insert(node) => tracing::warn!(
                    %node, address,
                    "packets of {size} bytes do not arrive at this node, small ones do: something between the nodes passes on less than \
                     the network cards are set to; set the same MTU everywhere"
                ),
                Some(_) => {}
                None => drop(lost.remove(&node)),
            }
        }
    }
}

/// The size of a packet that this machine would send there, if such packets are lost.
pub async fn probe_mtu(address: &str, from: IpAddr, instance: Guid) -> Result<Option<usize>> {
    let same_family = |address: &SocketAddr| address.is_ipv4() == from.is_ipv4();
    let Some(address) = lookup_host(address).await?.find(same_family) else { return Ok(None) };
    let socket = UdpSocket::bind((from, 0)).await?;
    socket.connect(address).await?;
    let (size, headers) = if address.is_ipv4() { (ip_mtu(&socket)?, 28) } else { (ipv6_mtu(&socket)?, 48) };
    let size = size as usize;
    let needs_probe = size > MTU_MIN && size <= MTU_MAX;
    Ok((needs_probe && is_lost(&socket, instance, size - headers).await).then_some(size))
}

/// Whether questions of this length get no answer while short ones do, before and after.
async fn is_lost(socket: &UdpSocket, instance: Guid, length: usize) -> bool {
    arrives(socket, instance, HEADER_BYTES).await
        && !arrives(socket, instance, length).await
        && arrives(socket, instance, HEADER_BYTES).await
}

async fn arrives(socket: &UdpSocket, instance: Guid, length: usize) -> bool {
    let mut probe = vec![0; length];
    probe[0] = PROBE;
    probe[1..17].copy_from_slice(&instance.0);
    for number in 0..ATTEMPTS {
        // The length too, so that a late answer to another question is none to this one.
        probe[17..HEADER_BYTES].copy_from_slice(&(number << 32 | length as u64).to_be_bytes());
        let until = Instant::now() + REPLY_TIMEOUT;
        // A refusal of the system is a packet lost.
        let _ = socket.send(&probe).await;
        let mut reply = [0; HEADER_BYTES];
        while let Ok(Ok(received)) = timeout_at(until, socket.recv(&mut reply)).await {
            if received == HEADER_BYTES && reply[0] == REPLY && reply[1..] == probe[1..HEADER_BYTES] {
                return true;
            }
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: Guid = Guid([7; 16]);

    /// A node behind a switch that passes on no more than `most` bytes.
    async fn node_behind(max: usize) -> UdpSocket {
        let node = UdpSocket::bind("127.0.0.1:0").await.expect("a port");
        let socket = UdpSocket::bind("127.0.0.1:0").await.expect("a port");
        socket.connect(node.local_addr().expect("it has one")).await.expect("loopback");
        tokio::spawn(async move {
            let mut buffer = vec![0; MTU_MAX];
            while let Ok((length, from)) = node.recv_from(&mut buffer).await {
                if let (true, Some(reply)) = (length <= max, reply_to(&buffer[..length], CLUSTER)) {
                    node.send_to(&reply, from).await.expect("loopback");
                }
            }
        });
        socket
    }

    #[tokio::test]
    async fn lost_large_packets_are_detected() {
        assert!(is_lost(&node_behind(1_472).await, CLUSTER, 8_972).await);
        assert!(!is_lost(&node_behind(8_972).await, CLUSTER, 8_972).await);
        assert!(!is_lost(&node_behind(0).await, CLUSTER, 8_972).await, "a node that says nothing proves nothing");
    }

    #[test]
    fn foreign_datagrams_get_no_reply() {
        let mut probe = vec![0; 500];
        probe[0] = PROBE;
        probe[1..17].copy_from_slice(&CLUSTER.0);
        assert!(reply_to(&probe, CLUSTER).is_some());
        assert_eq!(reply_to(&probe, Guid([8; 16])), None);
        assert_eq!(reply_to(&probe[..HEADER_BYTES - 1], CLUSTER), None);
        probe[0] = b'H';
        assert_eq!(reply_to(&probe, CLUSTER), None);
    }
}
