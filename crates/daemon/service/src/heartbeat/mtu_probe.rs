//! Probes whether packets of this machine's full MTU reach the other nodes.
//!
//! A switch with a smaller MTU drops them silently. The nodes keep their own packets small, but workloads may not, so
//! the log warns the administrator before users notice that large responses never arrive.

use crate::runtime::published_state::StateReader;
use model::{Guid, NodeId};
use rustix::net::sockopt::{ip_mtu, ipv6_mtu};
use std::collections::BTreeSet;
use std::io::Result;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::net::{UdpSocket, lookup_host};
use tokio::time::{Instant, sleep, timeout_at};

/// First byte of a probe, which is padded to the size under test, and of its reply, which is not. The cluster instance
/// and a number follow.
const PROBE: u8 = b'P';
const REPLY: u8 = b'A';
const HEADER_BYTES: usize = 1 + 16 + 8;

const PROBE_INTERVAL: Duration = Duration::from_secs(60);
const REPLY_TIMEOUT: Duration = Duration::from_millis(500);
/// Attempts per size, so that occasional packet loss is not reported.
const ATTEMPTS: u64 = 4;
/// Every path supports this size.
const MTU_MIN: usize = 1_280;
/// No network card has a larger MTU; only the loopback does.
const MTU_MAX: usize = 16_384;

/// Returns the reply to this datagram if it is a probe from this cluster.
pub fn reply_to(datagram: &[u8], instance: Guid) -> Option<[u8; HEADER_BYTES]> {
    let mut reply: [u8; HEADER_BYTES] = *datagram.first_chunk()?;
    let is_probe = reply[0] == PROBE && reply[1..17] == instance.0;
    reply[0] = REPLY;
    is_probe.then_some(reply)
}

/// Probes all other nodes periodically until the service exits.
pub async fn watch(latest: StateReader, me: NodeId, from: IpAddr, instance: Guid) {
    let mut lost = BTreeSet::new();
    loop {
        sleep(PROBE_INTERVAL).await;
        let nodes = latest.get().state.node_addresses();
        for (node, address) in nodes.into_iter().filter(|(node, _)| *node != me) {
            // Other checks report a node that cannot be probed.
            let Ok(found) = probe_mtu(&address, from, instance).await else { continue };
            match found {
                Some(size) if lost.insert(node) => tracing::warn!(
                    %node, address,
                    "packets of {size} bytes do not arrive at this node, but small ones do: a device between the \
                     nodes has a smaller MTU than their network cards; set the same MTU everywhere"
                ),
                Some(_) => {}
                None => drop(lost.remove(&node)),
            }
        }
    }
}

/// Returns this machine's MTU towards `address` if packets of that size are lost.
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

/// Returns whether probes of this length go unanswered, while short ones before and after are answered.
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
        // Include the length, so that a late reply to another probe does not match this one.
        probe[17..HEADER_BYTES].copy_from_slice(&(number << 32 | length as u64).to_be_bytes());
        let until = Instant::now() + REPLY_TIMEOUT;
        // A send error counts as a lost packet.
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

    /// Returns a socket connected to a node behind a switch that drops packets larger than `max` bytes.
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
