//! Properties in a file: which ones an object can have, their types, and which ones are exported.
//!
//! Names are resolved as by `quorate resource set`: common properties first, then the private properties of the type.

use crate::stored::kind_of;
use api::classification::DataClass;
use api::command::PropertyScope;
use api::keys::{CLASSES, PARAMETERS, RESOURCE_TYPES};
use api::sealed;
use model::fold::equals;
use model::hive::{Key, join};
use model::property::{self, Access, FAILOVER_LIMITS, Property, RESTART_LIMITS, RETRY_PERIOD};
use model::secret;
use model::{Hive, ObjectKind, Value, near_name};
use resource_schema::BuiltInType;
use resource_schema::ocf::AgentName;

/// Common properties that a file represents in another form, or that are derived from its other contents.
const NOT_IN_FILES: &[(ObjectKind, &[&str])] = &[
    (ObjectKind::Group, &["FaultDomain", "UpdateDomain", "CCFEpoch", "CCFEpochHigh"]),
    (ObjectKind::GroupSet, &["Name"]),
    (ObjectKind::AffinityRule, &["RuleType", "Enabled"]),
];

/// Properties that inherit a value while they are unset, so that setting them to their default makes a difference.
const INHERITED: &[&str] = &["PendingTimeout", "DeadlockTimeout"];

/// The type of a value for which the file gives no explicit type.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ExpectedType {
    Row(&'static Property),
    /// A string, which is what OCF agents take.
    Text,
    /// The type of the current value, or else the type that the scalar looks like.
    Any,
}

/// A property name, resolved to its scope and type.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ResolvedProperty {
    pub(crate) scope: PropertyScope,
    pub(crate) name: String,
    pub(crate) expected: ExpectedType,
}

/// The properties that one object can have.
#[derive(Clone, Copy)]
pub(crate) struct PropertySchema<'a> {
    kind: ObjectKind,
    /// The resource type, if the object is a resource.
    resource_type: Option<ResourceTypeInfo<'a>>,
}

#[derive(Clone, Copy)]
struct ResourceTypeInfo<'a> {
    name: &'a str,
    implementation: Option<&'static BuiltInType>,
    /// The type's own private properties, which its resources inherit unless they override them.
    values: Option<&'a Key>,
}

/// A property with a non-default value.
pub(crate) struct Setting<'a> {
    pub(crate) resolved: ResolvedProperty,
    pub(crate) value: &'a Value,
    /// Whether it can only be written under `privateProperties`.
    pub(crate) is_private: bool,
}

impl<'a> PropertySchema<'a> {
    pub(crate) fn of(kind: ObjectKind) -> PropertySchema<'a> {
        PropertySchema { kind, resource_type: None }
    }

    /// Returns the schema of a resource. `key` is the key of its type, if the cluster has that type.
    pub(crate) fn of_resource(type_name: &'a str, key: Option<&'a Key>) -> PropertySchema<'a> {
        let implementation = resource_schema::implementation(type_name);
        let values = key.and_then(|key| key.subkey(PARAMETERS));
        PropertySchema {
            kind: ObjectKind::Resource,
            resource_type: Some(ResourceTypeInfo { name: type_name, implementation, values }),
        }
    }

    /// Returns the schema of an object of this class. `type_name` is used only for resources.
    pub(crate) fn of_object(hive: &'a Hive, class: &str, type_name: &'a str) -> PropertySchema<'a> {
        match kind_of(class) {
            ObjectKind::Resource => PropertySchema::of_resource(type_name, hive.key(&join(RESOURCE_TYPES, type_name))),
            kind => PropertySchema::of(kind),
        }
    }

    /// Returns the writable common properties that a file may set.
    pub(crate) fn common(&self) -> impl Iterator<Item = &'static Property> + use<> {
        let other =
            NOT_IN_FILES.iter().find(|(kind, _)| *kind == self.kind).map_or::<&[&str], _>(&[], |(_, names)| *names);
        let class = self.class();
        let is_included = move |name: &str| {
            !other.contains(&name)
                && DataClass::of_value(class, PropertyScope::Common, name) == DataClass::Configuration
        };
        property::table(self.kind).iter().filter(move |row| row.access == Access::ReadWrite && is_included(row.name))
    }

    fn class(&self) -> &'static str {
        CLASSES.iter().find(|class| kind_of(class) == self.kind).copied().unwrap_or_default()
    }

    pub(crate) fn data_class(&self, scope: PropertyScope, name: &str) -> DataClass {
        match self.private_row(name).filter(|_| scope == PropertyScope::Private) {
            Some(row) if row.access == Access::ReadOnly => DataClass::Status,
            _ => DataClass::of_value(self.class(), scope, name),
        }
    }

    fn private_row(&self, name: &str) -> Option<&'static Property> {
        self.resource_type?.implementation?.properties().find(|row| equals(row.name, name))
    }

    /// Resolves a name under `properties`. The error holds a similar name to suggest, if there is one.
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

    /// Resolves a name under `privateProperties`.
    pub(crate) fn find_private(&self, name: &str) -> ResolvedProperty {
        let (name, expected) = match self.private_row(name) {
            Some(row) => (row.name, ExpectedType::Row(row)),
            None => (name, self.resource_type.map_or(ExpectedType::Any, ResourceTypeInfo::expected)),
        };
        ResolvedProperty { scope: PropertyScope::Private, name: name.into(), expected }
    }

    /// Returns whether `value` is equivalent to leaving the property unset.
    pub(crate) fn is_default(&self, resolved: &ResolvedProperty, value: &Value) -> bool {
        let ExpectedType::Row(row) = resolved.expected else { return false };
        let differs_from_unset = match resolved.scope {
            PropertyScope::Common => INHERITED.contains(&row.name) || is_recovery_limit(row),
            PropertyScope::Private => self
                .resource_type
                .and_then(|resource_type| resource_type.values)
                .is_some_and(|key| key.value(row.name).is_some()),
        };
        !differs_from_unset && property::default_value(row) == *value
    }

    /// Returns the object's non-default settings, and the names of its secrets, which are never exported. Common
    /// properties come first, and each scope is sorted by name.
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
            if self.data_class(PropertyScope::Private, name) != DataClass::Configuration {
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

    /// Returns whether the type's property table is complete, so that any other name is an error.
    fn has_fixed_properties(self) -> bool {
        self.implementation.is_some() && !self.is_agent()
    }

    fn expected(self) -> ExpectedType {
        if self.is_agent() { ExpectedType::Text } else { ExpectedType::Any }
    }
}

/// A limit that is set ends the quick retries, even if it has its default value.
pub(crate) fn is_recovery_limit(row: &Property) -> bool {
    RESTART_LIMITS.contains(&row.name) || FAILOVER_LIMITS.contains(&row.name) || row.name == RETRY_PERIOD
}

/// Returns whether any kind of object has a writable property with this name.
pub(crate) fn is_property(name: &str) -> bool {
    const KINDS: [ObjectKind; 4] =
        [ObjectKind::Group, ObjectKind::Resource, ObjectKind::GroupSet, ObjectKind::FaultDomain];
    let common = KINDS.iter().flat_map(|kind| PropertySchema::of(*kind).common());
    let private = resource_schema::BUILT_IN_TYPES.iter().flat_map(|known| known.properties());
    common.chain(private).any(|row| row.access == Access::ReadWrite && equals(row.name, name))
}

/// Like [`is_secret`], but false for what listings show, such as the path of a file with a token.
pub(crate) fn is_hidden(name: &str, value: &Value) -> bool {
    is_sealed(value) || is_secret(name, value) && (value.texts().is_empty() || secret::masked(name, value) != *value)
}

fn is_sealed(value: &Value) -> bool {
    matches!(value, Value::Sz(text) if sealed::from_text(text).is_some())
}

/// Returns whether a property is a secret: its value is encrypted, or its name suggests one.
pub(crate) fn is_secret(name: &str, value: &Value) -> bool {
    is_sealed(value)
        || match value.texts() {
            [] => secret::has_sensitive_name(name),
            texts => texts.iter().any(|text| secret::is_password(name, text)),
        }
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
        // Whether a resource runs is requested by commands, not configured.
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
