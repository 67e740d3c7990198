//! The last words of resource hosts, as they arrive (leases 9).

use bytes::Bytes;
use model::{Incarnation, NodeId, Released};
use resource_host::released;
use std::collections::{BTreeMap, BTreeSet};

/// Remembered releases; enough for every node to be restarted many times while a host repeats itself.
const VERIFIED_MAX: usize = 256;

/// What to do with a datagram.
pub enum ReleaseVerdict {
    /// Signed by the present life of its node: for the lease machine.
    Valid(Released),
    /// The applied state shows it already: tell the host that it may stop repeating.
    AlreadyApplied(Vec<u8>),
    /// Neither. Not for us, or not to be believed.
    Invalid,
}

/// Checks signatures, and remembers which releases were good, to acknowledge them once the state shows them.
#[derive(Default)]
pub struct ReleaseVerifier {
    verified: BTreeSet<(NodeId, Incarnation)>,
}

impl ReleaseVerifier {
    /// `keys`: of the lives that the applied state calls active.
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
