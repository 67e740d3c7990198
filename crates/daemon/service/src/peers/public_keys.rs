//! Tracks the other nodes' public keys in the state, and passes them to the links (TLS) and the heartbeat thread
//! (HMAC).

use crate::heartbeat::Heartbeats;
use crate::heartbeat::authentication::{Authenticator, KeyCache};
use crate::runtime::key_watcher::KeyWatcher;
use crate::secrets::NodeSecret;
use crate::settings::Settings;
use api::keys;
use cluster_state::State;
use model::{Guid, NodeId, NodeKeys, Pass, VoterId};
use std::collections::BTreeMap;
use std::sync::Arc;
use tls::Credentials;
use transport::{Keyring, Trust};

type KeysByVoter = BTreeMap<VoterId, Option<NodeKeys>>;

pub struct PeerKeys {
    me: NodeId,
    instance: Guid,
    secret: Arc<NodeSecret>,
    trust: Arc<Trust>,
    nodes: KeysByVoter,
    passes: BTreeMap<NodeId, Pass>,
    key_cache: KeyCache,
    /// Detects changes of the database keys from which the other fields are read.
    watcher: KeyWatcher<2>,
}

impl PeerKeys {
    /// Starts with the keys in the settings, which the client that added this machine wrote; they apply until there is
    /// a state. A node without its own secret gets a temporary one that no other node knows.
    pub fn new(me: VoterId, instance: Guid, secret: Option<&Arc<NodeSecret>>, settings: &Settings) -> PeerKeys {
        let secret = secret.map_or_else(|| Arc::new(NodeSecret::ephemeral()), Arc::clone);
        let named = settings.cluster.nodes.iter();
        let nodes: KeysByVoter =
            named.map(|node| (VoterId { node: NodeId(node.id), storage: node.storage }, node.keys)).collect();
        let name = format!("Quorate node {} of cluster {instance}", settings.node_name);
        let credentials = Credentials::new(&secret.signing_seed(), &name);
        let passes = BTreeMap::new();
        let trust = Arc::new(Trust::new(credentials, secret.pass(instance), keyring(&nodes, &passes)));
        let watcher = KeyWatcher::new([keys::NODES, keys::VAULT]);
        PeerKeys { me: me.node, instance, secret, trust, nodes, passes, key_cache: KeyCache::new(), watcher }
    }

    pub fn trust(&self) -> &Arc<Trust> {
        &self.trust
    }

    /// Updates the keys from the state. Called on every tick, and cheap if nothing has changed.
    pub fn update(&mut self, state: &State, heartbeats: &Heartbeats) {
        if !state.is_formed() || !self.watcher.has_changed(state) {
            return;
        }
        let nodes = state.config().nodes.values();
        let nodes =
            nodes.map(|node| (VoterId { node: node.id, storage: node.storage }, state.node_keys(node.id))).collect();
        let passes = state.config().nodes.keys().filter_map(|node| Some((*node, state.node_pass(*node)?))).collect();
        if (&self.nodes, &self.passes) != (&nodes, &passes) {
            (self.nodes, self.passes) = (nodes, passes);
            self.trust.set(keyring(&self.nodes, &self.passes));
            self.send_to_heartbeats(heartbeats);
        }
    }

    pub fn send_to_heartbeats(&mut self, heartbeats: &Heartbeats) {
        let nodes = self.nodes.iter().map(|(voter, keys)| (voter.node, *keys)).collect();
        heartbeats.set_authenticator(Authenticator::new(
            &self.secret,
            self.instance,
            self.me,
            &nodes,
            &mut self.key_cache,
        ));
    }
}

fn keyring(nodes: &KeysByVoter, passes: &BTreeMap<NodeId, Pass>) -> Keyring {
    let signing = nodes.iter().map(|(voter, keys)| (*voter, keys.map(|keys| keys.signing)));
    Keyring { nodes: signing.collect(), passes: passes.clone() }
}
