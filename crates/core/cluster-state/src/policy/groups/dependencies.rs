//! Start order between groups (policies 11): tracks which providers are ready and which groups wait for them.
//!
//! Each provider's status, and the counts per set, are updated on every state change, so a report costs the same in a
//! set of two groups as in one of thousands. A waiting group is indexed under the single provider that it waits for,
//! and only those groups are rechecked when the provider becomes ready.
//!
//! Nothing here ever stops a group; `move_order` orders the stops. A dependency on a template is stronger, and
//! `policy::copies` handles it.

use super::waiting::WaitReason;
use crate::apply::Apply;
use crate::config::{Config, GroupSetConfig};
use crate::injected_faults::injected;
use crate::outcome::{Level, ObjectKind, Subject};
use crate::policy::events::{duration, name_of_group, name_of_node};
use crate::runtime::{
    GroupRuntime, GroupSetRuntime, Provider, ProviderIndex, ProviderStatus, ProviderWait, Readiness, SetCounts, Timer,
};
use crate::state::State;
use api::keys::Object;
use imbl::OrdMap;
use model::message::NamedObject;
use model::{ClusterTime, GroupId, GroupSetId, GroupState, Message, message};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The StartupSetting under which a group counts as soon as it is pending. With any other value it must be online.
const STARTUP_SETTING_DELAY: u32 = 1;

impl Readiness {
    pub fn due(self) -> Option<ClusterTime> {
        match self {
            Readiness::At(at) => Some(at),
            Readiness::No | Readiness::Yes => None,
        }
    }
}

impl ProviderStatus {
    fn of(config: &Config, group: &GroupRuntime, state: GroupState) -> Option<ProviderStatus> {
        match state {
            // A dependent that started now would lose it in a moment.
            GroupState::Online if group.leave_at.is_some() && config.has_current_policies() => {
                Some(ProviderStatus::Pending)
            }
            GroupState::Online => Some(ProviderStatus::Online),
            GroupState::Pending | GroupState::PartialOnline => Some(ProviderStatus::Pending),
            GroupState::Offline | GroupState::Failed | GroupState::Unknown => None,
        }
    }
}

impl ProviderIndex {
    /// Builds the index from the groups, for example after loading a snapshot.
    pub(crate) fn derive(config: &Config, groups: &OrdMap<GroupId, Arc<GroupRuntime>>) -> ProviderIndex {
        let mut index = ProviderIndex::default();
        for (id, group) in groups {
            if config.is_provider(*id) {
                index.change(config, *id, ProviderStatus::of(config, group, group.state));
            }
            if let Some(wait) = group.provider_wait {
                index.waiting.entry(wait.provider).or_default().insert(*id);
            }
        }
        index
    }

    /// Sets a group's status. Returns whether it changed.
    fn change(&mut self, config: &Config, group: GroupId, status: Option<ProviderStatus>) -> bool {
        let old = match status {
            Some(status) => self.by_group.insert(group, status),
            None => self.by_group.remove(&group),
        };
        if old == status {
            return false;
        }
        if let Some(set) = config.set_of(group) {
            let mut counts = self.by_set.get(&set).copied().unwrap_or_default();
            counts.at_least_pending -= usize::from(old.is_some());
            counts.online -= usize::from(old == Some(ProviderStatus::Online));
            counts.at_least_pending += usize::from(status.is_some());
            counts.online += usize::from(status == Some(ProviderStatus::Online));
            match counts == SetCounts::default() {
                true => self.by_set.remove(&set),
                false => self.by_set.insert(set, counts),
            };
        }
        true
    }

    /// Re-indexes a group that now waits for another provider, or for none.
    pub(crate) fn move_waiting(&mut self, group: GroupId, from: Option<Provider>, to: Option<Provider>) {
        if from == to {
            return;
        }
        if let Some(from) = from
            && let Some(groups) = self.waiting.get_mut(&from)
        {
            groups.remove(&group);
            if groups.is_empty() {
                self.waiting.remove(&from);
            }
        }
        if let Some(to) = to {
            self.waiting.entry(to).or_default().insert(group);
        }
    }
}

impl Config {
    /// Returns whether the group or its set may have dependents.
    pub(crate) fn is_provider(&self, group: GroupId) -> bool {
        self.group_dependencies.group_dependents.contains_key(&group)
            || self.group_dependencies.set_of.contains_key(&group)
    }
}

impl Apply<'_> {
    /// Lowers the status of dirty providers before reconciliation, so that no group starts on stale information. A
    /// higher status counts only after the provider itself is reconciled, which may start more of it or move it away.
    pub(crate) fn downgrade_dirty_providers(&mut self) {
        if self.state.config.group_dependencies.is_empty() {
            return;
        }
        for group in self.dirty.clone() {
            let status = self.state.provider_status(group);
            if status < self.state.runtime.providers.by_group.get(&group).copied() {
                self.set_provider_status(group, status);
            }
        }
    }

    /// Recomputes the group's provider status after a change of its state or its dependents.
    pub(crate) fn refresh_provider_status(&mut self, group: GroupId) {
        let status = self.state.provider_status(group);
        self.set_provider_status(group, status);
    }

    /// Clears the provider status of a group that is about to leave its set or be deleted.
    pub(crate) fn clear_provider_status(&mut self, group: GroupId) {
        self.set_provider_status(group, None);
    }

    fn set_provider_status(&mut self, group: GroupId, status: Option<ProviderStatus>) {
        let State { config, runtime, .. } = &mut *self.state;
        if !runtime.providers.change(config, group, status) {
            return;
        }
        if status == Some(ProviderStatus::Online) {
            self.wake(Provider::Group(group));
        }
        if let Some(set) = self.state.config.set_of(group) {
            self.refresh_readiness(set);
        }
    }

    /// Marks the groups that wait for this provider as dirty.
    fn wake(&mut self, provider: Provider) {
        self.dirty.extend(self.state.runtime.providers.waiting.get(&provider).into_iter().flatten().copied());
    }

    fn refresh_readiness(&mut self, id: GroupSetId) {
        let set = self.state.config.group_set(id).clone();
        let current = self.state.group_set_runtime(id).readiness;
        let met = self.state.ready_count(&set) >= needed(&set);
        let readiness = match (met, current) {
            (false, _) => Readiness::No,
            (true, Readiness::No) if set.groups.is_empty() || set.startup_delay_s == 0 => Readiness::Yes,
            (true, Readiness::No) => Readiness::At(self.state.time.plus_ms(u64::from(set.startup_delay_s) * 1_000)),
            (true, current) => current,
        };
        self.change_readiness(id, readiness);
    }

    fn change_readiness(&mut self, id: GroupSetId, readiness: Readiness) {
        let before = self.state.group_set_runtime(id).readiness;
        if before == readiness {
            return;
        }
        self.state.runtime.group_sets.insert(id, GroupSetRuntime { readiness });
        self.move_timer(Timer::SetReady(id), before.due(), readiness.due());
        if (before == Readiness::Yes) != (readiness == Readiness::Yes) {
            self.notify_group_set_state(id);
        }
        if readiness == Readiness::Yes {
            self.wake(Provider::Set(id));
            let set = self.state.config.group_set(id).clone();
            if !set.groups.is_empty() {
                let text = message!(GroupSetIsReady { set: set.name, progress: self.state.progress_of(&set) });
                self.record_group_set(&set, "policies 11.14", text);
            }
        } else if let Readiness::At(_) = readiness {
            let set = self.state.config.group_set(id).clone();
            let delay = duration(u64::from(set.startup_delay_s) * 1_000);
            let progress = self.state.progress_of(&set);
            let text = message!(GroupSetIsReadyIn { set: set.name, delay, progress });
            self.record_group_set(&set, "policies 11.15", text);
        }
    }

    /// Handles the expiry of StartupDelay (policies 11.15).
    pub(crate) fn set_ready_due(&mut self, id: GroupSetId) {
        self.change_readiness(id, Readiness::Yes);
    }

    pub(crate) fn group_set_created(&mut self, id: GroupSetId) {
        // An empty set blocks no group.
        self.state.runtime.group_sets.insert(id, GroupSetRuntime { readiness: Readiness::Yes });
    }

    /// Handles a change of a set's settings, members or dependencies.
    pub(crate) fn group_set_changed(&mut self, old: &GroupSetConfig) {
        let set = self.state.config.group_set(old.id).clone();
        let counting = matches!(self.state.group_set_runtime(set.id).readiness, Readiness::At(_));
        if counting && set.startup_delay_s != old.startup_delay_s {
            // Restart the delay with its new length.
            self.change_readiness(set.id, Readiness::No);
        }
        self.refresh_readiness(set.id);
        self.wake(Provider::Set(set.id));
        if set.depends_on != old.depends_on {
            self.dirty.extend(set.groups.iter().copied());
        }
    }

    /// Called after the set was removed from the configuration. It has no dependents left, unless it was global.
    pub(crate) fn group_set_deleted(&mut self, old: &GroupSetConfig) {
        if let Some(runtime) = self.state.runtime.group_sets.remove(&old.id) {
            self.move_timer(Timer::SetReady(old.id), runtime.readiness.due(), None);
        }
        self.wake(Provider::Set(old.id));
        for group in &old.groups {
            self.refresh_provider_status(*group);
        }
        self.dirty.extend(old.groups.iter().copied());
    }

    /// Applies a new GroupDependencyTimeout, counted from the start of each wait.
    pub(crate) fn dependency_timeout_changed(&mut self) {
        let waiting: Vec<GroupId> = self.state.runtime.providers.waiting.values().flatten().copied().collect();
        for id in waiting {
            let until = self.state.group(id).provider_wait.and_then(|wait| self.state.wait_deadline(wait.since));
            self.change_group(id, |group| {
                if let Some(wait) = group.provider_wait.as_mut().filter(|wait| !wait.timed_out) {
                    wait.until = until;
                }
            });
        }
    }

    /// Starts, updates or ends a group's provider wait after the group was reconciled.
    pub(crate) fn update_provider_wait(&mut self, group: GroupId) {
        let current = self.state.group(group).provider_wait;
        if current.is_none() && self.state.unready_provider(group).is_none() {
            return;
        }
        let waits_for = match self.state.waiting(group) {
            Some(WaitReason::Provider(provider)) => Some(provider),
            _ => None,
        };
        match (current, waits_for) {
            (None, None) => {}
            (Some(wait), Some(provider)) if wait.provider == provider => {}
            (_, Some(provider)) => {
                let since = current.map_or(self.state.time, |wait| wait.since);
                let wait = ProviderWait { since, provider, until: self.state.wait_deadline(since), timed_out: false };
                self.change_group(group, |group| group.provider_wait = Some(wait));
                let name = name_of_group(self.state, group);
                let what = self.state.describe_provider_wait(provider);
                let text = message!(GroupDoesNotStartYet { group: name, what });
                self.record_group(Level::Information, group, "policies 11.1", text, Vec::new());
            }
            (Some(wait), None) => self.end_provider_wait(group, wait),
        }
    }

    /// Ends the wait, unless something else still blocks a group that should start. In that case a running wait
    /// continues and an expired one is remembered.
    fn end_provider_wait(&mut self, group: GroupId, wait: ProviderWait) {
        let started = self.state.group(group).started;
        let provider = self.state.provider_obstacle(group);
        if (wait.timed_out || provider.is_some()) && !started && self.state.group_desired_online(group) {
            // The original provider may be ready or deleted by now. If so, wait for the next one.
            if let Some(provider) = provider.filter(|provider| *provider != wait.provider) {
                self.change_group(group, |group| group.provider_wait = Some(ProviderWait { provider, ..wait }));
            }
            return;
        }
        self.change_group(group, |group| group.provider_wait = None);
        if started && !wait.timed_out {
            let text = message!(GroupWaitIsOver { group: name_of_group(self.state, group) });
            self.record_group(Level::Information, group, "policies 11.1", text, Vec::new());
        }
    }

    /// Handles the expiry of GroupDependencyTimeout (policies 11.19).
    pub(crate) fn provider_wait_due(&mut self, group: GroupId) {
        let Some(wait) = self.state.group(group).provider_wait else { return };
        let what = self.state.describe_provider_wait(wait.provider);
        self.change_group(group, |group| {
            group.provider_wait = Some(ProviderWait { until: None, timed_out: true, ..wait });
        });
        let waited =
            duration(u64::from(self.state.config.cluster.group_dependency_timeout_s.unwrap_or_default()) * 1_000);
        let name = name_of_group(self.state, group);
        let text = message!(GroupDependencyTimeoutIsOver { group: name, waited, what });
        self.record_group(Level::Warning, group, "policies 11.19", text, Vec::new());
    }

    fn record_group_set(&mut self, set: &GroupSetConfig, rule: &str, text: Message) {
        let subject = Subject { kind: ObjectKind::GroupSet, id: set.id.to_string(), name: set.name.clone() };
        self.record(Level::Information, subject, rule, text, Vec::new());
    }
}

/// Returns how many groups of the set must meet StartupSetting (policies 11.14).
fn needed(set: &GroupSetConfig) -> usize {
    set.startup_count.map_or(set.groups.len(), |count| set.groups.len().min(count as usize))
}

impl State {
    /// Returns the group's first provider that is not ready. The order is: the groups it depends on, the set it depends
    /// on, the sets that its own set depends on, and the global sets (policies 11.1, 11.11).
    pub(crate) fn unready_provider(&self, id: GroupId) -> Option<Provider> {
        if self.config.group_dependencies.is_empty() || injected!(self.injected_faults.ignore_start_order) {
            return None;
        }
        self.providers_of(id).find(|provider| match provider {
            Provider::Group(id) => {
                self.runtime.providers.by_group.get(id) != Some(&ProviderStatus::Online)
                    && !self.config.is_template(*id)
            }
            Provider::Set(set) => self.group_set_runtime(*set).readiness != Readiness::Yes,
        })
    }

    /// Returns the groups and sets that the group starts after.
    pub(crate) fn providers_of(&self, id: GroupId) -> impl Iterator<Item = Provider> + '_ {
        let (order, group) = (&self.config.group_dependencies, self.config.group(id));
        let set = order.set_of.get(&id).copied();
        let of_set = set.into_iter().flat_map(|set| &self.config.group_set(set).depends_on);
        let is_global = set.is_some_and(|set| order.global.contains(&set));
        let global = order.global.iter().filter(move |_| !is_global);
        let sets = group.depends_on_set.iter().chain(of_set).chain(global).copied().map(Provider::Set);
        group.depends_on.iter().copied().map(Provider::Group).chain(sets).filter(|_| !group.core)
    }

    /// Returns the groups that nobody has asked to run, and that this one would wait for, directly or not. A global set
    /// is left alone, because no group has named it (policies 11.28).
    pub(crate) fn providers_to_start(&self, group: GroupId) -> Vec<GroupId> {
        let is_missed = |set| {
            !self.config.group_dependencies.global.contains(&set)
                && self.group_set_runtime(set).readiness == Readiness::No
        };
        let (mut open, mut seen, mut found) = (vec![group], BTreeSet::from([group]), Vec::new());
        while let Some(dependent) = open.pop() {
            let groups = self.providers_of(dependent).flat_map(|provider| match provider {
                Provider::Group(id) => vec![id],
                Provider::Set(id) if is_missed(id) => Vec::from_iter(self.config.group_set(id).groups.iter().copied()),
                Provider::Set(_) => Vec::new(),
            });
            for id in groups.filter(|id| self.group_state(*id) != GroupState::Online && seen.insert(*id)) {
                let is_requested = self.config.group(id).persistent_online
                    && (self.config.is_template(id) || self.group_desired_online(id));
                found.extend((!is_requested).then_some(id));
                open.push(id);
            }
        }
        found
    }

    fn provider_status(&self, group: GroupId) -> Option<ProviderStatus> {
        let provider = self.config.groups.contains_key(&group) && self.config.is_provider(group);
        if provider { ProviderStatus::of(&self.config, self.group(group), self.group_state(group)) } else { None }
    }

    /// Returns the provider that blocks the group's start, unless the timeout has expired.
    pub(crate) fn provider_obstacle(&self, id: GroupId) -> Option<Provider> {
        if self.config.cluster.group_dependency_timeout_s == Some(0) {
            return None;
        }
        let timed_out = || self.group(id).provider_wait.is_some_and(|wait| wait.timed_out);
        self.unready_provider(id).filter(|_| !timed_out())
    }

    fn wait_deadline(&self, since: ClusterTime) -> Option<ClusterTime> {
        let timeout_s = self.config.cluster.group_dependency_timeout_s;
        timeout_s.map(|timeout_s| since.plus_ms(u64::from(timeout_s) * 1_000))
    }

    pub(crate) fn group_set_runtime(&self, id: GroupSetId) -> GroupSetRuntime {
        *self.runtime.group_sets.get(&id).unwrap_or_else(|| panic!("{id:?} has no runtime part"))
    }

    /// Returns how many groups of the set meet its StartupSetting (policies 11.16, 11.17).
    fn ready_count(&self, set: &GroupSetConfig) -> usize {
        let counts = self.runtime.providers.by_set.get(&set.id).copied().unwrap_or_default();
        if set.startup_setting == STARTUP_SETTING_DELAY { counts.at_least_pending } else { counts.online }
    }

    /// Returns whether the dependents of the set may start, or when they may.
    pub fn group_set_readiness(&self, id: GroupSetId) -> Option<Readiness> {
        self.runtime.group_sets.get(&id).map(|set| set.readiness)
    }

    /// Returns a set's StatusInformation, as CLUSGROUPSET_STATUS bits.
    pub fn group_set_status_information(&self, id: GroupSetId) -> u64 {
        const GROUPS_PENDING: u64 = 1;
        const GROUPS_ONLINE: u64 = 2;
        let Some(set) = self.config.group_sets.get(&id).filter(|set| !set.groups.is_empty()) else { return 0 };
        let counts = self.runtime.providers.by_set.get(&id).copied().unwrap_or_default();
        let bit = |number: usize, bit: u64| if number >= needed(set) { bit } else { 0 };
        bit(counts.at_least_pending, GROUPS_PENDING) | bit(counts.online, GROUPS_ONLINE)
    }

    /// Describes a set's progress, such as `1 of its 3 groups is online, and it takes 2`.
    fn progress_of(&self, set: &GroupSetConfig) -> Message {
        let what =
            if set.startup_setting == STARTUP_SETTING_DELAY { message!(AtLeastPending) } else { message!(Online) };
        let (number, groups) = (self.ready_count(set), set.groups.len());
        let progress = match (number, groups) {
            (0, 1) => message!(GroupIsNot { what }),
            (_, 1) => message!(GroupIs { what }),
            (0, _) => message!(NoneOfGroups { groups, what }),
            (1, _) => message!(OneOfGroups { groups, what }),
            _ => message!(SomeOfGroups { number, groups, what }),
        };
        let needed = needed(set);
        if needed == groups { progress } else { message!(AndItTakes { progress, needed }) }
    }

    /// Returns a clause that says why the provider is not ready.
    pub(crate) fn describe_provider_wait(&self, provider: Provider) -> Message {
        match provider {
            Provider::Group(id) => {
                let (name, state) = (name_of_group(self, id), self.group_state(id));
                let unwanted = !self.config.group(id).persistent_online;
                let unwanted = unwanted.then(|| message!(AsItWasAskedToBe));
                let node = name_of_node(self, self.group(id).owner);
                message!(StartsAfterGroup { group: name, state, node, unwanted })
            }
            Provider::Set(id) => {
                let set = self.config.group_set(id);
                let progress = match self.group_set_runtime(id).readiness {
                    Readiness::At(at) => message!(IsReadyIn { time: duration(at.since_ms(self.time)) }),
                    _ => message!(IsNotReady { progress: self.progress_of(set) }),
                };
                message!(StartsAfterGroupSet { set: set.name, progress })
            }
        }
    }

    pub(crate) fn name_of_provider(&self, provider: Provider) -> NamedObject {
        match provider {
            Provider::Group(id) => self.named(&Object::Group(id)),
            Provider::Set(id) => self.named(&Object::GroupSet(id)),
        }
    }
}
