//! A standby connects to the primary as its clients do, and as replication does. During an inquiry, all try each other.
//!
//! The probe sends nothing, and waits until the server has closed the connection. For that the postmaster has to accept
//! it and start a process, which needs neither a free slot nor a password, and logs nothing.

use super::{Probes, TICK};
use replication::Node;
use replication::request::Peer;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::io;
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpStream, UnixStream};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

const INTERVAL: Duration = Duration::from_secs(2);
/// Long enough for one repeated SYN.
const TIMEOUT: Duration = Duration::from_millis(1_500);

/// What is known about the ports of the primary and its predecessors.
#[derive(Default)]
struct Watched {
    /// A firewall may always have kept the nodes from an address that clients do reach. Its silence says nothing.
    ever_reached: BTreeSet<Option<String>>,
    term: u64,
    failing_for: Duration,
    /// Primaries that were lost during an inquiry. Such a server can go on as a standby, with its port still closed.
    lost: BTreeSet<Node>,
}

impl Probes {
    pub(super) async fn watch_ports(&self) -> Infallible {
        let mut watched = Watched::default();
        loop {
            let (probing, instruction) = (self.probing(), self.assignments.borrow().instruction.clone());
            let (upstream, mut reached) = (instruction.action.upstream(), BTreeMap::<Node, bool>::new());
            // The primary comes last, so that its failure is newer than the success of its successor.
            for (&node, peer) in probing.peers.iter().filter(|(node, _)| Some(**node) != upstream) {
                let was_lost = watched.lost.contains(&node);
                if (was_lost || probing.inquiry.is_some()) && is_reached(peer).await {
                    watched.lost.remove(&node);
                    reached.insert(node, true);
                } else if was_lost {
                    reached.insert(node, false);
                }
            }
            match upstream.and_then(|node| probing.peers.get_key_value(&node)) {
                Some((&node, peer)) => {
                    let answer = self.probe_primary(&mut watched, instruction.term, peer).await;
                    match answer {
                        Some(true) => _ = watched.lost.remove(&node),
                        Some(false) if probing.inquiry.is_some() => _ = watched.lost.insert(node),
                        _ => {}
                    }
                    reached.extend(answer.map(|it| (node, it)));
                }
                None => watched.failing_for = Duration::ZERO,
            }
            // A server that does not answer here either is busy or frozen, which its supervisor finds out.
            let is_unreachable = probing.is_primary_unreached
                && self.serving().is_some()
                && answers(UnixStream::connect(&self.endpoint.socket)).await;
            self.update(|it| {
                (it.reached, it.is_unreachable, it.port_inquiry) = (reached, is_unreachable, probing.inquiry)
            });
            let is_failing = !watched.failing_for.is_zero();
            let paused = self.pause(if is_failing { TICK } else { INTERVAL }, &probing).await;
            watched.failing_for += paused * u32::from(is_failing);
        }
    }

    /// Returns false for a primary that is lost, and `None` for one that has only failed the latest probes.
    async fn probe_primary(&self, watched: &mut Watched, term: u64, peer: &Peer) -> Option<bool> {
        let began = Instant::now();
        if is_reached(peer).await {
            watched.ever_reached.insert(peer.client_host.clone());
            watched.failing_for = Duration::ZERO;
            return Some(true);
        }
        let earlier =
            if std::mem::replace(&mut watched.term, term) == term { watched.failing_for } else { Duration::ZERO };
        watched.failing_for = earlier + began.elapsed().min(TIMEOUT);
        (watched.failing_for >= self.limit() && watched.ever_reached.contains(&peer.client_host)).then_some(false)
    }
}

async fn is_reached(peer: &Peer) -> bool {
    let for_clients = async { peer.client_host.is_none() || any_answers(peer.client_host.as_slice(), peer.port).await };
    tokio::join!(for_clients, any_answers(&peer.hosts, peer.port)) == (true, true)
}

async fn any_answers(hosts: &[String], port: u16) -> bool {
    let mut probes = JoinSet::new();
    for (rank, host) in (0_u32..).zip(hosts.iter().cloned()) {
        probes.spawn(async move {
            // The first one usually answers, and each connection costs the server a process.
            sleep(TICK * rank.min(1)).await;
            answers(TcpStream::connect((host, port))).await
        });
    }
    while let Some(result) = probes.join_next().await {
        if result.unwrap_or(false) {
            return true;
        }
    }
    false
}

async fn answers<S: AsyncRead + AsyncWrite + Unpin>(connect: impl Future<Output = io::Result<S>>) -> bool {
    let probe = async {
        let mut stream = connect.await?;
        stream.shutdown().await?;
        tokio::io::copy(&mut stream, &mut tokio::io::sink()).await
    };
    matches!(timeout(TIMEOUT, probe).await, Ok(Ok(_)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    #[tokio::test]
    async fn open_port_is_no_answer() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let peer =
            Peer { client_host: None, hosts: vec!["127.0.0.1".into()], port: listener.local_addr().unwrap().port() };
        assert!(!is_reached(&peer).await);
        tokio::spawn(async move { while listener.accept().await.is_ok() {} });
        assert!(is_reached(&peer).await);
    }
}
