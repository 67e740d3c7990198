//! The other nodes: where they are, and the links to them.

use crate::disk::spawn;
use crate::event::{Event, Events};
use crate::event_loop::EventLoop;
use crate::followed::Followed;
use crate::heartbeat::Way;
use api::keys;
use cluster_state::State;
use cluster_state::command::LogCommand;
use cluster_state::routes::{AddedAt, Route};
use consensus::io::{Message, Status};
use model::{NetInterfaceId, NodeId, Request, RequestId, VOTES_MOST};
use node::Input;
use node::split_brain::SplitBrain;
use peer_proto::forward::Forwarded;
use peer_proto::peer::{FindWitnessReply, FindWitnessRequest, MachineFrame, VolumeFrame};
use proto::client::{ControlResourceReply, ControlResourceRequest, DisksReply, ResourceLogLine, ResourceLogRequest};
use proto::client::{ValidateReply, ValidateRequest, VolumesReply};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::sync::mpsc::RecvTimeoutError;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use transport::{Addresses, LinkEvent, Links};

/// Between two lookups of the names of nodes.
const RESOLVE_AGAIN: Duration = Duration::from_secs(30);
/// The kernel itself says something again after 200 ms (`tcp(7)`).
const PATIENCE_MIN: Duration = Duration::from_millis(250);
/// How long a forwarded command may take: longer than it takes a leader to notice that it is none.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(5);

/// The event loop's side.
pub struct Peers {
    me: NodeId,
    /// Where the others found this node when its settings were written.
    my_first_address: Option<String>,
    forwarder: Forwarder,
    runtime: Handle,
    /// `host:port` of each other node, as the state has it.
    names: BTreeMap<NodeId, String>,
    /// The nodes to which there is to be a link; `None`: to all.
    linked: Option<BTreeSet<NodeId>>,
    /// What those addresses are: they may be names.
    added_at: AddedAt,
    /// Over every network, as far as the state knows them.
    routes: BTreeMap<NodeId, Vec<Route>>,
    /// Where this node is to listen beside the address by which it was added.
    own_others: BTreeSet<IpAddr>,
    followed: Followed<3>,
    resolver: std::sync::mpsc::Sender<BTreeMap<NodeId, String>>,
}

impl Peers {
    pub fn new(
        (me, my_address): (NodeId, SocketAddr),
        founders: &BTreeMap<NodeId, String>,
        forwarder: Forwarder,
        runtime: Handle,
        events: Events,
    ) -> Peers {
        let (resolver, wanted) = std::sync::mpsc::channel();
        spawn("names", move || resolve_names(&wanted, &events));
        let (names, linked, routes, own_others) = (BTreeMap::new(), None, BTreeMap::new(), BTreeSet::new());
        let followed = Followed::new([keys::NODES, keys::NETWORKS, keys::NETWORK_INTERFACES]);
        let (my_first_address, added_at) = (founders.get(&me).cloned(), BTreeMap::from([(me, my_address)]));
        let mut peers = Peers {
            me,
            my_first_address,
            forwarder,
            runtime,
            names,
            linked,
            added_at,
            routes,
            own_others,
            followed,
            resolver,
        };
        peers.set(founders);
        peers.link();
        peers
    }

    /// Follows the nodes and networks that the state names; whether there is news. An unformed state names none: then the settings hold.
    pub fn update(&mut self, state: &State) -> bool {
        if !state.is_formed() || !self.followed.has_changed(state) {
            return false;
        }
        self.set(&state.node_addresses());
        self.find_routes(state);
        true
    }

    fn find_routes(&mut self, state: &State) {
        self.routes = state.routes(self.me, &self.added_at);
        self.own_others = state.other_addresses_of(self.me, &self.added_at);
        self.link();
    }

    /// Where the others look for this node, if it listens at another address.
    pub fn known_elsewhere(&self, state: &State) -> Option<SocketAddr> {
        let known =
            if state.is_formed() { state.node_addresses().remove(&self.me) } else { self.my_first_address.clone() };
        let (there, here) = (known?.parse().ok()?, self.added_at.get(&self.me)?);
        (there != *here && !here.ip().is_unspecified()).then_some(there)
    }

    fn others(&self, addresses: &BTreeMap<NodeId, String>) -> BTreeMap<NodeId, String> {
        addresses.iter().filter(|(node, _)| **node != self.me).map(|(node, at)| (*node, at.clone())).collect()
    }

    /// Addresses count at once, names when they are looked up: that may take long, and nodes come and go while a name service
    /// is away. Until then a name means what it meant.
    fn set(&mut self, addresses: &BTreeMap<NodeId, String>) {
        let others = self.others(addresses);
        let before = std::mem::replace(&mut self.names, others.clone());
        self.added_at.retain(|node, _| *node == self.me || others.get(node) == before.get(node));
        let mut unknown = BTreeMap::new();
        for (node, at) in &others {
            match at.parse() {
                Ok(address) => drop(self.added_at.insert(*node, address)),
                Err(_) => drop(unknown.insert(*node, at.clone())),
            }
        }
        // The thread lives as long as this.
        drop(self.resolver.send(unknown));
    }

    fn link(&self) {
        let is_linked = |node: &NodeId| self.linked.as_ref().is_none_or(|linked| linked.contains(node));
        let addresses = |node, at: &String| match self.routes.get(node) {
            Some(routes) => routes.iter().map(|route| route.address.clone()).collect(),
            None => vec![at.clone()],
        };
        let all: Addresses = self.names.iter().map(|(node, at)| (*node, addresses(node, at))).collect();
        let linked = all.iter().filter(|(node, _)| is_linked(node));
        self.forwarder.links.set_peers(linked.map(|(node, at)| (*node, at.clone())).collect(), &all);
    }

    /// Where not all vote, only those that do have links to all: the log goes by way of them, and with a link between any two nodes the work of
    /// each would grow with their number. And who leads: a node that is behind may not know yet that its leader votes.
    fn follow_votes(&mut self, status: &Status) {
        let voters = status.voters.nodes().chain(status.leader).map(|voter| voter.node);
        let voters: BTreeSet<NodeId> = voters.collect();
        let is_large = self.names.len() >= VOTES_MOST && voters.len() >= VOTES_MOST;
        let linked = Some(voters).filter(|voters| is_large && !voters.contains(&self.me));
        if self.linked != linked {
            self.linked = linked;
            self.link();
        }
    }

    /// Takes what names mean now; whether that is news.
    pub fn take_resolved(&mut self, resolved: Resolved, state: &State) -> bool {
        let mut changed = false;
        for (node, (name, address)) in resolved {
            if self.names.get(&node) == Some(&name) {
                changed |= self.added_at.insert(node, address) != Some(address);
            }
        }
        if changed && state.is_formed() {
            self.find_routes(state);
        }
        changed
    }

    /// Where the others take heartbeats: the port of their node-to-node service, over UDP, in every network.
    pub fn heartbeat_ways(&self) -> BTreeMap<NodeId, Vec<Way>> {
        let others = self.added_at.iter().filter(|(node, _)| **node != self.me);
        let ways = others.map(|(node, added_at)| {
            let routes = self.routes.get(node).map_or(&[][..], Vec::as_slice);
            let way = |route: &Route| match route.from {
                None => Some(Way { from: None, to: *added_at }),
                from => Some(Way { from, to: route.address.parse().ok()? }),
            };
            let ways: Vec<Way> = routes.iter().filter_map(way).collect();
            (*node, if ways.is_empty() { vec![Way { from: None, to: *added_at }] } else { ways })
        });
        ways.collect()
    }

    fn has_several_ways(&self) -> bool {
        self.routes.values().any(|routes| routes.len() > 1)
    }

    /// Interfaces of nodes that do not answer, although the node does over another network.
    pub fn broken(&self) -> BTreeSet<NetInterfaceId> {
        let broken = self.forwarder.links.broken();
        let routes = broken.iter().filter_map(|(node, addresses)| Some((self.routes.get(node)?, addresses)));
        let interfaces = routes.flat_map(|(routes, addresses)| {
            routes.iter().filter(|route| addresses.contains(&route.address)).filter_map(|route| route.interface)
        });
        interfaces.collect()
    }

    pub fn send(&self, message: Message) {
        // A message with a snapshot gets a task of its own.
        let _on_runtime = self.runtime.enter();
        self.forwarder.links.send(message);
    }

    pub fn is_connected(&self, node: NodeId) -> bool {
        self.forwarder.is_connected(node)
    }

    /// Whether every other node was called once, and has answered or not.
    pub fn have_called(&self) -> bool {
        self.forwarder.links.have_called()
    }

    /// Hands a proposal of this node's agent to the leader. If it gets lost, the agent makes it again.
    pub fn forward_proposal(&self, leader: Option<NodeId>, command: LogCommand) {
        let Some(leader) = leader.filter(|leader| *leader != self.me) else { return };
        let forwarder = self.forwarder.clone();
        self.runtime.spawn(async move {
            forwarder.forward(leader, &fresh_request_id().into(), &command).await;
        });
    }
}

impl EventLoop {
    /// The addresses of nodes may change while the members stay the same.
    pub(crate) fn follow_addresses(&mut self) {
        self.peers.follow_votes(self.node.status());
        let state = self.node.state();
        if self.peers.update(state) {
            let has_address_mismatch = self.peers.known_elsewhere(state).is_some();
            self.node.set_address_mismatch(has_address_mismatch);
            self.tell_ways();
        }
        self.follow_own_addresses();
    }

    pub(crate) fn tell_ways(&mut self) {
        self.heartbeats.tell_ways(self.peers.heartbeat_ways());
        self.host.tell_peers(&self.peers);
    }

    fn follow_own_addresses(&mut self) {
        if self.other_addresses.follow(&self.peers.own_others) {
            self.heartbeats.tell_sockets(self.other_addresses.heartbeats());
        }
        let half_lease = Duration::from_millis(self.memory.watch.lease_ms / 2).max(PATIENCE_MIN);
        self.peers.forwarder.links.set_patience(self.peers.has_several_ways().then_some(half_lease));
    }
}

/// What names of nodes mean.
pub type Resolved = BTreeMap<NodeId, (String, SocketAddr)>;

/// Looks names up for as long as there are peers, and again and again, because they may come to mean something else.
fn resolve_names(wanted: &std::sync::mpsc::Receiver<BTreeMap<NodeId, String>>, events: &Events) {
    let mut names = BTreeMap::new();
    let mut failing = BTreeSet::new();
    loop {
        match wanted.recv_timeout(RESOLVE_AGAIN) {
            Ok(newer) => names = wanted.try_iter().last().unwrap_or(newer),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        let mut resolved = Resolved::new();
        for (node, name) in &names {
            match name.to_socket_addrs().map(|mut found| found.next()) {
                Ok(Some(address)) => {
                    failing.remove(name);
                    resolved.insert(*node, (name.clone(), address));
                }
                // Said once, until it has been found again.
                failed if failing.insert(name.clone()) => {
                    let reason = failed.err().map_or_else(|| "there is none".into(), |error| error.to_string());
                    tracing::warn!(%node, name, reason, "the address of a node cannot be found");
                }
                _ => {}
            }
        }
        if !resolved.is_empty() {
            events.send(Event::Resolved(resolved));
        }
    }
}

pub(crate) fn fresh_request_id() -> RequestId {
    RequestId(uuid::Uuid::new_v4().as_u128())
}

/// Brings commands to the leader; shared by all tasks.
#[derive(Clone)]
pub struct Forwarder {
    links: Arc<Links>,
}

impl Forwarder {
    pub fn new(links: Arc<Links>) -> Forwarder {
        Forwarder { links }
    }

    pub async fn forward(&self, leader: NodeId, request: &Request, command: &LogCommand) -> Forwarded {
        self.links.forward(leader, request, command, FORWARD_TIMEOUT).await
    }

    /// Asks the leader to hand over to another node.
    pub async fn transfer_leadership(&self, leader: NodeId, to: NodeId) -> Forwarded {
        self.links.transfer_leadership(leader, to, FORWARD_TIMEOUT).await
    }

    /// What the machine of another node offers to it.
    pub async fn validate(&self, node: NodeId, asked: ValidateRequest) -> Result<ValidateReply, tonic::Status> {
        self.links.validate(node, asked).await
    }

    /// What a resource has printed on another node.
    pub async fn resource_log(
        &self,
        node: NodeId,
        asked: ResourceLogRequest,
    ) -> Result<tonic::Streaming<ResourceLogLine>, tonic::Status> {
        self.links.resource_log(node, asked).await
    }

    /// Whether another node finds the record of a witness.
    pub async fn find_witness(
        &self,
        node: NodeId,
        asked: FindWitnessRequest,
    ) -> Result<FindWitnessReply, tonic::Status> {
        self.links.find_witness(node, asked).await
    }

    /// The disks that another node sees.
    pub async fn disks(&self, node: NodeId) -> Result<DisksReply, tonic::Status> {
        self.links.disks(node).await
    }

    /// The shared volumes as another node has them.
    pub async fn volumes(&self, node: NodeId) -> Result<VolumesReply, tonic::Status> {
        self.links.volumes(node).await
    }

    /// Brings what this node says to the server of a shared volume to the node that has it.
    pub async fn carry_volume(
        &self,
        node: NodeId,
        frames: ReceiverStream<VolumeFrame>,
    ) -> Result<tonic::Streaming<VolumeFrame>, tonic::Status> {
        self.links.carry_volume(node, frames).await
    }

    /// Brings the memory of a virtual machine to another node.
    pub async fn carry_machine(
        &self,
        node: NodeId,
        frames: ReceiverStream<MachineFrame>,
    ) -> Result<tonic::Streaming<MachineFrame>, tonic::Status> {
        self.links.carry_machine(node, frames).await
    }

    /// Asks the library of a resource that another node owns, or that of a type.
    pub async fn control_resource(
        &self,
        node: NodeId,
        asked: ControlResourceRequest,
    ) -> Result<ControlResourceReply, tonic::Status> {
        self.links.control_resource(node, asked).await
    }

    pub fn is_connected(&self, node: NodeId) -> bool {
        self.links.is_up(node)
    }
}

/// Tells the event loop what happens on the links.
pub async fn watch_links(mut happenings: mpsc::UnboundedReceiver<LinkEvent>, events: Events) {
    while let Some(event) = happenings.recv().await {
        match event {
            LinkEvent::Up(node) => tracing::debug!(%node, "connected"),
            LinkEvent::Down(node) => {
                tracing::debug!(%node, "connection lost");
                events.input(Input::LinkDown(node));
            }
            LinkEvent::Evicted { by } => events.send(Event::Evicted { by }),
            LinkEvent::Disowned { by } => events.input(Input::Disowned { by }),
            LinkEvent::LeftBehind { by } => events.input(Input::LeftBehind { by }),
            LinkEvent::OtherCluster { node, forced_from } => {
                events.send(Event::SplitBrain(SplitBrain::OtherCluster { node, forced_from }));
            }
            LinkEvent::SnapshotSent { to, delivered } => {
                events.input(Input::SnapshotSent { to: to.node, arrived: delivered });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_looked_up_aside_and_again_when_they_change() {
        let (names, wanted) = std::sync::mpsc::channel();
        let (events, inbox) = Events::channel();
        let thread = std::thread::spawn(move || resolve_names(&wanted, &events));
        let expect = |name: &str| {
            let asked = BTreeMap::from([(NodeId(1), "no port".to_owned()), (NodeId(2), name.to_owned())]);
            names.send(asked).expect("the thread lives");
            match inbox.recv_timeout(Duration::from_secs(30)) {
                Ok(Event::Resolved(resolved)) => {
                    assert_eq!(resolved.keys().copied().collect::<Vec<_>>(), [NodeId(2)]);
                    let (found, address) = &resolved[&NodeId(2)];
                    assert_eq!((found.as_str(), address.ip().is_loopback()), (name, true));
                }
                _ => panic!("{name} was not looked up"),
            }
        };
        expect("localhost:7001");
        expect("localhost:7002");
        drop(names);
        thread.join().expect("it ends with its peers");
    }
}
