//! Witness 1: while all nodes are healthy and connected, no node acquires the vote of the witness.

use super::restarted_in_time::are_healthy;
use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};
use crate::machine::clock::MS;
use model::NodeId;

/// Time for an absent node to return and for the resulting election to finish.
const SETTLE_TIME: u64 = 2_000 * MS;

#[derive(Default)]
pub(super) struct WitnessRests {
    healthy_since: u64,
}

impl Invariant for WitnessRests {
    fn name(&self) -> &'static str {
        "witness_rests"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::Audit if scene.state.config().cluster.witness.is_some() => {
                let nodes: Vec<NodeId> = scene.state.config().nodes.keys().copied().collect();
                if !are_healthy(scene, &nodes) {
                    self.healthy_since = scene.now;
                }
                Ok(())
            }
            Fact::WitnessTaken { node } if scene.now > self.healthy_since + SETTLE_TIME => {
                let healthy_ms = (scene.now - self.healthy_since) / MS;
                Err(InvariantError(format!(
                    "{} takes the witness's vote, and all have been well for {healthy_ms} ms",
                    name_of(*node)
                )))
            }
            _ => Ok(()),
        }
    }
}
