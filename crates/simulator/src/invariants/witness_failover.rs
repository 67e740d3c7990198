//! Witness 1, 12: one healthy node and the witness are a majority. They remove the other node in time, whatever is wrong with it. If it is off or
//! frozen, the healthy node also keeps its lease, however slow the witness is.

use super::restarted_in_time::are_well;
use super::{Invariant, name_of};
use crate::clock::MS;
use crate::event::Life;
use crate::fact::{Fact, Scene};
use crate::lasting::Lasting;
use consensus::io::WitnessVote;
use model::{Incarnation, NodeId};

/// A node that does not keep up with the log has some seconds; then its lease has to end.
const LIMIT_MS: u64 = 12_000;
/// An election and a lease take longer by so many calls to the witness.
const CALLS: u64 = 10;
/// Both nodes have been members for so long, beside a free vote: the leader has measured the witness, and the leases have followed.
const SETTLED_MS: u64 = 1_000;

#[derive(Default)]
pub(super) struct WitnessFailover {
    settled_since: u64,
    failover: Option<Failover>,
}

struct Failover {
    kind: Lasting,
    since: u64,
    until: u64,
    /// Of both nodes, when the fault began.
    incarnations: Vec<(NodeId, Option<Incarnation>)>,
    /// The service that has to keep running.
    survivor: Option<(NodeId, Life)>,
}

impl Invariant for WitnessFailover {
    fn name(&self) -> &'static str {
        "witness_failover"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), String> {
        match fact {
            Fact::Audit if scene.quorum_witness.is_steady => {
                if !is_settled(scene) {
                    self.settled_since = scene.now;
                }
                // The administrator may shut the cluster down.
                let mut services = scene.computers.values().filter_map(|computer| computer.service.as_ref());
                let is_stopping = services.any(|service| service.stopping);
                self.failover.take_if(|failover| is_stopping || scene.now >= failover.until);
                self.failover.as_ref().map_or(Ok(()), |failover| failover.check(scene))
            }
            Fact::LoneFault { node, kind, until } => {
                let settled_ms = SETTLED_MS + 2 * scene.quorum_witness.latency_ms;
                let is_settled = scene.now > self.settled_since + settled_ms * MS;
                self.failover = is_settled.then(|| Failover::new(scene, *node, *kind, *until));
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

impl Failover {
    fn new(scene: &Scene<'_>, failed: NodeId, kind: Lasting, until: u64) -> Failover {
        // Beside a fast witness the lease is as short as the administrator has set it.
        let keeps_lease = matches!(kind, Lasting::PowerOff | Lasting::Frozen) && scene.quorum_witness.latency_ms > 0;
        let survivor = scene.computers.values().find(|computer| computer.node != failed && keeps_lease);
        Failover {
            kind,
            since: scene.now,
            until,
            incarnations: scene.computers.keys().map(|node| (*node, scene.state.active_incarnation(*node))).collect(),
            survivor: survivor.map(|computer| (computer.node, computer.life())),
        }
    }

    fn check(&self, scene: &Scene<'_>) -> Result<(), String> {
        let (kind, waited_ms) = (self.kind, (scene.now - self.since) / MS);
        if let Some((node, _)) = self.survivor.filter(|(node, life)| scene.computers[node].life() != *life) {
            return Err(format!("{} has lost its lease {waited_ms} ms after {kind:?} of the other", name_of(node)));
        }
        let is_removed = self.incarnations.iter().any(|(node, was)| scene.state.active_incarnation(*node) != *was);
        let is_served = scene.computers.values().any(|computer| {
            let grant = computer.service.as_ref().and_then(|service| service.grant);
            grant.is_some_and(|(until, _)| until > computer.boot(scene.now))
        });
        if waited_ms > LIMIT_MS + CALLS * scene.quorum_witness.latency_ms && !(is_removed && is_served) {
            return Err(format!("no node goes on with the witness {waited_ms} ms after {kind:?} of one"));
        }
        Ok(())
    }
}

/// Both nodes are members and voters, and both know of a witness whose vote is free.
fn is_settled(scene: &Scene<'_>) -> bool {
    let nodes: Vec<NodeId> = scene.computers.keys().copied().collect();
    let is_free =
        |voter: &_| scene.quorum_witness.record(*voter).is_some_and(|r| matches!(r.vote, WitnessVote::Free(_)));
    are_well(scene, &nodes)
        && scene.computers.values().all(|computer| {
            computer.service.as_ref().is_some_and(|service| {
                let voters = &service.node.status().voters.voters;
                scene.state.active_incarnation(computer.node) == Some(service.incarnation)
                    && voters.len() == 3
                    && voters.iter().any(is_free)
            })
        })
}
