//! Moves a running group whose owner has lost the carrier, or its own address in the clients' subnet, once another node
//! has been better off for a moment (policies 36.2). The address stays online meanwhile, so that a restart of the switch
//! stops nothing.

use crate::apply::Apply;
use crate::policy::resources::preconditions::OWNER_GRACE_MS;
use crate::state::State;
use model::{ClusterTime, GroupId, NodeId, ResourceId, ResourceState};

/// The grace period is counted in ticks, each of which has to be committed before the next is proposed. The clock of a
/// leader keeps running until it notices a pause, so one deadline would pass while no node can report its carrier.
const GRACE_STEPS: u32 = 5;

impl Apply<'_> {
    /// Starts or cancels the grace periods, after a change of adapters or of the nodes that could take a group.
    pub(crate) fn watch_carriers(&mut self) {
        for group in Vec::from_iter(self.state.runtime.groups.keys().copied()) {
            self.watch_carrier(group);
        }
    }

    pub(crate) fn watch_carrier(&mut self, id: GroupId) {
        let cut_off = self.state.address_without_carrier(id).filter(|_| !self.state.config.old_logs.ignores_carrier);
        let can_move = cut_off.is_some_and(|(address, _)| self.state.plan_for_cut_off(address).node.is_some());
        if can_move != self.state.group(id).leave_at.is_some()
            && !self.state.is_about_to_stop(self.state.group(id).owner)
        {
            let at = can_move.then(|| self.state.time.plus_ms(self.state.grace_step_ms(id)));
            self.change_group(id, |group| (group.leave_at, group.grace_steps_left) = (at, GRACE_STEPS - 1));
        }
    }

    /// Handles [`GroupRuntime::leave_at`](crate::runtime::GroupRuntime::leave_at). On a stopping node, the drain then
    /// moves the group.
    pub(crate) fn leave_owner_due(&mut self, id: GroupId, due: ClusterTime) {
        if let Some(steps_left) = self.state.group(id).grace_steps_left.checked_sub(1) {
            let (now, step_ms) = (self.state.time, self.state.grace_step_ms(id));
            // The usual delays of ticks do not add up.
            let from = if now.since_ms(due) < step_ms { due } else { now };
            let at = Some(from.plus_ms(step_ms));
            return self.change_group(id, |group| (group.leave_at, group.grace_steps_left) = (at, steps_left));
        }
        self.change_group(id, |group| group.leave_at = None);
        if let Some((address, network)) = self.state.address_without_carrier(id) {
            self.move_cut_off_address(address, &network, "policies 36.2");
        }
    }

    /// Lets groups return to the nodes whose links are back (policies 7.16). `missed` is the result of
    /// [`State::awaited_links`] from before the change.
    pub(crate) fn fail_back_to_reconnected(&mut self, missed: Vec<(GroupId, NodeId)>) {
        for (group, node) in missed {
            if !self.state.lacks_link(group, node) {
                self.fail_back_to_recovered(node, [group]);
            }
        }
    }
}

impl State {
    /// Returns the groups that move by themselves, each with the nodes that lack one of its links.
    pub(crate) fn awaited_links(&self) -> Vec<(GroupId, NodeId)> {
        let groups = self.config.groups.values().filter(|it| it.failback_allowed || self.depends_on_node_health(it.id));
        let pairs = groups.flat_map(|group| self.staying_nodes().map(|node| (group.id, node)));
        pairs.filter(|(group, node)| self.lacks_link(*group, *node)).collect()
    }

    fn grace_step_ms(&self, group: GroupId) -> u64 {
        // A needless move of a bare address costs little.
        let grace_ms = if self.move_stops_application(group) { OWNER_GRACE_MS } else { OWNER_GRACE_MS / 2 };
        grace_ms / u64::from(GRACE_STEPS)
    }

    fn address_without_carrier(&self, group: GroupId) -> Option<(ResourceId, String)> {
        let owner = self.group(group).owner;
        let mut online =
            self.resources_of(group).iter().filter(|id| self.resource(**id).state == ResourceState::Online);
        online.find_map(|id| Some((*id, self.missing_link(self.config.resource(*id), owner)?)))
    }
}
