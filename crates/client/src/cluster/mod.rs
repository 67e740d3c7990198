//! Cluster-wide operations (rename, upgrade, shutdown), and setting properties on any kind of object.

pub(crate) mod name_server;
mod rolling_update;
pub(crate) mod web_page;
pub(crate) mod witness;

use crate::Client;
use model::flags::UpgradeAction;
use model::{Refusal, Value};
use proto::answer::{ObjectKind, Reply};
use proto::command::Command;
use proto::command::types::{
    AffinityCommand, ClusterCommand, FaultDomainCommand, GroupCommand, GroupSetCommand, NetworkCommand, NodeCommand,
    PropertyChange, PropertyScope, ResourceCommand, ResourceTypeCommand,
};

/// Reference to an object that has properties, by name or id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Object<'a> {
    Cluster,
    Node(&'a str),
    Group(&'a str),
    Resource(&'a str),
    ResourceType(&'a str),
    GroupSet(&'a str),
    AffinityRule(&'a str),
    /// A site, a rack or a chassis.
    FaultDomain(&'a str),
    Network(&'a str),
    NetworkInterface(&'a str),
}

impl<'a> Object<'a> {
    /// Returns the kind of the object.
    pub fn kind(self) -> ObjectKind {
        match self {
            Object::Cluster => ObjectKind::Cluster,
            Object::Node(_) => ObjectKind::Node,
            Object::Group(_) => ObjectKind::Group,
            Object::Resource(_) => ObjectKind::Resource,
            Object::ResourceType(_) => ObjectKind::ResourceType,
            Object::GroupSet(_) => ObjectKind::GroupSet,
            Object::AffinityRule(_) => ObjectKind::AffinityRule,
            Object::FaultDomain(_) => ObjectKind::FaultDomain,
            Object::Network(_) => ObjectKind::Network,
            Object::NetworkInterface(_) => ObjectKind::NetworkInterface,
        }
    }

    /// Returns the object's name or id; empty for the cluster.
    pub fn name(self) -> &'a str {
        match self {
            Object::Cluster => "",
            Object::Node(name)
            | Object::Group(name)
            | Object::Resource(name)
            | Object::ResourceType(name)
            | Object::GroupSet(name)
            | Object::AffinityRule(name)
            | Object::FaultDomain(name)
            | Object::Network(name)
            | Object::NetworkInterface(name) => name,
        }
    }
}

impl Client {
    /// Renames the cluster.
    pub async fn rename_cluster(&self, name: &str) -> Result<(), Refusal> {
        self.execute_done(Command::Cluster(ClusterCommand::Rename { name: name.into() })).await
    }

    /// Checks whether the functional level can be raised. Fails with ERROR_CLUSTER_UPGRADE_INCOMPATIBLE_VERSIONS if
    /// only some nodes support a higher level. [`ClusterView`](crate::ClusterView) shows the level that an upgrade
    /// would reach.
    pub async fn check_upgrade(&self) -> Result<(), Refusal> {
        self.execute_done(Command::Cluster(ClusterCommand::Upgrade { action: UpgradeAction::Check as u32 })).await
    }

    /// Raises the functional level by one, if every node supports it. The upgrade is reported as in progress until
    /// [`Client::clear_upgrade`] is called.
    pub async fn perform_upgrade(&self) -> Result<(), Refusal> {
        self.execute_done(Command::Cluster(ClusterCommand::Upgrade { action: UpgradeAction::Perform as u32 })).await
    }

    /// Clears the mark that an upgrade is in progress.
    pub async fn clear_upgrade(&self) -> Result<(), Refusal> {
        self.execute_done(Command::Cluster(ClusterCommand::ClearUpgrade)).await
    }

    /// Shuts down the cluster: every active node takes its groups offline and stops its service. Returns once the
    /// shutdown is committed, without waiting for it to finish.
    pub async fn shut_down_cluster(&self) -> Result<(), Refusal> {
        self.execute_done(Command::Cluster(ClusterCommand::Shutdown)).await
    }

    /// Renames a network. Fails with ERROR_ALREADY_EXISTS if another network has the name.
    pub async fn rename_network(&self, network: &str, name: &str) -> Result<(), Refusal> {
        self.execute_done(Command::Network(NetworkCommand::Rename { network: network.into(), name: name.into() })).await
    }

    /// Sets several properties atomically. [`Reply::Stored`] means that they take effect the next time the resource is
    /// brought online.
    pub async fn set_properties(
        &self,
        object: Object<'_>,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    ) -> Result<Reply, Refusal> {
        self.execute(&set_properties(object, scope, changes)).await
    }

    /// Returns what [`Client::set_properties`] would return now, without changing anything.
    pub async fn check_properties(
        &self,
        object: Object<'_>,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    ) -> Result<Reply, Refusal> {
        self.check(&set_properties(object, scope, changes)).await
    }

    /// Sets one property. `None` resets it to its default.
    pub async fn set_property(
        &self,
        object: Object<'_>,
        scope: PropertyScope,
        name: &str,
        value: Option<Value>,
    ) -> Result<Reply, Refusal> {
        self.set_properties(object, scope, vec![PropertyChange { name: name.into(), value }]).await
    }
}

pub(crate) fn set_properties(object: Object<'_>, scope: PropertyScope, changes: Vec<PropertyChange>) -> Command {
    let name = object.name().to_owned();
    match object {
        Object::Cluster => Command::Cluster(ClusterCommand::SetProperties { scope, changes }),
        Object::Node(_) => Command::Node(NodeCommand::SetProperties { node: name, scope, changes }),
        Object::Group(_) => Command::Group(GroupCommand::SetProperties { group: name, scope, changes }),
        Object::Resource(_) => Command::Resource(ResourceCommand::SetProperties { resource: name, scope, changes }),
        Object::AffinityRule(_) => Command::Affinity(AffinityCommand::SetProperties { rule: name, scope, changes }),
        Object::FaultDomain(_) => {
            Command::FaultDomain(FaultDomainCommand::SetProperties { domain: name, scope, changes })
        }
        Object::ResourceType(_) => {
            Command::ResourceType(ResourceTypeCommand::SetProperties { type_name: name, scope, changes })
        }
        Object::Network(_) => Command::Network(NetworkCommand::SetProperties { network: name, scope, changes }),
        Object::NetworkInterface(_) => {
            Command::Network(NetworkCommand::SetInterfaceProperties { interface: name, scope, changes })
        }
        Object::GroupSet(_) => Command::GroupSet(GroupSetCommand::SetProperties { set: name, scope, changes }),
    }
}
