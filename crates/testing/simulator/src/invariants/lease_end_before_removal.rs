//! C1, C2, C3: when the removal of an incarnation is proposed, and when it takes effect, that incarnation holds no
//! lease and runs nothing. It gets no lease afterwards. C5: a host that has sent its release message runs nothing.

use super::{Invariant, InvariantError, name_of, running};
use crate::fact::{Fact, Scene};
use cluster_state::command::{LogCommand, MemberCommand};
use model::{Incarnation, NodeId};
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct LeaseEndBeforeRemoval {
    removed: BTreeSet<Incarnation>,
    /// The highest term that has had a leader.
    latest_term: u64,
}

impl Invariant for LeaseEndBeforeRemoval {
    fn name(&self) -> &'static str {
        "lease_end_before_removal"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::BecameLeader { term, .. } => {
                self.latest_term = self.latest_term.max(*term);
                Ok(())
            }
            // A leader that stalled while a later one was elected can no longer commit its proposals.
            Fact::RemovalProposed { term, .. } if *term < self.latest_term => Ok(()),
            // Nor does the removal of an earlier generation have any effect (leases 33).
            Fact::RemovalProposed { node, generation, .. } if *generation < scene.state.generation(*node) => Ok(()),
            Fact::RemovalProposed { by, node, incarnation, .. } => {
                let context = format!("{} proposes the removal of", name_of(*by));
                check_no_lease(scene, *node, *incarnation, &context)?;
                check_nothing_runs(scene, *node, *incarnation, &context)
            }
            Fact::TookEffect { entry, before, after, .. } => match &entry.command {
                LogCommand::Member(MemberCommand::Down { node, incarnation, .. })
                    if before.active_incarnation(*node) == Some(*incarnation)
                        && after.active_incarnation(*node).is_none() =>
                {
                    self.removed.insert(*incarnation);
                    check_no_lease(scene, *node, *incarnation, "the removal takes effect of")?;
                    check_nothing_runs(scene, *node, *incarnation, "the removal takes effect of")
                }
                LogCommand::Member(MemberCommand::Released { node, incarnation, .. })
                    if before.active_incarnation(*node) == Some(*incarnation) =>
                {
                    check_nothing_runs(scene, *node, *incarnation, "a last word takes effect of")
                }
                LogCommand::Member(MemberCommand::Rejoin(rejoin))
                    if after.active_incarnation(rejoin.node) == Some(rejoin.incarnation) =>
                {
                    self.removed.remove(&rejoin.incarnation);
                    Ok(())
                }
                // A late duplicate of a join readmits the incarnation under a later leader. It holds no lease and runs
                // nothing.
                LogCommand::Member(MemberCommand::Join { incarnation, .. }) => {
                    self.removed.remove(incarnation);
                    Ok(())
                }
                _ => Ok(()),
            },
            Fact::Leased { node, incarnation, until } if self.removed.contains(incarnation) => {
                let held = scene.computers.get(node).is_some_and(|computer| computer.boot(scene.now) < *until);
                let text = format!("{} {incarnation} gets a lease after its removal", name_of(*node));
                if held { Err(InvariantError(text)) } else { Ok(()) }
            }
            _ => Ok(()),
        }
    }
}

fn check_no_lease(
    scene: &Scene<'_>,
    node: NodeId,
    incarnation: Incarnation,
    context: &str,
) -> Result<(), InvariantError> {
    let Some(computer) = scene.computers.get(&node) else { return Ok(()) };
    let boot = computer.boot(scene.now);
    let service = computer.service.as_ref().filter(|service| service.incarnation == incarnation);
    let of_service = service.and_then(|service| service.lease_machine.lease()).map(|(until, _)| until);
    let hosts = computer.hosts.values().filter(|host| host.incarnation == incarnation && host.holds_lease(boot));
    let until = of_service.into_iter().chain(hosts.filter_map(|host| host.until)).max();
    match until.filter(|until| boot < *until) {
        None => Ok(()),
        Some(until) => {
            let left_ms = until.since_ns(boot) / 1_000_000;
            Err(InvariantError(format!(
                "{context} {} {incarnation} while it holds its lease for another {left_ms} ms",
                name_of(node)
            )))
        }
    }
}

fn check_nothing_runs(
    scene: &Scene<'_>,
    node: NodeId,
    incarnation: Incarnation,
    context: &str,
) -> Result<(), InvariantError> {
    let found = running(scene).find(|(computer, host, ..)| computer.node == node && host.incarnation == incarnation);
    match found {
        None => Ok(()),
        Some((_, _, resource, _)) => {
            Err(InvariantError(format!("{context} {} {incarnation} while {resource:?} runs there", name_of(node))))
        }
    }
}
