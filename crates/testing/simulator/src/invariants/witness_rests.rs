//! Witness 1: while all nodes are well and reach each other, nobody takes the vote of a witness.

use super::restarted_in_time::are_well;
use super::{Invariant, name_of};
use crate::clock::MS;
use crate::fact::{Fact, Scene};
use model::NodeId;

/// Who was missed has come back, and the election that it led to is over.
const SETTLED: u64 = 2_000 * MS;

#[derive(Default)]
pub(super) struct WitnessRests {
    well_since: u64,
}

impl Invariant for WitnessRests {
    fn name(&self) -> &'static str {
        "witness_rests"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), String> {
        match fact {
            Fact::Audit if scene.state.config().cluster.witness.is_some() => {
                let nodes: Vec<NodeId> = scene.state.config().nodes.keys().copied().collect();
                if !are_well(scene, &nodes) {
                    self.well_since = scene.now;
                }
                Ok(())
            }
            Fact::WitnessTaken { node } if scene.now > self.well_since + SETTLED => {
                let well_ms = (scene.now - self.well_since) / MS;
                Err(format!("{} takes the witness's vote, and all have been well for {well_ms} ms", name_of(*node)))
            }
            _ => Ok(()),
        }
    }
}
