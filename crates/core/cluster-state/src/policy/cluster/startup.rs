//! Cluster startup: which groups start automatically, where, in which order and after which delays (policies 8, 7.10).
//!
//! Startup begins when a node joins while no other is active. Each group to be started gets a [`Starting`], which
//! tracks its stages: it may wait for a preferred node, then for groups of higher priority, then for its own
//! GroupStartDelay. Then it starts, and blocks groups of lower priority until it is online or has failed. A group
//! without a `Starting` waits for none of this, so startup never delays later failovers, moves or requests.
//!
//! Only groups that are actually starting block others. A group that waits for a node that never joins, or for a
//! provider of lower priority, must not hold up the rest.

use crate::apply::Apply;
use crate::outcome::Level;
use crate::policy::events::{counted, duration, name_of_group, name_of_node};
use crate::policy::groups::owner_change::MoveReason;
use crate::policy::placement::{Placement, PlacementTrigger};
use crate::runtime::{GroupRuntime, Hold, StartKind, StartStage, Starting, Startup, Timer};
use crate::state::State;
use api::keys::Object;
use model::Message;
use model::message::CountUnit;
use model::{ClusterTime, GroupId, GroupState, Guid, NodeId, NodeState, ResourceId, message};
use std::cmp::Reverse;

/// Maximum time for which one priority level blocks the lower ones. Equals the default PendingTimeout (policies 8.11).
const LEVEL_TIMEOUT_MS: u64 = 180_000;

/// Maximum wait for a preferred node after leases were lost (policies 7.15). Nodes that lost them together rejoin
/// within this time.
const RECOVERY_WAIT_MS: u64 = 5_000;

/// Startup options from the first node to join.
#[derive(Clone, Copy)]
pub(crate) struct StartOptions {
    /// Bring nothing online (policies 8.8).
    pub ignore_persistent_state: bool,
    /// The node's previous incarnation lost its lease, so this is not a cold boot.
    pub lost_lease: bool,
}

impl Starting {
    /// Returns the group's key in the startup index.
    pub(crate) fn index_key(self, group: GroupId) -> (StartKind, Reverse<u32>, GroupId) {
        let kind = match self.stage {
            StartStage::ForNode => StartKind::ForNode,
            StartStage::ForTurn => StartKind::ForTurn,
            StartStage::Delayed(_) => StartKind::Delayed,
            StartStage::InProgress => StartKind::InProgress,
        };
        (kind, Reverse(self.level), group)
    }

    /// Returns whether the group is still waiting, and so has no allocation on its owner yet.
    pub(crate) fn waits(self) -> bool {
        self.stage != StartStage::InProgress
    }

    pub(crate) fn due(self) -> Option<ClusterTime> {
        match self.stage {
            StartStage::Delayed(until) => Some(until),
            StartStage::ForNode | StartStage::ForTurn | StartStage::InProgress => None,
        }
    }
}

impl GroupRuntime {
    /// See [`State::waits_for_node`].
    pub(crate) fn waits_for_node(&self) -> bool {
        self.starting.is_some_and(|starting| starting.stage == StartStage::ForNode)
    }
}

impl Apply<'_> {
    /// Starts the cluster when its first node joins: every group is brought to its persistent state, unless it may not
    /// start automatically (policies 8).
    pub(crate) fn start_cluster(&mut self, first: NodeId, options: StartOptions) {
        let is_recovery = options.lost_lease;
        let wait_ms = self.state.preferred_wait_ms(is_recovery);
        let until = (wait_ms > 0).then(|| self.state.time.plus_ms(wait_ms));
        self.set_startup(Startup { preferred_until: until, is_recovery, ..Startup::default() });
        let groups: Vec<GroupId> = self.state.runtime.groups.keys().copied().collect();
        for group in groups {
            self.change_group(group, |group| {
                group.started = false;
                group.settled = false;
                group.starting = None;
                group.failback = None;
                group.preempted_by = None;
                group.preemption = None;
            });
            self.hold_at_start(group, options.ignore_persistent_state);
            self.enter_start(group);
        }
        if self.state.node_state(first) == NodeState::Paused {
            for group in self.state.movable_groups_on(first) {
                if !self.state.waits_for_node(group) {
                    self.leave_paused_owner(group);
                }
            }
        }
        self.record_start_order();
        self.drop_preferred_wait();
    }

    /// Cancels the preferred-node timer if no group is waiting for a node.
    fn drop_preferred_wait(&mut self) {
        let startup = self.state.runtime.startup;
        if startup.preferred_until.is_some() && self.state.highest_level(StartKind::ForNode).is_none() {
            self.set_startup(Startup { preferred_until: None, ..startup });
        }
    }

    /// Replaces the holds on the group's resources. A hold from one startup lasts until the next one at most (policies
    /// 8.9).
    fn hold_at_start(&mut self, group: GroupId, ignore: bool) {
        for id in self.state.resources_of(group).to_vec() {
            if self.state.resource(id).hold.is_some() {
                self.change_resource(id, |resource| resource.hold = None);
            }
        }
        let config = self.state.config.group(group);
        if ignore {
            let why = message!(PersistentStatesWereIgnored);
            self.hold_offline(group, Hold::PersistentStateIgnored, "policies 8.8", why);
        } else if self.state.config.cluster.ignore_persistent_state_on_startup {
            let why = message!(IgnorePersistentStateIsSet);
            self.hold_offline(group, Hold::PersistentStateIgnored, "policies 8.8", why);
        } else if config.priority == 0 {
            self.hold_no_automatic_start(group);
        } else if !config.cold_start {
            self.hold_offline(group, Hold::ColdStart, "policies 8.5", message!(ItsColdStartSettingIsOne));
        }
    }

    /// Holds a group with Priority 0 offline (policies 8.3).
    pub(crate) fn hold_no_automatic_start(&mut self, group: GroupId) {
        self.hold_offline(group, Hold::NoAutomaticStart, "policies 8.3", message!(ItsPriorityIsZero));
    }

    /// Prevents the resources that should be online from starting automatically.
    fn hold_offline(&mut self, group: GroupId, hold: Hold, rule: &str, why: Message) {
        let held = |id: &ResourceId| self.state.is_requested_online(*id) && self.state.resource(*id).hold != Some(hold);
        let wanted: Vec<ResourceId> = self.state.resources_of(group).iter().copied().filter(held).collect();
        if wanted.is_empty() {
            return;
        }
        for id in wanted {
            self.change_resource(id, |resource| resource.hold = Some(hold));
        }
        let name = name_of_group(self.state, group);
        let text = message!(GroupNotStartedAutomatically { group: name, why });
        self.record_group(Level::Information, group, rule, text, Vec::new());
    }

    /// Enrolls a group in the startup. Core groups and copies start before all others and wait for nothing.
    fn enter_start(&mut self, group: GroupId) {
        let config = self.state.config.group(group).clone();
        if config.core || !self.state.config.is_ordinary(group) || !self.state.should_auto_start(group) {
            return;
        }
        let awaited = self.state.awaited_node(group);
        let stage = if awaited.is_some() { StartStage::ForNode } else { StartStage::ForTurn };
        self.set_starting(group, Some(Starting { level: config.priority, stage }));
        match awaited {
            Some(node) => {
                let wait = duration(self.state.preferred_wait_ms(self.state.runtime.startup.is_recovery));
                let (name, node) = (&config.name, name_of_node(self.state, node));
                let (which, rule) = self.state.describe_start_preference(group);
                let text = message!(GroupWaitsForNode { group: name, node, which, wait });
                self.record_group(Level::Information, group, rule, text, Vec::new());
            }
            None => self.place_for_start(group),
        }
    }

    /// Records the start order, if there is more than one priority level.
    fn record_start_order(&mut self) {
        let mut levels: Vec<u32> = self.state.runtime.starting.iter().map(|(_, Reverse(level), _)| *level).collect();
        levels.sort_unstable_by_key(|level| Reverse(*level));
        levels.dedup();
        if levels.len() > 1 {
            let text = message!(GroupsStartByPriority { levels });
            let subject = self.state.subject(&Object::Cluster);
            self.record(Level::Information, subject, "policies 8.10", text, Vec::new());
        }
    }

    /// Moves the group to its first suitable preferred node. If there is none, it stays on an active owner; otherwise
    /// reconciliation finds a new one.
    fn place_for_start(&mut self, group: GroupId) {
        let owner = self.state.group(group).owner;
        let suitable = |node: &NodeId| self.state.obstacle(group, *node, false).is_none();
        let preferences = self.state.start_preferences(group);
        let ideal = preferences.iter().copied().find(|node| self.state.is_good_target(group, *node));
        let best = ideal.or_else(|| preferences.iter().copied().find(suitable));
        match best {
            Some(best) if best != owner && !self.state.group_may_be_running(group) => {
                let (_, rule) = self.state.describe_start_preference(group);
                let because = match rule {
                    DEFAULT_OWNER_RULE => message!(ItWasLastMovedThere),
                    _ => message!(GroupPrefersNode { node: name_of_node(self.state, best) }),
                };
                let reason = MoveReason { level: Level::Information, rule, because, refused: Vec::new() };
                self.change_owner(group, best, false, Some(reason));
            }
            Some(_) => {}
            None if self.state.node_state(owner) == NodeState::Paused => self.leave_paused_owner(group),
            None => {}
        }
    }

    /// Moves the group off a paused owner, where nothing can start, or parks it until a node can run it.
    fn leave_paused_owner(&mut self, group: GroupId) {
        let runtime = self.state.group(group);
        if runtime.parked {
            return;
        }
        let because = message!(NodeIsPaused { node: name_of_node(self.state, runtime.owner) });
        let Placement { node, refused } = self.state.plan_placement(group, PlacementTrigger::Failure);
        match node {
            // A running resource can be moved into a waiting group. The group must then stay where that resource runs
            // (R0).
            Some(_) if self.state.group_may_be_running(group) => {}
            Some(to) => {
                let reason = MoveReason { level: Level::Warning, rule: "policies 9", because, refused };
                self.change_owner(group, to, false, Some(reason));
            }
            None => self.park(group, because, refused),
        }
    }

    /// Resets the startup after the last node has left. The next join starts over.
    pub(crate) fn abandon_start(&mut self) {
        let groups: Vec<GroupId> = self.state.runtime.starting.iter().map(|(.., group)| *group).collect();
        for group in groups {
            self.set_starting(group, None);
        }
        self.set_startup(Startup::default());
    }

    /// Checks whether the group is still part of the startup and whether its wait for a node is over. Returns whether
    /// anything changed.
    pub(crate) fn advance_group_start(&mut self, group: GroupId) -> bool {
        let Some(starting) = self.state.group(group).starting else { return false };
        if !self.state.should_auto_start(group) {
            self.set_starting(group, None);
            return true;
        }
        if starting.stage != StartStage::ForNode || self.state.awaited_node(group).is_some() {
            return false;
        }
        self.set_starting(group, Some(Starting { stage: StartStage::ForTurn, ..starting }));
        let name = name_of_group(self.state, group);
        if self.state.runtime.startup.preferred_until.is_none() {
            let wait = duration(self.state.preferred_wait_ms(self.state.runtime.startup.is_recovery));
            let text = message!(GroupHasWaitedForNode { group: name, wait });
            self.record_group(Level::Warning, group, "policies 7.10", text, Vec::new());
        }
        self.place_for_start(group);
        true
    }

    /// Cancels all of the group's startup waits, because a request overrides them.
    pub(crate) fn end_start_waits(&mut self, group: GroupId) {
        if self.state.group(group).starting.is_some() {
            self.set_starting(group, None);
        }
    }

    /// Cancels the wait for a preferred node, because a request has chosen the node.
    pub(crate) fn end_node_wait(&mut self, group: GroupId) {
        if let Some(starting) = self.state.group(group).starting.filter(|it| it.stage == StartStage::ForNode) {
            self.set_starting(group, Some(Starting { stage: StartStage::ForTurn, ..starting }));
        }
    }

    /// Starts the next priority level unless a higher one still blocks it (policies 8.11). Returns whether there is
    /// anything to reconcile.
    pub(crate) fn advance_start(&mut self) -> bool {
        if self.state.runtime.starting.is_empty() && self.state.runtime.startup == Startup::default() {
            return false;
        }
        self.drop_preferred_wait();
        let Some(level) = self.state.highest_level(StartKind::ForTurn) else {
            self.set_level_wait(None);
            if self.state.runtime.starting.is_empty() {
                self.set_startup(Startup::default());
            }
            return false;
        };
        if self.state.highest_level(StartKind::InProgress).is_some_and(|holding| holding > level) {
            return false;
        }
        let startup = self.state.runtime.startup;
        if startup.level.is_some_and(|before| before > level) {
            let text = message!(PriorityStarts { level });
            let subject = self.state.subject(&Object::Cluster);
            self.record(Level::Information, subject, "policies 8.11", text, Vec::new());
        }
        self.set_startup(Startup { level: Some(level), ..startup });
        for group in self.state.groups_at(StartKind::ForTurn, level) {
            self.begin_start(group);
        }
        let others_wait = self.state.highest_level(StartKind::ForTurn).is_some();
        self.set_level_wait(others_wait.then(|| self.state.time.plus_ms(LEVEL_TIMEOUT_MS)));
        true
    }

    fn begin_start(&mut self, group: GroupId) {
        let config = self.state.config.group(group).clone();
        let Some(starting) = self.state.group(group).starting else { return };
        if config.start_delay_ms == 0 {
            self.set_in_progress(group, starting);
            return;
        }
        let delay_ms = u64::from(config.start_delay_ms);
        let stage = StartStage::Delayed(self.state.time.plus_ms(delay_ms));
        self.set_starting(group, Some(Starting { stage, ..starting }));
        let text = message!(GroupStartIsDelayed { group: config.name, delay: duration(delay_ms) });
        self.record_group(Level::Information, group, "policies 8.12", text, Vec::new());
    }

    /// Handles the expiry of GroupStartDelay.
    pub(crate) fn start_delay_expired(&mut self, group: GroupId) {
        if let Some(starting) = self.state.group(group).starting {
            self.set_in_progress(group, starting);
        }
    }

    /// Marks the group as starting. It only now gets its allocation, so the other groups on its owner are checked
    /// again.
    fn set_in_progress(&mut self, group: GroupId, starting: Starting) {
        self.change_group(group, |group| {
            group.starting = Some(Starting { stage: StartStage::InProgress, ..starting });
            group.settled = false;
        });
    }

    /// Handles the expiry of ClusterGroupWaitDelay: rechecks every group that waits for a node.
    pub(crate) fn preferred_wait_expired(&mut self) {
        self.set_startup(Startup { preferred_until: None, ..self.state.runtime.startup });
        self.dirty.extend(self.state.groups_in(StartKind::ForNode));
    }

    /// Handles the timeout of a priority level. Its slow groups keep starting but no longer block others.
    pub(crate) fn level_wait_expired(&mut self) {
        self.set_level_wait(None);
        let Some(next) = self.state.highest_level(StartKind::ForTurn) else { return };
        let in_progress = self.state.groups_in(StartKind::InProgress);
        let late = match in_progress.as_slice() {
            [one] => message!(GroupOfHigherPriorityHas { group: name_of_group(self.state, *one) }),
            several => message!(GroupsOfHigherPriorityHave { groups: counted(several.len(), CountUnit::Group) }),
        };
        for group in in_progress {
            self.set_starting(group, None);
        }
        let text = message!(PriorityStartsLate { next, late, wait: duration(LEVEL_TIMEOUT_MS) });
        let subject = self.state.subject(&Object::Cluster);
        self.record(Level::Warning, subject, "policies 8.16", text, Vec::new());
        // The event above replaces the usual one for the next level.
        self.set_startup(Startup { level: None, ..self.state.runtime.startup });
    }

    /// Removes a group from the startup once it is online, has failed, or waits for something else.
    pub(crate) fn finish_group_start(&mut self, group: GroupId) {
        if self.state.runtime.starting.is_empty() {
            return;
        }
        let in_progress =
            self.state.group(group).starting.is_some_and(|starting| starting.stage == StartStage::InProgress);
        if in_progress && self.state.group_state(group) != GroupState::Pending {
            self.set_starting(group, None);
        }
    }

    fn set_starting(&mut self, group: GroupId, starting: Option<Starting>) {
        self.change_group(group, |group| group.starting = starting);
    }

    fn set_level_wait(&mut self, until: Option<ClusterTime>) {
        self.set_startup(Startup { level_until: until, ..self.state.runtime.startup });
    }

    fn set_startup(&mut self, startup: Startup) {
        let before = std::mem::replace(&mut self.state.runtime.startup, startup);
        self.move_timer(Timer::PreferredWait, before.preferred_until, startup.preferred_until);
        self.move_timer(Timer::StartLevel, before.level_until, startup.level_until);
    }

    /// Updates the startup index and the delay timer after a group's stage has changed.
    pub(crate) fn index_starting(&mut self, group: GroupId, from: Option<Starting>, to: Option<Starting>) {
        if from == to {
            return;
        }
        let due = |starting: Option<Starting>| starting.and_then(Starting::due);
        self.move_timer(Timer::StartDelay(group), due(from), due(to));
        if let Some(from) = from {
            self.state.runtime.starting.remove(&from.index_key(group));
        }
        if let Some(to) = to {
            self.state.runtime.starting.insert(to.index_key(group));
        }
    }
}

/// The lowest group id, used as a range bound in the index.
const MIN_GROUP_ID: GroupId = GroupId(Guid([0; 16]));

/// The rule cited when a group is placed by its DefaultOwner.
const DEFAULT_OWNER_RULE: &str = "policies 9.14";

impl State {
    /// Returns how long groups wait for a preferred node.
    fn preferred_wait_ms(&self, is_recovery: bool) -> u64 {
        // Forced quorum means that the other nodes will not come back.
        if self.config.cluster.forced_quorum && !self.config.old_logs.waits_after_forced_quorum {
            return 0;
        }
        let wait_ms = u64::from(self.config.cluster.group_wait_delay_s) * 1_000;
        if is_recovery { wait_ms.min(RECOVERY_WAIT_MS) } else { wait_ms }
    }

    /// Returns whether any resource of the group should be online and may start automatically.
    pub(crate) fn should_auto_start(&self, group: GroupId) -> bool {
        self.members_of(self.config.group(group)).any(|member| member.desired_online && member.runtime.hold.is_none())
    }

    /// Returns the nodes that a group prefers at startup, best first: its preferred owners, or else its DefaultOwner
    /// (policies 9.14). Only possible owners are included.
    fn start_preferences(&self, group: GroupId) -> Vec<NodeId> {
        let config = self.config.group(group);
        let default = config.default_owner.filter(|node| self.config.nodes.contains_key(node));
        let nodes = match config.preferred_owners.is_empty() {
            true => default.into_iter().collect(),
            false => config.preferred_owners.clone(),
        };
        nodes
            .into_iter()
            .filter(|node| self.not_possible_owner(group, *node).is_none() && !self.is_avoided_for_quarantine(*node))
            .collect()
    }

    /// Returns why the group prefers a node at startup, as a relative clause, and the rule.
    fn describe_start_preference(&self, group: GroupId) -> (Message, &'static str) {
        match self.config.group(group).preferred_owners.is_empty() {
            true => (message!(WhereItWasLastMovedTo), DEFAULT_OWNER_RULE),
            false => (message!(WhichItPrefers), "policies 7.10"),
        }
    }

    /// Returns the node that the group waits for: one that is Down and preferred over all nodes that are Up. `None`
    /// after the deadline.
    pub(crate) fn awaited_node(&self, group: GroupId) -> Option<NodeId> {
        self.runtime.startup.preferred_until.filter(|_| !self.config.group(group).takes_best_owner)?;
        let preferences = self.start_preferences(group);
        let up = preferences.iter().position(|node| self.node_state(*node) == NodeState::Up);
        let better = &preferences[..up.unwrap_or(preferences.len())];
        better.iter().copied().find(|node| self.node_state(*node) == NodeState::Down)
    }

    /// Returns whether the group waits for a node during startup. It then keeps its owner, even one that is down.
    pub(crate) fn waits_for_node(&self, group: GroupId) -> bool {
        self.group(group).waits_for_node()
    }

    /// Returns the highest priority among the groups in a stage.
    pub(crate) fn highest_level(&self, kind: StartKind) -> Option<u32> {
        let first = self.runtime.starting.range((kind, Reverse(u32::MAX), MIN_GROUP_ID)..).next();
        first.filter(|(found, ..)| *found == kind).map(|(_, Reverse(level), _)| *level)
    }

    fn groups_at(&self, kind: StartKind, level: u32) -> Vec<GroupId> {
        let from = (kind, Reverse(level), MIN_GROUP_ID);
        let groups = self.runtime.starting.range(from..);
        groups.take_while(|(of, Reverse(at), _)| (*of, *at) == (kind, level)).map(|(.., group)| *group).collect()
    }

    pub(crate) fn groups_in(&self, kind: StartKind) -> Vec<GroupId> {
        let from = (kind, Reverse(u32::MAX), MIN_GROUP_ID);
        self.runtime.starting.range(from..).take_while(|(of, ..)| *of == kind).map(|(.., group)| *group).collect()
    }
}
