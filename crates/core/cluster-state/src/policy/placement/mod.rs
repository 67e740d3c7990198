//! Placement (policies 9): chooses the node on which a group runs.
//!
//! These are pure queries on the state. The result includes the rejected candidates with their reasons. There are four
//! steps, one file each:
//!
//! 1. `order`: the preferred owners, then the other nodes in pseudo-random order (9.2 to 9.4).
//! 2. `eligibility`: filters on the node itself: its state and the possible owners (9.15, 9.20).
//! 3. `constraints`: filters on what else runs there: anti-affinity, affinity rules and free capacity (9.22 to 9.36).
//! 4. `preference`: penalties that rank a suitable node below others: its `health` (32, 33.7), AvoidPlacement, soft
//!    anti-affinity and sites (9.21, 9.24, 9.37, 9.38).
//!
//! The first suitable candidate without a penalty is chosen immediately, so a typical placement examines only one or
//! two nodes.

pub(crate) mod affinity;
mod balancer;
mod constraints;
mod eligibility;
mod health;
pub(crate) mod occupancy;
mod order;
pub(crate) mod preemption;
mod preference;
pub(crate) mod roster;

use crate::runtime::RosterEntry;
use crate::state::State;
use model::{GroupId, Message, NodeId, NodeState, message};
use order::Candidates;
use preference::{Penalty, Preference};

pub use eligibility::Unsuitable;
pub use health::HealthProblem;
pub(crate) use health::Severity;
pub(crate) use health::{Health, Unreported};

/// The reason for a placement (policies 9, choice of node).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PlacementTrigger {
    /// A requested move without a target: try the preferred owners from the start of the list (9.2).
    Request,
    /// A failure: try the preferred owners after the current owner, wrapping around (9.3).
    Failure,
}

/// The result of a placement.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Placement {
    pub node: Option<NodeId>,
    /// Candidates ahead of the chosen node that are unsuitable or have a higher penalty.
    pub refused: Vec<(NodeId, Message)>,
}

/// Why a candidate was not chosen.
enum Rejection {
    Unsuitable(Unsuitable),
    Penalized(Penalty),
    Lacking(Message),
}

impl State {
    /// Chooses a node other than the current owner.
    pub fn plan_placement(&self, group: GroupId, trigger: PlacementTrigger) -> Placement {
        self.plan(group, trigger, false)
    }

    /// Like [`State::plan_placement`], but ignores affinity rules (policies 9.34).
    pub fn plan_placement_ignoring_rules(&self, group: GroupId, trigger: PlacementTrigger) -> Placement {
        self.plan(group, trigger, true)
    }

    /// Chooses a failover target among the nodes that have the group's preconditions (policies 16.22, 36).
    pub(crate) fn plan_placement_with_preconditions(&self, group: GroupId) -> Placement {
        self.plan_among_connected(group, PlacementTrigger::Failure)
    }

    pub(crate) fn plan_among_connected(&self, group: GroupId, trigger: PlacementTrigger) -> Placement {
        self.plan_among(group, trigger, false, |node| self.precondition_missing_for(group, node))
    }

    /// Chooses a failover target on which the group has not failed yet (policies 6.16).
    pub(super) fn plan_among_untried(&self, group: GroupId) -> Placement {
        self.plan_without(group, &self.group(group).failed_on)
    }

    /// Like [`State::plan_among_untried`], but falls back on the node whose failure is the oldest.
    pub(super) fn plan_least_recently_failed(&self, group: GroupId) -> Option<Placement> {
        let failed_on = &self.group(group).failed_on;
        (0..=failed_on.len()).map(|oldest| self.plan_without(group, &failed_on[oldest..])).find(|it| it.node.is_some())
    }

    fn plan_without(&self, group: GroupId, failed_on: &[NodeId]) -> Placement {
        self.plan_among(group, PlacementTrigger::Failure, false, |node| match failed_on.contains(&node) {
            true => Some(message!(GroupHasFailedThere)),
            false => self.precondition_missing_for(group, node),
        })
    }

    fn plan(&self, group: GroupId, trigger: PlacementTrigger, ignore_rules: bool) -> Placement {
        self.plan_among(group, trigger, ignore_rules, |_| None)
    }

    /// Chooses a node. `lacks` is an additional filter that returns the reason to reject a node.
    fn plan_among(
        &self,
        group: GroupId,
        trigger: PlacementTrigger,
        ignore_rules: bool,
        lacks: impl Fn(NodeId) -> Option<Message>,
    ) -> Placement {
        let Some(candidates) = Candidates::new(self, group, trigger) else { return Placement::default() };
        let preference = Preference::new(self, group, trigger);
        let mut rejected: Vec<(NodeId, Rejection)> = Vec::new();
        // The best candidate so far: its penalty, the node, and the number of candidates rejected before it.
        let mut best: Option<((Health, u32), NodeId, usize)> = None;
        let mut chosen = None;
        for entry in candidates {
            let node = entry.node;
            if let Some(obstacle) =
                self.obstacle_at(group, entry, ignore_rules).or_else(|| self.health_obstacle(group, node))
            {
                rejected.push((node, Rejection::Unsuitable(obstacle)));
                continue;
            }
            if let Some(lack) = lacks(node).or_else(|| self.asynchronous_obstacle(group, node)) {
                rejected.push((node, Rejection::Lacking(lack)));
                continue;
            }
            let Some(penalty) = preference.penalty(entry) else {
                chosen = Some(node);
                break;
            };
            if best.is_none_or(|(lowest, ..)| penalty.weight < lowest) {
                best = Some((penalty.weight, node, rejected.len()));
            }
            rejected.push((node, Rejection::Penalized(penalty)));
        }
        if let (None, Some((_, node, before))) = (chosen, best) {
            chosen = Some(node);
            rejected.truncate(before);
        }
        let describe = |(node, rejected)| match rejected {
            Rejection::Unsuitable(obstacle) => (node, message!(CandidateRefused { why: obstacle.describe() })),
            Rejection::Penalized(penalty) => {
                (node, message!(CandidateRefused { why: preference.describe(&penalty, node) }))
            }
            Rejection::Lacking(lack) => (node, message!(CandidateRefused { why: lack })),
        };
        Placement { node: chosen, refused: rejected.into_iter().map(describe).collect() }
    }

    /// Returns whether a request that names no node starts the group on the best one (policies 9.53, 9.54).
    pub(super) fn starts_on_best_node(&self, group: GroupId) -> bool {
        self.config.is_ordinary(group)
            && !self.group_may_be_running(group)
            && (self.config.group(group).takes_best_owner || self.machine_lacks_room(group))
            && self.check_may_be_moved(group).is_ok()
    }

    /// Returns all nodes except the owner, in placement order.
    pub(crate) fn candidates_for(&self, group: GroupId, trigger: PlacementTrigger) -> Vec<NodeId> {
        Candidates::new(self, group, trigger).into_iter().flatten().map(|entry| entry.node).collect()
    }

    /// Chooses a node on which to park a group that no node can run. Up nodes come before paused ones, and within each
    /// class those with AvoidPlacement come last (policies 9.19, 9.21).
    pub(super) fn plan_parking(&self, group: GroupId) -> Option<NodeId> {
        self.parking_among(group, |_| true)
    }

    /// Like [`State::plan_parking`], for a drained group. Never chooses a node that is being drained itself, because
    /// two such nodes would pass the group back and forth forever.
    pub(super) fn plan_parking_of_drained(&self, group: GroupId) -> Option<NodeId> {
        self.parking_among(group, |node| self.draining(node).is_none())
    }

    fn parking_among(&self, group: GroupId, is_allowed: impl Fn(NodeId) -> bool) -> Option<NodeId> {
        let rank = |entry: &RosterEntry| match entry.state {
            NodeState::Up if !entry.stopping => Some((0, entry.avoid)),
            NodeState::Paused if is_allowed(entry.node) => Some((1, entry.avoid)),
            _ => None,
        };
        let ranked = Candidates::new(self, group, PlacementTrigger::Failure)?
            .filter_map(|entry| Some((rank(entry)?, entry.node)));
        ranked.min_by_key(|(rank, _)| *rank).map(|(_, node)| node)
    }

    /// Returns whether the node can accept the group without any penalty other than its site.
    pub(super) fn is_good_target(&self, group: GroupId, node: NodeId) -> bool {
        let is_unpenalized =
            |entry| Preference::new(self, group, PlacementTrigger::Request).has_only_site_penalty(entry);
        self.obstacle(group, node, false).is_none()
            && self.is_as_healthy_as_owner(group, node)
            && !self.lacks_link(group, node)
            && !self.is_distant_for(group, node)
            && self.roster_entry(node).is_some_and(is_unpenalized)
    }

    /// Returns the penalty that a suitable node would get in a failover: the end of a sentence that starts with the
    /// node, and the rule.
    pub(crate) fn penalty_of(&self, group: GroupId, node: NodeId) -> Option<(Message, &'static str)> {
        let preference = Preference::new(self, group, PlacementTrigger::Failure);
        let penalty = preference.penalty(self.roster_entry(node)?)?;
        Some((preference.describe(&penalty, node), penalty.rule()))
    }

    /// Returns what prevents starting the group on the node or moving it there, regardless of candidate order; `None`
    /// if nothing does.
    pub fn obstacle(&self, group: GroupId, node: NodeId, ignore_rules: bool) -> Option<Unsuitable> {
        self.unsuitable(group, node)
            .or_else(|| self.reason_to_stay(group, node))
            .or_else(|| self.colocation_conflict(group, node, ignore_rules))
    }

    /// Returns what speaks against the node only because the group can keep running where it is.
    pub(crate) fn reason_to_stay(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        self.missing_requirement(group, node).or_else(|| self.switchover_obstacle(group, node))
    }

    /// Returns whether a drain that finds no node leaves the group running, instead of parking it.
    pub(crate) fn has_reason_to_stay(&self, group: GroupId) -> bool {
        let waits_for_room = self.config.has_current_policies() && self.can_keep_machine(group);
        let lacks_room =
            |node| waits_for_room && self.accepts_groups(node) && self.lacks_capacity(group, node).is_some();
        self.config.nodes.keys().any(|node| self.reason_to_stay(group, *node).is_some() || lacks_room(*node))
    }

    fn obstacle_at(&self, group: GroupId, entry: &RosterEntry, ignore_rules: bool) -> Option<Unsuitable> {
        let of_node = eligibility::state_obstacle(entry.state, entry.stopping)
            .or_else(|| self.not_possible_owner(group, entry.node))
            .or_else(|| self.reason_to_stay(group, entry.node));
        of_node.or_else(|| self.colocation_conflict(group, entry.node, ignore_rules))
    }
}
