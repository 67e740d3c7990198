//! Plans changes to properties, and to values that have no dedicated command.

use super::Planner;
use crate::diff::DERIVED_VALUES;
use crate::properties::{ExpectedType, PropertySchema};
use crate::relations;
use crate::stored::{class_and_key, is_name, kind_of, text};
use api::command::{
    AffinityCommand, ClusterCommand, Command, FaultDomainCommand, GroupCommand, GroupSetCommand, NetworkCommand,
    NodeCommand, PropertyChange, PropertyScope, RegistryCommand, ResourceCommand, ResourceTypeCommand,
};
use api::history::{ChangedObject, ChangedValue, Fate};
use api::keys;
use model::hive::join;
use model::property::{self, Access};

/// The kind of command that changes a value.
enum UpdateMethod {
    Property,
    /// A direct registry write, for plain data and for values of a resource type that only programs use.
    Registry,
    /// The value is changed by other commands, or not at all.
    Other,
}

impl Planner<'_> {
    /// Plans the property changes of the objects whose class satisfies `is_selected`.
    pub(super) fn update_properties(&mut self, is_selected: impl Fn(&str) -> bool) {
        for object in self.changes {
            let (class, key) = class_and_key(&object.path);
            if object.fate == Fate::Deleted || !is_selected(class) {
                continue;
            }
            for scope in [PropertyScope::Common, PropertyScope::Private] {
                let mut changes = Vec::new();
                for value in object.values.iter().filter(|value| value.scope == scope) {
                    match self.update_method(class, object, value) {
                        UpdateMethod::Property => {
                            changes.push(PropertyChange { name: value.name.clone(), value: value.after.clone() });
                        }
                        UpdateMethod::Registry => self.push(&object.path, registry_command(&object.path, value)),
                        UpdateMethod::Other => {}
                    }
                }
                if !changes.is_empty() {
                    self.push(&object.path, set_properties(class, key.to_owned(), scope, changes));
                }
            }
        }
    }

    fn update_method(&self, class: &'static str, object: &ChangedObject, value: &ChangedValue) -> UpdateMethod {
        let ChangedValue { scope, name, .. } = value;
        let of_access =
            |access: Access| if access == Access::ReadWrite { UpdateMethod::Property } else { UpdateMethod::Other };
        if *scope == PropertyScope::Private {
            let type_name = match class {
                keys::RESOURCES => self.after.key(&object.path).map_or("", |key| text(key, keys::TYPE)),
                keys::RESOURCE_TYPES => class_and_key(&object.path).1,
                _ => return UpdateMethod::Property,
            };
            let of_type = self.after.key(&join(keys::RESOURCE_TYPES, type_name));
            return match PropertySchema::of_resource(type_name, of_type).find_private(name).expected {
                ExpectedType::Row(row) => of_access(row.access),
                _ => UpdateMethod::Property,
            };
        }
        let is_relation = relations::of_class(class).any(|relation| relation.value == name);
        let is_derived = DERIVED_VALUES.contains(&(class, name.as_str())) || name == keys::DLL_NAME;
        if is_relation || is_derived || is_name(class, name) && class != keys::RESOURCE_TYPES {
            return UpdateMethod::Other;
        }
        property::find(property::table(kind_of(class)), name)
            .map_or(UpdateMethod::Registry, |row| of_access(row.access))
    }
}

pub(super) fn registry_command(path: &str, value: &ChangedValue) -> Command {
    let (path, name) = (path.to_owned(), value.name.clone());
    Command::Registry(match value.after.clone() {
        Some(value) => RegistryCommand::SetValue { path, name, value },
        None => RegistryCommand::DeleteValue { path, name, must_exist: false },
    })
}

fn set_properties(class: &str, key: String, scope: PropertyScope, changes: Vec<PropertyChange>) -> Command {
    match class {
        keys::NODES => Command::Node(NodeCommand::SetProperties { node: key, scope, changes }),
        keys::GROUPS => Command::Group(GroupCommand::SetProperties { group: key, scope, changes }),
        keys::RESOURCES => Command::Resource(ResourceCommand::SetProperties { resource: key, scope, changes }),
        keys::RESOURCE_TYPES => {
            Command::ResourceType(ResourceTypeCommand::SetProperties { type_name: key, scope, changes })
        }
        keys::GROUP_SETS => Command::GroupSet(GroupSetCommand::SetProperties { set: key, scope, changes }),
        keys::AFFINITY_RULES => Command::Affinity(AffinityCommand::SetProperties { rule: key, scope, changes }),
        keys::FAULT_DOMAINS => Command::FaultDomain(FaultDomainCommand::SetProperties { domain: key, scope, changes }),
        keys::NETWORKS => Command::Network(NetworkCommand::SetProperties { network: key, scope, changes }),
        keys::NETWORK_INTERFACES => {
            Command::Network(NetworkCommand::SetInterfaceProperties { interface: key, scope, changes })
        }
        _ => Command::Cluster(ClusterCommand::SetProperties { scope, changes }),
    }
}
