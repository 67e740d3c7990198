//! Builds change notifications with WSFC's V2 filter flags, and the subjects and object names used in events.

use crate::apply::Apply;
use crate::command::PropertyScope;
use crate::outcome::{Level, Notification, Subject};
use crate::state::State;
use api::keys::Object;
use model::message::{NamedObject, ObjectId};
use model::property::{self, Syntax};
use model::property_list::{ListedProperty, PropertyValue, encode_property_list};
use model::{
    FaultDomainId, GroupId, GroupSetId, Message, NetInterfaceId, NetworkId, NodeId, ObjectKind, ResourceId, Value,
    message,
};

/// CLUSTER_OBJECT_TYPE.
pub(crate) mod object_type {
    pub(crate) const CLUSTER: u32 = 1;
    pub(crate) const GROUP: u32 = 2;
    pub(crate) const RESOURCE: u32 = 3;
    pub(crate) const RESOURCE_TYPE: u32 = 4;
    pub(crate) const NETWORK_INTERFACE: u32 = 5;
    pub(crate) const NETWORK: u32 = 6;
    pub(crate) const NODE: u32 = 7;
    pub(crate) const REGISTRY: u32 = 8;
    pub(crate) const QUORUM: u32 = 9;
    pub(crate) const SHARED_VOLUME: u32 = 10;
    pub(crate) const UPGRADE: u32 = 12;
    pub(crate) const GROUP_SET: u32 = 13;
}

/// Flags of CLUSTER notifications.
pub(crate) mod cluster_flag {
    pub(crate) const GROUP_ADDED: u64 = 0x4;
    pub(crate) const NETWORK_ADDED: u64 = 0x10;
    pub(crate) const NODE_ADDED: u64 = 0x20;
    pub(crate) const RESOURCE_TYPE_ADDED: u64 = 0x40;
    pub(crate) const COMMON_PROPERTY: u64 = 0x80;
    pub(crate) const PRIVATE_PROPERTY: u64 = 0x100;
    pub(crate) const RENAME: u64 = 0x400;
    pub(crate) const MEMBERSHIP: u64 = 0x800;
    pub(crate) const UPGRADED: u64 = 0x1000;
}

/// Flags of GROUPSET notifications.
pub(crate) mod group_set_flag {
    pub(crate) const DELETED: u64 = 0x1;
    pub(crate) const COMMON_PROPERTY: u64 = 0x2;
    pub(crate) const PRIVATE_PROPERTY: u64 = 0x4;
    pub(crate) const STATE: u64 = 0x8;
    pub(crate) const GROUP_ADDED: u64 = 0x10;
    pub(crate) const GROUP_REMOVED: u64 = 0x20;
    pub(crate) const DEPENDENCIES: u64 = 0x40;
    pub(crate) const DEPENDENTS: u64 = 0x80;
}

/// Flags of UPGRADE notifications: the three phases of raising the functional level.
pub(crate) mod upgrade_flag {
    pub(crate) const NODE_PREPARE: u64 = 0x1;
    pub(crate) const NODE_COMMIT: u64 = 0x2;
    pub(crate) const NODE_POSTCOMMIT: u64 = 0x4;
}

/// Flags of GROUP notifications.
pub(crate) mod group_flag {
    pub(crate) const DELETED: u64 = 0x1;
    pub(crate) const COMMON_PROPERTY: u64 = 0x2;
    pub(crate) const PRIVATE_PROPERTY: u64 = 0x4;
    pub(crate) const STATE: u64 = 0x8;
    pub(crate) const OWNER_NODE: u64 = 0x10;
    pub(crate) const PREFERRED_OWNERS: u64 = 0x20;
    pub(crate) const RESOURCE_ADDED: u64 = 0x40;
    pub(crate) const RESOURCE_GAINED: u64 = 0x80;
    pub(crate) const RESOURCE_LOST: u64 = 0x100;
}

/// Flags of RESOURCE notifications.
pub(crate) mod resource_flag {
    pub(crate) const COMMON_PROPERTY: u64 = 0x1;
    pub(crate) const PRIVATE_PROPERTY: u64 = 0x2;
    pub(crate) const STATE: u64 = 0x4;
    pub(crate) const OWNER_GROUP: u64 = 0x8;
    pub(crate) const DEPENDENCIES: u64 = 0x10;
    pub(crate) const DEPENDENTS: u64 = 0x20;
    pub(crate) const POSSIBLE_OWNERS: u64 = 0x40;
    pub(crate) const DELETED: u64 = 0x80;
}

/// Flags of RESOURCE_TYPE notifications.
pub(crate) mod type_flag {
    pub(crate) const DELETED: u64 = 0x1;
    pub(crate) const COMMON_PROPERTY: u64 = 0x2;
    pub(crate) const PRIVATE_PROPERTY: u64 = 0x4;
    pub(crate) const POSSIBLE_OWNERS: u64 = 0x8;
}

/// Flags of NETWORK notifications.
pub(crate) mod network_flag {
    pub(crate) const DELETED: u64 = 0x1;
    pub(crate) const COMMON_PROPERTY: u64 = 0x2;
    pub(crate) const PRIVATE_PROPERTY: u64 = 0x4;
    pub(crate) const STATE: u64 = 0x8;
}

/// Flags of NETWORK_INTERFACE notifications, which equal those of networks.
pub(crate) use network_flag as interface_flag;

/// Flags of QUORUM notifications.
pub(crate) mod quorum_flag {
    pub(crate) const STATE: u64 = 0x1;
}

/// Flags of SHARED_VOLUME notifications.
pub(crate) mod volume_flag {
    pub(crate) const STATE: u64 = 0x1;
    pub(crate) const ADDED: u64 = 0x2;
    pub(crate) const REMOVED: u64 = 0x4;
}

/// Flags of NODE notifications.
pub(crate) mod node_flag {
    pub(crate) const NETINTERFACE_ADDED: u64 = 0x1;
    pub(crate) const DELETED: u64 = 0x2;
    pub(crate) const COMMON_PROPERTY: u64 = 0x4;
    pub(crate) const PRIVATE_PROPERTY: u64 = 0x8;
    pub(crate) const STATE: u64 = 0x10;
    pub(crate) const GROUP_GAINED: u64 = 0x20;
    pub(crate) const GROUP_LOST: u64 = 0x40;
}

/// Flags of REGISTRY notifications.
pub(crate) mod registry_flag {
    pub(crate) const ATTRIBUTES: u64 = 0x1;
    pub(crate) const NAME: u64 = 0x2;
    pub(crate) const VALUE: u64 = 0x8;
}

/// Encodes a DWORD for a notification buffer.
pub(crate) fn dword_buffer(number: u32) -> Vec<u8> {
    number.to_le_bytes().to_vec()
}

/// Encodes a string as NUL-terminated UTF-16.
pub(crate) fn text_buffer(text: &str) -> Vec<u8> {
    // The capacity is exact for ASCII text, such as ids.
    let mut buffer = Vec::with_capacity(2 * (text.len() + 1));
    text.encode_utf16().chain([0]).for_each(|unit| buffer.extend_from_slice(&unit.to_le_bytes()));
    buffer
}

/// Encodes a list of ids as a MULTI_SZ.
pub(crate) fn list_buffer<T: ToString>(items: impl IntoIterator<Item = T>) -> Vec<u8> {
    let mut buffer: Vec<u8> = items.into_iter().flat_map(|item| text_buffer(&item.to_string())).collect();
    buffer.extend([0, 0]);
    buffer
}

/// The object type of each kind, and its flags for common and for private properties. Affinity rules and fault domains
/// have no published flags; registry notifications cover them.
const PROPERTY_FLAGS: [(ObjectKind, u32, [u64; 2]); 8] = {
    use object_type::*;
    [
        (ObjectKind::Cluster, CLUSTER, [cluster_flag::COMMON_PROPERTY, cluster_flag::PRIVATE_PROPERTY]),
        (ObjectKind::Node, NODE, [node_flag::COMMON_PROPERTY, node_flag::PRIVATE_PROPERTY]),
        (ObjectKind::Group, GROUP, [group_flag::COMMON_PROPERTY, group_flag::PRIVATE_PROPERTY]),
        (ObjectKind::Resource, RESOURCE, [resource_flag::COMMON_PROPERTY, resource_flag::PRIVATE_PROPERTY]),
        (ObjectKind::ResourceType, RESOURCE_TYPE, [type_flag::COMMON_PROPERTY, type_flag::PRIVATE_PROPERTY]),
        (ObjectKind::GroupSet, GROUP_SET, [group_set_flag::COMMON_PROPERTY, group_set_flag::PRIVATE_PROPERTY]),
        (ObjectKind::Network, NETWORK, NETWORK_PROPERTY_FLAGS),
        (ObjectKind::NetworkInterface, NETWORK_INTERFACE, NETWORK_PROPERTY_FLAGS),
    ]
};
const NETWORK_PROPERTY_FLAGS: [u64; 2] = [network_flag::COMMON_PROPERTY, network_flag::PRIVATE_PROPERTY];

pub(crate) fn property_flag(object: &Object, scope: PropertyScope) -> Option<u64> {
    let (.., [common, private]) = PROPERTY_FLAGS.into_iter().find(|(kind, ..)| *kind == object.kind())?;
    Some(if scope == PropertyScope::Common { common } else { private })
}

/// Returns which properties the buffer of a notification lists, if any.
pub(crate) fn notified_properties(notification: &Notification) -> Option<(ObjectKind, PropertyScope)> {
    let (kind, _, flags) = PROPERTY_FLAGS.into_iter().find(|(_, of, _)| *of == notification.object_type)?;
    let position = flags.iter().position(|flag| *flag == notification.flag)?;
    Some((kind, [PropertyScope::Common, PropertyScope::Private][position]))
}

/// Returns an entry of a property list. A property that was reset is listed with its default.
pub(crate) fn listed_property(
    object: &Object,
    scope: PropertyScope,
    name: &str,
    value: Option<&Value>,
) -> ListedProperty {
    let row = if scope == PropertyScope::Common { property::find(property::table(object.kind()), name) } else { None };
    let value = match (value, row) {
        (Some(value), row) => PropertyValue::from_value(value, row.map_or(syntax_of(value), |row| row.syntax)),
        (None, Some(row)) => PropertyValue::from_value(&property::default_value(row), row.syntax),
        // A value without data stands for a removed one. It needs a valid format, here that of a DWORD.
        (None, None) => PropertyValue::Empty(2),
    };
    ListedProperty { name: name.into(), values: vec![value] }
}

/// Returns the syntax for a property that is not in any table.
fn syntax_of(value: &Value) -> Syntax {
    match value {
        Value::Sz(_) => Syntax::Sz,
        Value::ExpandSz(_) => Syntax::ExpandSz,
        Value::Binary(_) => Syntax::Binary,
        Value::Dword(_) => Syntax::Dword,
        Value::MultiSz(_) => Syntax::MultiSz,
        Value::Qword(_) => Syntax::Qword,
    }
}

impl Apply<'_> {
    /// Emits a notification about the cluster or a new object in it. The flag determines the meaning of `object_id`,
    /// `parent_id` and `name`.
    pub(crate) fn announce_cluster(
        &mut self,
        flag: u64,
        object_id: String,
        parent_id: String,
        name: &str,
        buffer: Vec<u8>,
    ) {
        self.notify(Notification {
            object_type: object_type::CLUSTER,
            flag,
            object_id,
            parent_id,
            name: name.into(),
            type_name: String::new(),
            buffer,
        });
    }

    pub(crate) fn announce_group(&mut self, id: GroupId, flag: u64, buffer: Vec<u8>) {
        self.notify(self.state.notification(&Object::Group(id), flag, buffer));
    }

    pub(crate) fn announce_resource(&mut self, id: ResourceId, flag: u64, buffer: Vec<u8>) {
        self.notify(self.state.notification(&Object::Resource(id), flag, buffer));
    }

    pub(crate) fn announce_type(&mut self, name: &str, flag: u64, buffer: Vec<u8>) {
        self.notify(self.state.notification(&Object::ResourceType(name.into()), flag, buffer));
    }

    pub(crate) fn announce_node(&mut self, id: NodeId, flag: u64, buffer: Vec<u8>) {
        self.notify(self.state.notification(&Object::Node(id), flag, buffer));
    }

    pub(crate) fn announce_network(&mut self, id: NetworkId, flag: u64, buffer: Vec<u8>) {
        self.notify(self.state.notification(&Object::Network(id), flag, buffer));
    }

    pub(crate) fn announce_interface(&mut self, id: NetInterfaceId, flag: u64, buffer: Vec<u8>) {
        self.notify(self.state.notification(&Object::NetInterface(id), flag, buffer));
    }

    /// Emits a notification about an object that has no resource type name.
    pub(crate) fn announce_object(
        &mut self,
        object_type: u32,
        id: impl ToString,
        parent_id: String,
        name: String,
        flag: u64,
        buffer: Vec<u8>,
    ) {
        let (object_id, type_name) = (id.to_string(), String::new());
        self.notify(Notification { object_type, flag, object_id, parent_id, name, type_name, buffer });
    }

    /// Records an event for a configuration change. `what` is the predicate; the object's name is prepended.
    pub(crate) fn record_change(&mut self, object: &Object, rule: &str, what: Message) {
        let text = message!(AboutObject { object: self.state.named(object), what });
        self.record(Level::Information, self.state.subject(object), rule, text, Vec::new());
    }

    /// Records a rename event. Its text uses the old name, which readers already know.
    pub(crate) fn record_rename(&mut self, object: &Object, old: &str) {
        let subject = self.state.subject(object);
        let before = NamedObject { name: old.into(), ..self.state.named(object) };
        let text = message!(WasRenamed { object: before, name: subject.name });
        self.record(Level::Information, subject, "", text, Vec::new());
    }

    /// Emits a notification about the registry key at `path`, or about one of its values.
    pub(crate) fn announce_registry(&mut self, flag: u64, path: String, value_name: String) {
        self.notify(Notification {
            object_type: object_type::REGISTRY,
            flag,
            object_id: value_name,
            parent_id: String::new(),
            name: path,
            type_name: String::new(),
            buffer: Vec::new(),
        });
    }
}

impl State {
    /// Returns a notification about an existing object. The parent is a group's owner, a resource's group, or an
    /// interface's node.
    pub(crate) fn notification(&self, object: &Object, flag: u64, buffer: Vec<u8>) -> Notification {
        let none = String::new;
        let (object_type, parent_id, type_name) = match object {
            Object::Cluster | Object::AffinityRule(_) | Object::FaultDomain(_) => {
                (object_type::CLUSTER, none(), none())
            }
            Object::Node(_) => (object_type::NODE, none(), none()),
            Object::Group(id) => (object_type::GROUP, self.owner_text(*id), none()),
            Object::Resource(id) => {
                let resource = self.config.resource(*id);
                (object_type::RESOURCE, resource.group.to_string(), resource.type_name.clone())
            }
            Object::ResourceType(_) => (object_type::RESOURCE_TYPE, none(), none()),
            Object::GroupSet(_) => (object_type::GROUP_SET, none(), none()),
            Object::Network(_) => (object_type::NETWORK, none(), none()),
            Object::NetInterface(id) => {
                (object_type::NETWORK_INTERFACE, self.config.interfaces[id].node.to_string(), none())
            }
        };
        let (object_id, name) = match object {
            Object::Cluster => (none(), none()),
            Object::ResourceType(name) => (none(), name.clone()),
            _ => (object.to_string(), self.name_of(object)),
        };
        Notification { object_type, flag, object_id, parent_id, name, type_name, buffer }
    }

    pub(crate) fn property_notification(
        &self,
        object: &Object,
        scope: PropertyScope,
        changed: impl FnOnce() -> Vec<ListedProperty>,
    ) -> Option<Notification> {
        let buffer = match (object, scope) {
            // These may be passwords.
            (Object::Resource(_) | Object::ResourceType(_), PropertyScope::Private) => Vec::new(),
            _ => encode_property_list(&changed()).to_vec(),
        };
        Some(self.notification(object, property_flag(object, scope)?, buffer))
    }

    pub(crate) fn has_object(&self, object: &Object) -> bool {
        match object {
            Object::Group(id) => self.config.groups.contains_key(id),
            Object::Resource(id) => self.config.resources.contains_key(id),
            other => self.hive.key(&other.path()).is_some(),
        }
    }

    /// Returns the id of a group's owner as formatted in notifications; empty if the group has no runtime state.
    pub(crate) fn owner_text(&self, group: GroupId) -> String {
        self.runtime.groups.get(&group).map(|group| group.owner.to_string()).unwrap_or_default()
    }

    /// Returns the kind, id and name of an object, for use in messages.
    pub(crate) fn named(&self, object: &Object) -> NamedObject {
        let id = match object {
            Object::Cluster | Object::ResourceType(_) | Object::AffinityRule(_) => ObjectId::Name,
            Object::Node(id) => ObjectId::Number(id.0),
            Object::Group(GroupId(id))
            | Object::Resource(ResourceId(id))
            | Object::GroupSet(GroupSetId(id))
            | Object::FaultDomain(FaultDomainId(id))
            | Object::Network(NetworkId(id))
            | Object::NetInterface(NetInterfaceId(id)) => ObjectId::Guid(*id),
        };
        NamedObject { kind: object.kind(), id, name: self.name_of(object) }
    }

    /// Returns the event subject for an object.
    pub(crate) fn subject(&self, object: &Object) -> Subject {
        let id = match object {
            Object::Cluster => self.config.cluster.instance.to_string(),
            other => other.to_string(),
        };
        Subject { kind: object.kind(), id, name: self.name_of(object) }
    }

    /// Returns the object's name, or its id if it has been deleted.
    fn name_of(&self, object: &Object) -> String {
        let config = &self.config;
        let name = match object {
            Object::Cluster => Some(&config.cluster.name),
            Object::Node(id) => config.nodes.get(id).map(|node| &node.name),
            Object::Group(id) => config.groups.get(id).map(|group| &group.name),
            Object::Resource(id) => config.resources.get(id).map(|resource| &resource.name),
            Object::ResourceType(name) | Object::AffinityRule(name) => Some(name),
            Object::GroupSet(id) => config.group_sets.get(id).map(|set| &set.name),
            Object::FaultDomain(id) => config.fault_domains.get(id).map(|domain| &domain.name),
            Object::Network(id) => config.networks.get(id).map(|network| &network.name),
            Object::NetInterface(id) => config.interfaces.get(id).map(|interface| &interface.name),
        };
        name.cloned().unwrap_or_else(|| match object {
            Object::Node(id) => format!("node {id}"),
            other => other.to_string(),
        })
    }
}
