//! Builds change notifications with WSFC's V2 filter flags, and the subjects and object names used in events.

use crate::apply::Apply;
use crate::outcome::{Level, Notification, Subject};
use crate::state::State;
use api::keys::Object;
use model::message::{NamedObject, ObjectId};
use model::{FaultDomainId, GroupId, GroupSetId, Message, NetInterfaceId, NetworkId, NodeId, ResourceId, message};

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

    /// Emits a notification about an existing group. The parent is its owner.
    pub(crate) fn announce_group(&mut self, id: GroupId, flag: u64, buffer: Vec<u8>) {
        let (owner, name) = (self.state.owner_text(id), self.state.config.group(id).name.clone());
        self.announce_object(object_type::GROUP, id, owner, name, flag, buffer);
    }

    /// Emits a notification about an existing resource. The parent is its group.
    pub(crate) fn announce_resource(&mut self, id: ResourceId, flag: u64, buffer: Vec<u8>) {
        let resource = self.state.config.resource(id);
        let notification = Notification {
            object_type: object_type::RESOURCE,
            flag,
            object_id: id.to_string(),
            parent_id: resource.group.to_string(),
            name: resource.name.clone(),
            type_name: resource.type_name.clone(),
            buffer,
        };
        self.notify(notification);
    }

    /// Emits a notification about a resource type, which is identified by name only.
    pub(crate) fn announce_type(&mut self, name: &str, flag: u64, buffer: Vec<u8>) {
        self.notify(Notification {
            object_type: object_type::RESOURCE_TYPE,
            flag,
            object_id: String::new(),
            parent_id: String::new(),
            name: name.into(),
            type_name: String::new(),
            buffer,
        });
    }

    /// Emits a notification about an existing node.
    pub(crate) fn announce_node(&mut self, id: NodeId, flag: u64, buffer: Vec<u8>) {
        let name = self.state.config.node(id).name.clone();
        self.announce_object(object_type::NODE, id, String::new(), name, flag, buffer);
    }

    /// Emits a notification about an existing network.
    pub(crate) fn announce_network(&mut self, id: NetworkId, flag: u64, buffer: Vec<u8>) {
        let name = self.state.config.networks[&id].name.clone();
        self.announce_object(object_type::NETWORK, id, String::new(), name, flag, buffer);
    }

    /// Emits a notification about an existing network interface. The parent is its node.
    pub(crate) fn announce_interface(&mut self, id: NetInterfaceId, flag: u64, buffer: Vec<u8>) {
        let interface = &self.state.config.interfaces[&id];
        let (node, name) = (interface.node.to_string(), interface.name.clone());
        self.announce_object(object_type::NETWORK_INTERFACE, id, node, name, flag, buffer);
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
