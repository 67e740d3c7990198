//! What this node knows of the others' keys, followed as the state changes: for its links and for its heartbeats.

use crate::followed::Followed;
use crate::heartbeat::Heartbeats;
use crate::proof::{Proofs, Shared};
use crate::settings::Settings;
use crate::vault::NodeSecret;
use api::keys;
use cluster_state::State;
use model::{Guid, NodeId, NodeKeys, Pass, Version, VoterId};
use std::collections::BTreeMap;
use std::sync::Arc;
use tls::Credentials;
use transport::{Keyring, Trust};

type Nodes = BTreeMap<VoterId, Option<NodeKeys>>;

pub struct KnownKeys {
    me: NodeId,
    instance: Guid,
    secret: Arc<NodeSecret>,
    trust: Arc<Trust>,
    /// `None` while nothing is proved or encrypted.
    nodes: Option<Nodes>,
    passes: BTreeMap<NodeId, Pass>,
    shared: Shared,
    /// What the rest is read from.
    followed: Followed<2>,
}

impl KnownKeys {
    /// Until there is a state, the settings hold: the client that added this machine has written the keys there. Without a secret of its own the
    /// node has one that no other knows.
    pub fn new(me: VoterId, instance: Guid, secret: Option<&Arc<NodeSecret>>, settings: &Settings) -> KnownKeys {
        let secret = secret.map_or_else(|| Arc::new(NodeSecret::passing()), Arc::clone);
        let named = settings.cluster.nodes.iter();
        let nodes: Nodes =
            named.map(|node| (VoterId { node: NodeId(node.id), storage: node.storage }, node.keys)).collect();
        let nodes = Some(nodes).filter(|nodes| nodes.values().any(Option::is_some));
        let name = format!("Quorate node {} of cluster {instance}", settings.node_name);
        let credentials = Credentials::new(&secret.signing_seed(), &name);
        let passes = BTreeMap::new();
        let trust = Arc::new(Trust::new(credentials, secret.pass(instance), keyring(nodes.as_ref(), &passes)));
        let followed = Followed::new([keys::NODES, keys::VAULT]);
        KnownKeys { me: me.node, instance, secret, trust, nodes, passes, shared: Shared::new(), followed }
    }

    pub fn trust(&self) -> &Arc<Trust> {
        &self.trust
    }

    /// Takes what the state says now. Asked at every tick, and nearly always nothing has changed.
    pub fn follow(&mut self, state: &State, heartbeats: &Heartbeats) {
        if !state.is_formed() || !self.followed.has_changed(state) {
            return;
        }
        let nodes = (state.version() >= Version::SECOND).then(|| {
            let nodes = state.config().nodes.values();
            nodes.map(|node| (VoterId { node: node.id, storage: node.storage }, state.node_keys(node.id))).collect()
        });
        let passes = state.config().nodes.keys().filter_map(|node| Some((*node, state.node_pass(*node)?))).collect();
        if (&self.nodes, &self.passes) != (&nodes, &passes) {
            (self.nodes, self.passes) = (nodes, passes);
            self.trust.set(keyring(self.nodes.as_ref(), &self.passes));
            self.tell(heartbeats);
        }
    }

    pub fn tell(&mut self, heartbeats: &Heartbeats) {
        let nodes = self.nodes.iter().flatten().map(|(voter, keys)| (voter.node, *keys)).collect();
        heartbeats.tell_proofs(Proofs::new(&self.secret, self.instance, self.me, &nodes, &mut self.shared));
    }
}

fn keyring(nodes: Option<&Nodes>, passes: &BTreeMap<NodeId, Pass>) -> Keyring {
    let signing = nodes.into_iter().flatten().map(|(voter, keys)| (*voter, keys.map(|keys| keys.signing)));
    Keyring { nodes: signing.collect(), passes: passes.clone(), encrypted: nodes.is_some() }
}
