//! Measures the latency and throughput of a link on loopback: `cargo run --release -p transport --example link_speed`.

use model::{Guid, NodeId, Request, VoterId};
use peer_proto::forward::Forwarded;
use peer_proto::message::Message;
use tonic::service::Routes;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use store_proto::command::LogCommand;
use tls::Credentials;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use transport::{Keyring, LinkEvent, Links, LinksConfig, PeerHandler, PeerService, Trust, serve};

/// Timeout for one message; a working link loses none.
const DEADLINE: Duration = Duration::from_secs(5);
const CLUSTER: Guid = Guid([1; 16]);

struct ChannelHandler {
    messages: mpsc::UnboundedSender<Message>,
}

#[tonic::async_trait]
impl PeerHandler for ChannelHandler {
    fn deliver(&self, message: Message) {
        self.messages.send(message).expect("there is a receiver");
    }

    async fn forward(&self, _: VoterId, _: Request, _: LogCommand) -> Forwarded {
        Forwarded::Retry
    }

    async fn transfer_leadership(&self, _: NodeId) -> Forwarded {
        Forwarded::Retry
    }
}

fn voter(node: u32) -> VoterId {
    VoterId { node: NodeId(node), storage: 1 }
}

fn message(from: u32, to: u32) -> Message {
    let context = vec![7; 256].into();
    Message { from: voter(from).as_u64(), to: voter(to).as_u64(), context, ..Message::default() }
}

async fn node(me: u32) -> (String, mpsc::UnboundedReceiver<Message>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("bound").to_string();
    let (sender, messages) = mpsc::unbounded_channel();
    let service = PeerService::new(voter(me), CLUSTER, trust(me), Arc::new(ChannelHandler { messages: sender }));
    tokio::spawn(serve(listener, service, Routes::default(), std::future::pending()));
    (address, messages)
}

async fn link(me: u32, peer: u32, address: String) -> Links {
    let peers = BTreeMap::from([(NodeId(peer), vec![address])]);
    let (links, mut events) =
        Links::new(LinksConfig { me: voter(me), cluster_instance: CLUSTER, peers, trust: trust(me) });
    while events.recv().await != Some(LinkEvent::Up(NodeId(peer))) {}
    links
}

/// Uses TLS, as nodes do.
fn trust(me: u32) -> Arc<Trust> {
    let nodes = [1, 2].map(|node| (voter(node), Some(credentials(node).signing_key())));
    Arc::new(Trust::new(credentials(me), [0; 32], Keyring { nodes: nodes.into(), ..Keyring::default() }))
}

fn credentials(node: u32) -> Credentials {
    Credentials::new(&[node as u8; 32], "node")
}

#[tokio::main]
async fn main() {
    let (first_address, mut at_first) = node(1).await;
    let (second_address, mut at_second) = node(2).await;
    let to_second = link(1, 2, second_address).await;
    let to_first = link(2, 1, first_address).await;

    const ROUNDS: usize = 10_000;
    let echo = tokio::spawn(async move {
        for _ in 0..ROUNDS {
            at_second.recv().await.expect("a message");
            to_first.send(message(2, 1));
        }
        // Keep the link alive: dropping it would lose the last echo.
        (at_second, to_first)
    });
    let mut times = Vec::with_capacity(ROUNDS);
    for _ in 0..ROUNDS {
        let started_at = Instant::now();
        to_second.send(message(1, 2));
        tokio::time::timeout(DEADLINE, at_first.recv()).await.expect("no loss");
        times.push(started_at.elapsed() / 2);
    }
    times.sort();
    println!("one way, 256 bytes: median {:?}, 99 % {:?}", times[ROUNDS / 2], times[ROUNDS * 99 / 100]);

    let (mut at_second, _to_first) = echo.await.expect("no panic");
    const MESSAGES: usize = 100_000;
    const WINDOW: usize = 4_000;
    let started_at = Instant::now();
    let mut sent = 0;
    for received in 0..MESSAGES {
        while sent < MESSAGES && sent < received + WINDOW {
            to_second.send(message(1, 2));
            sent += 1;
        }
        tokio::time::timeout(DEADLINE, at_second.recv()).await.expect("no loss");
    }
    let seconds = started_at.elapsed().as_secs_f64();
    println!("throughput, 256 bytes: {:.0} messages/s", MESSAGES as f64 / seconds);
}
