//! Estimates what a retry on another node would interrupt (policies 5.15, 5.19). Such a move is only a chance for the
//! failed resource, but a certain outage for everything that works beside it.

use crate::config::ResourceConfig;
use crate::state::State;
use model::{GroupId, ResourceId, ResourceState, fold};
use resource_schema::types::scheduled_task::{self, LAST_RESULTS, RUNNING};
use resource_schema::{Leftover, ResourceClass};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MoveCost {
    /// Nothing serves clients.
    Free,
    /// The move stops programs that the failed resource depends on, which may have clients of their own.
    Providers,
    /// The move stops a service that does not need the failed resource.
    Service,
}

impl MoveCost {
    /// Returns whether this round of retries may go back to nodes on which the group has failed. The more it interrupts,
    /// the later that begins, and the intervals double.
    pub(super) fn allows_round(self, round: u32) -> bool {
        match self {
            MoveCost::Free => true,
            MoveCost::Providers => round >= 8 && round.is_power_of_two(),
            MoveCost::Service => round >= 32 && round.is_power_of_two(),
        }
    }
}

impl State {
    pub(super) fn move_cost(&self, failed: &ResourceConfig) -> MoveCost {
        let providers = self.providers_breadth_first(failed.id);
        let moved = self.resources_that_move_with(failed.group);
        // Addresses and disks without an application serve programs that run outside the group.
        let has_application = moved.iter().any(|id| self.config.resource(*id).is_application());
        let cost = |id: &ResourceId| {
            let config = self.config.resource(*id);
            match self.resource(*id).state {
                // What will run is not known yet.
                ResourceState::OnlinePending if *id != failed.id => MoveCost::Service,
                ResourceState::Online if config.is_task() && !self.is_task_running(*id) => MoveCost::Free,
                ResourceState::Online if config.is_infrastructure() && has_application => MoveCost::Free,
                ResourceState::Online if providers.contains(id) && config.is_application() => {
                    // Something exclusive is most likely a file system that an agent has mounted.
                    if self.leftover(*id) == Leftover::Exclusive { MoveCost::Free } else { MoveCost::Providers }
                }
                ResourceState::Online => MoveCost::Service,
                _ => MoveCost::Free,
            }
        };
        // What serves on no node waits for something else, and would only go round until that is back.
        let least = if self.is_unserving(failed.id) { MoveCost::Providers } else { MoveCost::Free };
        moved.iter().map(cost).fold(least, MoveCost::max)
    }

    /// Returns whether a move of the group would stop an application.
    pub(crate) fn move_stops_application(&self, group: GroupId) -> bool {
        let is_online = |id: &ResourceId| self.resource(*id).state == ResourceState::Online;
        self.resources_that_move_with(group)
            .iter()
            .any(|id| is_online(id) && self.config.resource(*id).is_application())
    }

    pub(super) fn is_task_running(&self, id: ResourceId) -> bool {
        // A result is a time, a node and a text.
        let last_result = || self.explicit_private(id, LAST_RESULTS)?.texts().last()?.splitn(3, ' ').nth(2);
        self.config.resource(id).is_task() && last_result() == Some(RUNNING)
    }

    fn resources_that_move_with(&self, group: GroupId) -> Vec<ResourceId> {
        self.companions(group).into_iter().chain([group]).flat_map(|id| self.resources_of(id)).copied().collect()
    }
}

impl ResourceConfig {
    /// Returns whether the resource is an address, a name or a disk, which only support an application.
    pub(crate) fn is_infrastructure(&self) -> bool {
        self.is_stateless()
            || resource_schema::find(&self.type_name).is_some_and(|it| it.class == ResourceClass::Storage)
    }

    fn is_task(&self) -> bool {
        fold::equals(&self.type_name, scheduled_task::TYPE.name)
    }

    fn is_application(&self) -> bool {
        !self.is_infrastructure() && !self.is_task()
    }
}
