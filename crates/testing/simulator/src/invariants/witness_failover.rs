//! Witness 1, 12: one healthy node and the witness are a majority. They commit changes and grant leases whatever fault
//! the other node has. If that node is off or frozen, they remove it, and the healthy node keeps its lease however slow
//! the witness is.

use super::restarted_in_time::are_healthy;
use super::{Invariant, InvariantError, name_of};
use crate::event::ServiceId;
use crate::fact::{Fact, Scene};
use crate::faults::lasting::LastingFault;
use crate::machine::clock::MS;
use consensus::io::WitnessVote;
use model::NodeId;

/// Covers the seconds that a lagging node is allowed, plus the expiry of its lease.
const LIMIT_MS: u64 = 12_000;
/// Number of witness calls that an election and a lease add to the limit.
const WITNESS_CALLS: u64 = 10;
/// Time within which messages sent before the fault have arrived.
const IN_FLIGHT_MS: u64 = 100;
/// Time for which both nodes must have been members with a free witness vote, so that the leader has measured the
/// witness and the leases have adapted.
const SETTLED_MS: u64 = 1_000;

#[derive(Default)]
pub(super) struct WitnessFailover {
    settled_since: u64,
    failover: Option<Failover>,
}

struct Failover {
    kind: LastingFault,
    since: u64,
    until: u64,
    /// The commit index shortly after the fault started, once no earlier message was in flight.
    index: u64,
    /// The node that has to be removed.
    dead: Option<NodeId>,
    /// The service that has to keep running.
    survivor: Option<(NodeId, ServiceId)>,
}

impl Invariant for WitnessFailover {
    fn name(&self) -> &'static str {
        "witness_failover"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::Audit if scene.quorum_witness.is_steady => {
                if !is_settled(scene) {
                    self.settled_since = scene.now;
                }
                self.failover.take_if(|failover| scene.now >= failover.until);
                self.failover.as_mut().map_or(Ok(()), |failover| failover.check(scene))
            }
            Fact::SingleFault { node, kind, until } => {
                let settled_ms = SETTLED_MS + 2 * scene.quorum_witness.latency_ms;
                let is_settled = scene.now > self.settled_since + settled_ms * MS;
                let is_shared = !scene.quorum_witness.is_hidden_from_a_node;
                self.failover = (is_settled && is_shared).then(|| Failover::new(scene, *node, *kind, *until));
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

impl Failover {
    fn new(scene: &Scene<'_>, failed: NodeId, kind: LastingFault, until: u64) -> Failover {
        let is_dead = matches!(kind, LastingFault::PowerOff | LastingFault::Frozen);
        // With a fast witness, the lease is as short as the administrator configured it, and may expire.
        let keeps_lease = is_dead && scene.quorum_witness.latency_ms > 0;
        let survivor = scene.computers.values().find(|computer| computer.node != failed && keeps_lease);
        Failover {
            kind,
            since: scene.now,
            until,
            index: scene.state.index(),
            dead: is_dead.then_some(failed),
            survivor: survivor.map(|computer| (computer.node, computer.service_id())),
        }
    }

    fn check(&mut self, scene: &Scene<'_>) -> Result<(), InvariantError> {
        let (kind, waited_ms) = (self.kind, (scene.now - self.since) / MS);
        let has_lost_lease = |(node, service_id): &(NodeId, ServiceId)| {
            let computer = &scene.computers[node];
            computer.service_id() != *service_id || computer.hosts.values().any(|host| host.freeze.is_frozen())
        };
        if let Some((node, _)) = self.survivor.filter(has_lost_lease) {
            return Err(InvariantError(format!(
                "{} has lost its lease {waited_ms} ms after {kind:?} of the other",
                name_of(node)
            )));
        }
        if waited_ms < IN_FLIGHT_MS {
            self.index = scene.state.index();
        }
        let is_removed = self.dead.is_none_or(|dead| scene.state.active_incarnation(dead).is_none());
        let commits = scene.state.index() > self.index;
        let is_served = scene.computers.values().any(|computer| {
            let grant = computer.service.as_ref().and_then(|service| service.grant);
            grant.is_some_and(|(until, _)| until > computer.boot(scene.now))
        });
        if waited_ms > LIMIT_MS + WITNESS_CALLS * scene.quorum_witness.latency_ms
            && !(commits && is_removed && is_served)
        {
            return Err(InvariantError(format!(
                "no node goes on with the witness {waited_ms} ms after {kind:?} of one"
            )));
        }
        Ok(())
    }
}

/// Returns true if both nodes are healthy voters, each is a member or quarantined, and both know a witness whose vote
/// is free.
fn is_settled(scene: &Scene<'_>) -> bool {
    let nodes: Vec<NodeId> = scene.computers.keys().copied().collect();
    let is_free =
        |voter: &_| scene.quorum_witness.record(*voter).is_some_and(|r| matches!(r.vote, WitnessVote::Free(_)));
    are_healthy(scene, &nodes)
        && scene.computers.values().all(|computer| {
            computer.service.as_ref().is_some_and(|service| {
                let voters = &service.node.status().voters.voters;
                let is_member = scene.state.active_incarnation(computer.node) == Some(service.incarnation);
                let has_caught_up = || service.node.state().quarantine_of(computer.node).is_some();
                (is_member || scene.state.quarantine_of(computer.node).is_some() && has_caught_up())
                    && !service.node.is_frozen()
                    && voters.len() == 3
                    && voters.iter().any(is_free)
            })
        })
}
