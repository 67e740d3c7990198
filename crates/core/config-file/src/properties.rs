//! Properties as a file has them: which there are, of what type each is, and which are worth writing down.
//!
//! A name is looked for as `quorate resource set` does it: a common property first, then a private one of the type.

use crate::stored::kind_of;
use api::command::PropertyScope;
use api::history::OPERATIONAL_VALUES;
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
const SECRET_NAME_PARTS: &[&str] =
    &["password", "passwd", "passphrase", "secret", "token", "privatekey", "primarykey", "accesskey", "apikey"];

/// Of what type a value is, when the file does not say.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ExpectedType {
    Row(&'static Property),
    /// Agents take texts.
    Text,
    /// Of the type that it has now, or else of the one that it looks like.
    Any,
}

/// A property that an object can have.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ResolvedProperty {
    pub(crate) scope: PropertyScope,
    pub(crate) name: String,
    pub(crate) expected: ExpectedType,
}

/// What an object can have for properties.
#[derive(Clone, Copy)]
pub(crate) struct PropertySchema<'a> {
    kind: ObjectKind,
    /// Of a resource.
    resource_type: Option<ResourceTypeInfo<'a>>,
}

#[derive(Clone, Copy)]
struct ResourceTypeInfo<'a> {
    name: &'a str,
    implementation: Option<&'static BuiltInType>,
    /// The type's own values, which its resources have while they have none.
    values: Option<&'a Key>,
}

/// A property that is set to something else than its default.
pub(crate) struct Setting<'a> {
    pub(crate) resolved: ResolvedProperty,
    pub(crate) value: &'a Value,
    /// Only the section of private properties can have it.
    pub(crate) is_private: bool,
}

impl<'a> PropertySchema<'a> {
    pub(crate) fn of(kind: ObjectKind) -> PropertySchema<'a> {
        PropertySchema { kind, resource_type: None }
    }

    /// `key` is that of the type, where the cluster has it.
    pub(crate) fn of_resource(type_name: &'a str, key: Option<&'a Key>) -> PropertySchema<'a> {
        let implementation = resource_types::implementation(type_name);
        let values = key.and_then(|key| key.subkey(PARAMETERS));
        PropertySchema {
            kind: ObjectKind::Resource,
            resource_type: Some(ResourceTypeInfo { name: type_name, implementation, values }),
        }
    }

    /// `type_name` is that of a resource.
    pub(crate) fn of_object(hive: &'a Hive, class: &str, type_name: &'a str) -> PropertySchema<'a> {
        match kind_of(class) {
            ObjectKind::Resource => PropertySchema::of_resource(type_name, hive.key(&join(RESOURCE_TYPES, type_name))),
            kind => PropertySchema::of(kind),
        }
    }

    /// Those that can be written.
    pub(crate) fn common(&self) -> impl Iterator<Item = &'static Property> + use<> {
        let other =
            NOT_IN_FILES.iter().find(|(kind, _)| *kind == self.kind).map_or::<&[&str], _>(&[], |(_, names)| *names);
        let is_excluded = |name: &str| other.iter().chain(OPERATIONAL_VALUES).any(|other| *other == name);
        property::table(self.kind).iter().filter(move |row| row.access == Access::ReadWrite && !is_excluded(row.name))
    }

    fn private_row(&self, name: &str) -> Option<&'static Property> {
        self.resource_type?.implementation?.properties().find(|row| equals(row.name, name))
    }

    /// A name of the section of properties; an error is the name that was probably meant, if there is one.
    pub(crate) fn find(&self, name: &str) -> Result<ResolvedProperty, Option<&'static str>> {
        let found = |scope, name: &str, expected| Ok(ResolvedProperty { scope, name: name.into(), expected });
        if let Some(row) = self.common().find(|row| equals(row.name, name)) {
            return found(PropertyScope::Common, row.name, ExpectedType::Row(row));
        }
        if let Some(row) = self.private_row(name).filter(|row| row.access == Access::ReadWrite) {
            return found(PropertyScope::Private, row.name, ExpectedType::Row(row));
        }
        let near_common = near_name(name, self.common().map(|row| row.name));
        match self.resource_type {
            Some(resource_type) if near_common.is_none() && !resource_type.has_fixed_properties() => {
                found(PropertyScope::Private, name, resource_type.expected())
            }
            resource_type => {
                let private = resource_type.and_then(|resource_type| resource_type.implementation).into_iter();
                let private = private.flat_map(|known| known.properties()).map(|row| row.name);
                Err(near_common.or_else(|| near_name(name, private)))
            }
        }
    }

    /// A name of the section of private properties.
    pub(crate) fn find_private(&self, name: &str) -> ResolvedProperty {
        let (name, expected) = match self.private_row(name) {
            Some(row) => (row.name, ExpectedType::Row(row)),
            None => (name, self.resource_type.map_or(ExpectedType::Any, ResourceTypeInfo::expected)),
        };
        ResolvedProperty { scope: PropertyScope::Private, name: name.into(), expected }
    }

    /// Whether it counts as well while it is not set.
    pub(crate) fn is_default(&self, resolved: &ResolvedProperty, value: &Value) -> bool {
        let ExpectedType::Row(row) = resolved.expected else { return false };
        let is_inherited = match resolved.scope {
            PropertyScope::Common => INHERITED.contains(&row.name),
            PropertyScope::Private => self
                .resource_type
                .and_then(|resource_type| resource_type.values)
                .is_some_and(|key| key.value(row.name).is_some()),
        };
        !is_inherited && property::default_value(row) == *value
    }

    /// What a file has of the object with this key, in the order of names, and the names of secrets, which it does not have.
    pub(crate) fn settings<'k>(&self, key: &'k Key) -> (Vec<Setting<'k>>, Vec<&'k str>) {
        let (mut settings, mut secrets) = (Vec::new(), Vec::new());
        for (name, value) in key.values() {
            let Some(row) = self.common().find(|row| equals(row.name, name)) else { continue };
            let resolved = ResolvedProperty {
                scope: PropertyScope::Common,
                name: row.name.into(),
                expected: ExpectedType::Row(row),
            };
            settings.push(Setting { resolved, value, is_private: false });
        }
        for (name, value) in key.subkey(PARAMETERS).into_iter().flat_map(Key::values) {
            let resolved = self.find_private(name);
            let is_read_only = matches!(resolved.expected, ExpectedType::Row(row) if row.access == Access::ReadOnly);
            if is_read_only {
                continue;
            }
            if is_secret(name, value) {
                secrets.push(name);
                continue;
            }
            let is_private = !matches!(self.find(name), Ok(other) if other.scope == PropertyScope::Private);
            settings.push(Setting { resolved, value, is_private });
        }
        settings.retain(|setting| !self.is_default(&setting.resolved, setting.value));
        (settings, secrets)
    }
}

impl ResourceTypeInfo<'_> {
    fn is_agent(self) -> bool {
        AgentName::is_agent_type(self.name)
    }

    /// Whether no other property means anything to it.
    fn has_fixed_properties(self) -> bool {
        self.implementation.is_some() && !self.is_agent()
    }

    fn expected(self) -> ExpectedType {
        if self.is_agent() { ExpectedType::Text } else { ExpectedType::Any }
    }
}

/// Whether objects of some kind have a property of this name.
pub(crate) fn is_property(name: &str) -> bool {
    const KINDS: [ObjectKind; 4] =
        [ObjectKind::Group, ObjectKind::Resource, ObjectKind::GroupSet, ObjectKind::FaultDomain];
    let common = KINDS.iter().flat_map(|kind| PropertySchema::of(*kind).common());
    let private = resource_types::BUILT_IN_TYPES.iter().flat_map(|known| known.properties());
    common.chain(private).any(|row| row.access == Access::ReadWrite && equals(row.name, name))
}

/// What the cluster has encrypted, and what is called so.
pub(crate) fn is_secret(name: &str, value: &Value) -> bool {
    let letters: String = name.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect();
    let is_sealed = matches!(value, Value::Sz(text) if sealed::from_text(text).is_some());
    is_sealed || SECRET_NAME_PARTS.iter().any(|secret| letters.contains(secret))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(schema: PropertySchema<'_>, name: &str) -> String {
        match schema.find(name) {
            Ok(found) => format!("{:?} {} {}", found.scope, found.name, matches!(found.expected, ExpectedType::Row(_))),
            Err(near) => format!("near {near:?}"),
        }
    }

    #[test]
    fn find_resolves_common_before_private() {
        let application = PropertySchema::of_resource("generic application", None);
        assert_eq!(found(application, "restartdelay"), "Common RestartDelay true");
        assert_eq!(found(application, "commandline"), "Private CommandLine true");
        assert_eq!(found(application, "ComandLine"), "near Some(\"CommandLine\")");
        assert_eq!(found(application, "Colour"), "near None");
        // What runs is asked for, and not configured.
        assert_eq!(found(application, "PersistentState"), "near None");
        assert_eq!(found(PropertySchema::of_resource("Network Name", None), "Name"), "Private Name true");
        let agent = PropertySchema::of_resource("ocf:heartbeat:pgsql", None);
        assert_eq!(found(agent, "pgdata"), "Private pgdata false");
        assert_eq!(found(agent, "MonitorDepth"), "Private MonitorDepth true");
        assert_eq!(found(agent, "RestartDelai"), "near Some(\"RestartDelay\")");
        assert_eq!(found(PropertySchema::of(ObjectKind::Group), "prioritty"), "near Some(\"Priority\")");
        assert_eq!(found(PropertySchema::of(ObjectKind::AffinityRule), "Enabled"), "near None");
    }

    #[test]
    fn secrets_are_detected_by_name_or_encryption() {
        let text = |text: &str| Value::Sz(text.into());
        assert!(is_secret("rep_password", &text("x")) && is_secret("PrimaryKey", &text("x")));
        assert!(is_secret("Options", &text(&sealed::to_text(b"x"))));
        assert!(!is_secret("Options", &text("x")) && !is_secret("CommandLine", &text("passwd")));
    }
}
