//! Witness 8: in a healthy cluster, the record of a free vote lags the log by less than a minute, so that a node
//! restored from an older backup does not get the vote.

use super::restarted_in_time::are_healthy;
use super::{Invariant, InvariantError};
use crate::fact::{Fact, Scene};
use crate::machine::clock::MS;
use consensus::io::WitnessVote;
use model::NodeId;

const LIMIT_MS: u64 = 60_000;

#[derive(Default)]
pub(super) struct WitnessAdvances {
    /// A committed index that the record lacks, and the time since which it has been committed.
    missing: Option<(u64, u64)>,
}

impl Invariant for WitnessAdvances {
    fn name(&self) -> &'static str {
        "witness_advances"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::BecameLeader { .. } => self.missing = None,
            Fact::Audit if scene.quorum_witness.is_steady => {
                let Some(free_after) = free_after(scene).filter(|index| *index < scene.state.index()) else {
                    self.missing = None;
                    return Ok(());
                };
                self.missing.take_if(|(index, _)| *index <= free_after);
                let (index, since) = *self.missing.get_or_insert((scene.state.index(), scene.now));
                if scene.now > since + LIMIT_MS * MS {
                    return Err(InvariantError(format!(
                        "the vote is free after {free_after}, a minute after {index} was committed"
                    )));
                }
            }
            _ => {}
        }
        Ok(())
    }
}

/// Returns the index after which the vote is free, if the witness votes and responds and all nodes are healthy.
fn free_after(scene: &Scene<'_>) -> Option<u64> {
    let nodes: Vec<NodeId> = scene.state.config().nodes.keys().copied().collect();
    let service = scene.computers.get(nodes.first()?)?.service.as_ref().filter(|_| are_healthy(scene, &nodes))?;
    let mut voters = service.node.status().voters.voters.iter();
    let witness = voters.find(|voter| scene.quorum_witness.responds(scene.now, **voter))?;
    let record = scene.quorum_witness.record(*witness)?;
    match record.vote {
        WitnessVote::Free((_, index)) => Some(index),
        WitnessVote::Held(_) => None,
    }
}
