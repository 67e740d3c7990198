//! Leases 7, 16: an attempt is ordered at most once and started at most once, even across a hand-over.

use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};
use model::{Attempt, NodeId, ResourceId};
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct AttemptOnce {
    ordered: BTreeMap<(ResourceId, Attempt), NodeId>,
    started: BTreeMap<(ResourceId, Attempt), NodeId>,
}

impl Invariant for AttemptOnce {
    fn name(&self) -> &'static str {
        "attempt_once"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let (known, verb, node, resource, attempt) = match fact {
            Fact::StartOrdered { node, resource, attempt, .. } => {
                (&mut self.ordered, "ordered", node, resource, attempt)
            }
            Fact::Started { node, resource, attempt, .. } => (&mut self.started, "started", node, resource, attempt),
            _ => return Ok(()),
        };
        match known.insert((*resource, *attempt), *node) {
            None => Ok(()),
            Some(before) => {
                let (again, before) = (name_of(*node), name_of(before));
                Err(InvariantError(format!(
                    "attempt {} of {resource:?} was {verb} on {before} and now on {again}",
                    attempt.0
                )))
            }
        }
    }
}
