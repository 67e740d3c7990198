//! Registry commands, which access the cluster database directly.
//!
//! Applications may store data anywhere outside the object classes. Below those, the hive is the configuration, so:
//! - keys directly under a class are objects, which only the object commands create and delete;
//! - structural values (names, id lists, types, dependencies) are changed only by the object commands;
//! - common and private properties are validated as by the property commands, and update the typed objects; so do the
//!   possible owners and characteristics of a resource type, which no other command sets;
//! - everything else is plain data: other values, and deeper keys, which are deleted with their object.
//!
//! Forbidden changes fail with ERROR_ACCESS_DENIED and name the command to use. Writing plain data touches no object,
//! so its cost does not depend on the size of the cluster.

use super::super::Draft;
use crate::admin::groups::group_set::IS_GLOBAL;
use crate::apply::Apply;
use crate::command::{PropertyScope, RegistryCommand};
use crate::config::shorten;
use crate::notifications::registry_flag;
use crate::outcome::{Level, Reply};
use crate::state::State;
use api::keys::{self, Object, PathKind};
use bytes::Bytes;
use model::Message;
use model::security::{self, Descriptor};
use model::{Refused, Value, Win32Code, fold, message};

impl Apply<'_> {
    pub(crate) fn apply_registry(&mut self, command: &RegistryCommand) -> Result<Reply, Refused> {
        let before = self.state.next_event;
        match command {
            RegistryCommand::SetValue { path, name, value } => self.change_registry_value(path, name, Some(value))?,
            RegistryCommand::DeleteValue { path, name, must_exist } => {
                if *must_exist && self.state.hive.value(path, name).is_none() {
                    let message = message!(KeyHasNoValue { key: shorten(path), value: shorten(name) });
                    return Err(Refused::new(Win32Code::ERROR_FILE_NOT_FOUND, message));
                }
                self.change_registry_value(path, name, None)?;
            }
            RegistryCommand::CreateKey { path } => {
                self.state.check_create_key(path)?;
                let mut draft = Draft::new(self.state);
                draft.create_key(path)?;
                self.commit(draft);
            }
            RegistryCommand::DeleteKey { path, tree } => {
                self.state.check_delete_key(path)?;
                let mut draft = Draft::new(self.state);
                draft.delete_key(path, *tree)?;
                self.commit(draft);
            }
            RegistryCommand::SetSecurity { path, descriptor, parts } => {
                let descriptor =
                    descriptor.as_ref().map(|bytes| self.state.merge_descriptor(path, bytes, *parts)).transpose()?;
                let mut draft = Draft::new(self.state);
                draft.set_security(path, descriptor)?;
                self.commit(draft);
            }
            RegistryCommand::Batch { root, steps } => self.batch = Some(self.apply_batch(root, steps)?),
        }
        // Plain data changes record no event, unless the caller gave a reason.
        if self.reason.is_some() && self.state.next_event == before && !self.state.is_update_requested() {
            let subject = self.state.subject(&Object::Cluster);
            self.record(Level::Information, subject, "", describe_data_change(command), Vec::new());
        }
        Ok(Reply::Done)
    }

    /// Sets or deletes a value. Hot path: plain data is written in place, without a draft.
    fn change_registry_value(&mut self, path: &str, name: &str, value: Option<&Value>) -> Result<(), Refused> {
        match self.state.classify_value(path, name, value)? {
            ValueKind::Data => {
                let now = self.state.wall;
                let changed = match value {
                    Some(value) => self.state.hive.set_value(path, name, value.clone(), now).map(|_| true)?,
                    None => self.state.hive.delete_value(path, name, now)?.is_some(),
                };
                if changed {
                    self.announce_registry(registry_flag::VALUE, path.into(), name.into());
                }
            }
            kind => {
                let mut draft = Draft::new(self.state);
                draft.change_classified(kind, path, name, value)?;
                self.state.check_rules(&mut draft)?;
                self.commit_registry_writes(draft);
            }
        }
        Ok(())
    }
}

/// Describes a change to plain data for the event log.
fn describe_data_change(command: &RegistryCommand) -> Message {
    let key = |path: &str, what: Message| message!(KeyWas { key: shorten(path), what });
    match command {
        RegistryCommand::SetValue { path, name, .. } => {
            message!(ValueWasSet { value: shorten(name), key: shorten(path) })
        }
        RegistryCommand::DeleteValue { path, name, .. } => {
            message!(ValueWasDeleted { value: shorten(name), key: shorten(path) })
        }
        RegistryCommand::CreateKey { path } => key(path, message!(WasCreated)),
        RegistryCommand::DeleteKey { path, .. } => key(path, message!(WasDeleted)),
        RegistryCommand::SetSecurity { path, .. } => key(path, message!(WasGivenDescriptor)),
        RegistryCommand::Batch { root, steps } => key(root, message!(WasChangedByBatch { commands: steps.len() })),
    }
}

impl Draft {
    /// Changes a value according to its kind.
    pub(crate) fn change_classified(
        &mut self,
        kind: ValueKind,
        path: &str,
        name: &str,
        value: Option<&Value>,
    ) -> Result<(), Refused> {
        match kind {
            ValueKind::Data => self.change_value(path, name, value.cloned()),
            ValueKind::Property { object, scope, name } => self.change_property(&object, scope, &name, value.cloned()),
            ValueKind::TypeAttribute { object, name } => self.change(&object, name, value.cloned()),
        }
    }
}

/// The role of a registry value in the cluster.
pub(crate) enum ValueKind {
    Data,
    Property {
        object: Object,
        scope: PropertyScope,
        name: String,
    },
    /// The possible owners or characteristics of a resource type, which can be set only through the registry.
    TypeAttribute {
        object: Object,
        name: &'static str,
    },
}

impl State {
    /// Returns a key's effective security descriptor: its own, that of the nearest ancestor that has one, or the
    /// default.
    pub fn key_security(&self, path: &str) -> Bytes {
        let stored = self.hive.effective_security(path);
        stored.cloned().unwrap_or_else(|| security::default_descriptor().encode())
    }

    /// Merges `parts` of a new descriptor into the key's effective one. If the result equals the new descriptor, its
    /// bytes are returned unchanged.
    fn merge_descriptor(&self, path: &str, bytes: &Bytes, parts: u32) -> Result<Bytes, Refused> {
        let new = Descriptor::parse(bytes)?;
        // The stored descriptor was validated when it was set.
        let old = Descriptor::parse(&self.key_security(path)).unwrap_or_else(|_| security::default_descriptor());
        let merged = old.merge(&new, parts)?;
        Ok(if merged == new { bytes.clone() } else { merged.encode() })
    }

    /// Classifies a value that is being set (`Some`) or deleted (`None`) through the registry, and checks that the
    /// change is allowed.
    pub(crate) fn classify_value(&self, path: &str, name: &str, value: Option<&Value>) -> Result<ValueKind, Refused> {
        let (object, scope) = match keys::classify_path(path) {
            PathKind::Free | PathKind::Class(_) | PathKind::Below { .. } => return Ok(ValueKind::Data),
            PathKind::Vault => return Err(vault_access_denied()),
            PathKind::Root => (Some(Object::Cluster), PropertyScope::Common),
            PathKind::RootParameters => (Some(Object::Cluster), PropertyScope::Private),
            PathKind::Object { class, key } => (self.object_at(class, key), PropertyScope::Common),
            PathKind::Parameters { class, key } => (self.object_at(class, key), PropertyScope::Private),
        };
        // The key does not exist; let the hive report that.
        let Some(object) = object else {
            return Ok(ValueKind::Data);
        };
        if scope == PropertyScope::Common {
            if matches!(object, Object::ResourceType(_)) && fold::equals(name, keys::POSSIBLE_OWNERS) {
                self.check_type_owners(value)?;
                return Ok(ValueKind::TypeAttribute { object, name: keys::POSSIBLE_OWNERS });
            }
            if matches!(object, Object::ResourceType(_)) && fold::equals(name, keys::CHARACTERISTICS) {
                check_characteristics(value)?;
                return Ok(ValueKind::TypeAttribute { object, name: keys::CHARACTERISTICS });
            }
            if let Some(command) = self.command_for_structural_value(&object, name) {
                let key = match object {
                    Object::Cluster => message!(TheRootKey),
                    object => message!(Quoted { text: object.path() }),
                };
                let message = message!(ValueIsNotChangedDirectly { value: shorten(name), key });
                return Err(Refused::new(Win32Code::ERROR_ACCESS_DENIED, message).next(command));
            }
            if self.property_row(&object, PropertyScope::Common, name).is_none() {
                return Ok(ValueKind::Data);
            }
        }
        let name = self.check_property(&object, scope, name, value)?;
        Ok(ValueKind::Property { object, scope, name })
    }

    /// Validates the possible owners of a type: a list of ids of existing nodes.
    fn check_type_owners(&self, value: Option<&Value>) -> Result<(), Refused> {
        let is_node = |text: &String| {
            let id = text.parse().ok().map(model::NodeId);
            id.is_some_and(|id| self.config.nodes.contains_key(&id) && id.to_string() == *text)
        };
        match value {
            None => Ok(()),
            Some(Value::MultiSz(list)) if list.iter().all(is_node) => Ok(()),
            Some(_) => {
                let message = message!(TypeOwnersAreNodeIds);
                Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate node list"))
            }
        }
    }

    pub(crate) fn check_create_key(&self, path: &str) -> Result<(), Refused> {
        match keys::classify_path(path) {
            PathKind::Root | PathKind::Free | PathKind::RootParameters => Ok(()),
            PathKind::Vault => Err(vault_access_denied()),
            PathKind::Class(class)
            | PathKind::Object { class, .. }
            | PathKind::Parameters { class, .. }
            | PathKind::Below { class, .. }
                if keys::RESERVED_CLASSES.contains(&class) =>
            {
                let message = message!(KeyIsReserved { key: class });
                Err(Refused::new(Win32Code::ERROR_ACCESS_DENIED, message))
            }
            PathKind::Class(_) => Ok(()),
            PathKind::Object { class, key } | PathKind::Parameters { class, key } | PathKind::Below { class, key } => {
                if self.object_at(class, key).is_some() {
                    return Ok(());
                }
                let message = message!(NotKeyOfObject { class, key: shorten(key) });
                Err(Refused::new(Win32Code::ERROR_ACCESS_DENIED, message).next(create_command(class)))
            }
        }
    }

    pub(crate) fn check_delete_key(&self, path: &str) -> Result<(), Refused> {
        let denied = |what: Message, next: String| Err(Refused::new(Win32Code::ERROR_ACCESS_DENIED, what).next(next));
        match keys::classify_path(path) {
            PathKind::Free | PathKind::Below { .. } => Ok(()),
            PathKind::Vault => Err(vault_access_denied()),
            PathKind::Root => denied(message!(RootKeyStays), String::new()),
            PathKind::Class(class) if keys::RESERVED_CLASSES.contains(&class) => Ok(()),
            PathKind::Class(class) => denied(message!(KeyHoldsObjects { key: class }), String::new()),
            PathKind::RootParameters => {
                let next = self.reset_command(&Object::Cluster);
                denied(message!(ClusterPropertiesOneByOne), next)
            }
            PathKind::Parameters { class, key } => match self.object_at(class, key) {
                None => Ok(()),
                Some(object) => {
                    let next = self.reset_command(&object);
                    denied(message!(PropertiesOneByOne), next)
                }
            },
            PathKind::Object { class, key } => match self.object_at(class, key) {
                None => Ok(()),
                Some(object) => {
                    let verb = match object {
                        Object::Node(_) => "evict",
                        Object::FaultDomain(_) => "remove",
                        // Node reports create and remove these, so there is no delete command.
                        Object::Network(_) | Object::NetInterface(_) => "show",
                        _ => "delete",
                    };
                    let next = self.object_command(verb, &object);
                    denied(message!(IsObjectOfCluster { key: object.path() }), next)
                }
            },
        }
    }

    fn reset_command(&self, object: &Object) -> String {
        if let Object::FaultDomain(_) = object {
            return self.suggest_properties(object, PropertyScope::Private);
        }
        format!("{} --private --reset PROPERTY", self.object_command("set", object))
    }

    /// Returns the object that the key represents, if it exists.
    pub(crate) fn object_at(&self, class: &str, key: &str) -> Option<Object> {
        let object = match class {
            keys::NODES => Object::Node(model::NodeId(key.parse().ok()?)),
            keys::GROUPS => Object::Group(key.parse().ok()?),
            keys::RESOURCES => Object::Resource(key.parse().ok()?),
            keys::GROUP_SETS => Object::GroupSet(key.parse().ok()?),
            keys::RESOURCE_TYPES => {
                let of_type = self.config.types.get(&fold::fold(key))?;
                return Some(Object::ResourceType(of_type.name.clone()));
            }
            keys::AFFINITY_RULES => {
                let rule = self.config.affinity_rules.get(&fold::fold(key))?;
                return Some(Object::AffinityRule(rule.name.clone()));
            }
            keys::FAULT_DOMAINS => Object::FaultDomain(key.parse().ok()?),
            keys::NETWORKS => Object::Network(key.parse().ok()?),
            keys::NETWORK_INTERFACES => Object::NetInterface(key.parse().ok()?),
            _ => return None,
        };
        let exists = match &object {
            Object::Node(id) => self.config.nodes.contains_key(id) && id.to_string() == key,
            Object::Group(id) => self.config.groups.contains_key(id) && id.to_string().eq_ignore_ascii_case(key),
            Object::Resource(id) => self.config.resources.contains_key(id) && id.to_string().eq_ignore_ascii_case(key),
            Object::GroupSet(id) => self.config.group_sets.contains_key(id) && id.to_string().eq_ignore_ascii_case(key),
            Object::FaultDomain(id) => {
                self.config.fault_domains.contains_key(id) && id.to_string().eq_ignore_ascii_case(key)
            }
            Object::Network(id) => self.config.networks.contains_key(id) && id.to_string().eq_ignore_ascii_case(key),
            Object::NetInterface(id) => {
                self.config.interfaces.contains_key(id) && id.to_string().eq_ignore_ascii_case(key)
            }
            Object::Cluster | Object::ResourceType(_) | Object::AffinityRule(_) => false,
        };
        exists.then_some(object)
    }

    /// For a structural value, returns the command that changes it (empty if there is none). Returns `None` for other
    /// values.
    fn command_for_structural_value(&self, object: &Object, name: &str) -> Option<String> {
        if *object == Object::Cluster && fold::equals(name, keys::WITNESS_LATENCY) {
            return (!self.config.old_logs.no_witness_latency).then(String::new);
        }
        // Value name, command verb, and the arguments after the object's name.
        let rows: &[(&str, &str, &str)] = match object {
            Object::Cluster => &[
                (keys::CLUSTER_NAME, "rename", " NAME"),
                (keys::CLUSTER_INSTANCE_ID, "", ""),
                (keys::CLUSTER_NAME_RESOURCE, "", ""),
                (keys::CLUSTER_GROUP, "", ""),
                (keys::AVAILABLE_STORAGE, "", ""),
                (keys::QUORUM_RESOURCE, "", ""),
                (keys::WITNESS_PLACES, "", ""),
                (keys::UPGRADE_IN_PROGRESS, "upgrade", " --clear"),
                (keys::DESTROYED, "destroy", ""),
                (keys::LEFT_BEHIND, "", ""),
            ],
            Object::Node(_) => &[
                (keys::NODE_NAME, "", ""),
                (keys::STORAGE, "", ""),
                (keys::ADDRESS, "", ""),
                (keys::PAUSED, "pause", ""),
            ],
            Object::Group(_) => &[
                (keys::NAME, "rename", " NAME"),
                (keys::CONTAINS, "show", ""),
                (keys::PREFERRED_OWNERS, "owners", " NODE"),
                (keys::GROUP_TYPE, "", ""),
                (keys::DELETING, "delete", ""),
                (keys::DEPENDS_ON, "depend", " --on EXPRESSION"),
                (keys::DEPENDS_ON_SET, "depend", " --add-set SET"),
            ],
            Object::Resource(_) => &[
                (keys::NAME, "rename", " NAME"),
                (keys::TYPE, "", ""),
                (keys::POSSIBLE_OWNERS, "owners", " --add NODE"),
                (keys::DEPENDS_ON, "depend", " --on EXPRESSION"),
                (keys::MAINTENANCE_MODE, "maintenance", " on"),
                (keys::FLAGS, "", ""),
            ],
            Object::ResourceType(_) => &[(keys::DLL_NAME, "", "")],
            Object::GroupSet(_) => {
                // The last two are properties whose validation reads other sets, so a request may change only one set.
                &[
                    (keys::CONTAINS, "add", " GROUP"),
                    (keys::DEPENDS_ON, "depend", " --on EXPRESSION"),
                    (keys::DEPENDS_ON_REMOTE, "show", ""),
                    (keys::NAME, "rename", " NAME"),
                    (IS_GLOBAL, "set", " IsGlobal=1"),
                ]
            }
            Object::AffinityRule(_) => &[(keys::ID, "", ""), (keys::CONTAINS, "add", " GROUP")],
            Object::Network(_) => &[(keys::NAME, "rename", " NAME"), (keys::SUBNET, "", "")],
            Object::NetInterface(_) => &[
                (keys::NAME, "", ""),
                (keys::NODE, "", ""),
                (keys::NETWORK, "", ""),
                (keys::ADAPTER, "", ""),
                (keys::SUBNETS, "", ""),
            ],
            Object::FaultDomain(_) => &[
                (keys::NAME, "set", " --name NAME"),
                (keys::FAULT_DOMAIN_TYPE, "", ""),
                (keys::PARENT_ID, "set", " --parent NAME"),
            ],
        };
        let (_, verb, rest) = rows.iter().find(|(value, ..)| fold::equals(value, name))?;
        Some(if verb.is_empty() { String::new() } else { format!("{}{rest}", self.object_command(verb, object)) })
    }
}

fn vault_access_denied() -> Refused {
    let message = message!(VaultIsOfServices);
    Refused::new(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate cluster rotate-key")
}

fn check_characteristics(value: Option<&Value>) -> Result<(), Refused> {
    match value {
        None | Some(Value::Dword(_)) => Ok(()),
        Some(_) => {
            let message = message!(CharacteristicsAreBits);
            Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message))
        }
    }
}

fn create_command(class: &str) -> &'static str {
    match class {
        keys::NODES => "quorate node add NAME --address HOST:PORT",
        keys::GROUPS => "quorate group create NAME",
        keys::RESOURCES => "quorate resource create NAME --group GROUP --type TYPE",
        keys::GROUP_SETS => "quorate group-set create NAME",
        keys::AFFINITY_RULES => "quorate affinity create NAME --type same-node",
        keys::FAULT_DOMAINS => "quorate fault-domain create NAME --type site",
        keys::RESOURCE_TYPES => "quorate resource-type create NAME --dll-name IMPLEMENTATION",
        _ => "",
    }
}
