//! Forms a cluster: its first command, which creates the nodes and the core objects.

use super::super::Draft;
use super::node::NODES_MAX;
use crate::admin::resources::built_in_types::write_built_in_types;
use crate::apply::Apply;
use crate::command::{Form, NewNode, PropertyScope};
use crate::outcome::Reply;
use api::keys::{self, Object};
use model::{Message, Refused, Value, Win32Code, fold, group_type, message, name};
use resource_schema::NETWORK_NAME;

impl Apply<'_> {
    pub(crate) fn apply_form(&mut self, form: &Form) -> Result<Reply, Refused> {
        self.form_with(form, |draft| write_security_level(draft).and_then(|()| write_built_in_types(draft, |_| true)))
    }

    /// `write_built_ins` writes what every new cluster has beside its core objects.
    pub(crate) fn form_with(
        &mut self,
        form: &Form,
        write_built_ins: impl FnOnce(&mut Draft) -> Result<(), Refused>,
    ) -> Result<Reply, Refused> {
        if !self.state.config.nodes.is_empty() {
            let message = message!(ClusterWasFormed { cluster: self.state.config.cluster.name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_INVALID_REQUEST, message).next("quorate cluster show"));
        }
        check_form(form)?;
        let mut draft = Draft::new(self.state);
        write_cluster(&mut draft, form)?;
        write_built_ins(&mut draft)?;
        for node in &form.nodes {
            write_node(&mut draft, node)?;
        }
        write_core_objects(&mut draft, form)?;
        self.commit(draft);
        for node in &form.nodes {
            self.node_added(node.id);
        }
        let owner = form.nodes[0].id;
        for group in [form.cluster_group, form.available_storage] {
            self.group_created(group, owner);
        }
        self.resource_created(form.cluster_name_resource);
        self.update_lease_lengths();
        let nodes: Vec<&str> = form.nodes.iter().map(|node| node.name.as_str()).collect();
        self.record_change(&Object::Cluster, "", message!(ClusterWasCreated { nodes: nodes }));
        Ok(Reply::Done)
    }
}

fn check_form(form: &Form) -> Result<(), Refused> {
    let invalid = |message: Message| Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
    name::check_cluster_name(&form.cluster_name)?;
    if form.nodes.is_empty() {
        return invalid(message!(ClusterNeedsNode));
    }
    if form.nodes.len() > NODES_MAX {
        let message = message!(TooManyNodes { most: NODES_MAX, nodes: form.nodes.len() });
        return Err(Refused::new(Win32Code::ERROR_CLUSTER_TOO_MANY_NODES, message));
    }
    if form.cluster_group == form.available_storage {
        return invalid(message!(CoreGroupsNeedIds));
    }
    for (index, node) in form.nodes.iter().enumerate() {
        check_new_node(node)?;
        if fold::equals(&node.name, &form.cluster_name) {
            let message = message!(ClusterNameIsNodes { node: node.name });
            return Err(Refused::new(Win32Code::ERROR_INVALID_NAME, message));
        }
        let same = |other: &NewNode| {
            other.id == node.id || fold::equals(&other.name, &node.name) || other.name == node.id.to_string()
        };
        let earlier_name_is_id = form.nodes[..index].iter().any(|other| node.name == other.id.to_string());
        if form.nodes[..index].iter().any(same) || earlier_name_is_id {
            let message = message!(TwoNodesHaveName { node: node.name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_EXISTS, message));
        }
    }
    Ok(())
}

pub(crate) fn check_new_node(node: &NewNode) -> Result<(), Refused> {
    let invalid = |message: Message| Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
    name::check_node_name(&node.name)?;
    if node.id.0 == 0 {
        return invalid(message!(NodeNeedsId { node: node.name }));
    }
    if node.address.trim().is_empty() {
        return invalid(message!(NodeNeedsAddress { node: node.name }));
    }
    Ok(())
}

fn write_cluster(draft: &mut Draft, form: &Form) -> Result<(), Refused> {
    let text = |value: String| Value::Sz(value);
    draft.set(&Object::Cluster, keys::CLUSTER_NAME, text(form.cluster_name.clone()))?;
    draft.set(&Object::Cluster, keys::CLUSTER_INSTANCE_ID, text(form.instance.to_string()))?;
    draft.set(&Object::Cluster, keys::CLUSTER_GROUP, text(form.cluster_group.to_string()))?;
    draft.set(&Object::Cluster, keys::AVAILABLE_STORAGE, text(form.available_storage.to_string()))?;
    draft.set(&Object::Cluster, keys::CLUSTER_NAME_RESOURCE, text(form.cluster_name_resource.to_string()))?;
    let (level, revision) = (u32::from(form.version.level), u32::from(form.version.revision));
    draft.set(&Object::Cluster, keys::FUNCTIONAL_LEVEL, Value::Dword(level))?;
    draft.set(&Object::Cluster, keys::UPGRADE_VERSION, Value::Dword(revision))?;
    for class in [keys::NODES, keys::GROUPS, keys::RESOURCES, keys::RESOURCE_TYPES, keys::GROUP_SETS] {
        draft.create_key(class)?;
    }
    Ok(())
}

/// Writes SecurityLevel, which is not configurable: traffic between nodes is always encrypted.
pub(crate) fn write_security_level(draft: &mut Draft) -> Result<(), Refused> {
    const ENCRYPT: u32 = 2;
    draft.set(&Object::Cluster, "SecurityLevel", Value::Dword(ENCRYPT))
}

pub(crate) fn write_node(draft: &mut Draft, node: &NewNode) -> Result<(), Refused> {
    let object = Object::Node(node.id);
    draft.create(&object)?;
    draft.set(&object, keys::NODE_NAME, Value::Sz(node.name.clone()))?;
    draft.set(&object, keys::STORAGE, Value::Dword(node.storage))?;
    draft.set(&object, keys::ADDRESS, Value::Sz(node.address.clone()))
}

/// Creates `Cluster Group` with `Cluster Name`, and `Available Storage`. Both groups have the persistent state online.
fn write_core_objects(draft: &mut Draft, form: &Form) -> Result<(), Refused> {
    let groups = [
        (form.cluster_group, "Cluster Group", group_type::CORE_CLUSTER),
        (form.available_storage, "Available Storage", group_type::AVAILABLE_STORAGE),
    ];
    for (id, name, group_type) in groups {
        let group = Object::Group(id);
        draft.create(&group)?;
        draft.set(&group, keys::NAME, Value::Sz(name.into()))?;
        draft.set(&group, keys::GROUP_TYPE, Value::Dword(group_type))?;
        draft.set(&group, "PersistentState", Value::Dword(1))?;
    }
    let contains = Value::MultiSz(vec![form.cluster_name_resource.to_string()]);
    draft.set(&Object::Group(form.cluster_group), keys::CONTAINS, contains)?;
    let resource = Object::Resource(form.cluster_name_resource);
    draft.create(&resource)?;
    draft.set(&resource, keys::NAME, Value::Sz("Cluster Name".into()))?;
    draft.set(&resource, keys::TYPE, Value::Sz(NETWORK_NAME.into()))?;
    draft.set(&resource, keys::FLAGS, Value::Dword(keys::FLAG_CORE))?;
    draft.change_property(&resource, PropertyScope::Private, "Name", Some(Value::Sz(form.cluster_name.clone())))
}
