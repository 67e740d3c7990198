//! Leases 1: a lease expires no later than L after a granted renewal was sent, where L is the length in the grant.

use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};
use model::{BootTime, Incarnation};
use std::collections::BTreeMap;

/// Number of renewals retained for each incarnation.
const SENT_HISTORY_MAX: usize = 512;

#[derive(Default)]
pub(super) struct LeaseFromSending {
    sent: BTreeMap<(Incarnation, u64), BootTime>,
    /// The latest expiry granted to each incarnation.
    granted: BTreeMap<Incarnation, BootTime>,
}

impl Invariant for LeaseFromSending {
    fn name(&self) -> &'static str {
        "lease_from_sending"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::Renewed { incarnation, number, sent } => {
                self.sent.insert((*incarnation, *number), *sent);
                self.sent.remove(&(*incarnation, number.saturating_sub(SENT_HISTORY_MAX as u64)));
                Ok(())
            }
            Fact::Granted { incarnation, number, lease_ms } => {
                if let Some(sent) = self.sent.get(&(*incarnation, *number)) {
                    let until = self.granted.entry(*incarnation).or_default();
                    *until = (*until).max(sent.plus_ms(*lease_ms));
                }
                Ok(())
            }
            Fact::Leased { node, incarnation, until } => {
                let granted = self.granted.entry(*incarnation).or_default();
                // A leader's grants to itself are not sent as messages.
                let service = scene.computers.get(node).and_then(|computer| computer.service.as_ref());
                if service.is_some_and(|service| service.view.leading) {
                    *granted = (*granted).max(*until);
                }
                if *until <= *granted {
                    return Ok(());
                }
                let ms = until.since_ns(*granted) / 1_000_000;
                Err(InvariantError(format!(
                    "{} {incarnation} holds a lease for {ms} ms more than it was granted",
                    name_of(*node)
                )))
            }
            _ => Ok(()),
        }
    }
}
