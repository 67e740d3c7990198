//! Stores the cluster's keys in wrapped form (docs/decisions/0011-keys.md). Nothing stored here can decrypt anything:
//! each key generation is stored once per node, encrypted to that node's public key, whose private half never leaves
//! its machine.

use super::Draft;
use crate::apply::Apply;
use crate::command::VaultCommand;
use crate::outcome::{Level, Reply};
use crate::state::State;
use api::keys::{self, Object};
use bytes::Bytes;
use model::hive::join;
use model::{Message, NodeId, NodeKeys, Pass, PublicKey, Refused, Value, Win32Code, message};

/// Length of a node's public key.
pub const PUBLIC_BYTES: usize = 32;
/// Length of a wrapped key: the public half of the wrapping key, the encrypted key, and the tag.
pub const WRAP_BYTES: usize = 32 + 32 + 16;

const RULE: &str = "decisions 0011";

impl Apply<'_> {
    pub(crate) fn apply_vault(&mut self, command: &VaultCommand) -> Result<Reply, Refused> {
        match command {
            VaultCommand::NodeKey { node, public } => self.set_node_keys(*node, &[(keys::VAULT_NODES, public)]),
            VaultCommand::NodeKeys { node, keys: public, pass } => {
                let mut known =
                    vec![(keys::VAULT_NODES, &public.sealing[..]), (keys::VAULT_SIGNING, &public.signing[..])];
                known.extend(pass.as_ref().map(|pass| (keys::VAULT_PASSES, &pass[..])));
                self.set_node_keys(*node, &known)
            }
            VaultCommand::Generation { generation, wraps } => self.add_generation(*generation, wraps),
            VaultCommand::Wrap { generation, node, public, wrap } => self.add_wrap(*generation, *node, public, wrap),
        }
    }

    /// Stores a node's keys. If its sealing key changed, the old wraps are dropped: the node has lost that private key
    /// and gets every generation again.
    fn set_node_keys(&mut self, node: NodeId, known: &[(&str, &[u8])]) -> Result<Reply, Refused> {
        let name = match self.state.config.nodes.get(&node) {
            Some(known) => known.name.clone(),
            None => {
                let message = message!(NoNodeWithId { node });
                return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND, message).next("quorate node list"));
            }
        };
        if known.iter().any(|(_, value)| value.len() != PUBLIC_BYTES) {
            return Err(invalid(message!(NodeKeyLength)));
        }
        let is_stored = |(path, value): &(&str, &[u8])| self.state.vault_value(path, node).as_deref() == Some(*value);
        if known.iter().all(is_stored) {
            return Ok(Reply::Done);
        }
        let has_other_key = known.iter().any(|value| value.0 == keys::VAULT_NODES && !is_stored(value));
        let replaces_key = has_other_key && self.state.node_key(node).is_some();
        let mut draft = Draft::new(self.state);
        if has_other_key {
            remove_node_keys(&mut draft, self.state, node)?;
        }
        for (path, value) in known {
            draft.create_key(path)?;
            draft.change_value(path, &node.to_string(), Some(Value::Binary(Bytes::copy_from_slice(value))))?;
        }
        self.commit(draft);
        if replaces_key {
            let text = message!(NodeHasAnotherKey { node: name });
            self.record(Level::Warning, self.state.subject(&Object::Node(node)), RULE, text, Vec::new());
        }
        Ok(Reply::Done)
    }

    fn add_generation(&mut self, generation: u32, wraps: &[(NodeId, Bytes)]) -> Result<Reply, Refused> {
        let next = self.state.key_generation().checked_add(1);
        if next != Some(generation) {
            let message = message!(NotNextGeneration { generation });
            let refusal = Refused::new(Win32Code::ERROR_REVISION_MISMATCH, message);
            return Err(refusal.next("quorate cluster rotate-key"));
        }
        let is_valid =
            |(node, wrap): &(NodeId, Bytes)| self.state.node_key(*node).is_some() && wrap.len() == WRAP_BYTES;
        if wraps.is_empty() || !wraps.iter().all(is_valid) {
            return Err(invalid(message!(KeyNeedsNodes)));
        }
        let mut draft = Draft::new(self.state);
        let path = generation_path(generation);
        draft.create_key(&path)?;
        for (node, wrap) in wraps {
            draft.change_value(&path, &node.to_string(), Some(Value::Binary(wrap.clone())))?;
        }
        draft.change_value(keys::VAULT, keys::VAULT_GENERATION, Some(Value::Dword(generation)))?;
        if self.state.tracks_key_exposure() {
            draft.change_value(keys::VAULT, keys::VAULT_RENEWED, Some(Value::Dword(1)))?;
        }
        self.commit(draft);
        let names = wraps.iter().map(|(node, _)| self.state.config.node(*node).name.as_str());
        let names: Vec<&str> = names.collect();
        let text = message!(GenerationIsInUse { generation, names });
        self.record(Level::Information, self.state.subject(&Object::Cluster), RULE, text, Vec::new());
        Ok(Reply::Done)
    }

    /// Stores a wrap for a node that was absent when the generation was created, or has changed its key since.
    fn add_wrap(&mut self, generation: u32, node: NodeId, public: &Bytes, wrap: &Bytes) -> Result<Reply, Refused> {
        if wrap.len() != WRAP_BYTES {
            return Err(invalid(message!(WrappedKeyLength)));
        }
        let is_known = (1..=self.state.key_generation()).contains(&generation);
        if !is_known || self.state.node_key(node).as_ref() != Some(public) {
            let message = message!(GenerationIsNotKnown);
            return Err(Refused::new(Win32Code::ERROR_REVISION_MISMATCH, message));
        }
        if self.state.wrapped_key(generation, node).is_some() {
            return Ok(Reply::Done);
        }
        let mut draft = Draft::new(self.state);
        let path = generation_path(generation);
        draft.create_key(&path)?;
        draft.change_value(&path, &node.to_string(), Some(Value::Binary(wrap.clone())))?;
        self.commit(draft);
        Ok(Reply::Done)
    }
}

/// Removes the keys and wraps of a node that was evicted or has a new key.
pub(super) fn remove_node_keys(draft: &mut Draft, state: &State, node: NodeId) -> Result<(), Refused> {
    let name = node.to_string();
    if state.node_key(node).is_some() && draft.hive().value(keys::VAULT, keys::VAULT_RENEWED).is_some() {
        draft.change_value(keys::VAULT, keys::VAULT_RENEWED, None)?;
    }
    let generations = (1..=state.key_generation()).map(generation_path);
    for path in generations.chain([keys::VAULT_NODES, keys::VAULT_SIGNING, keys::VAULT_PASSES].map(str::to_owned)) {
        if draft.hive().value(&path, &name).is_some() {
            draft.change_value(&path, &name, None)?;
        }
    }
    Ok(())
}

impl State {
    /// Returns the key generation used for encryption; 0 if there is none yet.
    pub fn key_generation(&self) -> u32 {
        match self.hive.value(keys::VAULT, keys::VAULT_GENERATION) {
            Some(Value::Dword(generation)) => *generation,
            _ => 0,
        }
    }

    /// Returns whether nothing may be encrypted before a rotation: there is no key, or an evicted machine may have it.
    pub fn needs_new_key(&self) -> bool {
        let is_renewed = self.hive.value(keys::VAULT, keys::VAULT_RENEWED).is_some();
        self.key_generation() == 0 || self.tracks_key_exposure() && !is_renewed
    }

    fn tracks_key_exposure(&self) -> bool {
        self.runtime.last_eviction.is_some() && self.version().supports(model::Feature::KeyExposure)
    }

    /// Returns a node's public sealing key.
    pub fn node_key(&self, node: NodeId) -> Option<Bytes> {
        self.vault_value(keys::VAULT_NODES, node)
    }

    /// Returns the public key of a node's certificate.
    pub fn signing_key(&self, node: NodeId) -> Option<PublicKey> {
        self.vault_value(keys::VAULT_SIGNING, node)?.as_ref().try_into().ok()
    }

    /// Returns the pass that members present to the node to prove their membership.
    pub fn node_pass(&self, node: NodeId) -> Option<Pass> {
        self.vault_value(keys::VAULT_PASSES, node)?.as_ref().try_into().ok()
    }

    /// Returns a node's sealing and signing keys.
    pub fn node_keys(&self, node: NodeId) -> Option<NodeKeys> {
        Some(NodeKeys { sealing: self.node_key(node)?.as_ref().try_into().ok()?, signing: self.signing_key(node)? })
    }

    /// Returns a key generation as wrapped for a node.
    pub fn wrapped_key(&self, generation: u32, node: NodeId) -> Option<Bytes> {
        self.vault_value(&generation_path(generation), node)
    }

    fn vault_value(&self, path: &str, node: NodeId) -> Option<Bytes> {
        match self.hive.value(path, &node.to_string()) {
            Some(Value::Binary(bytes)) => Some(bytes.clone()),
            _ => None,
        }
    }
}

pub(super) fn generation_path(generation: u32) -> String {
    join(keys::VAULT_KEYS, &generation.to_string())
}

fn invalid(message: Message) -> Refused {
    Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message)
}
