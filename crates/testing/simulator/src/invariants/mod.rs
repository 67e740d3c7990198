//! Invariants that must hold in every run, one per file. Rule numbers such as C1 and leases 7 refer to decision 0002.
//!
//! An invariant observes the facts of the simulation and may inspect the whole scene. It never relies on a node's own
//! view, unless the rule is about that view.

mod acknowledged_writes;
mod anti_affinity;
mod attempt_once;
mod copies;
mod dependents;
mod epoch_order;
mod equal_states;
mod grant_index;
mod group_dependencies;
mod leader_completeness;
mod lease_end_before_removal;
mod lease_from_sending;
mod linearizable;
mod no_run_without_lease;
mod node_checks;
mod one_owner;
mod one_service;
mod one_witness_record;
mod owner_by_release;
mod persistent_state;
mod queues;
mod recovery_wait;
mod restarted_in_time;
mod stops_keep_quorum;
mod thaw_only_as_owner;
mod thresholds;
mod watchdog_armed;
mod witness_advances;
mod witness_failover;
mod witness_replaced;
mod witness_rests;

pub(crate) use restarted_in_time::{can_elect, healthy_nodes};

use crate::fact::{Fact, Scene};
use crate::machine::computer::Computer;
use crate::machine::resource_host::{AttemptRecord, Host};
use cluster_state::State;
use cluster_state::dedup::DedupLimits;
use cluster_state::runtime::Recovery;
use model::{NodeId, ResourceId, ResourceState};

/// Describes how an invariant was violated.
#[derive(Debug)]
struct InvariantError(String);

/// A rule that is checked against every fact.
trait Invariant {
    /// Returns the invariant's name, which equals its file name.
    fn name(&self) -> &'static str;
    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError>;
    /// Returns true if the invariant keeps its data across a forced quorum, because applications have observed it.
    fn survives_forced_quorum(&self) -> bool {
        false
    }
}

pub(crate) struct Invariants(Vec<Box<dyn Invariant>>);

impl Invariants {
    /// Creates all invariants, or only the one named by `watched`.
    pub(crate) fn new(retention: DedupLimits, watched: Option<&str>) -> Invariants {
        let mut invariants = Invariants::all(retention);
        invariants.0.retain(|invariant| watched.is_none_or(|watched| watched == invariant.name()));
        invariants
    }

    fn all(retention: DedupLimits) -> Invariants {
        Invariants(vec![
            Box::new(one_owner::OneOwner::default()),
            Box::new(one_service::OneService::default()),
            Box::new(watchdog_armed::WatchdogArmed),
            Box::new(epoch_order::EpochOrder::default()),
            Box::new(attempt_once::AttemptOnce::default()),
            Box::new(grant_index::GrantIndex),
            Box::new(no_run_without_lease::NoRunWithoutLease),
            Box::new(lease_end_before_removal::LeaseEndBeforeRemoval::default()),
            Box::new(lease_from_sending::LeaseFromSending::default()),
            Box::new(owner_by_release::OwnerByRelease),
            Box::new(thaw_only_as_owner::ThawOnlyAsOwner),
            Box::new(dependents::Dependents),
            Box::new(anti_affinity::AntiAffinity::default()),
            Box::new(persistent_state::PersistentState::default()),
            Box::new(thresholds::Thresholds::default()),
            Box::new(copies::Copies),
            Box::new(node_checks::NodeChecks),
            Box::new(queues::Queues),
            Box::new(recovery_wait::RecoveryWait::default()),
            Box::new(restarted_in_time::RestartedInTime::default()),
            Box::new(stops_keep_quorum::StopsKeepQuorum::default()),
            Box::new(group_dependencies::GroupDependencies::default()),
            Box::new(leader_completeness::LeaderCompleteness::default()),
            Box::new(equal_states::EqualStates),
            Box::new(acknowledged_writes::AcknowledgedWrites::new(retention)),
            Box::new(linearizable::Linearizable),
            Box::new(one_witness_record::OneWitnessRecord::default()),
            Box::new(witness_advances::WitnessAdvances::default()),
            Box::new(witness_failover::WitnessFailover::default()),
            Box::new(witness_replaced::WitnessReplaced::default()),
            Box::new(witness_rests::WitnessRests::default()),
        ])
    }

    /// Resets the invariants after a forced quorum, except those that survive it.
    pub(crate) fn reset(&mut self, retention: DedupLimits, watched: Option<&str>) {
        let before = std::mem::replace(self, Invariants::new(retention, watched));
        for (new, before) in self.0.iter_mut().zip(before.0).filter(|(_, before)| before.survives_forced_quorum()) {
            *new = before;
        }
    }

    /// Returns the name of the first invariant that the fact violates, and a description of the violation.
    pub(crate) fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), (&'static str, String)> {
        for invariant in &mut self.0 {
            invariant.observe(scene, fact).map_err(|error| (invariant.name(), error.0))?;
        }
        Ok(())
    }
}

/// Returns all running applications. It excludes those on a frozen machine, and those that their host is about to kill
/// because the machine was frozen past the expiry of its lease (leases C6).
fn running<'a>(
    scene: &'a Scene<'_>,
) -> impl Iterator<Item = (&'a Computer, &'a Host, &'a ResourceId, &'a AttemptRecord)> {
    let now = scene.now;
    scene
        .computers
        .values()
        .filter(move |computer| !computer.frozen(now))
        .flat_map(|computer| computer.hosts.values().map(move |host| (computer, host)))
        .filter(|(_, host)| !host.thawed_late)
        .flat_map(|(computer, host)| host.alive().map(move |(id, record)| (computer, host, id, record)))
}

/// Formats a node for messages.
fn name_of(node: NodeId) -> String {
    format!("node {node}")
}

/// Returns true if nothing prevents the resource from running: it has not failed permanently, it has no hold, its group
/// is not waiting, its owner is a possible owner, and its providers are online.
fn may_run(state: &State, id: ResourceId) -> bool {
    let Some(config) = state.config().resources.get(&id) else { return false };
    let Some(runtime) = state.resource_runtime(id) else { return false };
    let has_failed_permanently =
        matches!(runtime.recovery, Recovery::RetryAt(_) | Recovery::StayFailed | Recovery::AfterMaintenance);
    let online = |provider: &ResourceId| {
        state.resource_runtime(*provider).is_some_and(|provider| provider.state == ResourceState::Online)
    };
    let owner = state.group_runtime(config.group).map(|group| group.owner);
    let possible = owner.is_some_and(|owner| state.possible_owners(id).contains(&owner));
    !has_failed_permanently
        && possible
        && !state.config().is_template(config.group)
        && !state.is_on_standby(config.group)
        && runtime.hold.is_none()
        && state.waiting(config.group).is_none()
        && config.dependencies.satisfied(online)
}
