//! Builds the `quorate` command that a refusal suggests as the next step. A test in the `quorate` crate parses every
//! suggestion that occurs in the policy cases.
//!
//! Suggestions are cached with the reply and so are replicated: changing one needs a new functional level.

use crate::command::{
    AffinityCommand, ClusterCommand, Command, FaultDomainCommand, GroupCommand, GroupSetCommand, LogCommand,
    MemberCommand, NetworkCommand, NodeCommand, PropertyScope, RegistryCommand, ResourceCommand, ResourceTypeCommand,
};
use crate::state::State;
use api::keys::Object;
use model::{Refused, ResourceId, ResourceState, Version, shell_word};

/// Longest registry path that is quoted in a suggestion.
const PATH_BYTES_MAX: usize = 200;

/// Formats a command such as `quorate group show 'Web Server'`.
pub(crate) fn group_command(verb: &str, name: &str) -> String {
    format!("quorate group {verb} {}", shell_word(name))
}

pub(crate) fn resource_command(verb: &str, name: &str) -> String {
    format!("quorate resource {verb} {}", shell_word(name))
}

pub(crate) fn node_command(verb: &str, name: &str) -> String {
    format!("quorate node {verb} {}", shell_word(name))
}

pub(crate) fn type_command(verb: &str, name: &str) -> String {
    format!("quorate resource-type {verb} {}", shell_word(name))
}

pub(crate) fn group_set_command(verb: &str, name: &str) -> String {
    format!("quorate group-set {verb} {}", shell_word(name))
}

pub(crate) fn affinity_command(verb: &str, name: &str) -> String {
    format!("quorate affinity {verb} {}", shell_word(name))
}

pub(crate) fn fault_domain_command(verb: &str, name: &str) -> String {
    format!("quorate fault-domain {verb} {}", shell_word(name))
}

pub(crate) fn network_command(verb: &str, name: &str) -> String {
    format!("quorate network {verb} {}", shell_word(name))
}

pub(crate) fn interface_command(verb: &str, name: &str) -> String {
    format!("quorate network interface {verb} {}", shell_word(name))
}

impl State {
    /// Formats a command for an object, which must exist in the configuration.
    pub(crate) fn object_command(&self, verb: &str, object: &Object) -> String {
        match object {
            Object::Cluster => format!("quorate cluster {verb}"),
            Object::Node(id) => node_command(verb, &self.config.node(*id).name),
            Object::Group(id) => group_command(verb, &self.config.group(*id).name),
            Object::Resource(id) => resource_command(verb, &self.config.resource(*id).name),
            Object::ResourceType(name) => type_command(verb, name),
            Object::GroupSet(id) => group_set_command(verb, &self.config.group_set(*id).name),
            Object::AffinityRule(name) => affinity_command(verb, name),
            Object::FaultDomain(id) => fault_domain_command(verb, &self.config.fault_domains[id].name),
            Object::Network(id) => network_command(verb, &self.config.networks[id].name),
            Object::NetInterface(id) => interface_command(verb, &self.config.interfaces[id].name),
        }
    }

    /// Suggests the command that gets a resource offline.
    pub(crate) fn suggest_offline(&self, id: ResourceId) -> String {
        let config = self.config.resource(id);
        let state = self.runtime.resources.get(&id).map_or(ResourceState::Offline, |resource| resource.state);
        match state {
            // Level 1 releases always store this suggestion with the reply.
            _ if self.version() < Version::SECOND => resource_command("offline", &config.name),
            // The resource is already stopping.
            ResourceState::OfflinePending => resource_command("show", &config.name),
            // Taking the group offline clears the failures in it.
            ResourceState::Failed => group_command("offline", &self.config.group(config.group).name),
            _ => resource_command("offline", &config.name),
        }
    }

    /// Suggests the command that lists an object's properties and their values.
    pub(crate) fn suggest_properties(&self, object: &Object, scope: PropertyScope) -> String {
        format!("{}{}", self.object_command("properties", object), private_flag(scope))
    }

    /// Adds a default suggestion, which shows the command's target, to a refusal that has none.
    pub(crate) fn with_suggestion(&self, refusal: Refused, command: &LogCommand) -> Refused {
        if !refusal.next.is_empty() {
            return refusal;
        }
        refusal.next(match command {
            LogCommand::Form(_) => "quorate cluster show".into(),
            LogCommand::Client(command) | LogCommand::Planned { command, .. } => self.default_suggestion(command),
            LogCommand::Member(MemberCommand::Evict { node }) => node_command("show", node),
            LogCommand::Member(_) | LogCommand::Vault(_) => "quorate node list".into(),
            LogCommand::Reports(_) | LogCommand::Tick => String::new(),
        })
    }

    fn default_suggestion(&self, command: &Command) -> String {
        match command {
            Command::Cluster(ClusterCommand::Rename { .. }) => "quorate cluster show".into(),
            Command::Cluster(ClusterCommand::SetProperties { scope, .. }) => {
                self.suggest_properties(&Object::Cluster, *scope)
            }
            Command::Registry(command) => self.suggest_db_list(path_of(command)),
            Command::Node(command) => show_command(node_view(command), node_command, "quorate node list"),
            Command::Group(command) => show_command(group_view(command), group_command, "quorate group list"),
            Command::Resource(command) => {
                show_command(resource_view(command), resource_command, "quorate resource list")
            }
            Command::ResourceType(command) => {
                show_command(type_view(command), type_command, "quorate resource-type list")
            }
            Command::Cluster(ClusterCommand::AddHealthFault(_) | ClusterCommand::RemoveHealthFault { .. }) => {
                "quorate health list".into()
            }
            Command::Cluster(ClusterCommand::SetWitness { .. }) => "quorate quorum show".into(),
            Command::Cluster(
                ClusterCommand::Upgrade { .. }
                | ClusterCommand::ClearUpgrade
                | ClusterCommand::Shutdown
                | ClusterCommand::Destroy,
            ) => "quorate node list".into(),
            Command::GroupSet(command) => {
                show_command(group_set_view(command), group_set_command, "quorate group-set list")
            }
            Command::Affinity(command) => show_command(rule_view(command), affinity_command, "quorate affinity list"),
            Command::FaultDomain(command) => {
                show_command(domain_view(command), fault_domain_command, "quorate fault-domain list")
            }
            Command::Network(NetworkCommand::SetInterfaceProperties { interface, scope, .. }) => {
                let view = Some((interface.as_str(), "properties", *scope));
                show_command(view, interface_command, "quorate network interface list")
            }
            Command::Network(command) => show_command(network_view(command), network_command, "quorate network list"),
            Command::Transaction(_) => "quorate history".into(),
        }
    }

    /// Suggests listing the nearest existing ancestor of the key.
    fn suggest_db_list(&self, path: &str) -> String {
        let mut path = path;
        while path.len() > PATH_BYTES_MAX || self.hive.key(path).is_none() {
            path = path.rsplit_once('\\').map_or("", |(parent, _)| parent);
        }
        match path {
            "" => "quorate db list".into(),
            path => format!("quorate db list {}", shell_word(path)),
        }
    }
}

/// The parts of a command that shows a request's target: its name, the verb and the property scope.
type ShowTarget<'a> = Option<(&'a str, &'static str, PropertyScope)>;

fn show_command(view: ShowTarget<'_>, command: fn(&str, &str) -> String, fallback: &str) -> String {
    match view {
        Some((name, verb, scope)) => format!("{}{}", command(verb, name), private_flag(scope)),
        None => fallback.into(),
    }
}

fn private_flag(scope: PropertyScope) -> &'static str {
    match scope {
        PropertyScope::Common => "",
        PropertyScope::Private => " --private",
    }
}

fn path_of(command: &RegistryCommand) -> &str {
    match command {
        RegistryCommand::CreateKey { path }
        | RegistryCommand::DeleteKey { path, .. }
        | RegistryCommand::SetValue { path, .. }
        | RegistryCommand::DeleteValue { path, .. }
        | RegistryCommand::SetSecurity { path, .. } => path,
        RegistryCommand::Batch { root, .. } => root,
    }
}

fn node_view(command: &NodeCommand) -> ShowTarget<'_> {
    match command {
        NodeCommand::Pause { node }
        | NodeCommand::Resume { node, .. }
        | NodeCommand::Drain { node, .. }
        | NodeCommand::ClearQuarantine { node }
        | NodeCommand::ConfirmOff { node } => Some((node, "show", PropertyScope::Common)),
        NodeCommand::SetProperties { node, scope, .. } => Some((node, "properties", *scope)),
    }
}

fn group_view(command: &GroupCommand) -> ShowTarget<'_> {
    match command {
        GroupCommand::Create { .. } => None,
        GroupCommand::Delete { group, .. }
        | GroupCommand::Rename { group, .. }
        | GroupCommand::Online { group, .. }
        | GroupCommand::Offline { group, .. }
        | GroupCommand::Move { group, .. }
        | GroupCommand::Cancel { group, .. } => Some((group, "show", PropertyScope::Common)),
        GroupCommand::Depend { group, .. } => Some((group, "depend", PropertyScope::Common)),
        GroupCommand::SetPreferredOwners { group, .. } => Some((group, "owners", PropertyScope::Common)),
        GroupCommand::SetProperties { group, scope, .. } => Some((group, "properties", *scope)),
    }
}

fn resource_view(command: &ResourceCommand) -> ShowTarget<'_> {
    match command {
        ResourceCommand::Create { .. } => None,
        ResourceCommand::Delete { resource }
        | ResourceCommand::Rename { resource, .. }
        | ResourceCommand::ChangeGroup { resource, .. }
        | ResourceCommand::Online { resource, .. }
        | ResourceCommand::Offline { resource, .. }
        | ResourceCommand::Restart { resource }
        | ResourceCommand::Fail { resource }
        | ResourceCommand::SetMaintenance { resource, .. } => Some((resource, "show", PropertyScope::Common)),
        ResourceCommand::SetProperties { resource, scope, .. } => Some((resource, "properties", *scope)),
        ResourceCommand::AddDependency { resource, .. }
        | ResourceCommand::RemoveDependency { resource, .. }
        | ResourceCommand::SetDependencies { resource, .. } => Some((resource, "depend", PropertyScope::Common)),
        ResourceCommand::AddPossibleOwner { resource, .. } | ResourceCommand::RemovePossibleOwner { resource, .. } => {
            Some((resource, "owners", PropertyScope::Common))
        }
    }
}

fn type_view(command: &ResourceTypeCommand) -> ShowTarget<'_> {
    match command {
        ResourceTypeCommand::Create { .. } => None,
        ResourceTypeCommand::Delete { type_name } => Some((type_name, "show", PropertyScope::Common)),
        ResourceTypeCommand::SetProperties { type_name, scope, .. } => Some((type_name, "properties", *scope)),
    }
}

fn group_set_view(command: &GroupSetCommand) -> ShowTarget<'_> {
    match command {
        GroupSetCommand::Create { .. } | GroupSetCommand::CreateAvailabilitySet { .. } => None,
        GroupSetCommand::Delete { set }
        | GroupSetCommand::Rename { set, .. }
        | GroupSetCommand::AddGroup { set, .. }
        | GroupSetCommand::AddGroupToDomains { set, .. }
        | GroupSetCommand::AddRemoteDependency { set, .. }
        | GroupSetCommand::RemoveRemoteDependency { set, .. }
        | GroupSetCommand::RemoveGroup { set, .. } => Some((set, "show", PropertyScope::Common)),
        GroupSetCommand::SetProperties { set, scope, .. } => Some((set, "properties", *scope)),
        GroupSetCommand::AddDependency { set, .. }
        | GroupSetCommand::RemoveDependency { set, .. }
        | GroupSetCommand::SetDependencies { set, .. } => Some((set, "depend", PropertyScope::Common)),
    }
}

fn rule_view(command: &AffinityCommand) -> ShowTarget<'_> {
    match command {
        AffinityCommand::Create { .. } => None,
        AffinityCommand::Delete { rule }
        | AffinityCommand::AddGroup { rule, .. }
        | AffinityCommand::RemoveGroup { rule, .. } => Some((rule, "show", PropertyScope::Common)),
        AffinityCommand::SetProperties { rule, scope, .. } => Some((rule, "properties", *scope)),
    }
}

fn network_view(command: &NetworkCommand) -> ShowTarget<'_> {
    match command {
        NetworkCommand::Rename { network, .. } => Some((network, "show", PropertyScope::Common)),
        NetworkCommand::SetProperties { network, scope, .. } => Some((network, "properties", *scope)),
        NetworkCommand::SetInterfaceProperties { .. } => None,
    }
}

fn domain_view(command: &FaultDomainCommand) -> ShowTarget<'_> {
    match command {
        FaultDomainCommand::SetProperties { domain, scope, .. } => Some((domain, "properties", *scope)),
        _ => None,
    }
}
