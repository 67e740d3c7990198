//! A group starts after what it depends on (policies 11): which providers are ready, and which groups wait for them.
//!
//! The state that each provider offers, and how many groups of a set offer it, is counted with every change of state, so that a report about one
//! group costs the same in a set of two and of thousands. A waiting group is indexed under the one provider that it waits for; when a provider becomes
//! ready, only the groups under it are looked at.
//!
//! The order is one of starts: nothing here ever stops a group.

use super::super::{GroupRuntime, Timer};
use super::waiting::WaitReason;
use crate::apply::Apply;
use crate::config::{Config, GroupSetConfig};
use crate::outcome::{Level, ObjectKind, Subject};
use crate::runtime::events::{duration, name_of_group, name_of_node};
use crate::state::State;
use api::keys::Object;
use imbl::{OrdMap, OrdSet};
use model::message::NamedObject;
use model::{ClusterTime, GroupId, GroupSetId, GroupState, Message, message};
use std::sync::Arc;

/// StartupSetting: a group counts when it is at least on its way online. The other values count what is online.
const STARTUP_SETTING_DELAY: u32 = 1;

/// What a group can wait for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Provider {
    Group(GroupId),
    Set(GroupSetId),
}

/// A group that is held back by its providers, or was until GroupDependencyTimeout.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProviderWait {
    /// When it began; whatever it waits for meanwhile, the time-out counts from here.
    pub since: ClusterTime,
    /// The first that is not ready.
    pub provider: Provider,
    /// When it starts in spite of it; `None` = never, or over already.
    pub until: Option<ClusterTime>,
    /// It has waited long enough, and starts as soon as nothing else is in the way.
    pub timed_out: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct GroupSetRuntime {
    pub readiness: Readiness,
}

/// Whether those that depend on a set may start.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Readiness {
    /// Not enough of its groups meet StartupSetting.
    No,
    /// Enough do, and StartupDelay is over then.
    At(ClusterTime),
    Yes,
}

impl Readiness {
    pub fn due(self) -> Option<ClusterTime> {
        match self {
            Readiness::At(at) => Some(at),
            Readiness::No | Readiness::Yes => None,
        }
    }
}

/// What groups offer to those that wait. Derived.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct ProviderIndex {
    /// Groups with dependents, their own or those of their set, that offer something.
    by_group: OrdMap<GroupId, ProviderStatus>,
    by_set: OrdMap<GroupSetId, SetCounts>,
    /// Groups that wait.
    pub(crate) waiting: OrdMap<Provider, OrdSet<GroupId>>,
}

/// In order: the more, the more may start.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum ProviderStatus {
    Pending,
    Online,
}

/// Numbers of groups of a set.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct SetCounts {
    at_least_pending: usize,
    online: usize,
}

impl ProviderStatus {
    fn of(state: GroupState) -> Option<ProviderStatus> {
        match state {
            GroupState::Online => Some(ProviderStatus::Online),
            GroupState::Pending | GroupState::PartialOnline => Some(ProviderStatus::Pending),
            GroupState::Offline | GroupState::Failed | GroupState::Unknown => None,
        }
    }
}

impl ProviderIndex {
    /// From the objects, as after a snapshot was read.
    pub(crate) fn derive(config: &Config, groups: &OrdMap<GroupId, Arc<GroupRuntime>>) -> ProviderIndex {
        let mut index = ProviderIndex::default();
        for (id, group) in groups {
            if config.is_provider(*id) {
                index.change(config, *id, ProviderStatus::of(group.state));
            }
            if let Some(wait) = group.provider_wait {
                index.waiting.entry(wait.provider).or_default().insert(*id);
            }
        }
        index
    }

    /// Answers whether it was another offer before.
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

    /// The group waits for another provider, or for none.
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
    /// The group, or its set, may have dependents.
    fn is_provider(&self, group: GroupId) -> bool {
        self.group_dependencies.group_dependents.contains_key(&group)
            || self.group_dependencies.set_of.contains_key(&group)
    }
}

impl Apply<'_> {
    /// Before the groups of an entry are reconciled: no group starts on what was there before the entry. What has come counts when its
    /// own group was taken as far as it can go, which may start more of it or move it away.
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

    /// What the group offers now, whatever has changed it: its state, or who depends on it.
    pub(crate) fn refresh_provider_status(&mut self, group: GroupId) {
        let status = self.state.provider_status(group);
        self.set_provider_status(group, status);
    }

    /// The group is about to leave its set, or to be deleted.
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

    /// Those that wait for it are looked at again.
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

    /// StartupDelay is over (policies 11.15).
    pub(crate) fn set_ready_due(&mut self, id: GroupSetId) {
        self.change_readiness(id, Readiness::Yes);
    }

    pub(crate) fn group_set_created(&mut self, id: GroupSetId) {
        // An empty set holds no group back.
        self.state.runtime.group_sets.insert(id, GroupSetRuntime { readiness: Readiness::Yes });
    }

    /// Its settings, its groups or what it depends on changed.
    pub(crate) fn group_set_changed(&mut self, old: &GroupSetConfig) {
        let set = self.state.config.group_set(old.id).clone();
        let counting = matches!(self.state.group_set_runtime(set.id).readiness, Readiness::At(_));
        if counting && set.startup_delay_s != old.startup_delay_s {
            // The wait starts again with the new length.
            self.change_readiness(set.id, Readiness::No);
        }
        self.refresh_readiness(set.id);
        self.wake(Provider::Set(set.id));
        if set.depends_on != old.depends_on {
            self.dirty.extend(set.groups.iter().copied());
        }
    }

    /// Called after it has left the configuration; it has no dependents any more, unless it was global.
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

    /// GroupDependencyTimeout changed: it counts from the beginning of each wait.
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

    /// Keeps the account of a group's wait after the group was taken as far as it can go.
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

    /// A wait goes on, and one that is over is remembered, while something else is in the way of a group that is to start.
    fn end_provider_wait(&mut self, group: GroupId, wait: ProviderWait) {
        let started = self.state.group(group).started;
        let provider = self.state.provider_obstacle(group);
        if (wait.timed_out || provider.is_some()) && !started && self.state.group_desired_online(group) {
            // What it waited for first may be ready meanwhile, or deleted: then it waits for the next one from here on.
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

    /// GroupDependencyTimeout is over (policies 11.19).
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

/// Groups of the set that have to meet StartupSetting (policies 11.14).
fn needed(set: &GroupSetConfig) -> usize {
    set.startup_count.map_or(set.groups.len(), |count| set.groups.len().min(count as usize))
}

impl State {
    /// The first of the group's providers that is not ready: its groups, its set, the sets that its own set depends on,
    /// and the global sets (policies 11.1, 11.11).
    pub(crate) fn unready_provider(&self, id: GroupId) -> Option<Provider> {
        let order = &self.config.group_dependencies;
        if order.is_empty() || self.injected_faults.ignore_start_order {
            return None;
        }
        let group = self.config.group(id);
        if group.core {
            return None;
        }
        let online = |id: &&GroupId| self.runtime.providers.by_group.get(*id) == Some(&ProviderStatus::Online);
        if let Some(provider) = group.depends_on.iter().find(|id| !online(id)) {
            return Some(Provider::Group(*provider));
        }
        let set = order.set_of.get(&id).copied();
        let of_set = set.into_iter().flat_map(|set| &self.config.group_set(set).depends_on);
        let is_global = set.is_some_and(|set| order.global.contains(&set));
        let global = order.global.iter().filter(|_| !is_global);
        let mut sets = group.depends_on_set.iter().chain(of_set).chain(global).copied();
        sets.find(|set| self.group_set_runtime(*set).readiness != Readiness::Yes).map(Provider::Set)
    }

    fn provider_status(&self, group: GroupId) -> Option<ProviderStatus> {
        let provider = self.config.groups.contains_key(&group) && self.config.is_provider(group);
        if provider { ProviderStatus::of(self.group_state(group)) } else { None }
    }

    /// What holds the start of the group back, unless it has waited long enough.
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

    /// Groups of the set that meet its StartupSetting (policies 11.16, 11.17).
    fn ready_count(&self, set: &GroupSetConfig) -> usize {
        let counts = self.runtime.providers.by_set.get(&set.id).copied().unwrap_or_default();
        if set.startup_setting == STARTUP_SETTING_DELAY { counts.at_least_pending } else { counts.online }
    }

    /// Whether those that depend on the set may start, and how it came to that.
    pub fn group_set_readiness(&self, id: GroupSetId) -> Option<Readiness> {
        self.runtime.group_sets.get(&id).map(|set| set.readiness)
    }

    /// StatusInformation of a set: bits of CLUSGROUPSET_STATUS.
    pub fn group_set_status_information(&self, id: GroupSetId) -> u64 {
        const GROUPS_PENDING: u64 = 1;
        const GROUPS_ONLINE: u64 = 2;
        let Some(set) = self.config.group_sets.get(&id).filter(|set| !set.groups.is_empty()) else { return 0 };
        let counts = self.runtime.providers.by_set.get(&id).copied().unwrap_or_default();
        let bit = |number: usize, bit: u64| if number >= needed(set) { bit } else { 0 };
        bit(counts.at_least_pending, GROUPS_PENDING) | bit(counts.online, GROUPS_ONLINE)
    }

    /// `1 of its 3 groups is online, and it takes 2`.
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

    /// Why the provider is not ready, as half a sentence.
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
