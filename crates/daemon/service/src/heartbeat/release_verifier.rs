//! Verifies the release messages that arrive from resource hosts (leases 9).

use bytes::Bytes;
use model::{Incarnation, NodeId, Released};
use resource_host::released;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of remembered releases; enough for every node to restart many times while a host retransmits.
const VERIFIED_MAX: usize = 256;

/// Result of verifying a release datagram.
pub enum ReleaseVerdict {
    /// Signed by the node's active incarnation: pass it to the lease machine.
    Valid(Released),
    /// Already in the applied state: send this acknowledgement, so that the host stops retransmitting.
    AlreadyApplied(Vec<u8>),
    /// Malformed, unknown or wrongly signed.
    Invalid,
}

/// Checks signatures, and remembers valid releases in order to acknowledge them once the state reflects them.
#[derive(Default)]
pub struct ReleaseVerifier {
    verified: BTreeSet<(NodeId, Incarnation)>,
}

impl ReleaseVerifier {
    /// Verifies a datagram. `keys`: release keys of the incarnations that are active in the applied state.
    pub fn check(&mut self, datagram: &[u8], keys: &BTreeMap<(NodeId, Incarnation), Bytes>) -> ReleaseVerdict {
        let Ok(signed) = released::decode(datagram) else { return ReleaseVerdict::Invalid };
        let sender = (signed.released.node, signed.released.incarnation);
        match keys.get(&sender) {
            Some(key) if signed.verify(key) => {
                if self.verified.len() >= VERIFIED_MAX {
                    self.verified.pop_first();
                }
                self.verified.insert(sender);
                ReleaseVerdict::Valid(signed.released)
            }
            None if self.verified.contains(&sender) => ReleaseVerdict::AlreadyApplied(signed.acknowledgement()),
            _ => ReleaseVerdict::Invalid,
        }
    }
}
