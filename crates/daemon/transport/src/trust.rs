//! Authenticates peers by the keys in the cluster state and, while this node's state is behind, by introductions from
//! nodes that it already knows (docs/decisions/0014-links.md).

use model::{NodeId, Pass, PublicKey, VoterId};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tls::Credentials;
use tokio::sync::watch;

/// The keys from the cluster state.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Keyring {
    /// Every node, with its certificate key if that is known.
    pub nodes: BTreeMap<VoterId, Option<PublicKey>>,
    /// The pass of each node, which members present when they call it.
    pub passes: BTreeMap<NodeId, Pass>,
}

impl Keyring {
    /// Without any key there is nobody to introduce a node, so every caller is taken at its word. That lasts until the
    /// first member has stored its key.
    pub(crate) fn has_keys(&self) -> bool {
        self.nodes.values().any(Option::is_some)
    }
}

/// The reason why a caller failed authentication.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum PeerAuthError {
    TlsRequired,
    KeyMismatch,
    UnknownNode,
}

type Introduced = BTreeMap<NodeId, BTreeMap<VoterId, PublicKey>>;

pub struct Trust {
    pub(crate) credentials: Credentials,
    pass: Pass,
    keyring: watch::Sender<Keyring>,
    /// Introduced keys, by the node that introduced them.
    introduced: Mutex<Introduced>,
}

impl Trust {
    /// `pass` is this node's own pass.
    pub fn new(credentials: Credentials, pass: Pass, keyring: Keyring) -> Trust {
        Trust { credentials, pass, keyring: watch::Sender::new(keyring), introduced: Mutex::default() }
    }

    /// Replaces the keyring. Links that no longer conform to it reconnect.
    pub fn set(&self, keyring: Keyring) {
        let is_known = |node: &NodeId| keyring.nodes.keys().any(|voter| voter.node == *node);
        self.introduced().retain(|by, _| is_known(by));
        self.keyring.send_if_modified(|before| {
            let changed = *before != keyring;
            *before = keyring;
            changed
        });
    }

    pub(crate) fn watch(&self) -> watch::Receiver<Keyring> {
        self.keyring.subscribe()
    }

    /// Returns the key that `node` has to prove, if it is known.
    pub(crate) fn key_of(&self, node: NodeId) -> Option<PublicKey> {
        self.keyring.borrow().nodes.iter().rfind(|(voter, _)| voter.node == node).and_then(|(_, key)| *key)
    }

    /// Checks that the peer may be `caller`. `peer_key` is the key that it has proved; `None` on a plaintext
    /// connection.
    pub(crate) fn check(&self, caller: VoterId, peer_key: Option<PublicKey>) -> Result<(), PeerAuthError> {
        let keyring = self.keyring.borrow();
        match (peer_key, keyring.nodes.get(&caller)) {
            (None, _) => Err(PeerAuthError::TlsRequired),
            (Some(peer_key), Some(Some(known))) if peer_key != *known => Err(PeerAuthError::KeyMismatch),
            (Some(peer_key), None) if keyring.has_keys() && !self.was_introduced(caller, peer_key) => {
                Err(PeerAuthError::UnknownNode)
            }
            _ => Ok(()),
        }
    }

    /// Returns the number of nodes in the state.
    pub(crate) fn node_count(&self) -> usize {
        self.keyring.borrow().nodes.len()
    }

    pub(crate) fn pass_for(&self, node: NodeId) -> Option<Pass> {
        self.keyring.borrow().passes.get(&node).copied()
    }

    /// Returns true if `presented` is this node's pass. Compares in constant time.
    pub(crate) fn is_member(&self, presented: &[u8]) -> bool {
        let differ = presented.iter().zip(&self.pass).fold(0, |differ, (presented, own)| differ | (presented ^ own));
        presented.len() == self.pass.len() && differ == 0
    }

    fn was_introduced(&self, voter: VoterId, key: PublicKey) -> bool {
        self.introduced().values().any(|keys| keys.get(&voter) == Some(&key))
    }

    /// Records the keys that an authenticated node reports for other nodes.
    pub(crate) fn introduce(&self, by: NodeId, nodes: BTreeMap<VoterId, PublicKey>) {
        self.introduced().insert(by, nodes);
    }

    /// Ignores poisoning: no panic can leave the data half updated.
    fn introduced(&self) -> MutexGuard<'_, Introduced> {
        self.introduced.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: PublicKey = [1; 32];
    const OTHER: PublicKey = [2; 32];

    fn voter(node: u32, storage: u32) -> VoterId {
        VoterId { node: NodeId(node), storage }
    }

    fn trust(has_keys: bool) -> Trust {
        let nodes = BTreeMap::from([(voter(1, 1), has_keys.then_some(KEY)), (voter(2, 1), None)]);
        Trust::new(Credentials::new(&[7; 32], "n3"), [8; 32], Keyring { nodes, ..Keyring::default() })
    }

    #[test]
    fn caller_is_authenticated_by_its_key() {
        use PeerAuthError::{KeyMismatch, TlsRequired, UnknownNode};
        for (has_keys, caller, peer_key, expected) in [
            (true, voter(1, 1), Some(KEY), Ok(())),
            (true, voter(1, 1), Some(OTHER), Err(KeyMismatch)),
            (true, voter(1, 1), None, Err(TlsRequired)),
            // This node's key is not known yet.
            (true, voter(2, 1), Some(OTHER), Ok(())),
            (true, voter(2, 1), None, Err(TlsRequired)),
            // The same node with a new disk is a different voter.
            (true, voter(1, 2), Some(KEY), Err(UnknownNode)),
            (true, voter(9, 1), Some(KEY), Err(UnknownNode)),
            (false, voter(1, 1), None, Err(TlsRequired)),
            (false, voter(9, 1), Some(OTHER), Ok(())),
        ] {
            assert_eq!(trust(has_keys).check(caller, peer_key), expected, "{has_keys} {caller:?} {peer_key:?}");
        }
    }

    #[test]
    fn introductions_last_while_the_introducer_is_known() {
        let trust = trust(true);
        trust.introduce(NodeId(1), BTreeMap::from([(voter(9, 1), KEY)]));
        assert_eq!(trust.check(voter(9, 1), Some(KEY)), Ok(()));
        assert_eq!(trust.check(voter(9, 1), Some(OTHER)), Err(PeerAuthError::UnknownNode));
        trust.set(Keyring { nodes: BTreeMap::from([(voter(2, 1), Some(OTHER))]), ..Keyring::default() });
        assert_eq!(trust.check(voter(9, 1), Some(KEY)), Err(PeerAuthError::UnknownNode));
    }

    #[test]
    fn pass_must_match_exactly() {
        let trust = trust(true);
        assert!(trust.is_member(&[8; 32]));
        for wrong in [&[8; 31][..], &[8; 33], &[7; 32], &[]] {
            assert!(!trust.is_member(wrong), "{wrong:?}");
        }
    }

    #[test]
    fn key_of_a_peer_comes_from_the_keyring() {
        assert_eq!([1, 2, 9].map(|node| trust(true).key_of(NodeId(node))), [Some(KEY), None, None]);
    }
}
