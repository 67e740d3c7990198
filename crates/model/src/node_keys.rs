//! Public keys of a node (docs/decisions/0014-links.md).

use crate::hex::{from_hex, to_hex};
use std::fmt;
use std::str::FromStr;

/// An X25519 or Ed25519 public key.
pub type PublicKey = [u8; 32];

/// A secret that only the node itself can generate and only members of its cluster know. A member presents it to that
/// node as proof of membership, which works however old the node's log is.
pub type Pass = [u8; 32];

/// The public keys that identify a node to the others.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct NodeKeys {
    /// X25519 key, used to encrypt data for this node and to authenticate its heartbeats.
    pub sealing: PublicKey,
    /// Ed25519 key of the node's certificate.
    pub signing: PublicKey,
}

/// Error from parsing text that is not 128 hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NotNodeKeys;

impl NodeKeys {
    pub const BYTES: usize = 64;

    /// Decodes the keys. Returns `None` unless there are exactly [`NodeKeys::BYTES`] bytes.
    pub fn from_bytes(bytes: &[u8]) -> Option<NodeKeys> {
        let bytes: &[u8; NodeKeys::BYTES] = bytes.try_into().ok()?;
        let (sealing, signing) = bytes.split_first_chunk::<32>()?;
        Some(NodeKeys { sealing: *sealing, signing: signing.try_into().ok()? })
    }

    pub fn to_bytes(self) -> Vec<u8> {
        [self.sealing, self.signing].concat()
    }
}

impl fmt::Display for NodeKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&to_hex(&self.to_bytes()))
    }
}

impl fmt::Debug for NodeKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for NodeKeys {
    type Err = NotNodeKeys;

    fn from_str(text: &str) -> Result<NodeKeys, NotNodeKeys> {
        let bytes = from_hex(text.trim()).ok_or(NotNodeKeys)?;
        NodeKeys::from_bytes(&bytes).ok_or(NotNodeKeys)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_round_trip() {
        let keys = NodeKeys { sealing: std::array::from_fn(|i| i as u8), signing: [0xAB; 32] };
        let text = keys.to_string();
        assert!(text.starts_with("000102") && text.ends_with("abab"), "{text}");
        assert_eq!(text.parse(), Ok(keys));
        assert_eq!(format!(" {}\n", text.to_uppercase()).parse(), Ok(keys));
        assert_eq!(NodeKeys::from_bytes(&keys.to_bytes()), Some(keys));
        for invalid in ["", &text[1..], &format!("{text}00"), &text.replace('a', "x"), "é"] {
            assert_eq!(invalid.parse::<NodeKeys>(), Err(NotNodeKeys), "{invalid}");
        }
    }
}
