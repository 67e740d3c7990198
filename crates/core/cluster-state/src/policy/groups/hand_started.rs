//! Keeps a group from starting beside a copy that an administrator has started by hand in maintenance mode (policies
//! 22.16). Such a copy is in no control group of the cluster, so no lease, resource host or watchdog stops it.

use crate::apply::Apply;
use crate::outcome::Level;
use crate::policy::events::{name_of_group, name_of_node};
use crate::policy::replicas::RoleKind;
use crate::runtime::{LeftoverCause, LeftoverWait, Recovery};
use crate::state::State;
use model::level::Feature;
use model::{GroupId, NodeId, ResourceId, message};
use resource_schema::Leftover;

impl Apply<'_> {
    /// Takes the end of maintenance mode, for one resource or all, as the administrator's word that no copy is left. For a
    /// node that is Down it has to be repeated: its return shows nothing about such a copy.
    pub(crate) fn end_maintenance_waits(&mut self, resource: Option<ResourceId>) {
        let waits = self.state.runtime.groups.iter().filter_map(|(id, group)| Some((*id, group.leftover_wait?)));
        let ended = waits.filter(|(group, wait)| {
            self.state.has_outlasted_maintenance(*group, *wait)
                && resource.is_none_or(|id| self.state.parts_on(*group, wait.node).any(|part| part == id))
        });
        for (id, wait) in Vec::from_iter(ended) {
            let node = name_of_node(self.state, wait.node);
            if self.state.active_incarnation(wait.node).is_some() {
                self.clear_leftovers(vec![id], message!(MaintenanceIsOverOn { node }));
            } else {
                let (group, next) = (name_of_group(self.state, id), self.state.end_of_maintenance(id, wait.node));
                let text = message!(GroupStillWaitsForMaintenance { group, node, next });
                self.record_group(Level::Error, id, "policies 22.16", text, Vec::new());
            }
        }
    }
}

impl State {
    /// Returns the wait of a group that is about to leave its owner. If that node can tell, only a resource that had
    /// stopped before counts.
    pub(crate) fn maintenance_wait(&self, group: GroupId, is_owner_silent: bool) -> Option<LeftoverWait> {
        // Nothing of a group that waits already has run on its present owner.
        if !self.supports(Feature::StopProof) || !self.config.is_ordinary(group) || self.binding_wait(group).is_some() {
            return None;
        }
        let may_be_replaced = |id| {
            let resource = self.resource(id);
            let has_failed = resource.is_unhealthy || resource.recovery == Recovery::AfterMaintenance;
            let was_taken_offline = resource.attempt.0 > 0 && !self.desired_online(id);
            is_owner_silent || has_failed || was_taken_offline
        };
        let wait = LeftoverWait { node: self.group(group).owner, until: None, cause: LeftoverCause::Maintenance };
        self.parts_in_maintenance(group, wait.node).any(may_be_replaced).then_some(wait)
    }

    /// Returns whether the wait is one for maintenance whose mode has been cleared.
    pub(super) fn has_outlasted_maintenance(&self, group: GroupId, wait: LeftoverWait) -> bool {
        wait.cause == LeftoverCause::Maintenance && self.parts_in_maintenance(group, wait.node).next().is_none()
    }

    /// Returns the command that ends the maintenance for which a group waits.
    pub(crate) fn end_of_maintenance(&self, group: GroupId, node: NodeId) -> String {
        let part = self.parts_in_maintenance(group, node).chain(self.parts_on(group, node)).next();
        part.map(|id| self.end_maintenance_command(id)).unwrap_or_default()
    }

    /// Leaves out what runs nothing, and what the next owner locks out whoever has started it.
    fn parts_in_maintenance(&self, group: GroupId, node: NodeId) -> impl Iterator<Item = ResourceId> + '_ {
        self.parts_on(group, node).filter(|id| {
            self.ignores_failures(*id) && self.runs_something(*id) && self.leftover(*id) != Leftover::Fenced
        })
    }

    /// Returns the group's resources, and the copy that it promotes on the node.
    fn parts_on(&self, group: GroupId, node: NodeId) -> impl Iterator<Item = ResourceId> + '_ {
        let promotes = self.roles_of(group).any(|(_, kind)| kind == RoleKind::Primary);
        let replica = promotes.then(|| self.replica_on(self.role_target(group)?, node)).flatten();
        self.resources_of(group).iter().copied().chain(replica)
    }
}
