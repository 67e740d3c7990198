//! Small read-only accessors that serve client queries.

use crate::command::Command;
use crate::config::GroupConfig;
use crate::outcome::Reply;
use crate::policy::resources::recovery::{count_recent, failover_limit, failover_window_ms};
use crate::runtime::{GroupRuntime, NodeRuntime, ResourceRuntime};
use crate::state::State;
use imbl::Vector;
use model::fold::fold;
use model::{ClusterTime, GroupId, GroupSetId, NodeId, Refusal, ResourceId, Value, WallTime};
use std::sync::Arc;

/// The remaining budget of restarts or failovers in a sliding window.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct AttemptsLeft {
    pub attempts: u32,
    /// Milliseconds until the oldest counted attempt leaves the window; 0 if none is counted.
    pub period_ms: u64,
}

impl AttemptsLeft {
    fn new(history: &Vector<ClusterTime>, limit: usize, period_ms: u64, now: ClusterTime) -> AttemptsLeft {
        let counted = count_recent(history, period_ms, now);
        // Attempts are sorted by time, so the counted ones are at the end.
        let oldest = history.iter().nth(history.len() - counted).filter(|_| counted > 0);
        AttemptsLeft {
            attempts: u32::try_from(limit.saturating_sub(counted)).unwrap_or(u32::MAX),
            period_ms: oldest.map_or(0, |at| period_ms - now.since_ms(*at)),
        }
    }
}

impl State {
    /// Returns the leader's wall time at the latest entry.
    pub fn wall(&self) -> WallTime {
        self.wall
    }

    pub fn node_runtime(&self, node: NodeId) -> Option<&NodeRuntime> {
        self.runtime.nodes.get(&node).map(|runtime| &**runtime)
    }

    pub fn group_runtime(&self, group: GroupId) -> Option<&GroupRuntime> {
        self.runtime.groups.get(&group).map(|runtime| &**runtime)
    }

    pub fn resource_runtime(&self, resource: ResourceId) -> Option<&ResourceRuntime> {
        self.runtime.resources.get(&resource).map(|runtime| &**runtime)
    }

    /// Returns the reply that the command would get now, without changing the state. Entries that carry no request have
    /// no reply.
    pub fn would_reply(&self, command: &Command) -> Option<Result<Reply, Refusal>> {
        self.clone().apply(self.index + 1, &self.hypothetical_entry(self.time, command.clone().into())).reply
    }

    /// Returns the state right after the command, or after its refusal.
    #[must_use]
    pub fn after(&self, command: &Command) -> State {
        let mut after = self.clone();
        after.apply(self.index + 1, &self.hypothetical_entry(self.time, command.clone().into()));
        after
    }

    /// Returns the resources that the command would delete, at once or when they have stopped.
    pub fn resources_deleted_by(&self, command: &Command) -> Vec<ResourceId> {
        let after = self.after(command);
        let stays =
            |state: &State, id| state.config.resources.get(id).is_some_and(|it| !state.config.group(it.group).deleting);
        self.config.resources.keys().filter(|id| stays(self, *id) && !stays(&after, *id)).copied().collect()
    }

    /// Returns how often the resource may still be restarted in place (policies 5.2).
    pub fn restarts_left(&self, resource: ResourceId) -> AttemptsLeft {
        let (Some(config), Some(runtime)) = (self.config.resources.get(&resource), self.resource_runtime(resource))
        else {
            return AttemptsLeft::default();
        };
        let period_ms = u64::from(config.restart_period_ms);
        AttemptsLeft::new(&runtime.restarts, config.restart_threshold as usize, period_ms, self.time)
    }

    /// Returns how often the group may still fail over because of resource failures (policies 6).
    pub fn failovers_left(&self, group: GroupId) -> AttemptsLeft {
        let (Some(config), Some(runtime)) = (self.config.groups.get(&group), self.group_runtime(group)) else {
            return AttemptsLeft::default();
        };
        let limit = failover_limit(config, self.config.nodes.len());
        AttemptsLeft::new(&runtime.failovers, limit, failover_window_ms(config), self.time)
    }

    /// Returns whether a failed resource of the group is scheduled for an automatic restart.
    pub fn is_recovering(&self, group: GroupId) -> bool {
        let resources = self.config.groups.get(&group).into_iter().flat_map(|group| &group.resources);
        let resources = resources.flat_map(|id| self.config.with_copies(*id));
        resources.filter_map(|id| self.resource_runtime(id)).any(|resource| resource.recovery.due().is_some())
    }

    /// Returns the sets and groups that are configured to start after this set.
    pub fn dependents_of_set(&self, set: GroupSetId) -> (Vec<GroupSetId>, Vec<GroupId>) {
        let order = &self.config.group_dependencies;
        let sets = order.set_dependent_sets.get(&set).into_iter().flatten().copied().collect();
        (sets, order.set_dependent_groups.get(&set).into_iter().flatten().copied().collect())
    }

    pub fn groups_owned_by(&self, node: NodeId) -> Vec<GroupId> {
        self.runtime.owned.get(&node).map(|groups| groups.iter().copied().collect()).unwrap_or_default()
    }

    /// Returns all groups, sorted by name.
    pub fn groups_by_name(&self) -> impl Iterator<Item = &Arc<GroupConfig>> {
        self.config.group_names.values().filter_map(|id| self.config.groups.get(id))
    }

    /// Returns all group sets, sorted by name.
    pub fn group_sets_by_name(&self) -> impl Iterator<Item = GroupSetId> {
        self.config.group_set_names.values().copied()
    }

    /// Returns all resources, sorted by group name and then by their own name.
    pub fn resources_by_name(&self) -> impl Iterator<Item = ResourceId> {
        self.groups_by_name().flat_map(|group| self.resources_of_by_name(group))
    }

    /// Returns the resources of a group, sorted by name.
    pub fn resources_of_by_name(&self, group: &GroupConfig) -> Vec<ResourceId> {
        let mut resources = group.resources.clone();
        resources.sort_by_cached_key(|id| self.config.resources.get(id).map(|resource| fold(&resource.name)));
        resources
    }

    /// Returns a private string property of a group; empty if it is not set.
    pub fn private_text(&self, group: GroupId, name: &str) -> String {
        match self.hive.value(&format!("Groups\\{group}\\Parameters"), name) {
            Some(Value::Sz(text) | Value::ExpandSz(text)) => text.clone(),
            _ => String::new(),
        }
    }

    /// Returns the id for a new node: one above the highest current id.
    pub fn free_node_id(&self) -> NodeId {
        NodeId(self.config.nodes.keys().map(|node| node.0).max().unwrap_or(0) + 1)
    }
}
