//! Commands with which clients change a cluster.
//!
//! A node, group or resource is identified by its name or its id. Names are resolved when the command is applied, so
//! that they mean the same object on every node.

use crate::keys::{self, PathKind};
use bytes::Bytes;
use model::{FaultDomainId, GroupId, GroupSetId, Guid, NodeId, ResourceId, Value};

/// A client request. Membership changes also affect the voters, so they have a separate call.
#[derive(Clone, PartialEq, Debug)]
pub enum Command {
    Registry(RegistryCommand),
    Cluster(ClusterCommand),
    Node(NodeCommand),
    Group(GroupCommand),
    Resource(ResourceCommand),
    ResourceType(ResourceTypeCommand),
    GroupSet(GroupSetCommand),
    Affinity(AffinityCommand),
    FaultDomain(FaultDomainCommand),
    Network(NetworkCommand),
    Transaction(Transaction),
}

/// Configuration changes that are applied atomically: if one is refused, none takes effect (policies 29).
#[derive(Clone, PartialEq, Debug)]
pub struct Transaction {
    pub steps: Vec<Command>,
    /// Number of the latest change that the client has seen, 0 for none. The transaction is refused if there is a later
    /// change. `None` skips this check.
    pub seen: Option<u64>,
}

/// Maximum number of steps in one transaction, for the same reason as [`BATCH_STEPS_MAX`].
pub const TRANSACTION_STEPS_MAX: usize = 20_000;

impl Command {
    /// Returns whether the command changes the configuration rather than what is running. Such commands are recorded in
    /// the change history.
    pub fn is_configuration(&self) -> bool {
        match self {
            Command::Registry(command) => command.is_configuration(),
            Command::Cluster(command) => matches!(
                command,
                ClusterCommand::Rename { .. }
                    | ClusterCommand::SetProperties { .. }
                    | ClusterCommand::SetWitness { .. }
            ),
            Command::Node(command) => matches!(command, NodeCommand::SetProperties { .. }),
            Command::Group(command) => !matches!(
                command,
                GroupCommand::Online { .. }
                    | GroupCommand::Offline { .. }
                    | GroupCommand::Move { .. }
                    | GroupCommand::Cancel { .. }
            ),
            Command::Resource(command) => !matches!(
                command,
                ResourceCommand::Online { .. }
                    | ResourceCommand::Offline { .. }
                    | ResourceCommand::Restart { .. }
                    | ResourceCommand::Fail { .. }
                    | ResourceCommand::SetMaintenance { .. }
            ),
            Command::ResourceType(_)
            | Command::GroupSet(_)
            | Command::Affinity(_)
            | Command::FaultDomain(_)
            | Command::Network(_)
            | Command::Transaction(_) => true,
        }
    }

    /// Returns whether the command may be a step of a transaction. Transactions and batches may not: they are atomic
    /// units themselves.
    pub fn is_step(&self) -> bool {
        let is_atomic_unit = matches!(self, Command::Transaction(_) | Command::Registry(RegistryCommand::Batch { .. }));
        self.is_configuration() && !is_atomic_unit
    }
}

impl RegistryCommand {
    /// Returns whether the command may change properties. Application data does not count as configuration.
    fn is_configuration(&self) -> bool {
        match self {
            RegistryCommand::SetValue { path, .. } | RegistryCommand::DeleteValue { path, .. } => is_property_key(path),
            RegistryCommand::Batch { root, steps } if root.is_empty() => {
                // A value belongs to the key that the last key step named, initially the root.
                let mut in_property_key = true;
                steps.iter().any(|step| match step {
                    BatchStep::CreateKey { path } => {
                        in_property_key = is_property_key(path);
                        false
                    }
                    BatchStep::SetValue { .. } | BatchStep::DeleteValue { .. } => in_property_key,
                    _ => false,
                })
            }
            RegistryCommand::Batch { root, .. } => is_property_key(root),
            RegistryCommand::CreateKey { .. }
            | RegistryCommand::DeleteKey { .. }
            | RegistryCommand::SetSecurity { .. } => false,
        }
    }
}

/// Returns whether the values of this key can be properties of an object.
fn is_property_key(path: &str) -> bool {
    matches!(
        keys::classify_path(path),
        PathKind::Root | PathKind::RootParameters | PathKind::Object { .. } | PathKind::Parameters { .. }
    )
}

#[derive(Clone, PartialEq, Debug)]
pub enum RegistryCommand {
    /// Creates every missing key of `path`; an existing key is not an error.
    CreateKey {
        path: String,
    },
    /// Refused with ERROR_ACCESS_DENIED when the key has subkeys, unless `tree`.
    DeleteKey {
        path: String,
        tree: bool,
    },
    SetValue {
        path: String,
        name: String,
        value: Value,
    },
    /// Deletes a value. A missing value is ERROR_FILE_NOT_FOUND if `must_exist` is set, and otherwise not an error.
    DeleteValue {
        path: String,
        name: String,
        must_exist: bool,
    },
    /// Replaces the given `parts` ([`model::security::part`]) of the key's effective security descriptor, and stores
    /// the result on the key. With `None`, the key inherits its parent's descriptor again.
    SetSecurity {
        path: String,
        descriptor: Option<Bytes>,
        parts: u32,
    },
    /// Applies all steps or none (policies 26.3 to 26.5).
    Batch {
        root: String,
        steps: Vec<BatchStep>,
    },
}

/// Maximum number of steps in one batch. Every node applies a batch as one log entry, and does nothing else in the
/// meantime.
pub const BATCH_STEPS_MAX: usize = 50_000;

/// One command of a batch (CLUSTER_REG_COMMAND). Key paths are relative to the batch root; values act on the current
/// key.
#[derive(Clone, PartialEq, Debug)]
pub enum BatchStep {
    SetValue { name: String, value: Value },
    CreateKey { path: String },
    DeleteKey { path: String },
    DeleteValue { name: String },
    ValueExists { name: String },
    ValueNotExists { name: String },
    ValueEquals { name: String, value: Value },
    ValueNotEquals { name: String, value: Value },
    ValueGreater { name: String, value: Value },
    ValueLess { name: String, value: Value },
    KeyExists { path: String },
    KeyNotExists { path: String },
}

/// Selects the common or the private properties of an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum PropertyScope {
    Common,
    Private,
}

/// A change to one property. A `value` of `None` resets it to its default.
#[derive(Clone, PartialEq, Debug)]
pub struct PropertyChange {
    pub name: String,
    pub value: Option<Value>,
}

#[derive(Clone, PartialEq, Debug)]
pub enum ClusterCommand {
    Rename {
        name: String,
    },
    SetProperties {
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
    /// CLUSCTL_CLUSTER_UPGRADE_CLUSTER_VERSION: 1 checks, 2 raises the functional level (policies 18.8 to 18.11).
    Upgrade {
        action: u32,
    },
    /// CLUSCTL_CLUSTER_CLEAR_UPGRADE_IN_PROGRESS (policies 18.12).
    ClearUpgrade,
    /// Adds a health fault, replacing any with the same id.
    AddHealthFault(model::health::HealthFault),
    RemoveHealthFault {
        id: String,
    },
    /// Makes this resource the witness; an empty name means no witness.
    SetWitness {
        resource: String,
    },
    /// CLUSCTL_CLUSTER_SHUTDOWN: every active node stops (policies 12.35).
    Shutdown,
    /// Destroys the cluster: no further change is accepted, and every node discards its membership (policies 19.14).
    Destroy,
}

#[derive(Clone, PartialEq, Debug)]
pub enum NodeCommand {
    Pause {
        node: String,
    },
    /// `failback`: CLUSTER_NODE_RESUME_FAILBACK_TYPE (policies 12).
    Resume {
        node: String,
        failback: u32,
    },
    /// Pauses the node and moves its groups away. `flags`: [`model::flags::DrainFlags`].
    Drain {
        node: String,
        target: Option<String>,
        flags: u32,
    },
    /// Ends the node's quarantine (policies 13).
    ClearQuarantine {
        node: String,
    },
    /// An administrator confirms that the machine is powered off, so nothing that the node started is still running
    /// (policies 22.3).
    ConfirmOff {
        node: String,
    },
    SetProperties {
        node: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
}

#[derive(Clone, PartialEq, Debug)]
pub enum GroupCommand {
    Create {
        id: GroupId,
        name: String,
        group_type: u32,
        owner: NodeId,
    },
    /// `force` takes resources offline and deletes them with the group (policies 19).
    Delete {
        group: String,
        force: bool,
    },
    Rename {
        group: String,
        name: String,
    },
    SetPreferredOwners {
        group: String,
        nodes: Vec<String>,
    },
    SetProperties {
        group: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
    /// `flags`: [`model::flags::OnlineGroupFlags`].
    Online {
        group: String,
        node: Option<String>,
        flags: u32,
    },
    /// `flags`: [`model::flags::OfflineGroupFlags`].
    Offline {
        group: String,
        flags: u32,
    },
    /// `flags`: [`model::flags::MoveFlags`]. `parameters` are keyed by the name of a resource type (policies 10).
    Move {
        group: String,
        node: Option<String>,
        flags: u32,
        parameters: Vec<(String, Value)>,
    },
    /// Cancels a move that is in progress or queued. `flags` must be 0 (policies 10).
    Cancel {
        group: String,
        flags: u32,
    },
    /// Changes which groups and group sets must start before this group (policies 11).
    Depend {
        group: String,
        change: GroupDependency,
    },
}

/// A change to the dependencies of a group.
#[derive(Clone, PartialEq, Debug)]
pub enum GroupDependency {
    /// Replaces the provider groups, written as `[name] and [id]`. An empty expression clears them.
    Set {
        expression: String,
    },
    Add {
        provider: String,
    },
    Remove {
        provider: String,
    },
    /// A group depends on at most one set.
    AddSet {
        set: String,
    },
    RemoveSet {
        set: String,
    },
}

#[derive(Clone, PartialEq, Debug)]
pub enum ResourceCommand {
    Create {
        id: ResourceId,
        group: String,
        name: String,
        type_name: String,
        separate_monitor: bool,
    },
    Delete {
        resource: String,
    },
    Rename {
        resource: String,
        name: String,
    },
    SetProperties {
        resource: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
    AddDependency {
        resource: String,
        provider: String,
    },
    RemoveDependency {
        resource: String,
        provider: String,
    },
    /// Replaces the dependencies with an AND of OR sets over `[name]` or `[id]`. An empty expression clears them
    /// (policies 1).
    SetDependencies {
        resource: String,
        expression: String,
    },
    AddPossibleOwner {
        resource: String,
        node: String,
    },
    RemovePossibleOwner {
        resource: String,
        node: String,
    },
    ChangeGroup {
        resource: String,
        group: String,
    },
    /// `flags`: [`model::flags::OnlineResourceFlags`].
    Online {
        resource: String,
        flags: u32,
    },
    /// `flags`: [`model::flags::OfflineResourceFlags`].
    Offline {
        resource: String,
        flags: u32,
    },
    /// Takes the resource offline, then returns it to its persistent state, which does not change (policies 2).
    Restart {
        resource: String,
    },
    /// Marks the resource as failed, which triggers the same recovery as a real failure.
    Fail {
        resource: String,
    },
    /// Turns maintenance mode on or off. While it is on, the health of the resource is ignored (policies 4.12).
    SetMaintenance {
        resource: String,
        on: bool,
    },
}

#[derive(Clone, PartialEq, Debug)]
pub enum ResourceTypeCommand {
    Create { name: String, display_name: String, dll_name: String, looks_alive_ms: u32, is_alive_ms: u32 },
    Delete { type_name: String },
    SetProperties { type_name: String, scope: PropertyScope, changes: Vec<PropertyChange> },
}

#[derive(Clone, PartialEq, Debug)]
pub enum GroupSetCommand {
    Create {
        id: GroupSetId,
        name: String,
    },
    /// Refused while something depends on it (policies 11.12).
    Delete {
        set: String,
    },
    Rename {
        set: String,
        name: String,
    },
    /// Adds a group. A group belongs to at most one set.
    AddGroup {
        set: String,
        group: String,
    },
    RemoveGroup {
        set: String,
        group: String,
    },
    /// Creates a set whose groups are assigned to fault and update domains (CreateClusterAvailabilitySet).
    CreateAvailabilitySet {
        id: GroupSetId,
        name: String,
        fault_domains: u32,
        update_domains: u32,
        reserve_spare_node: bool,
    },
    /// Adds a group to the given domains of an availability set. Domains are numbered from 0.
    AddGroupToDomains {
        set: String,
        group: String,
        fault_domain: u32,
        update_domain: u32,
    },
    /// Adds a dependency on a set in another cluster. The client has checked that the set exists.
    AddRemoteDependency {
        set: String,
        cluster: String,
        provider: String,
    },
    RemoveRemoteDependency {
        set: String,
        cluster: String,
        provider: String,
    },
    SetProperties {
        set: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
    AddDependency {
        set: String,
        provider: String,
    },
    RemoveDependency {
        set: String,
        provider: String,
    },
    /// Replaces the provider sets, written as `[id] and [name]`. An empty expression clears them.
    SetDependencies {
        set: String,
        expression: String,
    },
}

/// Commands on affinity rules, which are identified by name only.
#[derive(Clone, PartialEq, Debug)]
pub enum AffinityCommand {
    Create {
        name: String,
        id: Guid,
        /// CLUS_AFFINITY_RULE_TYPE, 1 to 4.
        rule_type: u32,
        groups: Vec<String>,
        enabled: bool,
    },
    Delete {
        rule: String,
    },
    AddGroup {
        rule: String,
        group: String,
    },
    RemoveGroup {
        rule: String,
        group: String,
    },
    SetProperties {
        rule: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
}

/// Commands on fault domains, which are identified by name or id. A node is also a fault domain, identified by its
/// name.
#[derive(Clone, PartialEq, Debug)]
pub enum FaultDomainCommand {
    Create {
        id: FaultDomainId,
        name: String,
        /// CLUSTER_FAULT_DOMAIN: 1000 site, 2000 rack, 3000 chassis.
        kind: u32,
        parent: Option<String>,
    },
    Remove {
        domain: String,
    },
    Rename {
        domain: String,
        name: String,
    },
    /// Sets the parent fault domain; `None` leaves it without one.
    SetParent {
        domain: String,
        parent: Option<String>,
    },
    SetProperties {
        domain: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
}

/// Requests about cluster networks and network interfaces, each by name or id.
#[derive(Clone, PartialEq, Debug)]
pub enum NetworkCommand {
    Rename { network: String, name: String },
    SetProperties { network: String, scope: PropertyScope, changes: Vec<PropertyChange> },
    SetInterfaceProperties { interface: String, scope: PropertyScope, changes: Vec<PropertyChange> },
}
