//! Policies 11: a group starts only when the groups and sets that it depends on are ready, or after it has waited for
//! the GroupDependencyTimeout in force at that time.

use super::{Invariant, InvariantError};
use crate::fact::{Fact, Scene};
use cluster_state::State;
use cluster_state::config::{GroupConfig, GroupSetConfig};
use model::{ClusterTime, GroupId, GroupState};
use std::collections::BTreeMap;

/// StartupSetting under which a group counts as ready once it is starting.
const DELAY: u32 = 1;

#[derive(Default)]
pub(super) struct GroupDependencies {
    /// The time since which each group is known to be waiting.
    waits: BTreeMap<GroupId, ClusterTime>,
}

impl Invariant for GroupDependencies {
    fn name(&self) -> &'static str {
        "group_dependencies"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let Fact::TookEffect { index, before, after, .. } = fact else { return Ok(()) };
        for config in after.config().groups.values() {
            let (Some(old), Some(new)) = (before.group_runtime(config.id), after.group_runtime(config.id)) else {
                continue;
            };
            // The wait may have started before a forced quorum reset this invariant.
            if let Some(wait) = old.provider_wait {
                self.waits.entry(config.id).or_insert(wait.since);
            }
            if new.provider_wait.is_some() {
                self.waits.entry(config.id).or_insert(after.time());
            }
            let started = !runs(before, config.id)
                && starts_something(before, after, config)
                && !(old.started && old.epoch == new.epoch);
            if started
                && !self.has_waited(config.id, after)
                && !old.provider_wait.is_some_and(|wait| wait.timed_out)
                && let Some(provider) = unready_provider(before, after, config)
            {
                return Err(InvariantError(format!(
                    "entry {index} starts \"{}\" although {provider} is not ready",
                    config.name
                )));
            }
            if new.provider_wait.is_none() {
                self.waits.remove(&config.id);
            }
        }
        Ok(())
    }
}

impl GroupDependencies {
    fn has_waited(&self, group: GroupId, state: &State) -> bool {
        let Some(timeout_s) = state.config().cluster.group_dependency_timeout_s.map(u64::from) else { return false };
        timeout_s == 0 || self.waits.get(&group).is_some_and(|since| state.time().since_ms(*since) >= timeout_s * 1_000)
    }
}

/// Returns true if the entry starts a new attempt. A running resource that comes from another group does not count.
fn starts_something(before: &State, after: &State, group: &GroupConfig) -> bool {
    group.resources.iter().any(|id| !before.may_be_running(*id) && after.may_be_running(*id))
}

fn runs(state: &State, group: GroupId) -> bool {
    let config = state.config().groups.get(&group);
    config.is_some_and(|config| config.resources.iter().any(|id| state.may_be_running(*id)))
}

/// Describes the first provider that was not ready at any point during the entry. A queued move may start in the very
/// entry that brings a provider online, in which case one of its resources has changed state twice.
fn unready_provider(before: &State, state: &State, group: &GroupConfig) -> Option<String> {
    if group.core {
        return None;
    }
    let sequence = |state: &State, id| state.resource_runtime(id).map_or(0, |resource| resource.state_sequence);
    let in_between = |id| sequence(state, id) >= sequence(before, id) + 2;
    let resources = |id: &GroupId| state.config().groups.get(id).map_or(&[][..], |group| &group.resources);
    let online = |id: &GroupId| {
        [before, state].iter().any(|state| state.group_state(*id) == GroupState::Online)
            || resources(id).iter().copied().any(in_between)
    };
    if let Some(provider) = group.depends_on.iter().find(|id| !online(id) && !state.config().is_template(**id)) {
        let name = state.config().groups.get(provider).map_or("", |group| &group.name);
        return Some(format!("\"{name}\" ({}, then {})", before.group_state(*provider), state.group_state(*provider)));
    }
    let sets = &state.config().group_sets;
    let own = sets.values().find(|set| set.groups.contains(&group.id));
    let direct = group.depends_on_set.iter().chain(own.into_iter().flat_map(|set| &set.depends_on));
    let direct = direct.filter_map(|id| sets.get(id));
    let is_global = own.is_some_and(|set| set.is_global);
    let global = sets.values().filter(|set| set.is_global && !is_global);
    direct
        .chain(global)
        .find(|set| !is_set_ready(before, set) && !is_set_ready(state, set))
        .map(|set| format!("the set \"{}\"", set.name))
}

fn is_set_ready(state: &State, set: &GroupSetConfig) -> bool {
    let counts = |id: &&GroupId| match state.group_state(**id) {
        GroupState::Online => true,
        GroupState::Pending | GroupState::PartialOnline => set.startup_setting == DELAY,
        _ => false,
    };
    set.groups.iter().filter(counts).count()
        >= set.startup_count.map_or(set.groups.len(), |count| set.groups.len().min(count as usize))
}
