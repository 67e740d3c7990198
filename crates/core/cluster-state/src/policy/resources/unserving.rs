//! Recovery of a resource that runs and does not serve: it fails its health check, or its start never ends (policies 5.21
//! to 5.23). The cause may be something that all nodes need, and no other node can try without a move.
//!
//! All of this yields to a limit that the user has set.

use crate::config::ResourceConfig;
use crate::state::State;
use api::keys::Object;
use model::property::RESTART_LIMITS;
use model::{Feature, GroupId, ResourceId, Win32Code};
use resource_schema::health_properties::HEALTH_CHECK_FAILED;

/// A restart that makes the resource healthy shows that its node can run it. Only so many relapses speak against it.
const RELAPSES_MAX: u32 = 10;
const TIMEOUTS: [Win32Code; 2] = [Win32Code::ERROR_TIMEOUT, Win32Code::ERROR_RESOURCE_CALL_TIMED_OUT];

impl State {
    /// Returns whether the cluster asks for evidence before it moves a group for a check or a probe.
    pub fn needs_evidence(&self) -> bool {
        self.version().supports(Feature::Evidence)
    }

    pub(super) fn has_default_recovery(&self, id: ResourceId) -> bool {
        self.needs_evidence() && !self.is_any_set(&Object::Resource(id), &RESTART_LIMITS)
    }

    pub(super) fn has_timed_out(&self, id: ResourceId) -> bool {
        TIMEOUTS.contains(&Win32Code(self.resource(id).status_code))
    }

    pub(super) fn is_unserving(&self, id: ResourceId) -> bool {
        (self.has_timed_out(id) || self.resource(id).status_code == HEALTH_CHECK_FAILED.number())
            && self.has_default_recovery(id)
    }

    /// Returns whether a node check of the group shows that the cause of a resource's failure is on all nodes.
    pub(super) fn is_unserving_everywhere(&self, config: &ResourceConfig) -> bool {
        self.is_unserving(config.id) && self.fails_a_check_everywhere(config.group)
    }

    fn fails_a_check_everywhere(&self, group: GroupId) -> bool {
        let fails = |node, name: &str| self.check_result(node, name).is_some_and(|result| result.failure.is_some());
        self.config.group(group).checks.iter().any(|check| {
            let mut active = self.config.nodes.keys().filter(|node| self.active_incarnation(**node).is_some());
            active.all(|node| fails(*node, &check.name))
        })
    }

    /// Returns how many restarts the latest failure of a resource is allowed.
    pub(super) fn restart_threshold(&self, config: &ResourceConfig) -> u32 {
        match self.is_unserving(config.id) {
            true if self.fails_a_check_everywhere(config.group) => u32::MAX,
            true if !self.has_timed_out(config.id) => config.restart_threshold.max(RELAPSES_MAX),
            _ => config.restart_threshold,
        }
    }
}
