//! Adds and evicts nodes.

use super::super::Draft;
use super::form::{check_new_node, write_node};
use crate::apply::Apply;
use crate::command::NewNode;
use crate::next_command::node_command;
use crate::notifications::{
    cluster_flag, dword_buffer, group_flag, list_buffer, node_flag, object_type, resource_flag, type_flag,
};
use crate::outcome::{Level, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::{NodeId, NodeState, Refused, Value, Win32Code, fold, message};

/// Maximum number of nodes in a cluster (policies 12.38).
pub(crate) const NODES_MAX: usize = 64;

impl Apply<'_> {
    pub(crate) fn add_node(&mut self, node: &NewNode) -> Result<Reply, Refused> {
        self.check_formed()?;
        check_new_node(node)?;
        let code = Win32Code::ERROR_CLUSTER_NODE_EXISTS;
        if self.state.config.nodes.contains_key(&node.id) || self.state.resolve_node(&node.id.to_string()).is_ok() {
            let message = message!(NodeNameOrIdIsTaken { node: node.id });
            return Err(Refused::new(code, message).next("quorate node list"));
        }
        self.state.check_node_name_free(&node.name, node.id, code)?;
        if self.state.config.fault_domain_names.contains_key(&fold::fold(&node.name)) {
            let message = message!(FaultDomainHasName { name: node.name });
            return Err(Refused::new(code, message).next("quorate fault-domain list"));
        }
        if fold::equals(&node.name, &self.state.config.cluster.name) {
            let message = message!(NodeNameIsClusters { name: node.name });
            return Err(Refused::new(Win32Code::ERROR_INVALID_NAME, message));
        }
        self.state.check_node_limit()?;
        self.state.check_evict_delay()?;
        let node = NewNode { storage: self.state.next_storage_generation(node)?, ..node.clone() };
        let mut draft = Draft::new(self.state);
        write_node(&mut draft, &node)?;
        self.commit(draft);
        self.node_added(node.id);
        let down = dword_buffer(NodeState::Down.number() as u32);
        self.announce_cluster(cluster_flag::NODE_ADDED, node.id.to_string(), String::new(), &node.name, down);
        self.record_change(&Object::Node(node.id), "", message!(NodeWasAdded { address: node.address }));
        self.restore_owner_positions(node.id, &node.name);
        Ok(Reply::Done)
    }

    /// Removes the node and every reference to it in owner lists (policies 12, Evict). The node must be Down, or be
    /// drained and have no vote. It must not be the last one.
    pub(crate) fn evict_node(&mut self, node: &str) -> Result<Reply, Refused> {
        let id = self.state.resolve_node(node)?;
        let name = self.state.config.node(id).name.clone();
        if self.state.config.nodes.len() == 1 {
            let message = message!(NodeIsTheLast { node: name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_EVICT_INVALID_REQUEST, message).next("quorate node list"));
        }
        self.retire_idle_node(id);
        let state = self.state.runtime.nodes.get(&id).map_or(NodeState::Down, |node| node.state);
        if state != NodeState::Down {
            let message = message!(StopServiceBeforeEviction { node: name, state });
            return Err(
                Refused::new(Win32Code::ERROR_CANT_EVICT_ACTIVE_NODE, message).next(node_command("show", &name))
            );
        }
        let subject = self.state.subject(&Object::Node(id));
        // A node that never joined has left nothing behind.
        let has_joined = self.state.config.node(id).versions.is_some();
        let storage = self.state.config.node(id).storage;
        let places = self.state.describe_owner_positions(id);
        let reply = self.evict_node_runtime(id)?;
        self.remove_interfaces(id);
        let drafted = self.draft_eviction(id);
        let (draft, changed) =
            drafted.unwrap_or_else(|refusal| panic!("cannot remove an evicted node from the hive: {refusal}"));
        self.commit(draft);
        let down = dword_buffer(state.number() as u32);
        self.announce_object(object_type::NODE, id, String::new(), name.clone(), node_flag::DELETED, down);
        for object in changed {
            self.announce_owner_list(&object);
        }
        self.state.runtime.used_storage.insert(id, storage);
        if has_joined {
            self.state.runtime.last_eviction = Some(self.state.time);
        }
        self.record(
            Level::Warning,
            subject,
            "policies 12",
            message!(NodeWasEvicted { node: name, places }),
            Vec::new(),
        );
        self.end_forced_quorum();
        Ok(reply)
    }

    /// Drafts the removal of a node. Also returns the objects whose owner lists contained it.
    fn draft_eviction(&self, id: NodeId) -> Result<(Draft, Vec<Object>), Refused> {
        let mut draft = Draft::new(self.state);
        let mut changed = Vec::new();
        self.state.save_owner_positions(&mut draft, id)?;
        draft.remove(&Object::Node(id))?;
        crate::admin::vault::remove_node_keys(&mut draft, self.state, id)?;
        let without = |owners: &[NodeId]| -> Value {
            Value::MultiSz(owners.iter().filter(|owner| **owner != id).map(NodeId::to_string).collect())
        };
        for group in self.state.config.groups.values().filter(|group| group.preferred_owners.contains(&id)) {
            let object = Object::Group(group.id);
            draft.set(&object, keys::PREFERRED_OWNERS, without(&group.preferred_owners))?;
            changed.push(object);
        }
        for resource in self.state.config.resources.values() {
            if let Some(owners) = resource.possible_owners.as_ref().filter(|owners| owners.contains(&id)) {
                let object = Object::Resource(resource.id);
                draft.set(&object, keys::POSSIBLE_OWNERS, without(owners))?;
                changed.push(object);
            }
        }
        for of_type in self.state.config.types.values() {
            if let Some(owners) = of_type.possible_owners.as_ref().filter(|owners| owners.contains(&id)) {
                let object = Object::ResourceType(of_type.name.clone());
                draft.set(&object, keys::POSSIBLE_OWNERS, without(owners))?;
                changed.push(object);
            }
        }
        for group in self.state.config.groups.values() {
            let object = Object::Group(group.id);
            if draft.hive().value(&object.path(), "DefaultOwner") == Some(&Value::Dword(id.0)) {
                draft.change(&object, "DefaultOwner", None)?;
            }
        }
        Ok((draft, changed))
    }

    pub(crate) fn announce_owner_list(&mut self, object: &Object) {
        match object {
            Object::Group(id) => {
                let owners = list_buffer(&self.state.config.group(*id).preferred_owners);
                self.announce_group(*id, group_flag::PREFERRED_OWNERS, owners);
            }
            Object::Resource(id) => {
                let owners = self.state.possible_owners(*id);
                self.announce_resource(*id, resource_flag::POSSIBLE_OWNERS, list_buffer(owners));
                self.possible_owners_changed(*id);
            }
            Object::ResourceType(name) => {
                let owners =
                    self.state.config.types.get(&fold::fold(name)).and_then(|of_type| of_type.possible_owners.clone());
                self.announce_type(name, type_flag::POSSIBLE_OWNERS, list_buffer(owners.unwrap_or_default()));
            }
            Object::Cluster
            | Object::Node(_)
            | Object::GroupSet(_)
            | Object::AffinityRule(_)
            | Object::FaultDomain(_)
            | Object::Network(_)
            | Object::NetInterface(_) => {}
        }
    }

    /// Fails if the cluster has not been formed yet.
    pub(crate) fn check_formed(&self) -> Result<(), Refused> {
        match self.state.config.nodes.is_empty() {
            false => Ok(()),
            true => {
                let message = message!(NoClusterYet);
                Err(Refused::new(Win32Code::ERROR_CLUSTER_NOT_INSTALLED, message).next("quorate status"))
            }
        }
    }
}

impl State {
    fn check_node_limit(&self) -> Result<(), Refused> {
        if self.config.nodes.len() < NODES_MAX {
            return Ok(());
        }
        let message = message!(ClusterIsFull { most: NODES_MAX });
        Err(Refused::new(Win32Code::ERROR_CLUSTER_MAX_NODES_IN_CLUSTER, message).next("quorate node list"))
    }

    /// Returns the storage generation for a new node: the next one for its id, or the requested one if it is higher
    /// than any used before. A node that is evicted, wiped and added again is a different voter.
    fn next_storage_generation(&self, node: &NewNode) -> Result<u32, Refused> {
        let used = self.runtime.used_storage.get(&node.id).copied().unwrap_or(0);
        match node.storage {
            0 => used.checked_add(1).ok_or_else(|| {
                let message = message!(StorageNumbersUsedUp { id: node.id });
                Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message)
            }),
            requested if requested > used => Ok(requested),
            requested => {
                let message = message!(StorageNumberWasUsed { id: node.id, used, number: requested });
                let next = format!("{} --address {}", node_command("add", &node.name), node.address);
                Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next(next))
            }
        }
    }

    /// Enforces AddEvictDelay: whatever the evicted node left behind must have ended before another node is added
    /// (policies 12.34).
    fn check_evict_delay(&self) -> Result<(), Refused> {
        let Some(evicted) = self.runtime.last_eviction else { return Ok(()) };
        let delay_ms = u64::from(self.config.cluster.add_evict_delay_s) * 1_000;
        let remaining_ms = delay_ms.saturating_sub(self.time.since_ms(evicted));
        if remaining_ms == 0 {
            return Ok(());
        }
        let message = message!(AddEvictDelayGoesOn {
            since: self.time.since_ms(evicted) / 1_000,
            left: remaining_ms.div_ceil(1_000)
        });
        let next = "quorate cluster set AddEvictDelay=0";
        Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_NOT_READY, message).next(next))
    }
}
