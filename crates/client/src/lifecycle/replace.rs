//! Replaces a permanently failed node with another machine, which inherits its votes, properties and positions in owner
//! lists (functions.tsv, ClusterNodeReplacement).
//!
//! The new node gets its own id, because an id identifies one machine's journal. The old node is evicted last, so an
//! interrupted replacement leaves both in the cluster. An administrator then sets the new node's owners and properties,
//! or evicts it.

use super::Course;
use super::add_node::{AddWait, NewNode};
use crate::{Client, NodeView, Object};
use api::copies::COPY_OF;
use api::keys;
use model::NodeState;
use model::hive::join;
use model::{Refusal, Value, Win32Code, shell_word};
use proto::command::types::{PropertyChange, PropertyScope};
use proto::command::value_from_wire;

impl Client {
    /// Replaces the node `current` with the machine `new`, which is resolved through [`super::Machines`].
    ///
    /// Fails with ERROR_CLUSTER_NODE_NOT_FOUND if `current` does not exist, ERROR_CLUSTER_NODE_UP if it is not down,
    /// ERROR_CLUSTER_NODE_EXISTS if `new` is already a node, and otherwise like [`Client::add_machine`].
    pub async fn replace_node(
        &self,
        current: &str,
        new: &str,
        wait: AddWait,
        course: &mut Course<'_>,
    ) -> Result<NodeView, Refusal> {
        let old = self.down_node(current).await?;
        let machine = self.find_machine(new).await?;
        self.add_replacement(&old, &NewNode::from(machine), wait, course).await
    }

    /// Like [`Client::replace_node`], with the address and join code supplied by the caller.
    pub async fn replace_node_by(
        &self,
        current: &str,
        new: &NewNode,
        wait: AddWait,
        course: &mut Course<'_>,
    ) -> Result<NodeView, Refusal> {
        let old = self.down_node(current).await?;
        self.check_new_node(&new.name).await?;
        self.add_replacement(&old, new, wait, course).await
    }

    async fn down_node(&self, name: &str) -> Result<NodeView, Refusal> {
        let node = self.node(name).await?;
        if node.state() == NodeState::Down {
            return Ok(node);
        }
        let message = format!("{} is {}; only a node that is Down can be replaced", node.name, node.state);
        let next = format!("quorate node show {}", shell_word(&node.name));
        Err(Refusal::new(Win32Code::ERROR_CLUSTER_NODE_UP, message).next(next))
    }

    async fn add_replacement(
        &self,
        old: &NodeView,
        new: &NewNode,
        wait: AddWait,
        course: &mut Course<'_>,
    ) -> Result<NodeView, Refusal> {
        let node = self.take_in(new, wait, course).await?;
        self.copy_node_properties(old, &node).await?;
        self.copy_owner_entries(old, &node).await?;
        self.evict_node(&old.name).await?;
        self.node(&node.name).await
    }

    /// Copies all writable properties that are not at their defaults, such as votes, site and capacity.
    async fn copy_node_properties(&self, old: &NodeView, new: &NodeView) -> Result<(), Refusal> {
        for scope in [PropertyScope::Common, PropertyScope::Private] {
            let changes: Vec<PropertyChange> = self
                .properties(Object::Node(&old.name), scope)
                .await?
                .into_iter()
                .filter(|property| !property.read_only && !property.is_default)
                .filter_map(|property| {
                    let value = value_from_wire(property.value?).ok()?;
                    Some(PropertyChange { name: property.name, value: Some(value) })
                })
                .collect();
            if !changes.is_empty() {
                self.set_properties(Object::Node(&new.name), scope, changes).await?;
            }
        }
        Ok(())
    }

    /// Adds the new node to every owner list that has the old one. In ordered lists it takes the old node's position.
    async fn copy_owner_entries(&self, old: &NodeView, new: &NodeView) -> Result<(), Refusal> {
        for resource_type in self.resource_types().await? {
            let path = join(keys::RESOURCE_TYPES, &resource_type.name);
            let (old, new) = (old.id.to_string(), new.id.to_string());
            if let Ok(Value::MultiSz(mut owners)) = self.value(&path, keys::POSSIBLE_OWNERS).await
                && owners.contains(&old)
                && !owners.contains(&new)
            {
                owners.push(new);
                self.set_value(&path, keys::POSSIBLE_OWNERS, Value::MultiSz(owners)).await?;
            }
        }
        for resource in self.resources().await? {
            let owners = resource.possible_owners;
            if !owners.contains(&old.name) || owners.contains(&new.name) {
                continue;
            }
            // A copy belongs to its node. The new node gets its own from the template.
            let is_copy = self.value(&join(keys::RESOURCES, &resource.id), COPY_OF).await.is_ok();
            if !is_copy {
                self.add_possible_owner(&resource.name, &new.name).await?;
            }
        }
        for group in self.groups().await? {
            let mut owners = group.preferred_owners;
            if let Some(index) = owners.iter().position(|owner| *owner == old.name) {
                owners[index].clone_from(&new.name);
                self.set_preferred_owners(&group.name, &owners).await?;
            }
        }
        Ok(())
    }
}
