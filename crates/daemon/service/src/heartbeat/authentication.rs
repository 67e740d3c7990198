//! Authenticates datagrams between nodes with an HMAC, under a key that only the two nodes can derive
//! (docs/decisions/0014-links.md).

use crate::secrets::NodeSecret;
use model::{Guid, NodeId, NodeKeys, PublicKey};
use ring::hmac;
use std::collections::BTreeMap;

/// First byte of an authenticated datagram. The tag follows, then the datagram itself.
const AUTHENTICATED_MARKER: u8 = b'T';
const TAG_BYTES: usize = 32;

/// Derived keys by the other node's public key. Derivation is slow enough to matter with many nodes.
pub type KeyCache = BTreeMap<PublicKey, Option<hmac::Key>>;

/// The HMAC keys that this node shares with each other node. If empty, nothing is authenticated.
#[derive(Default)]
pub struct Authenticator {
    /// Every node, with the shared key if its public key is known.
    shared: BTreeMap<NodeId, Option<hmac::Key>>,
    /// The other nodes know this node's key, so their datagrams must be authenticated.
    required: bool,
}

impl Authenticator {
    /// Derives the shared keys. `nodes` includes `me`.
    pub fn new(
        secret: &NodeSecret,
        instance: Guid,
        me: NodeId,
        nodes: &BTreeMap<NodeId, Option<NodeKeys>>,
        cache: &mut KeyCache,
    ) -> Authenticator {
        let derive = |public: &PublicKey| {
            let shared = secret.derive_shared_key(public, &instance.0, b"quorate heartbeat")?;
            Some(hmac::Key::new(hmac::HMAC_SHA256, &shared))
        };
        let before = std::mem::take(cache);
        let mut share = |keys: &NodeKeys| {
            let public = keys.sealing;
            let shared = before.get(&public).cloned().unwrap_or_else(|| derive(&public));
            cache.insert(public, shared.clone());
            shared
        };
        let required = nodes.get(&me).is_some_and(Option::is_some);
        let shared = nodes.iter().map(|(node, keys)| (*node, keys.as_ref().and_then(&mut share))).collect();
        Authenticator { shared, required }
    }

    /// Returns the datagram as it is sent: tagged if there is a key for the recipient.
    pub fn sign(&self, to: NodeId, datagram: Vec<u8>) -> Vec<u8> {
        match self.shared.get(&to) {
            Some(Some(key)) => [&[AUTHENTICATED_MARKER], hmac::sign(key, &datagram).as_ref(), &datagram].concat(),
            _ => datagram,
        }
    }

    /// Returns whether this node shares a key with `other`.
    pub fn has_key_for(&self, other: NodeId) -> bool {
        matches!(self.shared.get(&other), Some(Some(_)))
    }

    /// Returns whether the datagram is accepted as coming from `from`. A known node without a key cannot authenticate
    /// and is trusted.
    pub fn verify(&self, from: NodeId, envelope: &Envelope<'_>) -> bool {
        match (self.shared.get(&from), envelope.tag) {
            (Some(Some(key)), Some(tag)) => hmac::verify(key, envelope.datagram, tag).is_ok(),
            (Some(Some(_)) | None, _) => !self.required,
            (Some(None), _) => true,
        }
    }
}

/// A datagram and its HMAC tag, if it has one.
pub struct Envelope<'a> {
    pub datagram: &'a [u8],
    tag: Option<&'a [u8]>,
}

impl<'a> Envelope<'a> {
    pub fn has_tag(&self) -> bool {
        self.tag.is_some()
    }

    pub fn parse(bytes: &'a [u8]) -> Envelope<'a> {
        match bytes.split_first() {
            Some((&AUTHENTICATED_MARKER, rest)) if rest.len() > TAG_BYTES => {
                let (tag, datagram) = rest.split_at(TAG_BYTES);
                Envelope { datagram, tag: Some(tag) }
            }
            _ => Envelope { datagram: bytes, tag: None },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: Guid = Guid([7; 16]);

    #[test]
    fn datagram_is_accepted_only_with_valid_tag() {
        let secrets: Vec<NodeSecret> = (0..4).map(|node| NodeSecret::from([node; 32])).collect();
        let (one, two, three, four) = (NodeId(1), NodeId(2), NodeId(3), NodeId(4));
        // Node 3 has not published its key yet, and node 4 is not a member.
        let known = |node: NodeId| Some(secrets[node.0 as usize].keys());
        let nodes = BTreeMap::from([(one, known(one)), (two, known(two)), (three, None)]);
        let authenticator = |node: NodeId| {
            Authenticator::new(&secrets[node.0 as usize % 4], CLUSTER, node, &nodes, &mut KeyCache::new())
        };
        let accepts = |by: &Authenticator, from, bytes: &[u8]| by.verify(from, &Envelope::parse(bytes));
        let (at_one, at_two) = (authenticator(one), authenticator(two));
        let sent = at_one.sign(two, b"Hello".to_vec());
        assert!(accepts(&at_two, one, &sent));
        assert_eq!(Envelope::parse(&sent).datagram, b"Hello");
        let mut changed = sent.clone();
        *changed.last_mut().expect("it is not empty") ^= 1;
        for (from, payload) in [(one, &changed[..]), (one, b"Hello"), (two, &sent), (four, &sent), (four, b"Hello")] {
            assert!(!accepts(&at_two, from, payload), "{from} {payload:?}");
        }
        // A node without a key is accepted as before, and itself accepts everything.
        assert_eq!(at_one.sign(three, b"Hello".to_vec()), b"Hello");
        assert!(accepts(&at_two, three, b"Hello"));
        assert!(accepts(&authenticator(three), one, b"Hello") && accepts(&Authenticator::default(), one, &sent));
        let elsewhere = Authenticator::new(&secrets[2], Guid([8; 16]), two, &nodes, &mut KeyCache::new());
        assert!(!accepts(&elsewhere, one, &sent), "another cluster with the same keys");
        for short in [&b""[..], b"T", &[AUTHENTICATED_MARKER; 33]] {
            assert_eq!(Envelope::parse(short).datagram, short);
        }
    }
}
