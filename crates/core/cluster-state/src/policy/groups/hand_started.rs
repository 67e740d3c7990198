//! Keeps a group from starting beside a copy that an administrator has started by hand in maintenance mode (policies
//! 22.16). Such a copy is in no control group of the cluster, so no lease, resource host or watchdog stops it.

use crate::apply::Apply;
use crate::policy::events::name_of_node;
use crate::runtime::{LeftoverCause, LeftoverWait, Recovery};
use crate::state::State;
use model::level::Feature;
use model::{GroupId, ResourceId, message};
use resource_schema::Leftover;
use resource_schema::declarations::Runs;

impl Apply<'_> {
    /// Takes back the groups whose maintenance has ended. A node that is Down still has to show that its own hosts have
    /// left nothing.
    pub(crate) fn end_maintenance_waits(&mut self) {
        let waits = self.state.runtime.groups.iter().filter_map(|(id, group)| Some((*id, group.leftover_wait?)));
        let ended = waits.filter(|(group, wait)| {
            wait.cause == LeftoverCause::Maintenance && self.state.parts_in_maintenance(*group).next().is_none()
        });
        for (group, wait) in Vec::from_iter(ended) {
            if self.state.active_incarnation(wait.node).is_some() {
                let why = message!(MaintenanceIsOverOn { node: name_of_node(self.state, wait.node) });
                self.clear_leftovers(vec![group], why);
            } else {
                self.wait_for_leftovers(group, LeftoverWait { cause: LeftoverCause::Silent, ..wait });
            }
        }
    }
}

impl State {
    /// Returns the wait of a group that is about to leave its owner. If that node can tell, only a resource that it has
    /// seen stop counts.
    pub(crate) fn maintenance_wait(&self, group: GroupId, is_owner_silent: bool) -> Option<LeftoverWait> {
        // Nothing of a group that waits already has run on its present owner.
        if !self.supports(Feature::StopProof) || !self.config.is_ordinary(group) || self.binding_wait(group).is_some() {
            return None;
        }
        let may_be_replaced = |id| {
            let resource = self.resource(id);
            is_owner_silent || resource.is_unhealthy || resource.recovery == Recovery::AfterMaintenance
        };
        let wait = LeftoverWait { node: self.group(group).owner, until: None, cause: LeftoverCause::Maintenance };
        self.parts_in_maintenance(group).any(may_be_replaced).then_some(wait)
    }

    /// Returns the command that ends the maintenance of a group.
    pub(crate) fn end_of_maintenance(&self, group: GroupId) -> String {
        self.parts_in_maintenance(group).next().map(|id| self.end_maintenance_command(id)).unwrap_or_default()
    }

    /// Leaves out what runs nothing, and what the next owner locks out whoever has started it.
    fn parts_in_maintenance(&self, group: GroupId) -> impl Iterator<Item = ResourceId> + '_ {
        self.resources_of(group).iter().copied().filter(|id| {
            let known = || resource_schema::implementation(&self.config.resource(*id).type_name);
            self.ignores_failures(*id)
                && known().is_none_or(|known| known.safeguards.stop_proof.runs != Runs::Nothing)
                && self.leftover(*id) != Leftover::Fenced
        })
    }
}
