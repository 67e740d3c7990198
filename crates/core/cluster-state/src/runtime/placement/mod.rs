//! Where a group runs (policies 9): the order of candidates, what speaks against each, and the choice.
//!
//! Pure questions to the state; the answers carry the refused candidates with their reasons. Four steps, a file each:
//!
//! 1. [`order`]: the preferred list, then the rest by lot (9.2 to 9.4).
//! 2. [`node`]: what speaks against a node whatever else runs there: its state, the possible owners (9.15, 9.20).
//! 3. [`company`]: what speaks against it because of what runs there: anti-affinity, affinity rules, free capacity (9.22 to 9.36).
//! 4. [`preference`]: what a node that could take the group is passed over for, as long as a better one is left: AvoidPlacement,
//!    anti-affinity that is not enforced, sites (9.21, 9.24, 9.37, 9.38).
//!
//! The first candidate in the order that nothing speaks against is taken at once, so that an ordinary choice among many nodes
//! looks at one or two of them.

pub(crate) mod affinity;
mod constraints;
mod eligibility;
pub(crate) mod occupancy;
mod order;
pub(crate) mod preemption;
mod preference;
pub(crate) mod roster;

use crate::state::State;
use model::{GroupId, Message, NodeId, NodeState, message};
use order::Candidates;
use preference::{Penalty, Preference};
use roster::RosterEntry;

pub use eligibility::Unsuitable;

/// What the choice is made for (policies 9, choice of node).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PlacementTrigger {
    /// A move by request without a target: the preferred list from its start (9.2).
    Request,
    /// After a failure: the preferred list from behind the present owner, wrapping (9.3).
    Failure,
}

/// The outcome of a choice.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Placement {
    pub node: Option<NodeId>,
    /// Those that come before the chosen node but cannot take the group, or would take it less gladly.
    pub refused: Vec<(NodeId, Message)>,
}

/// Why a candidate was not taken.
enum Rejection {
    Unsuitable(Unsuitable),
    Penalized(Penalty),
    Lacking(Message),
}

impl State {
    /// Chooses another node than the present owner.
    pub fn plan_placement(&self, group: GroupId, trigger: PlacementTrigger) -> Placement {
        self.plan(group, trigger, false)
    }

    /// As [`State::plan_placement`], with the affinity rules passed by (policies 9.34).
    pub fn plan_placement_ignoring_rules(&self, group: GroupId, trigger: PlacementTrigger) -> Placement {
        self.plan(group, trigger, true)
    }

    /// After a failure, among the nodes that have the networks of the group's addresses (policies 16.22).
    pub(super) fn plan_placement_with_networks(&self, group: GroupId) -> Placement {
        self.plan_among(group, PlacementTrigger::Failure, false, |node| {
            let network = self.network_missing_for(group, node)?;
            Some(message!(HasNoInterfaceIn { network: self.config.networks[&network].name }))
        })
    }

    fn plan(&self, group: GroupId, trigger: PlacementTrigger, ignore_rules: bool) -> Placement {
        self.plan_among(group, trigger, ignore_rules, |_| None)
    }

    /// `lacks`: what else speaks against a node, in words.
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
        // The best so far: how gladly it would take the group, the node, and how many were passed over before it.
        let mut best: Option<(u32, NodeId, usize)> = None;
        let mut chosen = None;
        for entry in candidates {
            let node = entry.node;
            if let Some(obstacle) = self.obstacle_at(group, entry, ignore_rules) {
                rejected.push((node, Rejection::Unsuitable(obstacle)));
                continue;
            }
            if let Some(lack) = lacks(node) {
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

    /// Every node but the owner, in the order in which they are asked.
    pub(super) fn candidates_for(&self, group: GroupId, trigger: PlacementTrigger) -> Vec<NodeId> {
        Candidates::new(self, group, trigger).into_iter().flatten().map(|entry| entry.node).collect()
    }

    /// A node to keep the group on, offline, when none can run it: an Up node before a paused one, and of each kind one with the
    /// status AvoidPlacement last (policies 9.19, 9.21).
    pub(super) fn plan_parking(&self, group: GroupId) -> Option<NodeId> {
        self.parking_among(group, |_| true)
    }

    /// The same for what a drain moves away. Never a node that is being drained itself: it would send the group away again, and two of
    /// them to each other without end.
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

    /// Whether the node can take the group and would not be passed over for another one, its site aside.
    pub(super) fn is_good_target(&self, group: GroupId, node: NodeId) -> bool {
        let is_unpenalized =
            |entry| Preference::new(self, group, PlacementTrigger::Request).has_only_site_penalty(entry);
        self.obstacle(group, node, false).is_none() && self.roster_entry(node).is_some_and(is_unpenalized)
    }

    /// What a node that could take the group after a failure would be passed over for, as long as there is a better one: the end of a
    /// sentence that begins with the node, and the rule.
    pub(super) fn penalty_of(&self, group: GroupId, node: NodeId) -> Option<(Message, &'static str)> {
        let preference = Preference::new(self, group, PlacementTrigger::Failure);
        let penalty = preference.penalty(self.roster_entry(node)?)?;
        Some((preference.describe(&penalty, node), penalty.rule()))
    }

    /// What speaks against starting the group on the node or moving it there, whatever stands in the order; `None` if nothing
    /// does.
    pub fn obstacle(&self, group: GroupId, node: NodeId, ignore_rules: bool) -> Option<Unsuitable> {
        self.unsuitable(group, node).or_else(|| self.colocation_conflict(group, node, ignore_rules))
    }

    fn obstacle_at(&self, group: GroupId, entry: &RosterEntry, ignore_rules: bool) -> Option<Unsuitable> {
        let of_node = eligibility::state_obstacle(entry.state, entry.stopping)
            .or_else(|| self.not_possible_owner(group, entry.node));
        of_node.or_else(|| self.colocation_conflict(group, entry.node, ignore_rules))
    }
}
