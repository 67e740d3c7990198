//! Failback: a group returns to a preferred node (policies 7).
//!
//! There are two triggers: a node that the group prefers to its owner comes Up, or the group's window opens while such
//! a node is Up. The group is then *due*, and moves as soon as it is idle. Being due and waiting for the window are
//! stored with the group; reconciliation clears them when there is no better node. Hours follow the leader's clock and
//! time zone. A clock jump is noticed at the latest when the next full hour was expected.

use crate::apply::Apply;
use crate::config::FailbackWindow;
use crate::outcome::Level;
use crate::policy::events::{name_of_group, name_of_node};
use crate::runtime::{Failback, MoveCause, Timer};
use crate::state::State;
use model::Message;
use model::flags::MoveFlags;
use model::{GroupId, GroupState, LocalTime, NodeId, NodeState, message};

impl Failback {
    pub(crate) fn waits_for_window(self) -> bool {
        matches!(self, Failback::AtWindow { .. })
    }
}

impl FailbackWindow {
    /// Returns whether the time is inside the window. The window spans midnight if its end is before its start, and the
    /// whole day if they are equal.
    fn contains(self, local: LocalTime) -> bool {
        self.hours_since_start(local) < self.length()
    }

    /// Returns when the window last opened, in whole hours of local time since 1970.
    fn last_start(self, local: LocalTime) -> u64 {
        local.hours().saturating_sub(u64::from(self.hours_since_start(local)))
    }

    fn hours_since_start(self, local: LocalTime) -> u32 {
        (local.hour() + 24 - self.start) % 24
    }

    fn length(self) -> u32 {
        match (self.end + 24 - self.start) % 24 {
            0 => 24,
            hours => hours,
        }
    }
}

impl Apply<'_> {
    /// Schedules the failback of groups that prefer a newly joined node to their owners, now or in their windows
    /// (policies 7.4 to 7.6).
    pub(crate) fn fail_back_to_joined(&mut self, node: NodeId) {
        for group in self.state.groups_failing_back_to(node) {
            self.change_group(group, |group| group.failback = Some(Failback::Due));
        }
    }

    /// Drops an obsolete failback, waits for the window, or starts a failback that is due. Returns whether a move was
    /// started.
    pub(crate) fn advance_failback(&mut self, group: GroupId) -> bool {
        let (config, runtime) = (self.state.config.group(group), self.state.group(group));
        let failback = runtime.failback;
        // A moving group, including one that returns to a resumed node, is checked once it has arrived.
        let moving = runtime.moving.is_some_and(|moving| {
            failback.is_none() || moving.why == MoveCause::Resumed || self.state.may_return_after(moving.why)
        });
        if moving || (failback.is_none() && !config.failback_allowed) {
            return false;
        }
        let (window, local) = (config.failback_window, self.state.runtime.local);
        let Some(to) = self.state.failback_target(group) else {
            if failback.is_some() {
                self.change_group(group, |group| group.failback = None);
            }
            return false;
        };
        match (failback, window) {
            (None, None) | (Some(Failback::AtWindow { .. }), Some(_)) => false,
            (None, Some(window)) => self.wait_for_window(group, to, window),
            (Some(Failback::Due), Some(window)) if !window.contains(local) => self.wait_for_window(group, to, window),
            // The preferred node is Up, and no window is in the way any more.
            (Some(Failback::Due), _) | (Some(Failback::AtWindow { .. }), None) => {
                let may = self.state.may_fail_back(group);
                if may {
                    self.start_failback(group, to);
                }
                may
            }
        }
    }

    fn wait_for_window(&mut self, group: GroupId, to: NodeId, window: FailbackWindow) -> bool {
        let since = self.state.runtime.local.hours();
        self.change_group(group, |group| group.failback = Some(Failback::AtWindow { since }));
        let (name, to) = (name_of_group(self.state, group), name_of_node(self.state, to));
        let text = message!(FailbackWaitsForWindow { group: name, to, hour: window.start });
        self.record_group(Level::Information, group, "policies 7.6", text, Vec::new());
        false
    }

    fn start_failback(&mut self, group: GroupId, to: NodeId) {
        let config = self.state.config.group(group).clone();
        let owner = self.state.group(group).owner;
        self.change_group(group, |group| group.failback = None);
        let refused = self.state.nodes_preferred_to(group, to).into_iter().map(|node| {
            let obstacle = self.state.obstacle(group, node, false);
            let why = obstacle.map_or_else(|| message!(IsAvoidedForNow), |obstacle| obstacle.describe());
            (node, message!(CandidateRefused { why }))
        });
        let refused = refused.collect();
        let rule = match config.failback_window {
            Some(_) => "policies 7.6",
            None => "policies 7.5",
        };
        let (name, to_name) = (&config.name, name_of_node(self.state, to));
        let text = message!(GroupFailsBack { group: name, to_name, from: name_of_node(self.state, owner) });
        self.record_group(Level::Information, group, rule, text, refused);
        self.start_move(group, to, MoveCause::Failback, MoveFlags::NONE);
    }

    /// Handles a full hour on the leader's clock: groups whose windows have opened become due.
    pub(crate) fn handle_full_hour(&mut self) {
        self.set_next_hour(None);
        let local = self.state.runtime.local;
        let waiting: Vec<GroupId> = self.state.runtime.window_waits.iter().copied().collect();
        for group in waiting {
            let (Some(window), Some(Failback::AtWindow { since })) =
                (self.state.config.group(group).failback_window, self.state.group(group).failback)
            else {
                continue;
            };
            if window.contains(local) && window.last_start(local) > since {
                self.change_group(group, |group| group.failback = Some(Failback::Due));
            }
        }
        self.schedule_next_hour();
    }

    pub(crate) fn index_window_wait(&mut self, group: GroupId, waits: bool) {
        let waits_now = &mut self.state.runtime.window_waits;
        if !waits {
            if !waits_now.is_empty() {
                waits_now.remove(&group);
            }
        } else if waits_now.insert(group).is_none() {
            self.schedule_next_hour();
        }
    }

    /// Sets a timer for the next full hour while any group waits for its window.
    fn schedule_next_hour(&mut self) {
        if self.state.runtime.next_hour.is_none() && !self.state.runtime.window_waits.is_empty() {
            let left_ms = self.state.runtime.local.ms_to_next_hour();
            self.set_next_hour(Some(self.state.time.plus_ms(left_ms)));
        }
    }

    fn set_next_hour(&mut self, at: Option<model::ClusterTime>) {
        let before = std::mem::replace(&mut self.state.runtime.next_hour, at);
        self.move_timer(Timer::LocalHour, before, at);
    }
}

impl State {
    /// Returns the current failback target: the best preferred node that can accept the group, if it ranks above the
    /// current owner and AutoFailbackType allows failback (policies 7.2 to 7.4). Ignores the window and the group's
    /// state.
    pub fn failback_target(&self, group: GroupId) -> Option<NodeId> {
        if self.config.group(group).failback_allowed { self.preferred_target(group) } else { None }
    }

    /// Like [`State::failback_target`], regardless of AutoFailbackType.
    pub fn preferred_target(&self, group: GroupId) -> Option<NodeId> {
        let better = self.nodes_preferred_to(group, self.group(group).owner);
        better.into_iter().find(|node| self.is_good_target(group, *node))
    }

    /// Returns the groups whose failback target is this node. Scans all groups, so use it only for rare events such as
    /// a join.
    pub(crate) fn groups_failing_back_to(&self, node: NodeId) -> Vec<GroupId> {
        let groups = self.config.groups.values().filter(|group| group.failback_allowed).map(|group| group.id);
        groups.filter(|group| !self.waits_for_node(*group) && self.failback_target(*group) == Some(node)).collect()
    }

    /// Returns whether the group is idle and healthy. A failed, moving or pending group fails back later.
    pub(super) fn may_fail_back(&self, group: GroupId) -> bool {
        let runtime = self.group(group);
        let is_idle =
            matches!(self.group_state(group), GroupState::Online | GroupState::PartialOnline | GroupState::Offline);
        is_idle
            && runtime.moving.is_none()
            && !runtime.parked
            && !self.waits_for_node(group)
            && !self.config.group(group).deleting
            && self.node_state(runtime.owner) != NodeState::Down
            && self.failback_obstacle(group).is_none()
    }

    /// Returns what forbids the group's return to a node, after a failure or a drain alike (policies 7.17).
    pub(crate) fn failback_obstacle(&self, group: GroupId) -> Option<Message> {
        self.check_may_be_moved(group).err().map(|refusal| refusal.message).or_else(|| {
            let moved =
                self.config.has_current_policies().then(|| self.companions(group).into_iter().chain([group]))?;
            let held = moved.into_iter().find(|id| self.is_in_maintenance(*id))?;
            Some(message!(GroupIsInMaintenance { group: name_of_group(self, held) }))
        })
    }

    /// Describes where and when the group fails back, as the end of a sentence; `None` if no failback is pending.
    pub fn describe_failback(&self, group: GroupId) -> Option<Message> {
        let to = name_of_node(self, self.failback_target(group)?);
        match (self.group(group).failback?, self.config.group(group).failback_window) {
            (Failback::AtWindow { .. }, Some(window)) => Some(message!(FailbackFromHour { to, hour: window.start })),
            _ => Some(message!(FailbackAtRest { to })),
        }
    }

    /// Returns NodeFailbackStatus: 1 while a group is failing back to the node, else 0.
    pub(crate) fn failback_status(&self, node: NodeId) -> u32 {
        let comes_back = |moving: crate::runtime::Moving| moving.to == node && moving.why == MoveCause::Failback;
        u32::from(self.runtime.groups.values().any(|group| group.moving.is_some_and(comes_back)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::WallTime;

    fn at(hour: u64) -> LocalTime {
        LocalTime { wall: WallTime((24 * 10 + hour) * 3_600_000 + 1), zone_offset_s: 0 }
    }

    fn hours_inside(start: u32, end: u32) -> Vec<u64> {
        (0..24).filter(|hour| FailbackWindow { start, end }.contains(at(*hour))).collect()
    }

    #[test]
    fn window_includes_its_start_and_excludes_its_end() {
        assert_eq!(hours_inside(2, 5), [2, 3, 4]);
        assert_eq!(hours_inside(22, 1), [0, 22, 23]);
        assert_eq!(hours_inside(3, 3).len(), 24);
    }

    #[test]
    fn window_last_start_is_today_or_yesterday() {
        let window = FailbackWindow { start: 22, end: 1 };
        assert_eq!(window.last_start(at(23)), 24 * 10 + 22);
        assert_eq!(window.last_start(at(0)), 24 * 9 + 22);
    }
}
