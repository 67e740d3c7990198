//! Raises the stored state from one functional level to the next (decision 0008).
//!
//! An operator's upgrade takes one step. Data that this program cannot run takes all of them in one entry, which the
//! first leader proposes before any node joins. It is an entry because the logs of the nodes end at different places.

pub(crate) mod additions;

use crate::admin::resources::built_in_types::write_built_in_types;
use crate::apply::Apply;
use crate::config::Config;
use crate::outcome::{Level, Reply};
use crate::state::State;
use additions::level_of_type;
use api::keys::{self, Object};
use api::migration::{self, Collision};
use model::level::SUPPORTED_VERSIONS;
use model::{Version, message};
use resource_schema::BUILT_IN_TYPES;

const RULE: &str = "decisions 0008";

impl State {
    /// Returns whether the state has to be raised before a node of this program can join.
    pub fn needs_migration(&self) -> bool {
        self.version() < SUPPORTED_VERSIONS.lowest
    }
}

impl Apply<'_> {
    /// Takes every step up to `version`. It cannot refuse: without it, the cluster would never start.
    pub(crate) fn migrate(&mut self, version: Version) -> Reply {
        let old = self.state.version();
        if old >= version {
            return Reply::Done;
        }
        for level in old.level + 1..=version.level {
            self.set_aside_application_data(level);
            self.write_version(Version { level, revision: 0 }, false);
            self.add_level(level);
        }
        let State { runtime, config, .. } = &mut *self.state;
        runtime.rebuild_occupancy(config);
        if self.state.lacks_result_codes() {
            self.state.recent_outcomes.forgotten_until = self.state.time;
        }
        let text = message!(DataWasRaised { old, version });
        self.record(Level::Information, self.state.subject(&Object::Cluster), RULE, text, Vec::new());
        Reply::Done
    }

    /// Adds what `level` has beyond the one before it. The cluster has that level already.
    pub(crate) fn add_level(&mut self, level: u16) {
        self.write(|draft| write_built_in_types(draft, |name| level_of_type(name) == level));
        // Values that were application data may be settings now.
        self.state.config = Config::derive_all(&self.state.hive).unwrap_or_else(|damage| panic!("{damage}"));
        if level == 4 {
            self.add_level_4();
        }
        if level == 5 {
            let State { runtime, config, .. } = &mut *self.state;
            runtime.rebuild_occupancy(config);
            // A group in which only providers run is PartialOnline from now on.
            let is_stale = |id: &&model::GroupId| {
                self.state.group(**id).state == model::GroupState::Offline
                    && self.state.top_level_state(**id) != self.state.group_state(**id)
            };
            self.dirty.extend(Vec::from_iter(self.state.config.groups.keys().filter(is_stale).copied()));
            self.dirty.extend(self.state.groups_with_several_addresses());
            let config = &self.state.config;
            self.dirty.extend(config.groups.keys().filter(|id| config.is_provider(**id) || config.is_template(**id)));
        }
        self.hasten_retries();
    }

    fn add_level_4(&mut self) {
        // The time to stop is unknown for an attempt whose properties have changed since it started.
        let unchanged = self.state.runtime.resources.iter().filter(|(_, it)| it.may_be_running && !it.needs_restart);
        let limits = unchanged.map(|(id, _)| (*id, self.state.awaited_terminate_ms(*id)));
        for (id, limit_ms) in Vec::from_iter(limits.filter(|(_, limit_ms)| *limit_ms > 0)) {
            self.change_resource(id, |resource| resource.awaited_terminate_ms = limit_ms);
        }
        // A copy may be waiting already, and is Pending from now on.
        self.dirty.extend(self.state.config.groups.keys().filter(|group| self.state.config.is_copy(**group)));
    }

    /// Renames what `level` would take for a setting, and what was registered for a type that it builds in.
    pub(crate) fn set_aside_application_data(&mut self, level: u16) {
        let types = BUILT_IN_TYPES.iter().filter(|it| level_of_type(it.name) == level).flat_map(|it| {
            let parent = Object::ResourceType(it.name.into()).path();
            let replaced = [keys::NAME, keys::DLL_NAME, "LooksAlivePollInterval", "IsAlivePollInterval"];
            replaced.map(|name| Collision { parent: parent.clone(), name, is_key: false })
        });
        let mut collisions = migration::collisions(&self.state.hive, level);
        collisions.extend(types.filter(|it| self.state.hive.value(&it.parent, it.name).is_some()));
        for collision in collisions {
            let name = collision.set_aside(&mut self.state.hive, self.state.wall);
            let text = message!(DataWasSetAside { what: collision.path(), name });
            self.record(Level::Warning, self.state.subject(&Object::Cluster), RULE, text, Vec::new());
        }
    }
}
