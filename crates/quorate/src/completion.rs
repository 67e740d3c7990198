//! Completion of the words that only the cluster knows: names of objects. The shell asks this program for each word.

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

/// The shell's script sets it to its own name.
const SHELL_VARIABLE: &str = "QUORATE_COMPLETE";

/// A user does not wait longer for a completion.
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
    /// What can be explained.
    Objects,
}

/// What the arguments stand for, by what the help calls them: the name in angle brackets.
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

/// Answers a shell that asks for the next word; returns when none does.
pub(crate) fn complete_if_requested() {
    CompleteEnv::with_factory(command).var(SHELL_VARIABLE).complete();
}

/// The script that has a shell ask.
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

/// `properties`: of the kind of object that the command is about.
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

/// Nothing when the cluster does not answer: a word that is typed is no place for an error.
fn fetch_names(names: NameKind) -> Vec<String> {
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() else { return Vec::new() };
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
