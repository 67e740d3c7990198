//! Test fixtures: the sending and receiving sides of a node, on real loopback sockets.

use model::{Guid, NodeId, Reason, Refusal, Request, RequestId, Requester, VoterId, Win32Code};
use peer_proto::forward::Forwarded;
use peer_proto::message::Message;
use proto::answer::Reply;
use std::future::Future;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use store_proto::command::LogCommand;
use tls::Credentials;
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;
use tonic::service::Routes;
use transport::{Addresses, Keyring, LinkEvent, Links, LinksConfig, PeerHandler, PeerService, Trust, serve};

/// Long enough for a loaded machine; no test relies on it to pass.
pub(crate) const DEADLINE: Duration = Duration::from_secs(20);

pub(crate) const CLUSTER: Guid = Guid([7; 16]);

pub(crate) fn voter(node: u32) -> VoterId {
    VoterId { node: NodeId(node), storage: 1 }
}

pub(crate) fn message(from: u32, to: u32, index: u64) -> Message {
    Message { from: voter(from).as_u64(), to: voter(to).as_u64(), index, ..Message::default() }
}

/// Returns the keyring of the test nodes: all their keys.
pub(crate) fn keyring() -> Keyring {
    let keys = (1..=4).map(|node| (voter(node), Some(credentials(node).signing_key())));
    Keyring { nodes: keys.collect(), ..Keyring::default() }
}

pub(crate) fn credentials(node: u32) -> Credentials {
    Credentials::new(&[node as u8; 32], &format!("n{node}"))
}

/// A handler that selects its response by request id.
struct FakeHandler {
    messages: mpsc::UnboundedSender<Message>,
}

pub(crate) const REQUEST_DONE: RequestId = RequestId(1);
pub(crate) const REQUEST_REFUSED: RequestId = RequestId(2);
pub(crate) const REQUEST_NOT_LEADER: RequestId = RequestId(3);
pub(crate) const REQUEST_HANGS: RequestId = RequestId(4);

/// Returns the request that the fake handler expects.
pub(crate) fn test_request(id: RequestId) -> Request {
    Request {
        id,
        age_ms: 0,
        reason: Reason::new("of a test"),
        requester: Requester::from_parts("ada".into(), "n1".into()),
    }
}

#[tonic::async_trait]
impl PeerHandler for FakeHandler {
    fn deliver(&self, message: Message) {
        // The test may have dropped the receiver.
        let _ = self.messages.send(message);
    }

    async fn forward(&self, from: VoterId, request: Request, command: LogCommand) -> Forwarded {
        assert_eq!((command, request.reason), (LogCommand::Tick, Reason::new("of a test")));
        match request.id {
            REQUEST_DONE => Forwarded::Answered(Ok(Reply::Done)),
            REQUEST_REFUSED => Forwarded::Answered(Err(Refusal::new(Win32Code::ERROR_ACCESS_DENIED, "no"))),
            REQUEST_NOT_LEADER => Forwarded::NotLeader(Some(from)),
            _ => std::future::pending().await,
        }
    }

    /// Responds as a non-leader, and echoes the requested node.
    async fn transfer_leadership(&self, to: NodeId) -> Forwarded {
        Forwarded::NotLeader(Some(voter(to.0)))
    }
}

/// The receiving side of a node.
pub(crate) struct Server {
    pub(crate) address: SocketAddr,
    pub(crate) messages: mpsc::UnboundedReceiver<Message>,
    pub(crate) trust: Arc<Trust>,
    shutdown: Option<oneshot::Sender<()>>,
    task: JoinHandle<()>,
}

impl Server {
    pub(crate) async fn start(node: u32, cluster: Guid, address: &str) -> Server {
        Server::with_trust(node, cluster, address, Trust::new(credentials(node), [0; 32], keyring())).await
    }

    pub(crate) async fn with_trust(node: u32, cluster: Guid, address: &str, trust: Trust) -> Server {
        let listener = within(async {
            // The address of a server that has just stopped may still be in use for a moment.
            loop {
                match TcpListener::bind(address).await {
                    Ok(listener) => break listener,
                    Err(_) => tokio::task::yield_now().await,
                }
            }
        })
        .await;
        let address = listener.local_addr().expect("bound");
        let (sender, messages) = mpsc::unbounded_channel();
        let trust = Arc::new(trust);
        let service = PeerService::new(voter(node), cluster, trust.clone(), Arc::new(FakeHandler { messages: sender }));
        let (shutdown, stopped) = oneshot::channel();
        let task = tokio::spawn(async move {
            let stopped = async {
                let _ = stopped.await;
            };
            serve(listener, service, Routes::default(), stopped).await.expect("serves");
        });
        Server { address, messages, trust, shutdown: Some(shutdown), task }
    }

    pub(crate) async fn next(&mut self) -> Message {
        within(self.messages.recv()).await.expect("the server runs")
    }

    pub(crate) async fn stop(mut self) {
        drop(self.shutdown.take());
        within(self.task).await.expect("no panic");
    }
}

/// The sending side of a node.
pub(crate) struct Sender {
    pub(crate) links: Links,
    pub(crate) events: mpsc::UnboundedReceiver<LinkEvent>,
    pub(crate) trust: Arc<Trust>,
}

impl Sender {
    pub(crate) fn start(node: u32, cluster: Guid, peers: &[(u32, SocketAddr)]) -> Sender {
        Sender::with_trust(node, cluster, peers, Trust::new(credentials(node), [0; 32], keyring()))
    }

    pub(crate) fn with_trust(node: u32, cluster: Guid, peers: &[(u32, SocketAddr)], trust: Trust) -> Sender {
        Sender::new(node, cluster, peers, Arc::new(trust))
    }

    /// Creates a sender that shares its `Trust` with a server of the same node.
    pub(crate) fn with_shared_trust(node: u32, peers: &[(u32, SocketAddr)], trust: Arc<Trust>) -> Sender {
        Sender::new(node, CLUSTER, peers, trust)
    }

    fn new(node: u32, cluster: Guid, peers: &[(u32, SocketAddr)], trust: Arc<Trust>) -> Sender {
        let peers = addresses(peers);
        let config = LinksConfig { me: voter(node), cluster_instance: cluster, peers, trust: trust.clone() };
        let (links, events) = Links::new(config);
        Sender { links, events, trust }
    }

    pub(crate) async fn next_event(&mut self) -> LinkEvent {
        within(self.events.recv()).await.expect("the links run")
    }

    pub(crate) async fn wait_for(&mut self, expected: LinkEvent) {
        while self.next_event().await != expected {}
    }
}

pub(crate) fn addresses(peers: &[(u32, SocketAddr)]) -> Addresses {
    peers.iter().map(|(node, address)| (NodeId(*node), vec![address.to_string()])).collect()
}

pub(crate) async fn within<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(DEADLINE, future).await.expect("it takes too long")
}

/// Returns how long the future took, and its result.
pub(crate) async fn timed<T>(future: impl Future<Output = T>) -> (Duration, T) {
    let started_at = Instant::now();
    let result = future.await;
    (started_at.elapsed(), result)
}
