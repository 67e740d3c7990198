//! Warns before a command prints states that may be out of date.

use super::Session;
use crate::args::Command;
use crate::args::topology::node::NodeCommand;
use crate::args::workloads::group::GroupCommand;
use crate::args::workloads::resource::ResourceCommand;
use crate::args::workloads::role::RoleCommand;
use crate::render;
use client::{Freshness, Refusal};

/// Prints nothing with JSON output, or for `status`, which lists the cause itself.
pub(super) async fn print(session: &Session<'_>, command: &Command) -> Result<(), Refusal> {
    if session.output.is_json() || matches!(command, Command::Status { .. }) {
        return Ok(());
    }
    if session.global.local
        && let Ok(cluster) = session.client.cluster().await
        && !cluster.quorum
    {
        session.output.print_line(&render::no_quorum_line(&cluster.time));
    } else if shows_states(command)
        && let freshness = session.client.freshness().await?
        && freshness != Freshness::Current
    {
        session.output.warn(&format!("The states may be out of date: {}", freshness.reason("this node")));
    }
    Ok(())
}

fn shows_states(command: &Command) -> bool {
    matches!(
        command,
        Command::Group(GroupCommand::List | GroupCommand::Show { .. })
            | Command::Resource(ResourceCommand::List { .. } | ResourceCommand::Show { .. })
            | Command::Node(NodeCommand::List | NodeCommand::Show { .. })
            | Command::Role(RoleCommand::List)
            | Command::Explain(_)
    )
}
