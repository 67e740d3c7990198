//! The sending side: links to each peer.

use crate::identity::Identity;
use crate::link::{Link, LinkRole};
use crate::routes::{LinkContext, Routes};
use crate::snapshot;
use crate::trust::Trust;
use model::{Guid, NodeId, Request, Requester, VoterId};
use peer_proto::forward::{Forwarded, forwarded_from_wire};
use peer_proto::message::Message;
use peer_proto::peer::peer_client::PeerClient;
use peer_proto::peer::{FindWitnessReply, FindWitnessRequest};
use peer_proto::peer::{ForwardReply, ForwardRequest, HandOverRequest, MachineFrame, VolumeFrame};
use proto::client::{
    ControlResourceReply, ControlResourceRequest, ResourceLogLine, ResourceLogRequest, ValidateReply, ValidateRequest,
};
use proto::client::{DisksReply, DisksRequest, VolumesReply, VolumesRequest};
use proto::command::{reason_to_wire, request_id_to_wire};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::future::Future;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;
use store_proto::command::{LogCommand, command_to_wire};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use tokio_stream::Stream;
use tonic::transport::Channel;
use tonic::{Response, Status, Streaming};

/// Where the node-to-node service of each node is, as `host:port`: one address for each network, best first.
pub type Addresses = BTreeMap<NodeId, Vec<String>>;

pub struct LinksConfig {
    pub me: VoterId,
    pub cluster_instance: Guid,
    pub peers: Addresses,
    pub trust: Arc<Trust>,
}

/// What happens to the links.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LinkEvent {
    /// The peer has accepted the connection.
    Up(NodeId),
    /// The connection is gone: at once when the peer's process dies, after at most two keepalive times when it is cut off.
    Down(NodeId),
    /// The peer has it in its state that this node was evicted.
    Evicted { by: NodeId },
    /// The peer says that the cluster knows this node by another key.
    KeyRejected { by: NodeId },
    /// The peer, which has proved its key, goes on without this node since quorum was forced.
    LeftBehind { by: NodeId },
    /// The machine at the peer's address is in another cluster, whose quorum was forced out of these.
    OtherCluster { node: NodeId, forced_from: Vec<Guid> },
    /// A snapshot was taken by the peer as a whole, or not: for `report_snapshot`.
    SnapshotSent { to: VoterId, delivered: bool },
}

/// Links to all peers. Sending never blocks; dropping this closes them all.
pub struct Links {
    context: LinkContext,
    ack_timeout: watch::Sender<Option<Duration>>,
    peers: RwLock<BTreeMap<NodeId, Routes>>,
    /// Where every node is, also those without a link.
    addresses: RwLock<Addresses>,
}

impl Links {
    /// Begins to connect to all peers. To be called on a tokio runtime, which also runs the links.
    pub fn new(config: LinksConfig) -> (Links, mpsc::UnboundedReceiver<LinkEvent>) {
        let (events, receiver) = mpsc::unbounded_channel();
        let identity = Identity { me: config.me, cluster_instance: config.cluster_instance };
        let (ack_timeout, ack_timeout_receiver) = watch::channel(None);
        let context = LinkContext {
            identity,
            trust: config.trust,
            events,
            ack_timeout: ack_timeout_receiver,
            runtime: Handle::current(),
        };
        let links = Links { context, ack_timeout, peers: RwLock::default(), addresses: RwLock::default() };
        links.set_peers(config.peers.clone(), &config.peers);
        (links, receiver)
    }

    /// Makes these the peers: links to others are closed, links to those whose address is unchanged stay as they are. `all`: who can be asked
    /// something at times, too.
    pub fn set_peers(&self, mut desired: Addresses, all: &Addresses) {
        self.addresses.write().unwrap_or_else(PoisonError::into_inner).clone_from(all);
        desired.retain(|node, addresses| *node != self.context.identity.me.node && !addresses.is_empty());
        let mut peers = self.peers.write().unwrap_or_else(PoisonError::into_inner);
        peers.retain(|node, _| desired.contains_key(node));
        for (node, addresses) in desired {
            match peers.entry(node) {
                Entry::Occupied(known) => known.into_mut().set(&addresses, &self.context),
                Entry::Vacant(new) => drop(new.insert(Routes::new(node, &addresses, &self.context))),
            }
        }
    }

    /// How long a connection may be without an answer before the way over another network is taken. `None`: there is no other.
    pub fn set_ack_timeout(&self, ack_timeout: Option<Duration>) {
        self.ack_timeout.send_if_modified(|known| std::mem::replace(known, ack_timeout) != ack_timeout);
    }

    /// Addresses of nodes that do not answer, although the node does elsewhere.
    pub fn unreachable_addresses(&self) -> BTreeMap<NodeId, Vec<String>> {
        let peers = self.peers.read().unwrap_or_else(PoisonError::into_inner);
        let broken =
            peers.iter().map(|(node, routes)| (*node, routes.unreachable_addresses().map(str::to_owned).collect()));
        broken.filter(|(_, addresses): &(_, Vec<String>)| !addresses.is_empty()).collect()
    }

    /// Sends a message to the voter it is addressed to. On each connection messages that append entries keep their order among themselves, and
    /// so do all others. Never blocks; the message is lost when the peer is unknown, or away for long, or too slow. One with a snapshot goes on a
    /// connection of its own, and its fate is told by [`LinkEvent::SnapshotSent`].
    pub fn send(&self, message: Message) {
        let to = VoterId::from_u64(message.to);
        let peers = self.peers.read().unwrap_or_else(PoisonError::into_inner);
        match peers.get(&to.node) {
            Some(routes) if message.snapshot.is_some() => self.send_snapshot(routes, to, message),
            Some(routes) => routes.send(message),
            None if message.snapshot.is_some() => self.snapshot_failed(to),
            None => tracing::debug!(node = %to.node, "message to an unknown peer dropped"),
        }
    }

    fn send_snapshot(&self, routes: &Routes, to: VoterId, message: Message) {
        let mut slot = routes.snapshot.write().unwrap_or_else(PoisonError::into_inner);
        if slot.as_ref().is_some_and(|task| !task.is_finished()) {
            return self.snapshot_failed(to);
        }
        let (link, events) = (routes.connections()[1].clone(), self.context.events.clone());
        *slot = Some(self.context.runtime.spawn(async move {
            let delivered = match snapshot::send(&link, message).await {
                Ok(()) => true,
                Err(status) => {
                    tracing::warn!(node = %link.node, "snapshot not delivered: {}", status.message());
                    false
                }
            };
            let _ = events.send(LinkEvent::SnapshotSent { to, delivered });
        }));
    }

    fn snapshot_failed(&self, to: VoterId) {
        let _ = self.context.events.send(LinkEvent::SnapshotSent { to, delivered: false });
    }

    pub fn is_up(&self, node: NodeId) -> bool {
        let peers = self.peers.read().unwrap_or_else(PoisonError::into_inner);
        peers.get(&node).is_some_and(Routes::is_up)
    }

    /// Asks a peer to have a command done. [`Forwarded::Retry`] when nothing is known of the outcome: no link, no answer
    /// within `timeout`, or an answer that makes no sense.
    pub async fn forward(&self, to: NodeId, request: &Request, command: &LogCommand, timeout: Duration) -> Forwarded {
        let (account, machine) = Requester::parts(request.requester.as_ref());
        let request = self.context.identity.request(ForwardRequest {
            request_id: request_id_to_wire(request.id),
            command: Some(command_to_wire(command)),
            reason: reason_to_wire(request.reason.as_ref()),
            asked_ms_ago: request.age_ms,
            account,
            machine,
        });
        self.call_peer(to, timeout, |mut client| async move { client.forward(request).await }).await
    }

    /// Asks the leader to hand over to another node.
    pub async fn transfer_leadership(&self, leader: NodeId, to: NodeId, timeout: Duration) -> Forwarded {
        let request = self.context.identity.request(HandOverRequest { node: to.0 });
        self.call_peer(leader, timeout, |mut client| async move { client.hand_over(request).await }).await
    }

    /// What a resource has printed on another node.
    pub async fn resource_log(
        &self,
        node: NodeId,
        request: ResourceLogRequest,
    ) -> Result<Streaming<ResourceLogLine>, Status> {
        let mut client = self.client_or_connect(node).await?;
        client.resource_log(self.context.identity.request(request)).await.map(Response::into_inner)
    }

    /// Whether another node finds the record of a witness.
    pub async fn find_witness(&self, node: NodeId, request: FindWitnessRequest) -> Result<FindWitnessReply, Status> {
        let mut client = self.client_or_connect(node).await?;
        client.find_witness(self.context.identity.request(request)).await.map(Response::into_inner)
    }

    /// The disks that another node sees.
    pub async fn disks(&self, node: NodeId) -> Result<DisksReply, Status> {
        let mut client = self.client_or_connect(node).await?;
        client.disks(self.context.identity.request(DisksRequest {})).await.map(Response::into_inner)
    }

    /// The shared volumes as another node has them.
    pub async fn volumes(&self, node: NodeId) -> Result<VolumesReply, Status> {
        let mut client = self.client_or_connect(node).await?;
        client.volumes(self.context.identity.request(VolumesRequest {})).await.map(Response::into_inner)
    }

    /// A control code for the library of a resource that another node owns, or for that of a type.
    pub async fn control_resource(
        &self,
        node: NodeId,
        request: ControlResourceRequest,
    ) -> Result<ControlResourceReply, Status> {
        let mut client = self.client_or_connect(node).await?;
        client.control_resource(self.context.identity.request(request)).await.map(Response::into_inner)
    }

    /// What the machine of another node offers to it.
    pub async fn validate(&self, node: NodeId, request: ValidateRequest) -> Result<ValidateReply, Status> {
        let mut client = self.client_or_connect(node).await?;
        client.validate(self.context.identity.request(request)).await.map(Response::into_inner)
    }

    /// Has another node take what this one says to the server of a shared volume, on a connection of its own.
    pub async fn tunnel_volume(
        &self,
        node: NodeId,
        frames: impl Stream<Item = VolumeFrame> + Send + 'static,
    ) -> Result<Streaming<VolumeFrame>, Status> {
        let mut client = self.dedicated_client(node).await?;
        client.carry_volume(self.context.identity.request(frames)).await.map(Response::into_inner)
    }

    /// Brings the memory of a virtual machine to another node, on a connection of its own.
    pub async fn tunnel_machine(
        &self,
        node: NodeId,
        frames: impl Stream<Item = MachineFrame> + Send + 'static,
    ) -> Result<Streaming<MachineFrame>, Status> {
        let mut client = self.dedicated_client(node).await?;
        client.carry_machine(self.context.identity.request(frames)).await.map(Response::into_inner)
    }

    /// Of a node without a link on a connection for this one question.
    async fn client_or_connect(&self, node: NodeId) -> Result<PeerClient<Channel>, Status> {
        match self.client(node) {
            Some((client, _)) => Ok(client),
            None => self.dedicated_client(node).await,
        }
    }

    async fn dedicated_client(&self, node: NodeId) -> Result<PeerClient<Channel>, Status> {
        let addresses = self.addresses.read().unwrap_or_else(PoisonError::into_inner).get(&node).cloned();
        let mut last_error = Status::unavailable("it is not connected");
        for address in addresses.unwrap_or_default() {
            match Link::new(node, address, LinkRole::Standalone, &self.context).dedicated_client().await {
                Ok(client) => return Ok(client),
                Err(status) => last_error = status,
            }
        }
        Err(last_error)
    }

    /// With what changes when the way there is lost.
    fn client(&self, node: NodeId) -> Option<(PeerClient<Channel>, watch::Receiver<()>)> {
        let peers = self.peers.read().unwrap_or_else(PoisonError::into_inner);
        let connections = peers.get(&node)?.connections();
        let disconnects = connections[1].disconnects();
        Some((connections.into_iter().find_map(|link| link.client())?, disconnects))
    }

    /// Whether every peer has been called, and has answered or was tried at each of its addresses.
    pub fn have_attempted_all(&self) -> bool {
        let peers = self.peers.read().unwrap_or_else(PoisonError::into_inner);
        peers.values().all(Routes::has_attempted)
    }

    async fn call_peer<F>(
        &self,
        to: NodeId,
        timeout: Duration,
        call: impl FnOnce(PeerClient<Channel>) -> F,
    ) -> Forwarded
    where
        F: Future<Output = Result<Response<ForwardReply>, Status>>,
    {
        let Some((client, mut disconnects)) = self.client(to) else { return Forwarded::Retry };
        let result = tokio::select! {
            result = tokio::time::timeout(timeout, call(client)) => result,
            // An answer that is on its way there may never come.
            _ = disconnects.changed() => return Forwarded::Retry,
        };
        match result {
            Ok(Ok(reply)) => forwarded_from_wire(reply.into_inner()).unwrap_or(Forwarded::Retry),
            Ok(Err(status)) => {
                tracing::debug!(node = %to, "not done by the peer: {}", status.message());
                Forwarded::Retry
            }
            Err(_) => Forwarded::Retry,
        }
    }
}
