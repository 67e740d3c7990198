//! The states of the roles, and where their groups may run (policies 34.1 to 34.4).

use super::RoleKind;
use crate::apply::Apply;
use crate::outcome::Demand;
use crate::policy::placement::{HealthProblem, Severity};
use crate::policy::resources::failures::ObservedFailure;
use crate::runtime::Recovery;
use crate::state::State;
use model::{GroupId, Message, NodeId, NodeState, ResourceId, ResourceState, Win32Code, message};
use replication::streaming::{Action, Election, Primary};
use replication::{Candidacy, Obstacle, Record};

/// A role without replicas fails in the entry that starts it, so recovery without a delay or a limit would never end.
/// The bound is high, because below it all releases have to decide alike.
const ROLE_FAILURES_MAX: usize = 10_000;
/// More than the rank of any replica on this side of an asynchronous link.
const DISTANT_WEIGHT: u32 = 1 << 16;

impl Apply<'_> {
    /// Does for a role what the reports of a host do for other resources. Returns whether its state has changed.
    pub(super) fn advance_role(&mut self, role: ResourceId, kind: RoleKind) -> bool {
        let (runtime, group) = (self.state.resource(role), self.state.config.resource(role).group);
        let (state, owner) = (runtime.state, self.state.group(group).owner);
        let record = self.state.role_target(group).and_then(|original| self.state.replication(original));
        let is_promoted = kind == RoleKind::Primary && record.as_ref().is_some_and(|it| it.promoted() == Some(owner.0));
        match (runtime.demand(), record) {
            _ if !runtime.may_be_running => return false,
            (Demand::Run, None) => self.fail_role_without_replicas(role),
            (Demand::Wait, _) => return false,
            (Demand::Run, _) if state == ResourceState::Online => return false,
            (Demand::Run, Some(record)) if kind == RoleKind::Primary && record.serving() != Some(owner.0) => {
                self.show_promotion_progress(role, &record, owner);
                self.return_to_drained_source(group, &record);
                return false;
            }
            (Demand::Run, _) => self.change_resource(role, |it| {
                (it.state, it.status_text, it.pending_until) = (ResourceState::Online, None, None)
            }),
            _ if is_promoted => {
                let replica = self.state.promoted_replica_of(group).filter(|_| state == ResourceState::Failed);
                replica.into_iter().for_each(|replica| self.fail_replica(replica, message!(ItsPrimaryRoleFailed)));
                return false;
            }
            _ => self.change_resource(role, |it| {
                (it.may_be_running, it.terminating, it.pending_until) = (false, false, None);
                if state == ResourceState::OfflinePending {
                    (it.state, it.status_text) = (ResourceState::Offline, None);
                }
            }),
        }
        true
    }

    /// Lets the role go back if only paused nodes have what its owner lacks (policies 35.18).
    fn return_to_drained_source(&mut self, group: GroupId, record: &Record) {
        let (Record::Streaming(record), runtime) = (record, self.state.group(group)) else { return };
        let Some(home) = runtime.drained_from else { return };
        let sources = record.unreachable_sources(runtime.owner.0);
        if sources.contains(&home.0)
            && sources.iter().all(|node| self.state.node_state(NodeId(*node)) == NodeState::Paused)
        {
            self.give_up_drain(group, home);
        }
    }

    fn fail_role_without_replicas(&mut self, role: ResourceId) {
        let code = Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR.number();
        let failure = ObservedFailure { gone: true, code, message: message!(RoleHasNoReplicas) };
        self.role_failures += 1;
        if self.role_failures <= ROLE_FAILURES_MAX {
            return self.resource_failed(role, failure);
        }
        self.mark_failed(role, &failure);
        self.change_resource(role, |resource| resource.recovery = Recovery::StayFailed);
    }

    pub(super) fn fail_replica(&mut self, replica: ResourceId, message: Message) {
        if self.state.resource(replica).state == ResourceState::Online {
            self.resource_failed(
                replica,
                ObservedFailure { gone: false, code: Win32Code::ERROR_RESOURCE_FAILED.number(), message },
            );
        }
    }

    /// A wait for other replicas has no timeout: it may be for a crash recovery or a base backup, and a failover would
    /// only begin it again.
    fn show_promotion_progress(&mut self, role: ResourceId, record: &Record, owner: NodeId) {
        let Record::Streaming(record) = record else { return };
        let (text, has_timeout) = match (&record.primary, record.instruction(owner.0).action, record.election()) {
            (Some(Primary { status: Some(_), .. }), ..) => (message!(WaitsForStandbys), false),
            (_, Action::CatchUp { source, .. }, _) => {
                (message!(CatchesUp { node: self.state.node_list([source]) }), true)
            }
            (None, _, Election::Waiting(nodes)) => {
                (message!(WaitsForPositions { nodes: self.state.node_list(nodes) }), false)
            }
            _ => (message!(IsBeingPromoted), true),
        };
        if self.state.resource(role).status_text.as_ref() != Some(&text) {
            let deadline = self.state.pending_deadline(role).filter(|_| has_timeout);
            self.change_resource(role, |it| (it.status_text, it.pending_until) = (Some(text), deadline));
        }
    }
}

impl State {
    /// Returns what speaks against the node for the roles of a group.
    pub(crate) fn replica_problems(&self, group: GroupId, node: NodeId) -> Vec<HealthProblem> {
        let Some(record) = self.role_target(group).and_then(|original| self.replication(original)) else {
            return Vec::new();
        };
        let problem = |(_, kind)| {
            let is_primary = kind == RoleKind::Primary;
            let (severity, why) =
                match if is_primary { record.candidacy(node.0) } else { record.standby_candidacy(node.0) } {
                    Candidacy::Best => return None,
                    Candidacy::Outranked(rank) if is_primary => (Severity::Weight(rank), message!(HasLowerScore)),
                    Candidacy::Outranked(rank) => (Severity::Weight(rank), message!(HasThePrimary)),
                    Candidacy::Distant => (Severity::Weight(DISTANT_WEIGHT), message!(IsBeyondAsynchronousLink)),
                    Candidacy::LastResort(obstacle) => (Severity::Forbidden, self.describe_obstacle(obstacle)),
                    Candidacy::Impossible(obstacle) => (Severity::Blocking, self.describe_obstacle(obstacle)),
                };
            Some(HealthProblem::Replica { severity, why })
        };
        self.roles_of(group).filter_map(problem).collect()
    }

    /// Returns the end of a sentence that starts with the node.
    pub(super) fn describe_obstacle(&self, obstacle: Obstacle) -> Message {
        match obstacle {
            Obstacle::MissingReplicas(nodes) => message!(MayLackCommits { nodes: self.node_list(nodes) }),
            Obstacle::UnseenReplicas(nodes) => message!(NeedsAllReplicas { nodes: self.node_list(nodes) }),
            Obstacle::DifferentDatabases => message!(ReplicasDiffer),
            Obstacle::TooFewStandbys => message!(HasTooFewStandbys),
            Obstacle::NotStreaming => message!(HasNoStreamingReplica),
            Obstacle::NoUsableData => message!(HasNoUsableData),
            Obstacle::FarBehind => message!(IsFarBehind),
            Obstacle::CannotCatchUp => message!(CannotCatchUp),
            Obstacle::Lagging => message!(ReplayLags),
            Obstacle::BehindClosedReplica(node) => message!(IsBehindClosedReplica { node: self.node_list([node]) }),
            Obstacle::Faulty => message!(HasFaultyReplica),
            Obstacle::CopiesStarting => message!(WaitsForCopiesToStart),
            Obstacle::AsynchronousLink => message!(IsBeyondAsynchronousLink),
            Obstacle::NoScore => message!(HasNoScore),
            Obstacle::PromotionFailed => message!(FailedToPromote),
            Obstacle::LacksWrites => message!(LacksWrites),
            Obstacle::MayDiffer => message!(HasMissedPromotion),
            Obstacle::UnknownPositions => message!(HasUnknownPosition),
        }
    }

    pub(crate) fn node_list(&self, nodes: impl IntoIterator<Item = replication::Node>) -> String {
        let name = |id| {
            self.config
                .nodes
                .get(&NodeId(id))
                .map_or_else(|| format!("the evicted node {id}"), |node| node.name.clone())
        };
        Vec::from_iter(nodes.into_iter().map(name)).join(", ")
    }
}
