//! Tracks the resources that run with properties which have changed since their start (policies 29.6).

use crate::apply::Apply;
use crate::state::State;
use model::fold::equals;
use model::{ResourceId, ResourceState, secret};
use std::sync::Arc;

impl Apply<'_> {
    pub(crate) fn require_restart(&mut self, id: ResourceId) {
        let Some(runtime) = self.state.runtime.resources.get_mut(&id) else { return };
        if runtime.state == ResourceState::Online || runtime.state.is_pending() {
            self.to_restart.insert(self.state.config.resource(id).copy_of.unwrap_or(id));
            // No decision depends on the flag, so the group need not be reconciled.
            Arc::make_mut(runtime).needs_restart = runtime.may_be_running;
        }
    }
}

impl State {
    /// Returns the resources whose properties refer to a secret.
    pub fn users_of_secret(&self, name: &str) -> Vec<ResourceId> {
        let refers = |id: &ResourceId| {
            let properties = self.next_start_spec(*id).map(|start| start.properties).unwrap_or_default();
            let texts = properties.iter().flat_map(|(_, value)| value.texts());
            texts.flat_map(|text| secret::references(text)).any(|used| equals(used, name))
        };
        self.config.resources.keys().copied().filter(refers).collect()
    }
}
