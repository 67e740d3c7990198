//! Whether packets as large as the network cards of this machine are set to arrive at the other nodes.
//!
//! A switch that passes on less drops them without a word. The nodes keep their own packets small, but what runs on them may not:
//! an administrator finds the size in the log, before a user finds that large answers never come.

use crate::published::Latest;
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
const QUESTION: u8 = b'P';
const ANSWER: u8 = b'A';
const LENGTH: usize = 1 + 16 + 8;

const LOOK_PERIOD: Duration = Duration::from_secs(60);
const ANSWER_TIME: Duration = Duration::from_millis(500);
/// Single losses are no finding.
const TRIES: u64 = 4;
/// Every path passes this on.
const SIZE_MIN: usize = 1_280;
/// No card of a network has more; a machine's way to itself has.
const SIZE_MAX: usize = 16_384;

/// What to say to this datagram, if it is a question of this cluster.
pub fn answer(datagram: &[u8], instance: Guid) -> Option<[u8; LENGTH]> {
    let mut answer: [u8; LENGTH] = *datagram.first_chunk()?;
    let asked = answer[0] == QUESTION && answer[1..17] == instance.0;
    answer[0] = ANSWER;
    asked.then_some(answer)
}

/// Looks again and again, for as long as the service runs.
pub async fn watch(latest: Latest, me: NodeId, from: IpAddr, instance: Guid) {
    let mut lost = BTreeSet::new();
    loop {
        sleep(LOOK_PERIOD).await;
        let nodes = latest.get().state.node_addresses();
        for (node, address) in nodes.into_iter().filter(|(node, _)| *node != me) {
            // Other checks notice a node that cannot be asked.
            let Ok(found) = look(&address, from, instance).await else { continue };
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
pub async fn look(address: &str, from: IpAddr, instance: Guid) -> Result<Option<usize>> {
    let same_family = |address: &SocketAddr| address.is_ipv4() == from.is_ipv4();
    let Some(address) = lookup_host(address).await?.find(same_family) else { return Ok(None) };
    let socket = UdpSocket::bind((from, 0)).await?;
    socket.connect(address).await?;
    let (size, headers) = if address.is_ipv4() { (ip_mtu(&socket)?, 28) } else { (ipv6_mtu(&socket)?, 48) };
    let size = size as usize;
    let worth_it = size > SIZE_MIN && size <= SIZE_MAX;
    Ok((worth_it && is_lost(&socket, instance, size - headers).await).then_some(size))
}

/// Whether questions of this length get no answer while short ones do, before and after.
async fn is_lost(socket: &UdpSocket, instance: Guid, length: usize) -> bool {
    arrives(socket, instance, LENGTH).await
        && !arrives(socket, instance, length).await
        && arrives(socket, instance, LENGTH).await
}

async fn arrives(socket: &UdpSocket, instance: Guid, length: usize) -> bool {
    let mut question = vec![0; length];
    question[0] = QUESTION;
    question[1..17].copy_from_slice(&instance.0);
    for number in 0..TRIES {
        // The length too, so that a late answer to another question is none to this one.
        question[17..LENGTH].copy_from_slice(&(number << 32 | length as u64).to_be_bytes());
        let until = Instant::now() + ANSWER_TIME;
        // A refusal of the system is a packet lost.
        let _ = socket.send(&question).await;
        let mut said = [0; LENGTH];
        while let Ok(Ok(received)) = timeout_at(until, socket.recv(&mut said)).await {
            if received == LENGTH && said[0] == ANSWER && said[1..] == question[1..LENGTH] {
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
    async fn node_behind(most: usize) -> UdpSocket {
        let node = UdpSocket::bind("127.0.0.1:0").await.expect("a port");
        let socket = UdpSocket::bind("127.0.0.1:0").await.expect("a port");
        socket.connect(node.local_addr().expect("it has one")).await.expect("loopback");
        tokio::spawn(async move {
            let mut buffer = vec![0; SIZE_MAX];
            while let Ok((length, from)) = node.recv_from(&mut buffer).await {
                if let (true, Some(answer)) = (length <= most, answer(&buffer[..length], CLUSTER)) {
                    node.send_to(&answer, from).await.expect("loopback");
                }
            }
        });
        socket
    }

    #[tokio::test]
    async fn large_packets_that_are_lost_are_found() {
        assert!(is_lost(&node_behind(1_472).await, CLUSTER, 8_972).await);
        assert!(!is_lost(&node_behind(8_972).await, CLUSTER, 8_972).await);
        assert!(!is_lost(&node_behind(0).await, CLUSTER, 8_972).await, "a node that says nothing proves nothing");
    }

    #[test]
    fn strangers_get_no_answer() {
        let mut question = vec![0; 500];
        question[0] = QUESTION;
        question[1..17].copy_from_slice(&CLUSTER.0);
        assert!(answer(&question, CLUSTER).is_some());
        assert_eq!(answer(&question, Guid([8; 16])), None);
        assert_eq!(answer(&question[..LENGTH - 1], CLUSTER), None);
        question[0] = b'H';
        assert_eq!(answer(&question, CLUSTER), None);
    }
}
