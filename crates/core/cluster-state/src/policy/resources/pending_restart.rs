//! Tracks the resources that run with properties which have changed since their start (policies 29.6).

use crate::apply::Apply;
use crate::state::State;
use api::keys::Object;
use api::record::RecordKind;
use model::fold::equals;
use model::{ResourceId, ResourceState, WallTime, secret};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Each resource of a larger change would search all of it.
const SEARCHED_OBJECTS_MAX: usize = 200;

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
    /// Returns whether a resource runs with other properties than the stored ones.
    pub fn runs_outdated(&self, id: ResourceId) -> bool {
        self.resource_runtime(id).is_some_and(|it| it.needs_restart && !self.are_changes_undone(id, it.state_changed))
    }

    /// Returns whether the history shows that the changes to a resource since that time cancel out.
    fn are_changes_undone(&self, id: ResourceId, since: WallTime) -> bool {
        let original = self.config.resource(self.config.resource(id).copy_of.unwrap_or(id));
        let (path, changes) = (Object::Resource(original.id).path(), self.history.changes());
        let mut values = BTreeMap::new();
        for change in changes.iter().rev().take_while(|it| it.wall >= since).filter(|it| !it.to_restart.is_empty()) {
            if change.objects.len() > SEARCHED_OBJECTS_MAX || change.is_cut {
                return false;
            }
            let has_secret = || change.objects.iter().any(|it| RecordKind::of(&it.path) == Some(RecordKind::Secret));
            match change.objects.iter().find(|it| it.path == path) {
                Some(own) if !has_secret() => {
                    for value in &own.values {
                        values.entry((value.scope, &value.name)).or_insert((None, &value.after)).0 =
                            Some(&value.before);
                    }
                }
                _ if change.to_restart.contains(&original.name) => return false,
                _ => {}
            }
        }
        let reaches_back = changes.front().is_some_and(|oldest| oldest.number == 1 || oldest.wall < since);
        reaches_back && !values.is_empty() && values.values().all(|(first, last)| *first == Some(*last))
    }

    /// Returns the resources whose properties refer to a secret.
    pub fn users_of_secret(&self, name: &str) -> Vec<ResourceId> {
        let names_it = |text: &str| secret::references(text).any(|used| equals(used, name));
        let refers = |id: &ResourceId| {
            let properties = self.next_start_spec(*id).map(|start| start.properties).unwrap_or_default();
            properties.iter().flat_map(|(_, value)| value.texts()).any(|text| names_it(text))
        };
        self.resources_near_text(names_it).into_iter().filter(refers).collect()
    }
}
