//! A read reflects every operation that completed before it started. States at the same index are equal, so comparing
//! indexes suffices.

use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};

pub(super) struct Linearizable;

impl Invariant for Linearizable {
    fn name(&self) -> &'static str {
        "linearizable"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let Fact::ReadAnswered { node, floor, state } = fact else { return Ok(()) };
        let index = state.index();
        if index >= *floor {
            return Ok(());
        }
        let node = name_of(*node);
        Err(InvariantError(format!(
            "{node} answers a read from {index}, but something at {floor} was over before it began"
        )))
    }
}
