//! Checks that the command suggested by a refusal works in the state that refused.
//!
//! A command that shows an object must find it, and one that changes something must be accepted. An upper-case word is
//! a placeholder for the user to fill in.

use super::tokenizer::split;
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, NodeCommand, ResourceCommand};
use model::flags::OfflineResourceFlags;
use model::{ObjectKind, Refusal, ResourceState};

/// Verbs for which it is enough that the object exists: they show it, or explain how to change it.
const LOOKUP_VERBS: &[&str] =
    &["show", "properties", "owners", "depend", "list", "tree", "set", "add", "remove", "rename"];

const NOUNS: &[(&str, ObjectKind)] = &[
    ("node", ObjectKind::Node),
    ("group", ObjectKind::Group),
    ("resource", ObjectKind::Resource),
    ("resource-type", ObjectKind::ResourceType),
    ("group-set", ObjectKind::GroupSet),
    ("affinity", ObjectKind::AffinityRule),
    ("fault-domain", ObjectKind::FaultDomain),
    ("network", ObjectKind::Network),
];

/// Returns why the suggested command would fail. `None` if it works, or if the state cannot evaluate it.
pub(crate) fn failure(state: &State, next: &str) -> Option<String> {
    let args = split(&next.replace('\'', "\"")).ok()?;
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    let ["quorate", noun, verb, name, ..] = args.as_slice() else { return None };
    let names_another = matches!((*noun, *verb), ("node", "add") | ("fault-domain", "set") | (_, "interface"));
    if names_another || name.starts_with('-') || name.chars().all(|c| c.is_ascii_uppercase()) {
        return None;
    }
    let kind = NOUNS.iter().find(|(known, _)| known == noun)?.1;
    let reply = match command(state, noun, verb, name) {
        Some(command) => state.would_reply(&command)?.map(drop),
        None if LOOKUP_VERBS.contains(verb) => {
            state.properties(kind, name, cluster_state::command::PropertyScope::Common).map(drop).map_err(Refusal::from)
        }
        None => return None,
    };
    reply.err().map(|refusal| format!("`{next}` is refused too: {refusal}"))
}

fn command(state: &State, noun: &str, verb: &str, name: &str) -> Option<Command> {
    let name = name.to_owned();
    Some(match (noun, verb) {
        ("group", "online") => Command::Group(GroupCommand::Online { group: name, node: None, flags: 0 }),
        ("group", "offline") => Command::Group(GroupCommand::Offline { group: name, flags: 0 }),
        ("group", "cancel") => Command::Group(GroupCommand::Cancel { group: name, flags: 0 }),
        ("group", "move") => {
            Command::Group(GroupCommand::Move { group: name, node: None, flags: 0, parameters: Vec::new() })
        }
        ("resource", "online") => Command::Resource(ResourceCommand::Online { resource: name, flags: 0 }),
        ("resource", "offline") => {
            // Like the CLI, terminate a start that is in progress.
            let found = state.resolve_resource(&name).ok().and_then(|id| state.resource_runtime(id));
            let starts = found.is_some_and(|resource| resource.state == ResourceState::OnlinePending);
            let flags = if starts { OfflineResourceFlags::FORCE_WITH_TERMINATION.bits() } else { 0 };
            Command::Resource(ResourceCommand::Offline { resource: name, flags })
        }
        ("resource", "delete") => Command::Resource(ResourceCommand::Delete { resource: name }),
        ("node", "resume") => Command::Node(NodeCommand::Resume { node: name, failback: 0 }),
        ("node", "pause") => Command::Node(NodeCommand::Pause { node: name }),
        ("node", "clear-quarantine") => Command::Node(NodeCommand::ClearQuarantine { node: name }),
        ("node", "confirm-off") => Command::Node(NodeCommand::ConfirmOff { node: name }),
        _ => return None,
    })
}
