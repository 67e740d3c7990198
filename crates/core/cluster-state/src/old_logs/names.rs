//! Hides the types, properties and settings that a later level has added.

use super::OldRules;
use crate::config::Config;
use crate::migration::additions::{level_of_private_property, level_of_type};
use api::keys::{self, Object};
use api::migration::SETTINGS;
use model::level::SUPPORTED_VERSIONS;
use model::property::Property;
use model::{Hive, ObjectKind, Value, WallTime};
use std::borrow::Cow;

impl OldRules {
    pub(crate) fn knows_type(self, name: &str) -> bool {
        !self.later_types || level_of_type(name) <= self.level
    }

    /// Returns a filter for the private properties of a type or, without one, for the common properties of `kind`.
    pub(crate) fn known_properties(
        self,
        kind: ObjectKind,
        type_name: Option<&'static str>,
    ) -> impl Fn(&&'static Property) -> bool + use<> {
        move |row| match type_name {
            _ if !self.has_later_names() => true,
            Some(type_name) => level_of_private_property(type_name, row.name) <= self.level,
            None => self.later_settings_of(kind).all(|name| name != row.name),
        }
    }

    /// Properties of a later level are user-defined if private. If common they are unknown, and values under their names
    /// are application data. A cluster that is not formed yet has no level.
    fn has_later_names(self) -> bool {
        (1..SUPPORTED_VERSIONS.highest.level).contains(&self.level)
    }

    fn later_settings_of(self, kind: ObjectKind) -> impl Iterator<Item = &'static str> {
        let later = SETTINGS.iter().filter(move |added| added.level > self.level && added.kind == kind);
        later.flat_map(|added| added.names).copied()
    }
}

impl Config {
    /// Returns the hive from which `object` is derived: without what is application data at its level, and with later
    /// features switched off. Deriving the cluster also selects the rules.
    pub(crate) fn hive_in_old_logs<'a>(&mut self, hive: &'a Hive, object: &Object) -> Cow<'a, Hive> {
        if *object == Object::Cluster {
            self.old_logs = OldRules::at(match hive.value("", keys::FUNCTIONAL_LEVEL) {
                Some(Value::Dword(level)) => u16::try_from(*level).unwrap_or(u16::MAX),
                _ => SUPPORTED_VERSIONS.highest.level,
            });
        }
        let (rules, mut hive) = (self.old_logs, Cow::Borrowed(hive));
        // Nothing here can fail but for a missing value or object, which leaves nothing to hide.
        for name in rules.later_settings_of(object.kind()).filter(|_| rules.has_later_names()) {
            drop(hive.to_mut().delete_value(&object.path(), name, WallTime::default()));
        }
        let switches = [
            (rules.one_lease_length, "CrossSubnetDelay"),
            (rules.one_lease_length, "CrossSiteDelay"),
            (rules.no_freezing, "FreezeTimeout"),
            (rules.no_retry_backoff, "RetryBackoff"),
        ];
        for (_, name) in switches.into_iter().filter(|(is_off, _)| *is_off && *object == Object::Cluster) {
            drop(hive.to_mut().set_value("", name, Value::Dword(0), WallTime::default()));
        }
        hive
    }
}
