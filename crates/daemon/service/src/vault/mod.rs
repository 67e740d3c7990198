//! Encrypts data for resources with a cluster key that the database never holds in plaintext
//! (docs/decisions/0011-keys.md).
//!
//! Each node has its own key in a file ([`crate::secrets`]). The database holds the public keys, and each generation of
//! the cluster key wrapped for each of them ([`crypto`]). This service unwraps its own copies, and wraps the key for
//! nodes that join later.
//!
//! Out of scope: cluster decisions, networking.

mod references;
mod session_key;

pub use references::{no_such_secret, refuse_in_command_line};

use crate::router::Router;
use crate::secrets::NodeSecret;
use crate::secrets::crypto::{self, Container, Key, WrapContext};
use ::api::sealed;
use api::keys::KEY_CONTAINERS;
use bytes::Bytes;
use cluster_state::State;
use cluster_state::command::{LogCommand, VaultCommand};
use model::hive::join;
use model::{Guid, NodeId, Refusal, ResourceId, Value, Win32Code};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// Minimum interval between checks for keys to wrap.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum wait for the other nodes to get the cluster key. One without a usable key of its own never does.
const DISTRIBUTION_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum attempts to propose a generation while other nodes compete.
const ROTATION_ATTEMPTS: usize = 5;
const SALT: &str = "Salt";

pub struct Vault {
    me: NodeId,
    instance: Guid,
    /// This node's secret, or the reason why it is unavailable.
    secret: Result<Arc<NodeSecret>, Arc<std::io::Error>>,
    router: Router,
    /// Cache of unwrapped keys, by generation.
    unwrapped: Mutex<BTreeMap<u32, Key>>,
}

/// A caller's reference to a key container.
#[derive(Clone, Copy)]
pub struct ContainerRef<'a> {
    /// Name or id of the resource.
    pub resource: &'a str,
    pub container: &'a str,
}

/// The result of a key rotation.
pub struct KeyRotation {
    pub generation: u32,
    /// Names of the nodes that can unwrap the new key. Those in `missing` get it when they are back.
    pub holders: Vec<String>,
    pub missing: Vec<String>,
}

impl Vault {
    /// Creates the vault. Without a secret it cannot encrypt, and requests fail with the given reason.
    pub fn new(
        me: NodeId,
        instance: Guid,
        secret: Result<Arc<NodeSecret>, Arc<std::io::Error>>,
        router: Router,
    ) -> Arc<Vault> {
        Arc::new(Vault { me, instance, secret, router, unwrapped: Mutex::default() })
    }

    /// Publishes this node's public keys and wraps the cluster key for nodes that lack it, until the service stops.
    pub async fn run(self: Arc<Self>) {
        let mut latest = self.router.latest.clone();
        loop {
            let published = latest.get();
            if published.state.config().nodes.contains_key(&self.me)
                && let Err(refusal) = self.distribute_keys(&published.state).await
            {
                tracing::debug!(%refusal, "could not distribute keys; retrying");
            }
            if published.is_led_by(self.me)
                && let Err(refusal) = self.renew_session_key(&published.state).await
            {
                tracing::debug!(%refusal, "could not renew the key of the web console's logins; retrying");
            }
            drop(published);
            tokio::time::sleep(POLL_INTERVAL).await;
            if !latest.changed().await {
                return;
            }
        }
    }

    /// Waits until the nodes have the cluster key, so that a resource with a secret can start on any of them at once.
    ///
    /// Giving up is safe, and no reason to fail a change that is already committed. Distribution goes on in the
    /// background, and until then a node without the key fails the start of such a resource.
    pub async fn wait_for_distribution(&self) {
        let lacks_key = |state: &State, node: NodeId| {
            let is_expected = state.active_incarnation(node).is_some() || state.node_key(node).is_some();
            is_expected && (1..=state.key_generation()).any(|generation| state.wrapped_key(generation, node).is_none())
        };
        let is_pending = |state: &State| state.config().nodes.keys().any(|node| lacks_key(state, *node));
        let distributed = async {
            while self.router.read().await.is_ok_and(|published| is_pending(&published.state)) {
                tokio::time::sleep(POLL_INTERVAL / 10).await;
            }
        };
        if tokio::time::timeout(DISTRIBUTION_TIMEOUT, distributed).await.is_err() {
            tracing::warn!("a node has not received the cluster's key yet, and cannot start resources with secrets");
        }
    }

    async fn distribute_keys(&self, state: &State) -> Result<(), Refusal> {
        let Ok(secret) = &self.secret else { return Ok(()) };
        if self.publish_own_keys(state, secret).await? {
            return Ok(());
        }
        for generation in 1..=state.key_generation() {
            let mut nodes = state.config().nodes.keys().copied();
            let holds = |node: &NodeId| state.wrapped_key(generation, *node).is_some();
            // Only one node does this: the first that is up and holds the key.
            let first = nodes.find(|node| state.active_incarnation(*node).is_some() && holds(node));
            if first != Some(self.me) {
                continue;
            }
            for node in state.config().nodes.keys().copied().filter(|node| !holds(node)) {
                let Some(public) = state.node_key(node) else { continue };
                let key = self.key(state, generation)?;
                let Some(wrap) = crypto::wrap(&key, &public, self.context(generation, node)) else { continue };
                let wrap = Bytes::copy_from_slice(&wrap);
                self.router.submit(LogCommand::Vault(VaultCommand::Wrap { generation, node, public, wrap })).await?;
            }
        }
        Ok(())
    }

    /// Publishes this node's public keys unless the cluster has them. Returns true if it had to.
    async fn publish_own_keys(&self, state: &State, secret: &NodeSecret) -> Result<bool, Refusal> {
        let (node, keys, pass) = (self.me, secret.keys(), Some(secret.pass(self.instance)));
        if state.node_keys(node) == Some(keys) && state.node_pass(node) == pass {
            return Ok(false);
        }
        self.router.submit(LogCommand::Vault(VaultCommand::NodeKeys { node, keys, pass })).await?;
        Ok(true)
    }

    /// Encrypts `data` for a key container. Fails with ERROR_RESOURCE_NOT_FOUND, ERROR_FILE_NOT_FOUND (no such
    /// container) or ERROR_CLUSTER_NODE_NOT_READY.
    pub async fn encrypt(&self, reference: ContainerRef<'_>, data: &[u8]) -> Result<Vec<u8>, Refusal> {
        let mut state = self.router.read().await?.state.clone();
        let (name, salt) = resolve_container(&state, reference)?;
        // Again, if a node was evicted in the meantime.
        while state.needs_new_key() {
            self.rotate_after(state.key_generation()).await?;
            self.wait_for_distribution().await;
            state = self.router.read().await?.state.clone();
        }
        let generation = state.key_generation();
        let key = self.key(&state, generation)?;
        Ok(crypto::seal(&key, generation, &Container { salt: &salt, name: &name }, data))
    }

    /// Reverses [`Vault::encrypt`], with the same errors. Data that is corrupt or belongs to another container gives
    /// ERROR_INVALID_DATA.
    pub async fn decrypt(&self, reference: ContainerRef<'_>, sealed: &[u8]) -> Result<Vec<u8>, Refusal> {
        let state = self.router.read().await?.state.clone();
        self.decrypt_with_state(&state, reference, sealed)
    }

    fn decrypt_with_state(
        &self,
        state: &State,
        reference: ContainerRef<'_>,
        sealed: &[u8],
    ) -> Result<Vec<u8>, Refusal> {
        let (name, salt) = resolve_container(state, reference)?;
        let generation = crypto::generation_of(sealed).filter(|generation| *generation <= state.key_generation());
        let generation = generation.filter(|generation| *generation > 0).ok_or_else(invalid_ciphertext)?;
        let key = self.key(state, generation)?;
        crypto::open(&key, &Container { salt: &salt, name: &name }, sealed).ok_or_else(invalid_ciphertext)
    }

    /// Returns a private text property of a resource, decrypted if necessary ([`api::sealed`]). Works without quorum,
    /// because secrets that keep the cluster alive are needed exactly then.
    pub fn decrypt_text(&self, state: &State, resource: ResourceId, text: &str) -> Result<String, Refusal> {
        let plain = self.unseal(state, resource, text)?;
        let mut reader = references::SecretReader::new(self, state);
        // These texts are keys, or options with one on each line.
        model::secret::expand(&plain, |name| match reader.value(name)? {
            value if value.contains(['\n', '\r']) => {
                let message = format!("The secret \"{name}\" has several lines, and is used where only one fits");
                Err(Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next(format!("quorate secret set {name}")))
            }
            value => Ok(value),
        })
    }

    fn unseal(&self, state: &State, resource: ResourceId, text: &str) -> Result<String, Refusal> {
        let Some(data) = sealed::from_text(text) else { return Ok(text.to_owned()) };
        let resource = resource.to_string();
        let plaintext =
            self.decrypt_with_state(state, ContainerRef { resource: &resource, container: sealed::CONTAINER }, &data)?;
        String::from_utf8(plaintext).map_err(|_| invalid_ciphertext())
    }

    /// Switches the cluster to a new key. Data encrypted with earlier keys can still be decrypted.
    pub async fn rotate(&self) -> Result<KeyRotation, Refusal> {
        let before = self.router.read().await?.state.key_generation();
        self.rotate_after(before).await?;
        let state = self.router.read_after_change().await?.state.clone();
        let generation = state.key_generation();
        let (holders, missing): (Vec<_>, Vec<_>) =
            state.config().nodes.values().partition(|node| state.wrapped_key(generation, node.id).is_some());
        let names = |nodes: Vec<&Arc<cluster_state::config::NodeConfig>>| {
            nodes.into_iter().map(|node| node.name.clone()).collect()
        };
        Ok(KeyRotation { generation, holders: names(holders), missing: names(missing) })
    }

    /// Creates a new generation, unless another node has created one after `before`.
    async fn rotate_after(&self, before: u32) -> Result<(), Refusal> {
        let mut refused = None;
        for _ in 0..ROTATION_ATTEMPTS {
            let state = self.router.read().await?.state.clone();
            if state.key_generation() > before {
                return Ok(());
            }
            if self.publish_own_keys(&state, self.secret()?).await? {
                continue;
            }
            let (key, generation): (Key, u32) = (crypto::random(), before + 1);
            let wraps = state.config().nodes.keys().filter_map(|node| {
                let wrap = crypto::wrap(&key, &state.node_key(*node)?, self.context(generation, *node))?;
                Some((*node, Bytes::copy_from_slice(&wrap)))
            });
            let wraps = wraps.collect();
            match self.router.submit(LogCommand::Vault(VaultCommand::Generation { generation, wraps })).await {
                Ok(()) => return Ok(()),
                Err(refusal) => refused = Some(refusal),
            }
        }
        Err(refused.unwrap_or_else(|| not_ready(before + 1)))
    }

    /// Returns a generation of the cluster key, unwrapped with this node's secret.
    fn key(&self, state: &State, generation: u32) -> Result<Key, Refusal> {
        let mut unwrapped = self.unwrapped.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(key) = unwrapped.get(&generation) {
            return Ok(*key);
        }
        let wrapped = state.wrapped_key(generation, self.me).ok_or_else(|| not_ready(generation))?;
        let key = crypto::unwrap(&wrapped, self.secret()?.sealing(), self.context(generation, self.me));
        let key = key.ok_or_else(|| not_ready(generation))?;
        unwrapped.insert(generation, key);
        Ok(key)
    }

    fn secret(&self) -> Result<&NodeSecret, Refusal> {
        self.secret.as_deref().map_err(|reason| {
            let message = format!("This node's own key cannot be used: {reason}");
            Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate status")
        })
    }

    fn context(&self, generation: u32, node: NodeId) -> WrapContext {
        WrapContext { instance: self.instance, generation, node: node.0 }
    }
}

/// Returns the name that a container's data is bound to, and the salt for its key.
fn resolve_container(state: &State, reference: ContainerRef<'_>) -> Result<(String, Bytes), Refusal> {
    let id = state.resolve_resource(reference.resource)?;
    let path = join(&join(&join("Resources", &id.to_string()), KEY_CONTAINERS), reference.container);
    match state.hive().value(&path, SALT) {
        Some(Value::Binary(salt)) => Ok((format!("{id}\\{}", model::fold::fold(reference.container)), salt.clone())),
        _ => {
            let message =
                format!("The resource \"{}\" has no key container \"{}\"", reference.resource, reference.container);
            Err(Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, message))
        }
    }
}

fn invalid_ciphertext() -> Refusal {
    Refusal::new(Win32Code::ERROR_INVALID_DATA, "This was not encrypted for this container, or it was changed since")
}

fn not_ready(generation: u32) -> Refusal {
    let message = format!("This node has not received generation {generation} of the cluster's key yet");
    Refusal::new(Win32Code::ERROR_CLUSTER_NODE_NOT_READY, message).next("quorate node list")
}

/// Rewraps every generation of the cluster key that this node can unwrap, for the same node in the cluster `new`.
pub(crate) fn rewrap(state: &State, me: NodeId, secret: &NodeSecret, old: Guid, new: Guid) -> Vec<(u32, Bytes)> {
    let context = |instance, generation| WrapContext { instance, generation, node: me.0 };
    let generations = 1..=state.key_generation();
    let rewrapped = generations.filter_map(|generation| {
        let wrapped = state.wrapped_key(generation, me)?;
        let key = crypto::unwrap(&wrapped, secret.sealing(), context(old, generation))?;
        let wrapped = crypto::wrap(&key, &secret.keys().sealing, context(new, generation))?;
        Some((generation, Bytes::copy_from_slice(&wrapped)))
    });
    rewrapped.collect()
}
