//! Live-migrates machines away from nodes whose memory is nearly all promised (policies 9.56, 9.57).
//!
//! No move takes its target above the threshold. So a move never causes another one, and no machine goes back and forth.

use super::PlacementTrigger;
use super::occupancy::option;
use crate::apply::Apply;
use crate::outcome::Level;
use crate::policy::events::{name_of_group, name_of_node};
use crate::runtime::{MoveCause, Timer};
use crate::state::State;
use api::keys::Object;
use model::flags::MoveFlags;
use model::{ClusterTime, GroupId, GroupState, NodeId, Value, message};

/// The values of AutoBalancerMode.
const OFF: u32 = 0;
const PERIODICALLY: u32 = 2;
const PERIOD_MS: u64 = 30 * 60_000;
/// By then the node has reported what it lacks, and the groups that return to it are on their way.
const JOIN_DELAY_MS: u64 = 60_000;

impl Apply<'_> {
    pub(crate) fn balance_after_join(&mut self) {
        if self.state.config.cluster.balancer_mode != OFF && self.state.has_machines_to_balance() {
            self.set_balancing_time(Some(self.state.time.plus_ms(JOIN_DELAY_MS)));
        }
    }

    pub(crate) fn schedule_balancing(&mut self) {
        let state = &*self.state;
        let is_wanted = state.runtime.balance_at.is_none() && state.config.cluster.balancer_mode == PERIODICALLY;
        if is_wanted && state.has_machines_to_balance() {
            self.set_balancing_time(Some(state.time.plus_ms(PERIOD_MS)));
        }
    }

    pub(super) fn set_balancing_time(&mut self, at: Option<ClusterTime>) {
        let before = std::mem::replace(&mut self.state.runtime.balance_at, at);
        self.move_timer(Timer::Balancing, before, at);
    }

    pub(crate) fn balance(&mut self) {
        self.set_balancing_time(None);
        for node in Vec::from_iter(self.state.config.nodes.keys().copied()) {
            while let Some((group, to, percent)) = self.state.next_balancing_move(node) {
                let (name, from) = (name_of_group(self.state, group), name_of_node(self.state, node));
                let text = message!(GroupIsBalanced { group: name, to: name_of_node(self.state, to), from, percent });
                self.record_group(Level::Information, group, "policies 9.56", text, Vec::new());
                self.start_move(group, to, MoveCause::Balancing, MoveFlags::NONE);
            }
        }
        self.schedule_balancing();
    }
}

impl State {
    fn has_machines_to_balance(&self) -> bool {
        let mut resources = self.config.demands.keys().flat_map(|group| self.resources_of(*group));
        self.config.has_current_policies()
            && self.config.nodes.keys().filter(|node| self.memory_offered(**node).is_some()).count() > 1
            && resources.any(|id| self.is_machine(*id))
    }

    /// Returns the share of a node's memory that may be in use: 80, 70 or 60 %.
    fn balancer_threshold(&self) -> u64 {
        90 - 10 * u64::from(self.config.cluster.balancer_level.clamp(1, 3))
    }

    /// Returns the percentage of the node's memory that would be in use with this much more, rounded up.
    fn load_with(&self, node: NodeId, more_mb: u64, less_mb: u64) -> Option<u64> {
        let used_mb = self.memory_needed(node) + more_mb;
        Some((used_mb.saturating_sub(less_mb) * 100).div_ceil(self.memory_offered(node).filter(|mb| *mb > 0)?))
    }

    fn memory_on(&self, group: GroupId, node: NodeId) -> u64 {
        self.allocation(group).map_or(0, |allocation| allocation.needs_of(node).memory_mb)
    }

    /// Returns a group that should leave the node, its target, and the node's load.
    fn next_balancing_move(&self, node: NodeId) -> Option<(GroupId, NodeId, u64)> {
        let is_calm = self.accepts_groups(node) && self.runtime.update.is_none();
        if !is_calm || self.config.cluster.placement_options & option::IGNORE_MEMORY != 0 {
            return None;
        }
        let (leaving, mut groups): (Vec<_>, Vec<_>) =
            self.groups_owned_by(node).into_iter().partition(|group| self.group(*group).moving.is_some());
        let leaving_mb: u64 = leaving.into_iter().map(|group| self.memory_on(group, node)).sum();
        let load = self.load_with(node, 0, leaving_mb).filter(|load| *load > self.balancer_threshold())?;
        groups.retain(|group| self.memory_on(*group, node) > 0 && self.may_be_balanced(*group));
        // The smallest machine that is enough, or else the largest.
        groups.sort_by_cached_key(|group| {
            let mb = self.memory_on(*group, node);
            let is_enough = self.load_with(node, 0, leaving_mb + mb) <= Some(self.balancer_threshold());
            (self.config.group(*group).priority, !is_enough, if is_enough { mb } else { u64::MAX - mb })
        });
        groups.into_iter().find_map(|group| Some((group, self.balancing_target(group)?, load)))
    }

    /// A group that the cluster would bring back to its node is left there.
    fn may_be_balanced(&self, group: GroupId) -> bool {
        let (config, runtime) = (self.config.group(group), self.group(group));
        let is_excluded = self.hive.value(&Object::Group(group).path(), "PlacementOptions") == Some(&Value::Dword(1));
        let is_tied = config.failback_allowed || runtime.drained_from.is_some() || runtime.queued.is_some();
        !is_excluded
            && !is_tied
            && runtime.state == GroupState::Online
            && self.moves_without_restart(group)
            && self.companions(group).is_empty()
            && self.check_group_may_move(group).is_ok()
            && self.failback_obstacle(group).is_none()
    }

    /// Returns the least loaded node that stays within the threshold, and suits the group as well as its owner does.
    fn balancing_target(&self, group: GroupId) -> Option<NodeId> {
        let (owner, preferred) = (self.group(group).owner, &self.config.group(group).preferred_owners);
        let mut nodes = self.candidates_for(group, PlacementTrigger::Request);
        nodes.retain(|node| {
            self.is_good_target(group, *node)
                && self.precondition_missing_for(group, *node).is_none()
                && self.config.site_of_node(*node) == self.config.site_of_node(owner)
                && (preferred.contains(node) || !preferred.contains(&owner))
        });
        let loads =
            nodes.into_iter().filter_map(|node| Some((self.load_with(node, self.memory_on(group, owner), 0)?, node)));
        loads.filter(|(load, _)| *load <= self.balancer_threshold()).min_by_key(|(load, _)| *load).map(|(_, node)| node)
    }
}
