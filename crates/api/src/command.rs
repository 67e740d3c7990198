//! What a client may ask a cluster to change.
//!
//! An object is named by its name or its id (a node, a group, a resource), resolved where the command takes effect, so that a name means
//! the same object on every node.

use crate::keys::{self, PathKind};
use bytes::Bytes;
use model::{FaultDomainId, GroupId, GroupSetId, Guid, NodeId, ResourceId, Value};

/// One request. The change of members, which also concerns the voters, has its own call.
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
    /// From functional level 2 on.
    Transaction(Transaction),
}

/// Changes of the configuration that are done together: all of them, or none when one is refused (policies 29).
#[derive(Clone, PartialEq, Debug)]
pub struct Transaction {
    pub steps: Vec<Command>,
    /// The number of the latest change that who asks has seen, 0 for none: it is refused when there is a later one. `None`: whatever there is.
    pub seen: Option<u64>,
}

/// Steps of one transaction that a service takes, for the reason of [`BATCH_STEPS_MAX`].
pub const TRANSACTION_STEPS_MAX: usize = 20_000;

impl Command {
    /// Whether it is about how the cluster is set up, and not about what runs: such a command is kept as a change.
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

    /// Whether a transaction can have it for a step. What is done as a whole by itself is none.
    pub fn is_step(&self) -> bool {
        let is_atomic_unit = matches!(self, Command::Transaction(_) | Command::Registry(RegistryCommand::Batch { .. }));
        self.is_configuration() && !is_atomic_unit
    }
}

impl RegistryCommand {
    /// Data of applications is none.
    fn is_configuration(&self) -> bool {
        match self {
            RegistryCommand::SetValue { path, .. } | RegistryCommand::DeleteValue { path, .. } => is_property_key(path),
            RegistryCommand::Batch { root, steps } if root.is_empty() => {
                // Values are of the key that the last step named, at first of the root.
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

/// Whether the values of a key may be properties.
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
    /// A value that is not there is no error, unless `must_exist`: then it is ERROR_FILE_NOT_FOUND.
    DeleteValue {
        path: String,
        name: String,
        must_exist: bool,
    },
    /// `None` returns the key to its parent's descriptor. Else these parts ([`model::security::part`]) of the descriptor that
    /// holds for the key are replaced, and it has the result as its own.
    SetSecurity {
        path: String,
        descriptor: Option<Bytes>,
        parts: u32,
    },
    /// All or nothing (policies 26.3 to 26.5).
    Batch {
        root: String,
        steps: Vec<BatchStep>,
    },
}

/// Steps of one batch that a service takes: all nodes apply it as one entry, and nothing else goes on meanwhile.
pub const BATCH_STEPS_MAX: usize = 50_000;

/// One command of a batch (CLUSTER_REG_COMMAND). Key paths are relative to the batch root; values act on the current key.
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

/// Which of an object's property sets.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum PropertyScope {
    Common,
    Private,
}

/// One change of a property; `None` returns it to its default.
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
    /// One with the same id is replaced.
    AddHealthFault(model::health::HealthFault),
    RemoveHealthFault {
        id: String,
    },
    /// The resource that is the witness from now on; empty for none.
    SetWitness {
        resource: String,
    },
    /// CLUSCTL_CLUSTER_SHUTDOWN: every active node stops (policies 12.35).
    Shutdown,
    /// The cluster is over: nothing is changed any more, and every node forgets that it was one (policies 19.14).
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
    /// An administrator says that the machine is off: nothing that the node started runs there any more (policies 22.3).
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
    /// `flags`: [`model::flags::MoveFlags`]; `parameters`: by name of a resource type (policies 10).
    Move {
        group: String,
        node: Option<String>,
        flags: u32,
        parameters: Vec<(String, Value)>,
    },
    /// Ends a move that is under way or queued; `flags` are 0 (policies 10).
    Cancel {
        group: String,
        flags: u32,
    },
    /// What the group waits for when it starts (policies 11).
    Depend {
        group: String,
        change: GroupDependency,
    },
}

/// A change of what a group depends on.
#[derive(Clone, PartialEq, Debug)]
pub enum GroupDependency {
    /// The groups, as `[name] and [id]`; empty clears.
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
    /// An AND of OR sets over `[name]` or `[id]`; empty clears (policies 1).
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
    /// Offline, then back to the persistent state, which stays as it is (policies 2).
    Restart {
        resource: String,
    },
    /// The administrator declares it failed: recovery runs as if it had failed.
    Fail {
        resource: String,
    },
    /// While it is on, the health of the resource does not count (policies 4.12).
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
    /// A group is in one set at most.
    AddGroup {
        set: String,
        group: String,
    },
    RemoveGroup {
        set: String,
        group: String,
    },
    /// A set whose groups are given fault and update domains (CreateClusterAvailabilitySet).
    CreateAvailabilitySet {
        id: GroupSetId,
        name: String,
        fault_domains: u32,
        update_domains: u32,
        reserve_spare_node: bool,
    },
    /// Into domains of an availability set, counted from 0.
    AddGroupToDomains {
        set: String,
        group: String,
        fault_domain: u32,
        update_domain: u32,
    },
    /// On a set of another cluster; the client has checked that it is there.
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
    /// The sets, as `[id] and [name]`; empty clears.
    SetDependencies {
        set: String,
        expression: String,
    },
}

/// Affinity rules are named by their names only.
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

/// A fault domain is named by its name or id; a node, which is one too, by its name.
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
    /// `None` takes it out of every other one.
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
