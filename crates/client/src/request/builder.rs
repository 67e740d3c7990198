//! Builds a transaction, step by step.

use super::new_guid;
use crate::{Object, PropertyChange, PropertyScope};
use model::dependency::without_outer_parentheses;
use model::{AffinityType, FaultDomainId, FaultDomainType, GroupId, GroupSetId, NodeId, ResourceId};
use proto::command::Command;
use proto::command::types::{
    AffinityCommand, ClusterCommand, FaultDomainCommand, GroupCommand, GroupDependency, GroupSetCommand,
    NetworkCommand, ResourceCommand, ResourceTypeCommand,
};

/// Changes of the configuration that [`Client::commit`](crate::Client::commit) makes together, or not at all.
///
/// Each method adds the step that the method of [`Client`](crate::Client) with the same name would execute at once. A
/// step may refer to what an earlier one creates.
///
/// ```no_run
/// # async fn example(client: &quorate_client::Client) -> Result<(), quorate_client::Refusal> {
/// let mut transaction = quorate_client::Transaction::new();
/// transaction.create_resource("Web", "Cache", "Generic Application", false);
/// transaction.add_dependency("Web Server", "Cache");
/// client.commit(transaction).await?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, PartialEq, Default, Debug)]
#[must_use = "nothing is changed before the transaction is committed"]
pub struct Transaction {
    pub(crate) steps: Vec<Command>,
}

/// Defines the steps whose arguments are all text.
macro_rules! steps {
    ($($method:ident($($field:ident),+) => $family:ident($commands:ident::$variant:ident);)*) => {$(
        #[doc = concat!("See [`Client::", stringify!($method), "`](crate::Client::", stringify!($method), ").")]
        pub fn $method(&mut self, $($field: &str),+) {
            self.steps.push(Command::$family($commands::$variant { $($field: $field.into()),+ }));
        }
    )*};
}

impl Transaction {
    pub fn new() -> Transaction {
        Transaction::default()
    }

    steps! {
        delete_resource(resource) => Resource(ResourceCommand::Delete);
        rename_resource(resource, name) => Resource(ResourceCommand::Rename);
        add_dependency(resource, provider) => Resource(ResourceCommand::AddDependency);
        remove_dependency(resource, provider) => Resource(ResourceCommand::RemoveDependency);
        add_possible_owner(resource, node) => Resource(ResourceCommand::AddPossibleOwner);
        remove_possible_owner(resource, node) => Resource(ResourceCommand::RemovePossibleOwner);
        change_resource_group(resource, group) => Resource(ResourceCommand::ChangeGroup);
        rename_group(group, name) => Group(GroupCommand::Rename);
        delete_resource_type(type_name) => ResourceType(ResourceTypeCommand::Delete);
        delete_group_set(set) => GroupSet(GroupSetCommand::Delete);
        rename_group_set(set, name) => GroupSet(GroupSetCommand::Rename);
        add_to_group_set(set, group) => GroupSet(GroupSetCommand::AddGroup);
        remove_from_group_set(set, group) => GroupSet(GroupSetCommand::RemoveGroup);
        add_group_set_dependency(set, provider) => GroupSet(GroupSetCommand::AddDependency);
        remove_group_set_dependency(set, provider) => GroupSet(GroupSetCommand::RemoveDependency);
        set_group_set_dependencies(set, expression) => GroupSet(GroupSetCommand::SetDependencies);
        delete_affinity_rule(rule) => Affinity(AffinityCommand::Delete);
        add_group_to_affinity_rule(rule, group) => Affinity(AffinityCommand::AddGroup);
        remove_group_from_affinity_rule(rule, group) => Affinity(AffinityCommand::RemoveGroup);
        remove_fault_domain(domain) => FaultDomain(FaultDomainCommand::Remove);
        rename_fault_domain(domain, name) => FaultDomain(FaultDomainCommand::Rename);
        rename_network(network, name) => Network(NetworkCommand::Rename);
        rename_cluster(name) => Cluster(ClusterCommand::Rename);
    }

    /// See [`Client::set_properties`](crate::Client::set_properties).
    pub fn set_properties(&mut self, object: Object<'_>, scope: PropertyScope, changes: Vec<PropertyChange>) {
        self.steps.push(crate::cluster::set_properties(object, scope, changes));
    }

    /// See [`Client::create_group_on`](crate::Client::create_group_on).
    pub fn create_group_on(&mut self, name: &str, group_type: u32, owner: NodeId) -> GroupId {
        let id = GroupId(new_guid());
        self.steps.push(Command::Group(GroupCommand::Create { id, name: name.into(), group_type, owner }));
        id
    }

    /// See [`Client::delete_group`](crate::Client::delete_group).
    pub fn delete_group(&mut self, group: &str, force: bool) {
        self.steps.push(Command::Group(GroupCommand::Delete { group: group.into(), force }));
    }

    /// See [`Client::set_preferred_owners`](crate::Client::set_preferred_owners).
    pub fn set_preferred_owners(&mut self, group: &str, nodes: &[String]) {
        self.steps
            .push(Command::Group(GroupCommand::SetPreferredOwners { group: group.into(), nodes: nodes.to_vec() }));
    }

    /// See [`Client::change_group_dependency`](crate::Client::change_group_dependency).
    pub fn change_group_dependency(&mut self, group: &str, change: GroupDependency) {
        self.steps.push(Command::Group(GroupCommand::Depend { group: group.into(), change }));
    }

    /// See [`Client::create_resource`](crate::Client::create_resource).
    pub fn create_resource(&mut self, group: &str, name: &str, type_name: &str, separate_monitor: bool) -> ResourceId {
        let (id, group, name, type_name) = (ResourceId(new_guid()), group.into(), name.into(), type_name.into());
        self.steps.push(Command::Resource(ResourceCommand::Create { id, group, name, type_name, separate_monitor }));
        id
    }

    /// See [`Client::set_dependencies`](crate::Client::set_dependencies).
    pub fn set_dependencies(&mut self, resource: &str, expression: &str) {
        let (resource, expression) = (resource.into(), without_outer_parentheses(expression).into());
        self.steps.push(Command::Resource(ResourceCommand::SetDependencies { resource, expression }));
    }

    /// See [`Client::create_group_set`](crate::Client::create_group_set).
    pub fn create_group_set(&mut self, name: &str) -> GroupSetId {
        let id = GroupSetId(new_guid());
        self.steps.push(Command::GroupSet(GroupSetCommand::Create { id, name: name.into() }));
        id
    }

    /// See [`Client::create_affinity_rule`](crate::Client::create_affinity_rule).
    pub fn create_affinity_rule(&mut self, name: &str, kind: AffinityType, groups: &[String], enabled: bool) {
        let (name, id, rule_type, groups) = (name.into(), new_guid(), kind.number(), groups.to_vec());
        self.steps.push(Command::Affinity(AffinityCommand::Create { name, id, rule_type, groups, enabled }));
    }

    /// See [`Client::create_fault_domain`](crate::Client::create_fault_domain).
    pub fn create_fault_domain(&mut self, name: &str, kind: FaultDomainType, parent: Option<&str>) -> FaultDomainId {
        let (id, name, kind, parent) =
            (FaultDomainId(new_guid()), name.into(), kind.number(), parent.map(str::to_owned));
        self.steps.push(Command::FaultDomain(FaultDomainCommand::Create { id, name, kind, parent }));
        id
    }

    /// See [`Client::move_fault_domain`](crate::Client::move_fault_domain).
    pub fn move_fault_domain(&mut self, domain: &str, parent: Option<&str>) {
        let (domain, parent) = (domain.into(), parent.map(str::to_owned));
        self.steps.push(Command::FaultDomain(FaultDomainCommand::SetParent { domain, parent }));
    }
}
