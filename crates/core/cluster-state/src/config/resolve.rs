//! Resolves the name or id in a request to an object. Names take precedence; no object may be named after another's id
//! (policies 24.3).

use super::{AffinityRuleConfig, Config, GroupConfig, NodeConfig, ResourceConfig, TypeConfig, shorten};
use crate::state::State;
use api::keys::Object;
use model::ObjectKind;
use model::fold::Probe;
use model::{FaultDomainId, GroupId, GroupSetId, NetInterfaceId, NetworkId, NodeId, Refused, ResourceId, Win32Code};
use model::{message, near_name};
use std::sync::Arc;

impl State {
    /// Resolves a group by name or id. Fails with ERROR_GROUP_NOT_FOUND.
    pub fn resolve_group(&self, name: &str) -> Result<GroupId, Refused> {
        self.find_group(name).ok_or_else(|| {
            let names = self.config.groups.values().map(|group| group.name.as_str());
            not_found(Win32Code::ERROR_GROUP_NOT_FOUND, ObjectKind::Group, name, names, "quorate group list")
        })
    }

    /// Like [`State::resolve_group`], without the search for a similar name.
    pub fn find_group(&self, name: &str) -> Option<GroupId> {
        let by_id = || name.parse().ok().filter(|id| self.config.groups.contains_key(id));
        self.config.group_names.get(&Probe::new(name)).copied().or_else(by_id)
    }

    /// Resolves a resource by name or id. Fails with ERROR_RESOURCE_NOT_FOUND.
    pub fn resolve_resource(&self, name: &str) -> Result<ResourceId, Refused> {
        let by_id = || name.parse().ok().filter(|id| self.config.resources.contains_key(id));
        self.config.resource_names.get(&Probe::new(name)).copied().or_else(by_id).ok_or_else(|| {
            let names = self.config.resources.values().map(|resource| resource.name.as_str());
            not_found(Win32Code::ERROR_RESOURCE_NOT_FOUND, ObjectKind::Resource, name, names, "quorate resource list")
        })
    }

    /// Resolves a node by name or id. Fails with ERROR_CLUSTER_NODE_NOT_FOUND.
    pub fn resolve_node(&self, name: &str) -> Result<NodeId, Refused> {
        let by_id = || name.parse().ok().map(NodeId).filter(|id| self.config.nodes.contains_key(id));
        self.config.node_names.get(&Probe::new(name)).copied().or_else(by_id).ok_or_else(|| {
            let names = self.config.nodes.values().map(|node| node.name.as_str());
            not_found(Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND, ObjectKind::Node, name, names, "quorate node list")
        })
    }

    /// Resolves a resource type by name; types have no id. Fails with ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND.
    pub fn resolve_type(&self, name: &str) -> Result<Arc<TypeConfig>, Refused> {
        self.config.types.get(&Probe::new(name)).cloned().ok_or_else(|| {
            let names = self.config.types.values().map(|of_type| of_type.name.as_str());
            let code = Win32Code::ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
            not_found(code, ObjectKind::ResourceType, name, names, "quorate resource-type list")
        })
    }

    /// Resolves a group set by name or id. Fails with ERROR_GROUPSET_NOT_FOUND.
    pub fn resolve_group_set(&self, name: &str) -> Result<GroupSetId, Refused> {
        let by_id = || name.parse().ok().filter(|id| self.config.group_sets.contains_key(id));
        self.config.group_set_names.get(&Probe::new(name)).copied().or_else(by_id).ok_or_else(|| {
            let names = self.config.group_sets.values().map(|set| set.name.as_str());
            not_found(Win32Code::ERROR_GROUPSET_NOT_FOUND, ObjectKind::GroupSet, name, names, "quorate group-set list")
        })
    }

    /// Resolves an affinity rule, by name only. Fails with ERROR_FILE_NOT_FOUND.
    pub fn resolve_rule(&self, name: &str) -> Result<Arc<AffinityRuleConfig>, Refused> {
        self.config.affinity_rules.get(&Probe::new(name)).cloned().ok_or_else(|| {
            let names = self.config.affinity_rules.values().map(|rule| rule.name.as_str());
            not_found(Win32Code::ERROR_FILE_NOT_FOUND, ObjectKind::AffinityRule, name, names, "quorate affinity list")
        })
    }

    /// Resolves a site, rack or chassis, but not a node. Fails with ERROR_FILE_NOT_FOUND.
    pub fn resolve_fault_domain(&self, name: &str) -> Result<FaultDomainId, Refused> {
        let by_id = || name.parse().ok().filter(|id| self.config.fault_domains.contains_key(id));
        self.config.fault_domain_names.get(&Probe::new(name)).copied().or_else(by_id).ok_or_else(|| {
            let names = self.config.fault_domains.values().map(|domain| domain.name.as_str());
            not_found(
                Win32Code::ERROR_FILE_NOT_FOUND,
                ObjectKind::FaultDomain,
                name,
                names,
                "quorate fault-domain list",
            )
        })
    }

    /// Resolves a network by name or id. Fails with ERROR_CLUSTER_NETWORK_NOT_FOUND.
    pub fn resolve_network(&self, name: &str) -> Result<NetworkId, Refused> {
        let by_id = || name.parse().ok().filter(|id| self.config.networks.contains_key(id));
        self.config.network_names.get(&Probe::new(name)).copied().or_else(by_id).ok_or_else(|| {
            let names = self.config.networks.values().map(|network| network.name.as_str());
            not_found(
                Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND,
                ObjectKind::Network,
                name,
                names,
                "quorate network list",
            )
        })
    }

    /// Resolves a network interface by name or id. Fails with ERROR_CLUSTER_NETINTERFACE_NOT_FOUND.
    pub fn resolve_interface(&self, name: &str) -> Result<NetInterfaceId, Refused> {
        let by_id = || name.parse().ok().filter(|id| self.config.interfaces.contains_key(id));
        self.config.interface_names.get(&Probe::new(name)).copied().or_else(by_id).ok_or_else(|| {
            let names = self.config.interfaces.values().map(|interface| interface.name.as_str());
            let code = Win32Code::ERROR_CLUSTER_NETINTERFACE_NOT_FOUND;
            not_found(code, ObjectKind::NetworkInterface, name, names, "quorate network interface list")
        })
    }

    /// Resolves an object of any kind that has properties. For the cluster, `name` is ignored.
    pub fn resolve_object(&self, kind: ObjectKind, name: &str) -> Result<Object, Refused> {
        match kind {
            ObjectKind::Cluster => Ok(Object::Cluster),
            ObjectKind::Node => self.resolve_node(name).map(Object::Node),
            ObjectKind::Group => self.resolve_group(name).map(Object::Group),
            ObjectKind::Resource => self.resolve_resource(name).map(Object::Resource),
            ObjectKind::ResourceType => {
                self.resolve_type(name).map(|of_type| Object::ResourceType(of_type.name.clone()))
            }
            ObjectKind::GroupSet => self.resolve_group_set(name).map(Object::GroupSet),
            ObjectKind::AffinityRule => self.resolve_rule(name).map(|rule| Object::AffinityRule(rule.name.clone())),
            ObjectKind::FaultDomain => self.resolve_fault_domain(name).map(Object::FaultDomain),
            ObjectKind::Network => self.resolve_network(name).map(Object::Network),
            ObjectKind::NetworkInterface => self.resolve_interface(name).map(Object::NetInterface),
        }
    }
}

impl Config {
    /// Returns a group. Panics if it does not exist, so pass only ids taken from the configuration.
    pub(crate) fn group(&self, id: GroupId) -> &Arc<GroupConfig> {
        self.groups.get(&id).unwrap_or_else(|| panic!("{id:?} is not in the configuration"))
    }

    pub(crate) fn resource(&self, id: ResourceId) -> &Arc<ResourceConfig> {
        self.resources.get(&id).unwrap_or_else(|| panic!("{id:?} is not in the configuration"))
    }

    pub(crate) fn node(&self, id: NodeId) -> &Arc<NodeConfig> {
        self.nodes.get(&id).unwrap_or_else(|| panic!("{id:?} is not in the configuration"))
    }
}

fn not_found<'a>(
    code: Win32Code,
    kind: ObjectKind,
    name: &str,
    known: impl Iterator<Item = &'a str>,
    next: &str,
) -> Refused {
    let suggestion = near_name(name, known).map(|near| message!(DidYouMean { near }));
    let message = message!(NoSuchObject { kind, name: shorten(name), suggestion });
    Refused::new(code, message).next(next)
}
