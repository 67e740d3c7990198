//! A cluster that has had a working witness is without one only while the administrator replaces it. A mistyped share
//! does not remove the witness, and a share that hangs does not delay its successor.

use super::{Invariant, InvariantError};
use crate::fact::{Fact, Scene};
use crate::machine::clock::MS;

/// The administrator needs up to 9 s to notice, and then sends three commands.
const LIMIT_MS: u64 = 15_000;
/// Number of calls that a new witness needs to get its vote.
const WITNESS_CALLS: u64 = 10;

#[derive(Default)]
pub(super) struct WitnessReplaced {
    /// The last time at which a responding witness had a vote.
    worked_at: Option<u64>,
}

impl Invariant for WitnessReplaced {
    fn name(&self) -> &'static str {
        "witness_replaced"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        if !matches!(fact, Fact::Audit) || !scene.quorum_witness.is_replaced {
            return Ok(());
        }
        let services = scene.computers.values().filter_map(|computer| computer.service.as_ref());
        let mut voters = services.flat_map(|service| &service.node.status().voters.voters);
        if voters.any(|voter| scene.quorum_witness.responds(scene.now, *voter)) {
            self.worked_at = Some(scene.now);
        }
        match self.worked_at.map(|at| (scene.now - at) / MS) {
            Some(ms) if ms > LIMIT_MS + WITNESS_CALLS * scene.quorum_witness.latency_ms => {
                Err(InvariantError(format!("no witness that answers has had a vote for {ms} ms")))
            }
            _ => Ok(()),
        }
    }
}
