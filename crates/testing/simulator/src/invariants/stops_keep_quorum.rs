//! Policies 12.42, 14: orderly stops never cost the remaining nodes a quorum that they could have kept. However many
//! services are stopped, those that stay keep their membership and get leases. Those that stop keep a quorum until
//! their applications are offline.
//!
//! A cluster in which no application should run is exempt, because its nodes do not wait for each other.

use super::restarted_in_time::should_be_online;
use super::{Invariant, InvariantError, name_of};
use crate::event::ServiceId;
use crate::fact::{Fact, Scene};
use crate::machine::clock::MS;
use cluster_state::State;
use model::NodeId;

/// Longest time without a lease. It covers a stall followed by an election.
const LIMIT_MS: u64 = 2_000;
/// Number of witness calls that an election adds to the limit.
const WITNESS_CALLS: u64 = 4;

#[derive(Default)]
pub(super) struct StopsKeepQuorum {
    /// Set during a round of stops.
    staying: Option<Vec<StayingNode>>,
}

struct StayingNode {
    node: NodeId,
    service_id: ServiceId,
    leased_at: u64,
}

impl Invariant for StopsKeepQuorum {
    fn name(&self) -> &'static str {
        "stops_keep_quorum"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::StopsBegin { staying } if has_workload(scene.state) => {
                let service_id = |node| scene.computers[node].service_id();
                let track = |node| StayingNode { service_id: service_id(node), node: *node, leased_at: scene.now };
                self.staying = Some(staying.iter().map(track).collect());
            }
            Fact::TookEffect { after, .. } if self.staying.is_some() && !has_workload(after) => self.staying = None,
            Fact::StopsEnd => self.staying = None,
            Fact::Audit => self.staying.iter_mut().flatten().try_for_each(|staying| staying.check(scene))?,
            Fact::FinishOrdered { node } if self.staying.is_some() => {
                let left = scene.computers[node].hosts.values().flat_map(|host| host.running()).count();
                if left > 0 {
                    return Err(InvariantError(format!("{} gives up its drain of {left} resources", name_of(*node))));
                }
            }
            _ => {}
        }
        Ok(())
    }
}

impl StayingNode {
    fn check(&mut self, scene: &Scene<'_>) -> Result<(), InvariantError> {
        let computer = &scene.computers[&self.node];
        let Some(service) = computer.service.as_ref().filter(|service| service.service_id == self.service_id) else {
            return Err(InvariantError(format!("{} was to stay, but its service has ended", name_of(self.node))));
        };
        if service.grant.is_some_and(|(until, _)| until > computer.boot(scene.now)) {
            self.leased_at = scene.now;
        }
        let waited_ms = (scene.now - self.leased_at) / MS;
        if waited_ms > LIMIT_MS + WITNESS_CALLS * scene.quorum_witness.latency_ms {
            return Err(InvariantError(format!(
                "{} stays, but has had no lease for {waited_ms} ms",
                name_of(self.node)
            )));
        }
        Ok(())
    }
}

fn has_workload(state: &State) -> bool {
    let mut resources = state.config().resources.values();
    resources.any(|resource| {
        resource.type_name == crate::actors::administrator::GENERIC
            && should_be_online(state, resource.id)
            && !state.is_on_standby(resource.group)
    })
}
