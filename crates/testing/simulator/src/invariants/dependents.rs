//! Policies 2: a resource is Online or OnlinePending only while its providers are online. One that has lost them is
//! going offline, or is waiting for its own dependents to stop.

use super::{Invariant, InvariantError};
use crate::fact::{Fact, Scene};
use cluster_state::State;
use model::ResourceState;

pub(super) struct Dependents;

impl Invariant for Dependents {
    fn name(&self) -> &'static str {
        "dependents"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let Fact::TookEffect { index, after, .. } = fact else { return Ok(()) };
        for resource in after.config().resources.values().filter(|it| !after.config().is_template(it.group)) {
            let Some(runtime) = after.resource_runtime(resource.id) else {
                return Err(InvariantError(format!("after entry {index} \"{}\" has no runtime part", resource.name)));
            };
            if !matches!(runtime.state, ResourceState::Online | ResourceState::OnlinePending) {
                continue;
            }
            let online = |id: &model::ResourceId| {
                after.resource_runtime(*id).is_some_and(|provider| provider.state == ResourceState::Online)
            };
            let is_held_up =
                || has_running_dependents(after, resource.id) || after.copy_waits_for_dependents(resource.group);
            if !resource.dependencies.satisfied(online) && !is_held_up() {
                let (name, state) = (&resource.name, runtime.state);
                return Err(InvariantError(format!("after entry {index} \"{name}\" is {state} without its providers")));
            }
        }
        Ok(())
    }
}

fn has_running_dependents(state: &State, provider: model::ResourceId) -> bool {
    let mut resources = state.config().resources.values();
    resources.any(|dependent| {
        dependent.dependencies.providers().any(|needed| *needed == provider) && state.may_be_running(dependent.id)
    })
}
