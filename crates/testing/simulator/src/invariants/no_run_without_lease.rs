//! Leases 8: an application runs only while its host's lease holds, and for the release time after that.

use super::{Invariant, InvariantError, name_of};
use crate::actors::administrator::SHORTEST_LEASE_MS;
use crate::fact::{Fact, Scene};
use membership::timing::release_ms;

pub(super) struct NoRunWithoutLease;

impl Invariant for NoRunWithoutLease {
    fn name(&self) -> &'static str {
        "no_run_without_lease"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        if !matches!(fact, Fact::Audit) {
            return Ok(());
        }
        for computer in scene.computers.values().filter(|computer| !computer.frozen(scene.now)) {
            let boot = computer.boot(scene.now);
            for host in computer.hosts.values() {
                // A frozen machine can only start to release once it resumes.
                let ended = host.until.unwrap_or_default().max(host.expiry_knowable_at);
                let Some((resource, record)) = host.alive().next() else { continue };
                if boot > ended.plus_ms(release_ms(SHORTEST_LEASE_MS)) {
                    let since_ms = boot.since_ns(ended) / 1_000_000;
                    return Err(InvariantError(format!(
                        "{resource:?} attempt {} still runs on {} {since_ms} ms after the end of its host's lease",
                        record.attempt.0,
                        name_of(computer.node)
                    )));
                }
            }
        }
        Ok(())
    }
}
