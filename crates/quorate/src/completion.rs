//! Dynamic shell completion of names that only the cluster knows. The shell runs this program for each word that it
//! completes.

use crate::args::Cli;
use crate::args::property_help;
use crate::connection;
use clap::{Arg, Command, CommandFactory};
use clap_complete::Shell;
use clap_complete::engine::{ArgValueCompleter, CompletionCandidate};
use clap_complete::env::{CompleteEnv, Shells};
use client::{Client, Refusal};
use std::ffi::OsStr;
use std::io::Write;
use std::time::Duration;

/// Environment variable that the completion script sets to the name of its shell.
const SHELL_VARIABLE: &str = "QUORATE_COMPLETE";

/// Timeout for fetching names. Users do not wait longer for a completion.
const COMPLETION_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum NameKind {
    Nodes,
    Groups,
    Resources,
    ResourceTypes,
    GroupSets,
    AffinityRules,
    FaultDomains,
    Networks,
    Interfaces,
    Alerts,
    /// Objects that `explain` accepts.
    Objects,
}

/// Maps an argument's value name in the help (the name in angle brackets) to the kind of name it takes.
const NAME_KINDS: &[(&str, NameKind)] = &[
    ("NODE", NameKind::Nodes),
    ("NODES", NameKind::Nodes),
    ("GROUP", NameKind::Groups),
    ("GROUPS", NameKind::Groups),
    ("RESOURCE", NameKind::Resources),
    ("TYPE_NAME", NameKind::ResourceTypes),
    ("SET", NameKind::GroupSets),
    ("RULE", NameKind::AffinityRules),
    ("DOMAIN", NameKind::FaultDomains),
    ("NETWORK", NameKind::Networks),
    ("INTERFACE", NameKind::Interfaces),
    ("ALERT", NameKind::Alerts),
    ("OBJECT", NameKind::Objects),
];

/// Serves a completion request from a shell and exits. Returns if there is no such request.
pub(crate) fn complete_if_requested() {
    CompleteEnv::with_factory(command).var(SHELL_VARIABLE).complete();
}

/// Writes the script that registers the completion with a shell.
pub(crate) fn write_script(shell: Shell, into: &mut dyn Write) -> std::io::Result<()> {
    let shells = Shells::builtins();
    let known = shells.completer(&shell.to_string()).ok_or(std::io::ErrorKind::Unsupported)?;
    known.write_registration(SHELL_VARIABLE, "quorate", "quorate", "quorate", into)
}

fn command() -> Command {
    let noun = |command: Command| {
        let properties = property_help::writable_names(command.get_name());
        with_completers(command, properties)
    };
    Cli::command().mut_subcommands(noun)
}

/// Adds completers to all arguments. `properties` are the property names of the kind of object that the command acts
/// on.
fn with_completers(command: Command, properties: &'static [&'static str]) -> Command {
    let complete = move |arg: Arg| {
        let labels = arg.get_value_names().and_then(|names| names.first()).map(ToString::to_string);
        let labels = [labels.unwrap_or_default(), arg.get_id().as_str().to_uppercase()];
        if labels[0] == "PROPERTY=VALUE" {
            let names = move || properties.iter().map(|name| format!("{name}=")).collect();
            return arg.add(ArgValueCompleter::new(move |prefix: &OsStr| candidates(prefix, names())));
        }
        match NAME_KINDS.iter().find(|(name, _)| labels.iter().any(|labels| labels == name)) {
            Some((_, names)) => {
                arg.add(ArgValueCompleter::new(|prefix: &OsStr| candidates(prefix, fetch_names(*names))))
            }
            None => arg,
        }
    };
    command.mut_args(complete).mut_subcommands(move |subcommand| with_completers(subcommand, properties))
}

fn candidates(prefix: &OsStr, names: Vec<String>) -> Vec<CompletionCandidate> {
    let prefix = prefix.to_string_lossy().to_lowercase();
    let matching = names.into_iter().filter(|name| name.to_lowercase().starts_with(&prefix));
    matching.map(CompletionCandidate::new).collect()
}

/// Returns no names if the cluster does not respond, since an error would disrupt the user's typing.
fn fetch_names(names: NameKind) -> Vec<String> {
    let Ok(runtime) = crate::commands::runtime() else { return Vec::new() };
    let request = async {
        let client = connection::for_completion().await?;
        list(&client, names).await.ok()
    };
    runtime
        .block_on(async { tokio::time::timeout(COMPLETION_TIMEOUT, request).await })
        .ok()
        .flatten()
        .unwrap_or_default()
}

async fn list(client: &Client, names: NameKind) -> Result<Vec<String>, Refusal> {
    macro_rules! names_of {
        ($list:expr) => {
            $list.await?.into_iter().map(|it| it.name).collect()
        };
    }
    Ok(match names {
        NameKind::Nodes => names_of!(client.nodes()),
        NameKind::Groups => names_of!(client.groups()),
        NameKind::Resources => names_of!(client.resources()),
        NameKind::ResourceTypes => names_of!(client.resource_types()),
        NameKind::GroupSets => names_of!(client.group_sets()),
        NameKind::AffinityRules => names_of!(client.affinity_rules()),
        NameKind::FaultDomains => names_of!(client.fault_domains()),
        NameKind::Networks => names_of!(client.networks()),
        NameKind::Interfaces => names_of!(client.network_interfaces()),
        NameKind::Alerts => names_of!(client.alerts()),
        NameKind::Objects => {
            let mut names: Vec<String> = names_of!(client.groups());
            names.extend::<Vec<String>>(names_of!(client.resources()));
            names.extend::<Vec<String>>(names_of!(client.nodes()));
            names
        }
    })
}
