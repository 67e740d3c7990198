//! Start-order dependencies of groups and group sets (policies 11).
//!
//! They form a wait graph: a group waits for its provider groups, its provider set and the providers of its own set,
//! and a set waits for its members. A cycle would deadlock the start, so it is refused. The implicit edges from every
//! group to the global sets are not traversed: a separate rule keeps global sets from waiting for anything that is not
//! global.

use super::super::Draft;
use crate::apply::Apply;
use crate::command::GroupDependency;
use crate::next_command::{group_command, group_set_command};
use crate::notifications::{group_set_flag, list_buffer, text_buffer};
use crate::outcome::Reply;
use crate::runtime::Provider;
use crate::state::State;
use api::keys::{self, Object};
use model::ObjectKind;
use model::{GroupId, GroupSetId, Message, Refused, Value, Win32Code, dependency, message};
use std::collections::BTreeSet;

impl Apply<'_> {
    pub(crate) fn change_group_dependency(&mut self, group: &str, change: &GroupDependency) -> Result<Reply, Refused> {
        let id = self.available_group(group)?;
        self.state.check_not_core(id)?;
        let config = self.state.config.group(id).clone();
        let mut groups = config.depends_on.clone();
        match change {
            GroupDependency::Set { expression } => {
                groups =
                    self.state.parse_providers(expression, ObjectKind::Group, |name| self.available_group(name))?;
            }
            GroupDependency::Add { provider } => {
                let provider = self.available_group(provider)?;
                if groups.contains(&provider) {
                    let provider = &self.state.config.group(provider).name;
                    return Err(
                        duplicate_dependency_error(&config.name, provider).next(group_command("depend", &config.name))
                    );
                }
                groups.push(provider);
            }
            GroupDependency::Remove { provider } => {
                let provider = self.state.resolve_group(provider)?;
                if !groups.contains(&provider) {
                    let provider = &self.state.config.group(provider).name;
                    return Err(
                        missing_dependency_error(&config.name, provider).next(group_command("depend", &config.name))
                    );
                }
                groups.retain(|other| *other != provider);
            }
            GroupDependency::AddSet { set } => return self.add_set_to_group(id, set),
            GroupDependency::RemoveSet { set } => return self.remove_set_from_group(id, set),
        }
        self.state.check_group_waits_for(id, groups.iter().map(|group| Provider::Group(*group)))?;
        self.write_group_providers(id, groups)
    }

    fn add_set_to_group(&mut self, id: GroupId, set: &str) -> Result<Reply, Refused> {
        let set = self.state.resolve_group_set(set)?;
        let config = self.state.config.group(id).clone();
        if let Some(current) = config.depends_on_set {
            let current = &self.state.config.group_set(current).name;
            let refusal = duplicate_dependency_error(&config.name, current);
            let message = message!(GroupDependsOnOneSet { refusal: refusal.message });
            return Err(Refused { message, ..refusal }.next(group_command("depend", &config.name)));
        }
        self.state.check_group_waits_for(id, [Provider::Set(set)])?;
        self.write_group_set_dependency(id, Some(set))
    }

    fn remove_set_from_group(&mut self, id: GroupId, set: &str) -> Result<Reply, Refused> {
        let set = self.state.resolve_group_set(set)?;
        let config = self.state.config.group(id).clone();
        if config.depends_on_set != Some(set) {
            let set = &self.state.config.group_set(set).name;
            return Err(missing_dependency_error(&config.name, set).next(group_command("depend", &config.name)));
        }
        self.write_group_set_dependency(id, None)
    }

    fn write_group_set_dependency(&mut self, id: GroupId, set: Option<GroupSetId>) -> Result<Reply, Refused> {
        let object = Object::Group(id);
        let before = self.state.config.group(id).depends_on_set;
        let mut draft = Draft::new(self.state);
        draft.change(&object, keys::DEPENDS_ON_SET, set.map(|set| Value::Sz(set.to_string())))?;
        self.commit(draft);
        let affected = set.or(before).expect("a dependency is added or removed");
        self.announce_dependents_of_set(affected);
        let name = &self.state.config.group_set(affected).name;
        let text = match set {
            Some(_) => message!(NowStartsAfterSet { set: name }),
            None => message!(StartsNoLongerAfterSet { set: name }),
        };
        self.record_change(&object, "policies 11.1", text);
        Ok(Reply::Done)
    }

    fn write_group_providers(&mut self, id: GroupId, groups: Vec<GroupId>) -> Result<Reply, Refused> {
        if self.state.config.group(id).depends_on == groups {
            return Ok(Reply::Done);
        }
        let object = Object::Group(id);
        let mut draft = Draft::new(self.state);
        draft.change(&object, keys::DEPENDS_ON, expression_value(&groups))?;
        let affected: BTreeSet<GroupId> =
            self.state.config.group(id).depends_on.iter().chain(&groups).copied().collect();
        self.commit(draft);
        affected.into_iter().for_each(|provider| self.refresh_provider_status(provider));
        let names: Vec<String> = groups.iter().map(|group| self.state.config.group(*group).name.clone()).collect();
        let text = match names.is_empty() {
            true => message!(StartsAfterNoGroup),
            false => message!(NowStartsAfter { providers: dependency::write_all(&names) }),
        };
        self.record_change(&object, "policies 11.1", text);
        Ok(Reply::Done)
    }

    pub(crate) fn add_set_to_set(&mut self, set: &str, provider: &str) -> Result<Reply, Refused> {
        let id = self.state.resolve_group_set(set)?;
        let provider = self.state.resolve_group_set(provider)?;
        let config = self.state.config.group_set(id).clone();
        if config.depends_on.contains(&provider) {
            let provider = &self.state.config.group_set(provider).name;
            return Err(
                duplicate_dependency_error(&config.name, provider).next(group_set_command("depend", &config.name))
            );
        }
        let mut sets = config.depends_on.clone();
        sets.push(provider);
        self.state.check_set_waits_for(id, &sets)?;
        self.write_set_providers(id, sets)
    }

    pub(crate) fn remove_set_from_set(&mut self, set: &str, provider: &str) -> Result<Reply, Refused> {
        let id = self.state.resolve_group_set(set)?;
        let provider = self.state.resolve_group_set(provider)?;
        let config = self.state.config.group_set(id).clone();
        if !config.depends_on.contains(&provider) {
            let provider = &self.state.config.group_set(provider).name;
            return Err(
                missing_dependency_error(&config.name, provider).next(group_set_command("depend", &config.name))
            );
        }
        let sets = config.depends_on.iter().copied().filter(|other| *other != provider).collect();
        self.write_set_providers(id, sets)
    }

    /// Replaces all dependencies of a set; the empty expression clears them.
    pub(crate) fn set_dependencies_of_set(&mut self, set: &str, expression: &str) -> Result<Reply, Refused> {
        let id = self.state.resolve_group_set(set)?;
        let sets =
            self.state.parse_providers(expression, ObjectKind::GroupSet, |name| self.state.resolve_group_set(name))?;
        self.state.check_set_waits_for(id, &sets)?;
        self.write_set_providers(id, sets)
    }

    fn write_set_providers(&mut self, id: GroupSetId, sets: Vec<GroupSetId>) -> Result<Reply, Refused> {
        let before = self.state.config.group_set(id).depends_on.clone();
        if before == sets {
            return Ok(Reply::Done);
        }
        let object = Object::GroupSet(id);
        let mut draft = Draft::new(self.state);
        draft.change(&object, keys::DEPENDS_ON, expression_value(&sets))?;
        self.commit(draft);
        self.announce_group_set(id, group_set_flag::DEPENDENCIES, text_buffer(&dependency::write_all(&sets)));
        for provider in before.iter().chain(&sets).collect::<BTreeSet<_>>() {
            if before.contains(provider) != sets.contains(provider) {
                self.announce_dependents_of_set(*provider);
            }
        }
        let names: Vec<String> = sets.iter().map(|set| self.state.config.group_set(*set).name.clone()).collect();
        let text = match names.is_empty() {
            true => message!(StartsAfterNoSet),
            false => message!(NowStartsAfter { providers: dependency::write_all(&names) }),
        };
        self.record_change(&object, "policies 11.1", text);
        Ok(Reply::Done)
    }

    pub(crate) fn announce_dependents_of_set(&mut self, set: GroupSetId) {
        let order = &self.state.config.group_dependencies;
        let sets = order.set_dependent_sets.get(&set).into_iter().flatten().map(ToString::to_string);
        let groups = order.set_dependent_groups.get(&set).into_iter().flatten().map(ToString::to_string);
        let buffer = list_buffer(sets.chain(groups));
        self.announce_group_set(set, group_set_flag::DEPENDENTS, buffer);
    }
}

pub(crate) fn expression_value<T: std::fmt::Display>(providers: &[T]) -> Option<Value> {
    (!providers.is_empty()).then(|| Value::Sz(dependency::write_all(providers)))
}

fn duplicate_dependency_error(dependent: &str, provider: &str) -> Refused {
    let message = message!(DependsAlready { dependent, provider });
    Refused::new(Win32Code::ERROR_DEPENDENCY_ALREADY_EXISTS, message)
}

fn missing_dependency_error(dependent: &str, provider: &str) -> Refused {
    let message = message!(DoesNotDependOn { dependent, provider });
    Refused::new(Win32Code::ERROR_DEPENDENCY_NOT_FOUND, message)
}

fn invalid(message: Message) -> Refused {
    Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message)
}

impl State {
    /// Parses an expression and resolves its providers. Rejects duplicates.
    fn parse_providers<T: PartialEq>(
        &self,
        expression: &str,
        kind: ObjectKind,
        resolve: impl Fn(&str) -> Result<T, Refused>,
    ) -> Result<Vec<T>, Refused> {
        let mut providers = Vec::new();
        for name in dependency::parse_all(expression, kind.name())? {
            let provider = resolve(&name)?;
            if providers.contains(&provider) {
                return Err(invalid(message!(ExpressionNamesTwice { kind, name: crate::config::shorten(&name) })));
            }
            providers.push(provider);
        }
        Ok(providers)
    }

    /// Checks that the group may depend on `providers`.
    fn check_group_waits_for(
        &self,
        id: GroupId,
        providers: impl IntoIterator<Item = Provider> + Clone,
    ) -> Result<(), Refused> {
        let name = &self.config.group(id).name;
        if self.is_global(Provider::Group(id))
            && let Some(provider) = providers.clone().into_iter().find(|provider| !self.is_global(*provider))
        {
            let set = &self.config.group_set(self.config.set_of(id).expect("a group is global by its set")).name;
            let message =
                message!(ProviderIsBehindGlobalSet { provider: self.name_of_provider(provider), set, group: name });
            return Err(invalid(message).next(group_set_command("show", set)));
        }
        let reached = self.transitive_providers(providers);
        match reached.contains(&Provider::Group(id)) {
            false => Ok(()),
            true => Err(invalid(message!(GroupWouldWaitForItself { group: name })).next(group_command("depend", name))),
        }
    }

    /// Checks that the set may depend on `providers`.
    fn check_set_waits_for(&self, id: GroupSetId, providers: &[GroupSetId]) -> Result<(), Refused> {
        let config = self.config.group_set(id);
        let empty = |set: &GroupSetId| self.config.group_set(*set).groups.is_empty();
        if let Some(empty) = providers.iter().chain((!providers.is_empty()).then_some(&id)).find(|set| empty(set)) {
            let empty = &self.config.group_set(*empty).name;
            let message = message!(GroupSetIsEmpty { set: empty });
            let next = format!("{} GROUP", group_set_command("add", empty));
            return Err(invalid(message).next(next));
        }
        if config.is_global
            && let Some(provider) = providers.iter().find(|set| !self.config.group_set(**set).is_global)
        {
            let provider = &self.config.group_set(*provider).name;
            let message = message!(GlobalSetDependsOnOther { set: config.name, provider });
            return Err(invalid(message).next(group_set_command("show", provider)));
        }
        let reached = self.transitive_providers(providers.iter().map(|set| Provider::Set(*set)));
        let member = config.groups.iter().find(|group| reached.contains(&Provider::Group(**group)));
        match (reached.contains(&Provider::Set(id)), member) {
            (false, None) => Ok(()),
            _ => {
                let message = message!(GroupSetWouldWaitForItself { set: config.name });
                Err(invalid(message).next(group_set_command("depend", &config.name)))
            }
        }
    }

    /// Checks that adding the group to the set creates no cycle and does not make a global set wait for a non-global
    /// provider.
    pub(crate) fn check_member(&self, set: GroupSetId, group: GroupId) -> Result<(), Refused> {
        let (of_set, group_config) = (self.config.group_set(set), self.config.group(group));
        let own = self.direct_providers(group);
        if of_set.is_global
            && let Some(provider) = own.iter().find(|provider| !self.is_global(**provider))
        {
            let message = message!(GlobalSetHasDependent {
                set: of_set.name,
                group: group_config.name,
                provider: self.name_of_provider(*provider)
            });
            return Err(invalid(message).next(group_command("depend", &group_config.name)));
        }
        let of_set = of_set.depends_on.iter().map(|provider| Provider::Set(*provider));
        let reached = self.transitive_providers(own.into_iter().chain(of_set));
        match reached.contains(&Provider::Group(group)) || reached.contains(&Provider::Set(set)) {
            false => Ok(()),
            true => {
                let message = message!(GroupInSetWouldWaitForItself {
                    group: group_config.name,
                    set: self.config.group_set(set).name
                });
                Err(invalid(message).next(group_command("depend", &group_config.name)))
            }
        }
    }

    /// Checks that the set's IsGlobal may be changed to `global`.
    pub(crate) fn check_global(&self, id: GroupSetId, global: bool) -> Result<(), Refused> {
        let config = self.config.group_set(id);
        if config.is_global == global {
            return Ok(());
        }
        let name = &config.name;
        if !global {
            let order = &self.config.group_dependencies;
            let mut dependents = order
                .set_dependent_sets
                .get(&id)
                .into_iter()
                .flatten()
                .map(|set| Provider::Set(*set))
                .chain(order.set_dependent_groups.get(&id).into_iter().flatten().map(|group| Provider::Group(*group)))
                .chain(
                    config
                        .groups
                        .iter()
                        .flat_map(|group| order.group_dependents.get(group))
                        .flatten()
                        .map(|group| Provider::Group(*group)),
                );
            // The set's own members may depend on each other.
            let stays_global = |dependent: &Provider| match dependent {
                Provider::Set(set) => self.config.group_set(*set).is_global,
                Provider::Group(group) => self.config.set_of(*group) != Some(id) && self.is_global(*dependent),
            };
            return match dependents.find(stays_global) {
                None => Ok(()),
                Some(dependent) => {
                    let dependent = self.name_of_provider(dependent);
                    let message = message!(SetStaysGlobal { dependent, set: name });
                    Err(invalid(message).next(group_set_command("show", name)))
                }
            };
        }
        let providers = config.depends_on.iter().map(|set| Provider::Set(*set));
        let member_providers = config.groups.iter().flat_map(|group| self.direct_providers(*group));
        let inside =
            |provider: &Provider| matches!(provider, Provider::Group(group) if self.config.set_of(*group) == Some(id));
        let mut all = providers.chain(member_providers);
        match all.find(|provider| !inside(provider) && !self.is_global(*provider)) {
            None => Ok(()),
            Some(provider) => {
                let provider = self.name_of_provider(provider);
                let message = message!(SetStartsAfterOther { set: name, provider });
                Err(invalid(message).next(group_set_command("show", name)))
            }
        }
    }

    /// Returns the group's explicitly configured providers.
    fn direct_providers(&self, group: GroupId) -> Vec<Provider> {
        let config = self.config.group(group);
        let groups = config.depends_on.iter().map(|group| Provider::Group(*group));
        groups.chain(config.depends_on_set.map(Provider::Set)).collect()
    }

    fn is_global(&self, object: Provider) -> bool {
        let set = match object {
            Provider::Set(set) => Some(set),
            Provider::Group(group) => self.config.set_of(group),
        };
        set.is_some_and(|set| self.config.group_dependencies.global.contains(&set))
    }

    /// Returns `start` and everything it transitively waits for. Iterative, because the user controls the path length.
    fn transitive_providers(&self, start: impl IntoIterator<Item = Provider>) -> BTreeSet<Provider> {
        let mut reached = BTreeSet::new();
        let mut stack: Vec<Provider> = start.into_iter().collect();
        while let Some(object) = stack.pop() {
            if !reached.insert(object) {
                continue;
            }
            match object {
                Provider::Group(group) => {
                    stack.extend(self.direct_providers(group));
                    let set = self.config.set_of(group).map(|set| self.config.group_set(set));
                    stack.extend(set.into_iter().flat_map(|set| &set.depends_on).map(|set| Provider::Set(*set)));
                }
                Provider::Set(set) => {
                    stack.extend(self.config.group_set(set).groups.iter().map(|group| Provider::Group(*group)));
                }
            }
        }
        reached
    }
}
