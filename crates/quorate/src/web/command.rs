//! Handles `POST /ask`: runs a command line from the web page, given without `quorate`, and responds as `-o json`
//! would.

use crate::args::monitoring::events::Events;
use crate::args::monitoring::health::HealthCommand;
use crate::args::storage::disk::DiskCommand;
use crate::args::storage::volume::VolumeCommand;
use crate::args::topology::cluster::ClusterCommand;
use crate::args::topology::network::{NetworkCommand, NetworkInterfaceCommand};
use crate::args::topology::node::NodeCommand;
use crate::args::topology::node_check::NodeCheckCommand;
use crate::args::topology::quorum::QuorumCommand;
use crate::args::workloads::group::GroupCommand;
use crate::args::workloads::resource::ResourceCommand;
use crate::args::{Cli, Command, Global};
use crate::commands;
use crate::exit_status::Failure;
use crate::output::Output;
use crate::usage;
use axum::Extension;
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use clap::Parser;
use service::WebSession;

pub(super) async fn handle(Extension(visit): Extension<WebSession>, body: Bytes) -> Response {
    // Run the command on its own thread, as on the command line.
    let task = tokio::task::spawn_blocking(move || match run_command(visit, &body) {
        Ok(text) => (StatusCode::OK, text),
        Err(failure) => {
            (StatusCode::CONFLICT, serde_json::to_string(&failure.view()).expect("views are plain objects"))
        }
    });
    match task.await {
        Ok((status, text)) => (status, [(CONTENT_TYPE, "application/json")], text).into_response(),
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

fn run_command(visit: WebSession, body: &[u8]) -> Result<String, Failure> {
    let typed: Vec<String> = serde_json::from_slice(body).map_err(|error| {
        Failure::usage(format!("The request must be a list of arguments: {error}")).next("quorate --help")
    })?;
    let line = std::iter::once("quorate").chain(typed.iter().map(String::as_str));
    let Cli { command, global } = Cli::try_parse_from(line).map_err(|error| usage::to_failure(&error, &typed))?;
    check_allowed(&command, &global)?;
    let endpoint = Some(super::endpoint(visit));
    // The page learns the outcome of a change from `live`.
    let global = Global { typed, endpoint, no_wait: true, ..global };
    let (output, captured) = Output::captured();
    commands::run(command, &global, &output)?;
    Ok(captured.take())
}

/// Refuses commands that the page does not offer, and changes without a plan.
fn check_allowed(command: &Command, global: &Global) -> Result<(), Failure> {
    let is_planned = global.plan || global.if_unchanged.is_some();
    if is_read_only(command) || (is_planned && is_allowed_change(command)) {
        return Ok(());
    }
    Err(Failure::usage("The web page does not support this command; run it on a node").next("quorate --help"))
}

/// Returns true for commands that change nothing and read no local file.
fn is_read_only(command: &Command) -> bool {
    match command {
        Command::Events(Events { follow, .. }) => !follow,
        Command::Status { .. } | Command::Explain(_) | Command::Plan(_) | Command::History(_) => true,
        Command::Cluster(command) => matches!(command, ClusterCommand::Show),
        Command::Node(command) => matches!(command, NodeCommand::List | NodeCommand::Show { .. }),
        Command::NodeCheck(command) => matches!(command, NodeCheckCommand::List | NodeCheckCommand::Show { .. }),
        Command::Group(command) => matches!(command, GroupCommand::List | GroupCommand::Show { .. }),
        Command::Resource(command) => matches!(command, ResourceCommand::List { .. } | ResourceCommand::Show { .. }),
        Command::Network(command) => matches!(
            command,
            NetworkCommand::List
                | NetworkCommand::Show { .. }
                | NetworkCommand::Interface(NetworkInterfaceCommand::List)
        ),
        Command::Disk(command) => matches!(command, DiskCommand::List),
        Command::Volume(command) => matches!(command, VolumeCommand::List),
        Command::Quorum(command) => matches!(command, QuorumCommand::Show),
        Command::Health(command) => matches!(command, HealthCommand::List),
        _ => false,
    }
}

/// Returns true for the changes that an administrator may need to make urgently. The page's `verbs.js` has the same
/// list. Everything else requires the command line.
fn is_allowed_change(command: &Command) -> bool {
    match command {
        Command::Group(command) => matches!(
            command,
            GroupCommand::Online { .. }
                | GroupCommand::Offline { .. }
                | GroupCommand::Move { .. }
                | GroupCommand::Cancel { .. }
                | GroupCommand::Maintenance { .. }
                | GroupCommand::Pin { .. }
                | GroupCommand::Unpin { .. }
        ),
        Command::Resource(command) => matches!(
            command,
            ResourceCommand::Online { .. }
                | ResourceCommand::Offline { .. }
                | ResourceCommand::Restart { .. }
                | ResourceCommand::Fail { .. }
                | ResourceCommand::Maintenance { .. }
        ),
        Command::Node(command) => matches!(
            command,
            NodeCommand::Pause { .. }
                | NodeCommand::Drain { .. }
                | NodeCommand::Resume { .. }
                | NodeCommand::ClearQuarantine { .. }
                | NodeCommand::ConfirmOff { .. }
                | NodeCommand::Evict { .. }
        ),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_allows_only_reads_and_planned_changes() {
        let allowed = |line: &str| {
            let cli = Cli::try_parse_from(line.split(' ')).unwrap_or_else(|error| panic!("{line}: {error}"));
            check_allowed(&cli.command, &cli.global).is_ok()
        };
        for line in [
            "quorate group show Web",
            "quorate explain Web",
            "quorate disk list",
            "quorate volume list",
            "quorate events --limit 9",
            "quorate group move Web n2 --plan",
            "quorate node drain n1 --if-unchanged 7-ff",
        ] {
            assert!(allowed(line), "{line}");
        }
        for line in [
            "quorate group move Web n2",
            "quorate node drain n1",
            "quorate group delete Web --plan",
            "quorate volume remove Volume1",
            "quorate events --follow",
            "quorate apply file.yaml --plan",
            "quorate export --file /etc/passwd",
            "quorate node reset --force",
            "quorate resource log web",
            "quorate db tree",
            "quorate access list",
            "quorate man --dir /tmp",
            "quorate web",
        ] {
            assert!(!allowed(line), "{line}");
        }
    }
}
