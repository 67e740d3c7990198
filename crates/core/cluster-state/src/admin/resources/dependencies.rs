//! Dependencies between resources (policies 1).

use super::super::Draft;
use crate::apply::Apply;
use crate::next_command::resource_command;
use crate::notifications::{list_buffer, resource_flag, text_buffer};
use crate::outcome::Reply;
use crate::state::State;
use api::keys::{self, Object};
use model::dependency::{self, Expression};
use model::{GroupId, Refused, ResourceId, ResourceState, Value, Win32Code, message, shell_word};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of edges on any path through a dependency tree.
const DEPTH_MAX: usize = 100;

/// Reason why the dependencies of a running resource cannot be changed.
enum Blocker {
    /// The state of this provider prevents the change.
    Provider(ResourceId),
    /// These providers are not Online.
    Missing(Expression<ResourceId>),
}

impl Apply<'_> {
    /// Adds a simple dependency: an OR set with one member.
    pub(crate) fn add_dependency(&mut self, resource: &str, provider: &str) -> Result<Reply, Refused> {
        let id = self.available_resource(resource)?;
        let provider = self.state.resolve_resource(provider)?;
        let desired = self.state.check_addition(id, provider)?;
        self.write_dependencies(id, desired)
    }

    pub(crate) fn remove_dependency(&mut self, resource: &str, provider: &str) -> Result<Reply, Refused> {
        let id = self.available_resource(resource)?;
        let provider = self.state.resolve_resource(provider)?;
        let config = self.state.config.resource(id).clone();
        let Some(set) = config.dependencies.sets().iter().find(|set| set.contains(&provider)) else {
            let message = message!(DoesNotDependOn {
                dependent: config.name,
                provider: self.state.config.resource(provider).name
            });
            return Err(Refused::new(Win32Code::ERROR_DEPENDENCY_NOT_FOUND, message)
                .next(resource_command("depend", &config.name)));
        };
        let state = self.state.state_of(id);
        let running = state == ResourceState::Online || state.is_pending();
        if running && set.len() > 1 && self.state.state_of(provider) == ResourceState::Online {
            return Err(self.state.dependent_running_error(id, state, Blocker::Provider(provider)));
        }
        let sets = config.dependencies.sets().iter();
        let remaining = sets.map(|set| set.iter().copied().filter(|member| *member != provider).collect());
        self.write_dependencies(id, Expression::from_sets(remaining))
    }

    /// Replaces all dependencies; the empty expression clears them.
    pub(crate) fn set_dependencies(&mut self, resource: &str, expression: &str) -> Result<Reply, Refused> {
        let id = self.available_resource(resource)?;
        let named = dependency::parse(expression)?;
        let desired = named.try_map(|name| self.state.resolve_resource(&name))?;
        self.state.check_dependencies(id, &desired)?;
        let state = self.state.state_of(id);
        let is_online = |provider: &ResourceId| self.state.state_of(*provider) == ResourceState::Online;
        let missing: Vec<_> = desired.sets().iter().filter(|set| !set.iter().any(is_online)).cloned().collect();
        if state == ResourceState::OnlinePending || state == ResourceState::Online && !missing.is_empty() {
            return Err(self.state.dependent_running_error(
                id,
                state,
                Blocker::Missing(Expression::from_sets(missing)),
            ));
        }
        self.write_dependencies(id, desired)
    }

    fn write_dependencies(&mut self, id: ResourceId, desired: Expression<ResourceId>) -> Result<Reply, Refused> {
        let before = self.state.config.resource(id).dependencies.clone();
        if before == desired {
            return Ok(Reply::Done);
        }
        let object = Object::Resource(id);
        let text = desired.to_string();
        let value = (!desired.is_empty()).then(|| Value::Sz(text.clone()));
        let mut draft = Draft::new(self.state);
        draft.change(&object, keys::DEPENDS_ON, value)?;
        self.commit(draft);
        self.dependencies_changed(id);
        self.announce_resource(id, resource_flag::DEPENDENCIES, text_buffer(&text));
        let (old_providers, new_providers): (BTreeSet<ResourceId>, BTreeSet<ResourceId>) =
            (before.providers().copied().collect(), desired.providers().copied().collect());
        let dependents = self.state.dependents_in(self.state.config.resource(id).group);
        for provider in old_providers.symmetric_difference(&new_providers) {
            let provider_dependents = dependents.get(provider).cloned().unwrap_or_default();
            self.announce_resource(*provider, resource_flag::DEPENDENTS, list_buffer(provider_dependents));
        }
        let shown = desired.map(|provider| self.state.config.resource(provider).name.clone()).to_string();
        let text = match shown.is_empty() {
            true => message!(DependsOnNothing),
            false => message!(NowDependsOn { providers: shown }),
        };
        self.record_change(&object, "policies 1", text);
        Ok(Reply::Done)
    }
}

impl State {
    /// Checks whether `resource` could depend on `provider` now (CanResourceBeDependent). Fails with the same codes as
    /// adding the dependency, and changes nothing.
    pub fn can_depend(&self, resource: &str, provider: &str) -> Result<(), Refused> {
        let id = self.available_resource(resource)?;
        let checked = self.check_addition(id, self.resolve_resource(provider)?);
        checked.map(drop).map_err(|refusal| match refusal.next.is_empty() {
            true => refusal.next(resource_command("depend", &self.config.resource(id).name)),
            false => refusal,
        })
    }

    /// Validates adding `provider` as a simple dependency and returns the resulting expression.
    fn check_addition(&self, id: ResourceId, provider: ResourceId) -> Result<Expression<ResourceId>, Refused> {
        let mut sets = self.config.resource(id).dependencies.sets().to_vec();
        sets.push(vec![provider]);
        let desired = Expression::from_sets(sets);
        self.check_dependencies(id, &desired)?;
        let state = self.state_of(id);
        let provider_online = self.state_of(provider) == ResourceState::Online;
        if state == ResourceState::OnlinePending || state == ResourceState::Online && !provider_online {
            return Err(self.dependent_running_error(id, state, Blocker::Provider(provider)));
        }
        Ok(desired)
    }

    /// Returns the direct dependents, in the order of the group's resource list.
    pub fn dependents(&self, id: ResourceId) -> Vec<ResourceId> {
        let Some(group) = self.config.resources.get(&id).map(|resource| resource.group) else {
            return Vec::new();
        };
        let is_dependent = |other: &&ResourceId| {
            self.config.resource(**other).dependencies.providers().any(|provider| *provider == id)
        };
        self.config.group(group).resources.iter().filter(is_dependent).copied().collect()
    }

    /// Returns the direct dependents of every provider in the group, in one pass instead of one pass per provider.
    pub(crate) fn dependents_in(&self, group: GroupId) -> BTreeMap<ResourceId, Vec<ResourceId>> {
        let mut found: BTreeMap<ResourceId, Vec<ResourceId>> = BTreeMap::new();
        for member in &self.config.group(group).resources {
            for provider in self.config.resource(*member).dependencies.providers() {
                found.entry(*provider).or_default().push(*member);
            }
        }
        found
    }

    fn state_of(&self, id: ResourceId) -> ResourceState {
        self.runtime.resources.get(&id).map_or(ResourceState::Offline, |runtime| runtime.state)
    }

    fn dependent_running_error(&self, id: ResourceId, state: ResourceState, blocker: Blocker) -> Refused {
        let name = &self.config.resource(id).name;
        let message = match blocker {
            _ if state == ResourceState::OnlinePending => {
                message!(DependentIsPending { resource: name, state })
            }
            Blocker::Provider(provider) => {
                let provider = self.config.resource(provider);
                message!(DependentRunsAndProviderDoesNot {
                    resource: name,
                    state,
                    provider: provider.name,
                    provider_state: self.state_of(provider.id)
                })
            }
            Blocker::Missing(providers) => {
                let missing = providers.map(|provider| self.config.resource(provider).name.clone()).to_string();
                message!(DependentRunsWithoutProviders { resource: name, state, missing })
            }
        };
        let next = self.suggest_offline(id);
        Refused::new(Win32Code::ERROR_RESOURCE_ONLINE, message).next(next)
    }

    /// Validates the rules that do not depend on resource states: same group, no self-dependency, no duplicate
    /// provider, no cycle, and limited depth.
    fn check_dependencies(&self, id: ResourceId, desired: &Expression<ResourceId>) -> Result<(), Refused> {
        let dependent = self.config.resource(id);
        let is_witness = |resource| self.config.cluster.witness.is_some_and(|witness| witness.resource == resource);
        let mut seen = BTreeSet::new();
        if let Some(witness) =
            desired.providers().copied().chain([id]).find(|it| is_witness(*it) && !desired.is_empty())
        {
            return Err(self.witness_dependency_error(witness));
        }
        for provider in desired.providers() {
            let provider = self.config.resource(*provider);
            if provider.id == id {
                // The shortest possible cycle.
                return Err(Refused::new(
                    Win32Code::ERROR_CIRCULAR_DEPENDENCY,
                    message!(DependsOnItself { resource: dependent.name }),
                ));
            }
            if provider.group != dependent.group {
                let message = message!(DependencyAcrossGroups {
                    resource: dependent.name,
                    group: self.config.group(dependent.group).name,
                    provider: provider.name,
                    provider_group: self.config.group(provider.group).name
                });
                let next = format!(
                    "{} {}",
                    resource_command("move-to-group", &provider.name),
                    shell_word(&self.config.group(dependent.group).name)
                );
                return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next(next));
            }
            if !seen.insert(provider.id) {
                let message = message!(DependsAlready { dependent: dependent.name, provider: provider.name });
                return Err(Refused::new(Win32Code::ERROR_DEPENDENCY_ALREADY_EXISTS, message));
            }
        }
        self.check_tree(id, &seen)
    }

    /// Rejects cycles, and paths through the resource with more than [`DEPTH_MAX`] edges.
    fn check_tree(&self, id: ResourceId, providers: &BTreeSet<ResourceId>) -> Result<(), Refused> {
        let group = self.config.group(self.config.resource(id).group);
        let mut edges: BTreeMap<ResourceId, Vec<ResourceId>> = BTreeMap::new();
        let mut reverse: BTreeMap<ResourceId, Vec<ResourceId>> = BTreeMap::new();
        for member in &group.resources {
            let own = self.config.resource(*member).dependencies.providers().copied();
            let needs: Vec<ResourceId> =
                if *member == id { providers.iter().copied().collect() } else { own.collect() };
            for provider in &needs {
                reverse.entry(*provider).or_default().push(*member);
            }
            edges.insert(*member, needs);
        }
        let name = &self.config.resource(id).name;
        let (Some(below), Some(above)) = (longest_path(id, &edges), longest_path(id, &reverse)) else {
            let message = message!(WouldDependOnItself { resource: name });
            return Err(Refused::new(Win32Code::ERROR_CIRCULAR_DEPENDENCY, message));
        };
        if below + above > DEPTH_MAX {
            let message = message!(DependencyTreeTooDeep { resource: name, depth: below + above, most: DEPTH_MAX });
            return Err(Refused::new(Win32Code::ERROR_DEPENDENCY_TREE_TOO_COMPLEX, message));
        }
        Ok(())
    }
}

/// Returns the number of edges on the longest path from `start`, or `None` if it reaches a cycle. Iterative, because
/// the user controls the path length.
fn longest_path(start: ResourceId, edges: &BTreeMap<ResourceId, Vec<ResourceId>>) -> Option<usize> {
    let none = Vec::new();
    let next_of = |id: &ResourceId| edges.get(id).unwrap_or(&none);
    let mut longest: BTreeMap<ResourceId, usize> = BTreeMap::new();
    let mut on_path: BTreeSet<ResourceId> = BTreeSet::from([start]);
    let mut stack: Vec<(ResourceId, usize)> = vec![(start, 0)];
    while let Some((id, position)) = stack.last().copied() {
        match next_of(&id).get(position) {
            Some(next) => {
                stack.last_mut().expect("the stack was not empty").1 += 1;
                if on_path.contains(next) {
                    return None;
                }
                if !longest.contains_key(next) {
                    on_path.insert(*next);
                    stack.push((*next, 0));
                }
            }
            None => {
                let length = next_of(&id).iter().map(|next| longest[next] + 1).max().unwrap_or(0);
                longest.insert(id, length);
                on_path.remove(&id);
                stack.pop();
            }
        }
    }
    longest.get(&start).copied()
}
