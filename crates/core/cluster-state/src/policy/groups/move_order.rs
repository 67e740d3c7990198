//! Keeps a group running at the start of a planned move, until the dependents that leave too have stopped (policies
//! 11.27). A failover does not wait.

use crate::apply::Apply;
use crate::config::Config;
use crate::policy::resources::dependency_order::Steps;
use crate::runtime::Failback;
use crate::state::State;
use model::level::Feature;
use model::{GroupId, ResourceState};
use std::collections::BTreeSet;

impl Apply<'_> {
    /// Removes the stops of an ordinary group that have to wait.
    pub(crate) fn defer_provider_stop(&mut self, group: GroupId, steps: &mut Steps) {
        let is_deferred = !steps.stop.is_empty() && self.state.awaited_dependent(group).is_some();
        if is_deferred {
            steps.stop.clear();
        }
        if self.state.group(group).has_deferred_steps != is_deferred {
            self.change_group(group, |group| group.has_deferred_steps = is_deferred);
        }
    }

    /// Marks the groups whose wait is over, and returns whether there are any.
    pub(crate) fn release_providers(&mut self) -> bool {
        let state = &*self.state;
        let is_over = |id: &&GroupId| state.config.is_ordinary(**id) && state.awaited_dependent(**id).is_none();
        self.dirty.extend(state.runtime.deferred.iter().filter(is_over));
        !self.dirty.is_empty()
    }
}

impl Config {
    pub(crate) fn has_current_policies(&self) -> bool {
        self.cluster.version.supports(Feature::Policies)
    }
}

impl State {
    /// Returns a dependent that has to stop before this group begins to.
    pub(crate) fn awaited_dependent(&self, group: GroupId) -> Option<GroupId> {
        let is_planned = self.group(group).moving.is_some_and(|it| it.why.is_on_request() || it.why.is_drain());
        // What has failed serves nobody, and a migration would only pause for longer.
        let serves = |id| {
            matches!(self.resource(id).state, ResourceState::Online | ResourceState::Offline)
                && self.migration(id).is_none()
        };
        let may_wait = is_planned
            && self.config.has_current_policies()
            && self.config.is_provider(group)
            && self.resources_of(group).iter().copied().all(serves);
        let awaited = may_wait.then(|| self.find_dependent(group, |id| self.is_about_to_go_offline(id)))??;
        // Groups and sets together can form a cycle, which then stops as a whole.
        (!self.needed_by([group]).contains(&group)).then_some(awaited)
    }

    fn is_about_to_go_offline(&self, id: GroupId) -> bool {
        let group = self.group(id);
        let is_drained =
            || self.config.is_ordinary(id) && self.draining(group.owner).is_some() && group.drain_error.is_none();
        let fails_back = || group.failback == Some(Failback::Due) && self.may_fail_back(id);
        let resources = || self.resources_of(id).iter().map(|id| self.resource(*id));
        let is_leaving = || group.moving.is_some() || group.shutting_down || is_drained() || fails_back();
        !self.config.is_template(id)
            && self.group_may_be_running(id)
            && (is_leaving() || !self.group_desired_online(id))
            && !self.is_being_copied(id)
            && resources().all(|resource| resource.stop_failure.is_none())
    }

    /// Searches the groups that start after this one, directly or through others.
    fn find_dependent(&self, provider: GroupId, is_wanted: impl Fn(GroupId) -> bool) -> Option<GroupId> {
        let (mut open, mut seen) = (vec![provider], BTreeSet::from([provider]));
        while let Some(group) = open.pop() {
            for dependent in self.direct_dependents(group).filter(|id| seen.insert(*id)) {
                if is_wanted(dependent) {
                    return Some(dependent);
                }
                open.push(dependent);
            }
        }
        None
    }

    /// The reverse of [`State::providers_of`].
    fn direct_dependents(&self, group: GroupId) -> impl Iterator<Item = GroupId> + '_ {
        let (config, order) = (&self.config, &self.config.group_dependencies);
        let set = config.set_of(group);
        let named = order
            .group_dependents
            .get(&group)
            .into_iter()
            .chain(set.and_then(|it| order.set_dependent_groups.get(&it)));
        let sets = set.and_then(|set| order.set_dependent_sets.get(&set)).into_iter().flatten();
        let is_global = move |id: GroupId| config.set_of(id).is_some_and(|set| order.global.contains(&set));
        let others = is_global(group).then(|| config.groups.keys().filter(move |id| !is_global(**id)));
        let all = named
            .flatten()
            .chain(sets.flat_map(|set| &config.group_set(*set).groups))
            .chain(others.into_iter().flatten());
        all.copied().filter(|id| !config.group(*id).core)
    }
}
