//! Builds the `quorate` command that a refusal suggests as the next step. A test in the `quorate` crate parses every
//! suggestion that occurs in the policy cases.

use crate::command::{Command, LogCommand, MemberCommand, PropertyScope};
use crate::state::State;
use api::command::Suggestion;
use api::keys::Object;
use model::{Refused, ResourceId, ResourceState, shell_word};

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
            LogCommand::Reports(_) | LogCommand::Tick | LogCommand::Migrate(_) => String::new(),
        })
    }

    fn default_suggestion(&self, command: &Command) -> String {
        match command.suggestion() {
            Suggestion::Line(line) => line.to_string(),
            Suggestion::Key(path) => self.suggest_db_list(path),
            Suggestion::History => "quorate history".into(),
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

fn private_flag(scope: PropertyScope) -> &'static str {
    match scope {
        PropertyScope::Common => "",
        PropertyScope::Private => " --private",
    }
}
