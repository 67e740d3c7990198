//! Which callers this node believes to be which node: by the keys that the cluster's state has, and, where this node's state is behind, by what
//! nodes say that it knows (docs/decisions/0014-links.md).

use model::{NodeId, Pass, PublicKey, VoterId};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tls::{Credentials, TlsMode};
use tokio::sync::watch;

/// What the state says.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Keyring {
    /// Every node, and the key of its certificate when it is known.
    pub nodes: BTreeMap<VoterId, Option<PublicKey>>,
    /// What each of them is shown by members.
    pub passes: BTreeMap<NodeId, Pass>,
    /// Nothing is said or heard in the clear.
    pub encrypted: bool,
}

/// Why a caller is not heard.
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
    /// By who said it.
    introduced: Mutex<Introduced>,
}

impl Trust {
    /// `pass` is this node's own.
    pub fn new(credentials: Credentials, pass: Pass, keyring: Keyring) -> Trust {
        Trust { credentials, pass, keyring: watch::Sender::new(keyring), introduced: Mutex::default() }
    }

    /// Takes effect for every link: one that is not as it should be now is replaced.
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

    /// `encrypted`: whatever the state says.
    pub(crate) fn tls_mode_for(&self, node: NodeId, force_tls: bool) -> TlsMode {
        let keyring = self.keyring.borrow();
        let known = keyring.nodes.iter().rfind(|(voter, _)| voter.node == node);
        if keyring.encrypted || force_tls {
            TlsMode::Encrypted(known.and_then(|(_, key)| *key))
        } else {
            TlsMode::Clear
        }
    }

    /// Whether `caller` may be the node that it says. `shown`: the key that it has proved; none in the clear.
    pub(crate) fn check(&self, caller: VoterId, peer_key: Option<PublicKey>) -> Result<(), PeerAuthError> {
        let keyring = self.keyring.borrow();
        match (peer_key, keyring.nodes.get(&caller)) {
            (None, _) if keyring.encrypted => Err(PeerAuthError::TlsRequired),
            (None, _) => Ok(()),
            (Some(peer_key), Some(Some(known))) if peer_key != *known => Err(PeerAuthError::KeyMismatch),
            (Some(peer_key), None) if keyring.encrypted && !self.was_introduced(caller, peer_key) => {
                Err(PeerAuthError::UnknownNode)
            }
            _ => Ok(()),
        }
    }

    /// Nodes that the state has.
    pub(crate) fn node_count(&self) -> usize {
        self.keyring.borrow().nodes.len()
    }

    pub(crate) fn pass_for(&self, node: NodeId) -> Option<Pass> {
        self.keyring.borrow().passes.get(&node).copied()
    }

    /// Whether the caller has shown this node's pass. Takes as long for a nearly right one as for any other.
    pub(crate) fn is_member(&self, presented: &[u8]) -> bool {
        let differ = presented.iter().zip(&self.pass).fold(0, |differ, (presented, own)| differ | (presented ^ own));
        presented.len() == self.pass.len() && differ == 0
    }

    fn was_introduced(&self, voter: VoterId, key: PublicKey) -> bool {
        self.introduced().values().any(|keys| keys.get(&voter) == Some(&key))
    }

    /// What a node that has proved its key says of the others.
    pub(crate) fn introduce(&self, by: NodeId, nodes: BTreeMap<VoterId, PublicKey>) {
        self.introduced().insert(by, nodes);
    }

    /// No panic leaves it half changed.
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

    fn trust(encrypted: bool) -> Trust {
        let nodes = BTreeMap::from([(voter(1, 1), Some(KEY)), (voter(2, 1), None)]);
        Trust::new(Credentials::new(&[7; 32], "n3"), [8; 32], Keyring { nodes, encrypted, ..Keyring::default() })
    }

    #[test]
    fn caller_is_authenticated_by_its_key() {
        use PeerAuthError::{KeyMismatch, TlsRequired, UnknownNode};
        for (encrypted, caller, peer_key, expected) in [
            (true, voter(1, 1), Some(KEY), Ok(())),
            (true, voter(1, 1), Some(OTHER), Err(KeyMismatch)),
            (true, voter(1, 1), None, Err(TlsRequired)),
            // Its key is not known yet.
            (true, voter(2, 1), Some(OTHER), Ok(())),
            (true, voter(2, 1), None, Err(TlsRequired)),
            // The same node with another disk is another voter.
            (true, voter(1, 2), Some(KEY), Err(UnknownNode)),
            (true, voter(9, 1), Some(KEY), Err(UnknownNode)),
            (false, voter(9, 1), None, Ok(())),
            (false, voter(1, 1), None, Ok(())),
            (false, voter(1, 1), Some(OTHER), Err(KeyMismatch)),
            (false, voter(9, 1), Some(OTHER), Ok(())),
        ] {
            assert_eq!(trust(encrypted).check(caller, peer_key), expected, "{encrypted} {caller:?} {peer_key:?}");
        }
    }

    #[test]
    fn introductions_last_while_the_introducer_is_known() {
        let trust = trust(true);
        trust.introduce(NodeId(1), BTreeMap::from([(voter(9, 1), KEY)]));
        assert_eq!(trust.check(voter(9, 1), Some(KEY)), Ok(()));
        assert_eq!(trust.check(voter(9, 1), Some(OTHER)), Err(PeerAuthError::UnknownNode));
        trust.set(Keyring { nodes: BTreeMap::from([(voter(2, 1), None)]), encrypted: true, ..Keyring::default() });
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
    fn tls_mode_follows_the_keyring() {
        assert_eq!(trust(false).tls_mode_for(NodeId(1), false), TlsMode::Clear);
        for (trust, encrypted) in [(trust(true), false), (trust(false), true)] {
            assert_eq!(trust.tls_mode_for(NodeId(1), encrypted), TlsMode::Encrypted(Some(KEY)));
            assert_eq!(trust.tls_mode_for(NodeId(2), encrypted), TlsMode::Encrypted(None));
            assert_eq!(trust.tls_mode_for(NodeId(9), encrypted), TlsMode::Encrypted(None));
        }
    }
}
