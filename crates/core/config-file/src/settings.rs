//! Properties as a file has them: which there are, of what type each is, and which are worth writing down.
//!
//! A name is looked for as `quorate resource set` does it: a common property first, then a private one of the type.

use crate::stored::kind_of;
use api::command::PropertyScope;
use api::history::OF_OPERATION;
use api::keys::{PARAMETERS, RESOURCE_TYPES};
use api::sealed;
use model::fold::equals;
use model::hive::{Key, join};
use model::property::{self, Access, Property};
use model::{Hive, ObjectKind, Value, near_name};
use resource_types::BuiltInType;
use resource_types::ocf::AgentName;

/// Common properties that a file has in another form, or that follow from what else is in it.
const NOT_IN_FILES: &[(ObjectKind, &[&str])] = &[
    (ObjectKind::Group, &["FaultDomain", "UpdateDomain", "CCFEpoch", "CCFEpochHigh"]),
    (ObjectKind::GroupSet, &["Name"]),
    (ObjectKind::AffinityRule, &["RuleType", "Enabled"]),
];

/// While these are not set, others count than their defaults.
const INHERITED: &[&str] = &["PendingTimeout", "DeadlockTimeout"];

/// Parts of the names of private properties that are secrets.
const SECRETS: &[&str] =
    &["password", "passwd", "passphrase", "secret", "token", "privatekey", "primarykey", "accesskey", "apikey"];

/// Of what type a value is, when the file does not say.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Expected {
    Row(&'static Property),
    /// Agents take texts.
    Text,
    /// Of the type that it has now, or else of the one that it looks like.
    Any,
}

/// A property that an object can have.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Found {
    pub(crate) scope: PropertyScope,
    pub(crate) name: String,
    pub(crate) expected: Expected,
}

/// What an object can have for properties.
#[derive(Clone, Copy)]
pub(crate) struct Known<'a> {
    kind: ObjectKind,
    /// Of a resource.
    of_type: Option<TypeOf<'a>>,
}

#[derive(Clone, Copy)]
struct TypeOf<'a> {
    name: &'a str,
    implementation: Option<&'static BuiltInType>,
    /// The type's own values, which its resources have while they have none.
    values: Option<&'a Key>,
}

/// A property that is set to something else than its default.
pub(crate) struct Setting<'a> {
    pub(crate) found: Found,
    pub(crate) value: &'a Value,
    /// Only the section of private properties can have it.
    pub(crate) is_private: bool,
}

impl<'a> Known<'a> {
    pub(crate) fn of(kind: ObjectKind) -> Known<'a> {
        Known { kind, of_type: None }
    }

    /// `key` is that of the type, where the cluster has it.
    pub(crate) fn of_resource(type_name: &'a str, key: Option<&'a Key>) -> Known<'a> {
        let implementation = resource_types::implementation(type_name);
        let values = key.and_then(|key| key.subkey(PARAMETERS));
        Known { kind: ObjectKind::Resource, of_type: Some(TypeOf { name: type_name, implementation, values }) }
    }

    /// `type_name` is that of a resource.
    pub(crate) fn of_object(hive: &'a Hive, class: &str, type_name: &'a str) -> Known<'a> {
        match kind_of(class) {
            ObjectKind::Resource => Known::of_resource(type_name, hive.key(&join(RESOURCE_TYPES, type_name))),
            kind => Known::of(kind),
        }
    }

    /// Those that can be written.
    pub(crate) fn common(&self) -> impl Iterator<Item = &'static Property> + use<> {
        let other =
            NOT_IN_FILES.iter().find(|(kind, _)| *kind == self.kind).map_or::<&[&str], _>(&[], |(_, names)| *names);
        let is_other = |name: &str| other.iter().chain(OF_OPERATION).any(|other| *other == name);
        property::table(self.kind).iter().filter(move |row| row.access == Access::ReadWrite && !is_other(row.name))
    }

    fn private_row(&self, name: &str) -> Option<&'static Property> {
        self.of_type?.implementation?.properties().find(|row| equals(row.name, name))
    }

    /// A name of the section of properties; an error is the name that was probably meant, if there is one.
    pub(crate) fn find(&self, name: &str) -> Result<Found, Option<&'static str>> {
        let found = |scope, name: &str, expected| Ok(Found { scope, name: name.into(), expected });
        if let Some(row) = self.common().find(|row| equals(row.name, name)) {
            return found(PropertyScope::Common, row.name, Expected::Row(row));
        }
        if let Some(row) = self.private_row(name).filter(|row| row.access == Access::ReadWrite) {
            return found(PropertyScope::Private, row.name, Expected::Row(row));
        }
        let near_common = near_name(name, self.common().map(|row| row.name));
        match self.of_type {
            Some(of_type) if near_common.is_none() && !of_type.knows_its_properties() => {
                found(PropertyScope::Private, name, of_type.expected())
            }
            of_type => {
                let private = of_type.and_then(|of_type| of_type.implementation).into_iter();
                let private = private.flat_map(|known| known.properties()).map(|row| row.name);
                Err(near_common.or_else(|| near_name(name, private)))
            }
        }
    }

    /// A name of the section of private properties.
    pub(crate) fn find_private(&self, name: &str) -> Found {
        let (name, expected) = match self.private_row(name) {
            Some(row) => (row.name, Expected::Row(row)),
            None => (name, self.of_type.map_or(Expected::Any, TypeOf::expected)),
        };
        Found { scope: PropertyScope::Private, name: name.into(), expected }
    }

    /// Whether it counts as well while it is not set.
    pub(crate) fn is_default(&self, found: &Found, value: &Value) -> bool {
        let Expected::Row(row) = found.expected else { return false };
        let is_other = match found.scope {
            PropertyScope::Common => INHERITED.contains(&row.name),
            PropertyScope::Private => {
                self.of_type.and_then(|of_type| of_type.values).is_some_and(|key| key.value(row.name).is_some())
            }
        };
        !is_other && property::default_value(row) == *value
    }

    /// What a file has of the object with this key, in the order of names, and the names of secrets, which it does not have.
    pub(crate) fn settings<'k>(&self, key: &'k Key) -> (Vec<Setting<'k>>, Vec<&'k str>) {
        let (mut settings, mut secrets) = (Vec::new(), Vec::new());
        for (name, value) in key.values() {
            let Some(row) = self.common().find(|row| equals(row.name, name)) else { continue };
            let found = Found { scope: PropertyScope::Common, name: row.name.into(), expected: Expected::Row(row) };
            settings.push(Setting { found, value, is_private: false });
        }
        for (name, value) in key.subkey(PARAMETERS).into_iter().flat_map(Key::values) {
            let found = self.find_private(name);
            let is_fact = matches!(found.expected, Expected::Row(row) if row.access == Access::ReadOnly);
            if is_fact {
                continue;
            }
            if is_secret(name, value) {
                secrets.push(name);
                continue;
            }
            let is_private = !matches!(self.find(name), Ok(other) if other.scope == PropertyScope::Private);
            settings.push(Setting { found, value, is_private });
        }
        settings.retain(|setting| !self.is_default(&setting.found, setting.value));
        (settings, secrets)
    }
}

impl TypeOf<'_> {
    fn is_agent(self) -> bool {
        AgentName::is_one(self.name)
    }

    /// Whether no other property means anything to it.
    fn knows_its_properties(self) -> bool {
        self.implementation.is_some() && !self.is_agent()
    }

    fn expected(self) -> Expected {
        if self.is_agent() { Expected::Text } else { Expected::Any }
    }
}

/// Whether objects of some kind have a property of this name.
pub(crate) fn is_property(name: &str) -> bool {
    const KINDS: [ObjectKind; 4] =
        [ObjectKind::Group, ObjectKind::Resource, ObjectKind::GroupSet, ObjectKind::FaultDomain];
    let common = KINDS.iter().flat_map(|kind| Known::of(*kind).common());
    let private = resource_types::BUILT_IN_TYPES.iter().flat_map(|known| known.properties());
    common.chain(private).any(|row| row.access == Access::ReadWrite && equals(row.name, name))
}

/// What the cluster has encrypted, and what is called so.
pub(crate) fn is_secret(name: &str, value: &Value) -> bool {
    let letters: String = name.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect();
    let is_sealed = matches!(value, Value::Sz(text) if sealed::from_text(text).is_some());
    is_sealed || SECRETS.iter().any(|secret| letters.contains(secret))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(known: Known<'_>, name: &str) -> String {
        match known.find(name) {
            Ok(found) => format!("{:?} {} {}", found.scope, found.name, matches!(found.expected, Expected::Row(_))),
            Err(near) => format!("near {near:?}"),
        }
    }

    #[test]
    fn a_property_is_found_as_the_commands_find_it() {
        let application = Known::of_resource("generic application", None);
        assert_eq!(found(application, "restartdelay"), "Common RestartDelay true");
        assert_eq!(found(application, "commandline"), "Private CommandLine true");
        assert_eq!(found(application, "ComandLine"), "near Some(\"CommandLine\")");
        assert_eq!(found(application, "Colour"), "near None");
        // What runs is asked for, and not configured.
        assert_eq!(found(application, "PersistentState"), "near None");
        assert_eq!(found(Known::of_resource("Network Name", None), "Name"), "Private Name true");
        let agent = Known::of_resource("ocf:heartbeat:pgsql", None);
        assert_eq!(found(agent, "pgdata"), "Private pgdata false");
        assert_eq!(found(agent, "MonitorDepth"), "Private MonitorDepth true");
        assert_eq!(found(agent, "RestartDelai"), "near Some(\"RestartDelay\")");
        assert_eq!(found(Known::of(ObjectKind::Group), "prioritty"), "near Some(\"Priority\")");
        assert_eq!(found(Known::of(ObjectKind::AffinityRule), "Enabled"), "near None");
    }

    #[test]
    fn secrets_are_known_by_their_names_and_by_their_form() {
        let text = |text: &str| Value::Sz(text.into());
        assert!(is_secret("rep_password", &text("x")) && is_secret("PrimaryKey", &text("x")));
        assert!(is_secret("Options", &text(&sealed::to_text(b"x"))));
        assert!(!is_secret("Options", &text("x")) && !is_secret("CommandLine", &text("passwd")));
    }
}
