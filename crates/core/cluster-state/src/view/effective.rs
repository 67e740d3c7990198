//! The values with which resources run where nothing was typed, and the state of replicas as properties. None of them
//! is stored, so exports and backups keep what was typed.

use super::properties::PropertyView;
use crate::admin::network::is_address;
use crate::config::ResourceConfig;
use crate::policy::ReplicaRole;
use crate::state::State;
use model::property::Property;
use model::{GroupId, GroupState, NodeId, ResourceId, Subnet, Value};
use resource_schema::types::role::{REPLICA_LAG, REPLICA_ROLE};

impl State {
    /// Returns the value in effect for a private property that is not set, if it follows from other settings.
    pub(super) fn effective_private(&self, id: ResourceId, name: &str) -> Option<Value> {
        let resource = self.config.resources.get(&id)?;
        let text = match name {
            "Name" if self.is_network_name(id) => self.network_names_of(id)?.name,
            "DnsName" if self.is_network_name(id) => self.network_names_of(id)?.host,
            "DnsSuffix" if self.is_network_name(id) => self.network_names_of(id)?.domain,
            _ if !is_address(resource) => return None,
            "Address" => self.effective_address(id),
            "Network" => self.config.networks.get(&self.network_of_address(resource)?)?.name.clone(),
            "SubnetMask" if self.uses_dhcp(id) => self.private_sz(id, "DhcpSubnetMask")?,
            "SubnetMask" => self.subnet_of_address(resource)?.mask().to_string(),
            "PrefixLength" => return Some(Value::Dword(self.subnet_of_address(resource)?.prefix.into())),
            _ => return None,
        };
        (!text.is_empty()).then_some(Value::Sz(text))
    }

    fn subnet_of_address(&self, resource: &ResourceConfig) -> Option<Subnet> {
        let address = self.configured_address(resource.id)?;
        let subnets = self.config.networks.keys().flat_map(|network| self.subnets_of(*network));
        subnets.filter(|subnet| subnet.contains(address)).max_by_key(|subnet| subnet.prefix)
    }

    /// Returns the role and the lag of a copy of a replicated resource, and `None` for any other resource.
    pub(super) fn replica_properties(&self, copy: ResourceId) -> Option<[PropertyView; 2]> {
        let config = self.config.resources.get(&copy)?;
        let replicas = self.replica_states(config.copy_of?);
        let replica = replicas.into_iter().find(|replica| replica.node == self.runtime.groups[&config.group].owner)?;
        let lag = if replica.role == ReplicaRole::Primary { 0 } else { replica.lag_bytes.unwrap_or(u64::MAX) };
        let view = |row: &'static Property, value| PropertyView {
            name: row.name.into(),
            value,
            is_default: false,
            access: row.access,
            row: Some(row),
        };
        Some([view(&REPLICA_LAG, Value::Qword(lag)), view(&REPLICA_ROLE, replica.role.name().into())])
    }

    /// Returns the owner that programs for WSFC see. They wait until a drained node has no groups, but a copy cannot
    /// leave its node and a template runs nowhere. So those appear where WSFC parks a group: on another node.
    pub fn listed_owner(&self, group: GroupId) -> Option<NodeId> {
        let owner = self.runtime.groups.get(&group)?.owner;
        let is_stopped = || {
            self.group_state(group) != GroupState::Pending
                && !self.resources_of(group).iter().any(|id| self.may_be_running(*id))
        };
        let is_paused = |node: &NodeId| self.config.nodes.get(node).is_some_and(|node| node.paused);
        if !is_paused(&owner) || !(self.config.is_template(group) || self.config.is_copy(group) && is_stopped()) {
            return Some(owner);
        }
        let mut others = self.config.nodes.keys().copied().filter(|node| !is_paused(node));
        others.find(|node| self.active_incarnation(*node).is_some()).or(Some(owner))
    }
}
