//! Witness 10: the record of a witness is created at most once, and gives no vote to a node that lacks a committed
//! entry.

use super::{Invariant, InvariantError};
use crate::fact::{Fact, Scene};
use consensus::io::WitnessVote;
use model::{Guid, VoterId};
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct OneWitnessRecord {
    created: BTreeSet<(Guid, VoterId)>,
}

impl Invariant for OneWitnessRecord {
    fn name(&self) -> &'static str {
        "one_witness_record"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let Fact::WitnessCreated { cluster, witness, record, applied } = fact else { return Ok(()) };
        if !self.created.insert((*cluster, *witness)) {
            return Err(InvariantError(format!("the record of witness {} is created a second time", witness.storage)));
        }
        match record.vote {
            WitnessVote::Free((_, index)) if index >= *applied => Ok(()),
            vote => {
                Err(InvariantError(format!("a new witness begins with {vote:?}, and entry {applied} is committed")))
            }
        }
    }
}
