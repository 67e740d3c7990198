//! The start of the cluster: which groups start by themselves, where, in which order, and after which waits (policies 8, 7.10).
//!
//! It begins with the first node that joins while no other is active. Each group that is to start gets a [`Starting`], which takes it
//! through the stages: it may wait for a node that it prefers, then for the groups of higher priority, then for its own
//! GroupStartDelay; then it begins, and holds back those of lower priority until it is online or has failed. A group without
//! a `Starting` waits for nothing of this: what happens later (failovers, moves, requests) is not held back by a start.
//!
//! Only groups that are being started hold others back, not those that wait for something else: a node that never comes, or a
//! provider of lower priority, must not stop the rest.

use super::super::{GroupRuntime, Hold, Timer};
use crate::apply::Apply;
use crate::outcome::Level;
use crate::runtime::events::{counted, duration, name_of_group, name_of_node};
use crate::runtime::groups::owner_change::MoveReason;
use crate::runtime::placement::{Placement, PlacementTrigger};
use crate::state::State;
use api::keys::Object;
use model::Message;
use model::message::CountUnit;
use model::{ClusterTime, GroupId, GroupState, Guid, NodeId, NodeState, ResourceId, Version, message};
use std::cmp::Reverse;

/// How long the groups of one level of priority hold back the lower ones: the default of PendingTimeout (policies 8.11).
const LEVEL_TIMEOUT_MS: u64 = 180_000;

/// How long groups wait for a node after leases were lost (policies 7.15). Nodes that lost them together join within this time.
const RECOVERY_WAIT_MS: u64 = 5_000;

/// What the first node says about the start.
#[derive(Clone, Copy)]
pub(crate) struct StartOptions {
    /// Nothing is brought online (policies 8.8).
    pub ignore_persistent_state: bool,
    /// Its previous life lost its lease, so the machines are not just booting.
    pub lost_lease: bool,
}

/// What the start as a whole waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Startup {
    /// Until then groups wait for nodes that they prefer: ClusterGroupWaitDelay after the first node joined.
    pub preferred_until: Option<ClusterTime>,
    /// The cluster starts again after leases were lost, so that wait is shorter.
    pub is_recovery: bool,
    /// The level that began latest.
    pub level: Option<u32>,
    /// From then on that level holds no other back.
    pub level_until: Option<ClusterTime>,
}

/// A group's part in the start.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Starting {
    /// Its Priority when the cluster started.
    pub level: u32,
    pub stage: StartStage,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StartStage {
    /// Waits for the best of the nodes that it prefers (policies 7.10).
    ForNode,
    /// Waits for groups of higher priority (policies 8.11).
    ForTurn,
    /// Waits for its GroupStartDelay (policies 8.12).
    Delayed(ClusterTime),
    /// Is being started, and holds back the groups of lower priority.
    InProgress,
}

/// The stages as an index has them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum StartKind {
    ForNode,
    ForTurn,
    Delayed,
    InProgress,
}

impl Starting {
    /// Where the index has the group.
    pub(crate) fn index_key(self, group: GroupId) -> (StartKind, Reverse<u32>, GroupId) {
        let kind = match self.stage {
            StartStage::ForNode => StartKind::ForNode,
            StartStage::ForTurn => StartKind::ForTurn,
            StartStage::Delayed(_) => StartKind::Delayed,
            StartStage::InProgress => StartKind::InProgress,
        };
        (kind, Reverse(self.level), group)
    }

    /// It takes no place on its owner yet.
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
    /// The first node of a start: every group comes to its persistent state, but for those that may not start by
    /// themselves (policies 8).
    pub(crate) fn start_cluster(&mut self, first: NodeId, options: StartOptions) {
        let is_recovery = options.lost_lease && self.state.version() >= Version::THIRD;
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
            for group in self.state.groups_owned_by(first) {
                if !self.state.waits_for_node(group) {
                    self.leave_paused_owner(group);
                }
            }
        }
        self.record_start_order();
        self.drop_preferred_wait();
    }

    /// Without a group that waits for a node nothing is due.
    fn drop_preferred_wait(&mut self) {
        let startup = self.state.runtime.startup;
        if startup.preferred_until.is_some() && self.state.highest_level(StartKind::ForNode).is_none() {
            self.set_startup(Startup { preferred_until: None, ..startup });
        }
    }

    /// What a start holds back, it holds back until the next one at most (policies 8.9).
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

    /// Policies 8.3.
    pub(crate) fn hold_no_automatic_start(&mut self, group: GroupId) {
        self.hold_offline(group, Hold::NoAutomaticStart, "policies 8.3", message!(ItsPriorityIsZero));
    }

    /// Keeps what is wanted online from starting by itself.
    fn hold_offline(&mut self, group: GroupId, hold: Hold, rule: &str, why: Message) {
        let held = |id: &ResourceId| self.state.desired_online(*id) && self.state.resource(*id).hold != Some(hold);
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

    /// The core groups are there before all others and wait for nothing.
    fn enter_start(&mut self, group: GroupId) {
        let config = self.state.config.group(group).clone();
        if config.core || !self.state.should_auto_start(group) {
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

    /// Levels of priority are news only where there are several.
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

    /// To the first suitable one of the nodes that the group prefers. Where there is none, it stays with its owner if that is
    /// active, and reconciliation finds another one if not.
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

    /// Nothing can start on a paused owner: the group goes to a node that can run it, or waits for one.
    fn leave_paused_owner(&mut self, group: GroupId) {
        let runtime = self.state.group(group);
        if runtime.parked {
            return;
        }
        let because = message!(NodeIsPaused { node: name_of_node(self.state, runtime.owner) });
        let Placement { node, refused } = self.state.plan_placement(group, PlacementTrigger::Failure);
        match node {
            // A running resource can be moved into a group that waits. The group then stays where that runs (R0).
            Some(_) if self.state.group_may_be_running(group) => {}
            Some(to) => {
                let reason = MoveReason { level: Level::Warning, rule: "policies 9", because, refused };
                self.change_owner(group, to, false, Some(reason));
            }
            None => self.park(group, because, refused),
        }
    }

    /// The last node is gone: the next start is a new one.
    pub(crate) fn abandon_start(&mut self) {
        let groups: Vec<GroupId> = self.state.runtime.starting.iter().map(|(.., group)| *group).collect();
        for group in groups {
            self.set_starting(group, None);
        }
        self.set_startup(Startup::default());
    }

    /// Looks whether the group still has a part in the start, and whether the node it waits for is there.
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

    /// A request ends what the start holds the group back with.
    pub(crate) fn end_start_waits(&mut self, group: GroupId) {
        if self.state.group(group).starting.is_some() {
            self.set_starting(group, None);
        }
    }

    /// A request has said where the group is to be.
    pub(crate) fn end_node_wait(&mut self, group: GroupId) {
        if let Some(starting) = self.state.group(group).starting.filter(|it| it.stage == StartStage::ForNode) {
            self.set_starting(group, Some(Starting { stage: StartStage::ForTurn, ..starting }));
        }
    }

    /// Lets the groups of the next level begin, if no group of a higher one holds them back (policies 8.11). Answers
    /// whether there is something to reconcile.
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

    /// GroupStartDelay is over.
    pub(crate) fn start_delay_expired(&mut self, group: GroupId) {
        if let Some(starting) = self.state.group(group).starting {
            self.set_in_progress(group, starting);
        }
    }

    /// Only now the group takes its place on the owner: what else that has is looked at again.
    fn set_in_progress(&mut self, group: GroupId, starting: Starting) {
        self.change_group(group, |group| {
            group.starting = Some(Starting { stage: StartStage::InProgress, ..starting });
            group.settled = false;
        });
    }

    /// ClusterGroupWaitDelay is over: every group that waits for a node is looked at again.
    pub(crate) fn preferred_wait_expired(&mut self) {
        self.set_startup(Startup { preferred_until: None, ..self.state.runtime.startup });
        self.dirty.extend(self.state.groups_in(StartKind::ForNode));
    }

    /// Some group takes too long: it goes on, and no longer holds others back.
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
        // The account above stands for the ordinary one.
        self.set_startup(Startup { level: None, ..self.state.runtime.startup });
    }

    /// Ends the part of a group in the start when it has come online, has failed, or waits for something else.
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

    /// Keeps the index and the timer that follow from the group's part in the start.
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

/// Comes before every group in an index.
const MIN_GROUP_ID: GroupId = GroupId(Guid([0; 16]));

/// The rule of a group that goes by its DefaultOwner.
const DEFAULT_OWNER_RULE: &str = "policies 9.14";

impl State {
    /// How long groups wait for a node that they prefer.
    fn preferred_wait_ms(&self, is_recovery: bool) -> u64 {
        let wait_ms = u64::from(self.config.cluster.group_wait_delay_s) * 1_000;
        if is_recovery { wait_ms.min(RECOVERY_WAIT_MS) } else { wait_ms }
    }

    /// Whether anything of the group is wanted online and may start by itself.
    pub(crate) fn should_auto_start(&self, group: GroupId) -> bool {
        self.members_of(self.config.group(group)).any(|member| member.desired_online && member.runtime.hold.is_none())
    }

    /// The nodes that a group prefers at a start, the best first: its preferred owners, or without any its DefaultOwner (policies
    /// 9.14). Only those that may own it.
    fn start_preferences(&self, group: GroupId) -> Vec<NodeId> {
        let config = self.config.group(group);
        let default = config.default_owner.filter(|node| self.config.nodes.contains_key(node));
        let nodes = match config.preferred_owners.is_empty() {
            true => default.into_iter().collect(),
            false => config.preferred_owners.clone(),
        };
        nodes.into_iter().filter(|node| self.not_possible_owner(group, *node).is_none()).collect()
    }

    /// How a group comes to prefer nodes at a start: a relative clause, and the rule.
    fn describe_start_preference(&self, group: GroupId) -> (Message, &'static str) {
        match self.config.group(group).preferred_owners.is_empty() {
            true => (message!(WhereItWasLastMovedTo), DEFAULT_OWNER_RULE),
            false => (message!(WhichItPrefers), "policies 7.10"),
        }
    }

    /// The node that the group waits for: one that is down and that it prefers to all that are Up. `None` when the time for
    /// such waits is over.
    pub(crate) fn awaited_node(&self, group: GroupId) -> Option<NodeId> {
        self.runtime.startup.preferred_until?;
        let preferences = self.start_preferences(group);
        let up = preferences.iter().position(|node| self.node_state(*node) == NodeState::Up);
        let better = &preferences[..up.unwrap_or(preferences.len())];
        better.iter().copied().find(|node| self.node_state(*node) == NodeState::Down)
    }

    /// Whether the group waits for a node at the start of the cluster; then it stays with its owner, even one that is down.
    pub(crate) fn waits_for_node(&self, group: GroupId) -> bool {
        self.group(group).waits_for_node()
    }

    /// The highest level of priority among the groups in a stage.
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
