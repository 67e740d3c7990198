//! Implements `quorate node-check`.

use crate::args::topology::node_check::NodeCheckCommand;
use crate::commands::Session;
use crate::exit_status::Failure;
use crate::input::node_check::settings;
use crate::outcome::Outcome;
use crate::render::topology::node_check::{node_check_list, node_check_page};

pub(crate) async fn run(session: &Session<'_>, command: NodeCheckCommand) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        NodeCheckCommand::List => Ok(Outcome::list(client.node_checks().await?, node_check_list)),
        NodeCheckCommand::Show { check } => Ok(Outcome::page(client.node_check(&check).await?, node_check_page)),
        NodeCheckCommand::Create(definition) => {
            let name = &definition.check;
            let sentence = format!("Created node check {name}; to use it, set NodeChecks={name} on a group");
            session.apply_change(client.create_node_check(name, settings(&definition)?), sentence).await
        }
        NodeCheckCommand::Set(definition) => {
            let (name, settings) = (&definition.check, settings(&definition)?);
            if settings.is_empty() {
                return Err(Failure::usage("Give at least one setting to change").next("quorate node-check set --help"));
            }
            session.apply_change(client.set_node_check(name, settings), format!("Changed node check {name}")).await
        }
        NodeCheckCommand::Delete { check } => {
            session.apply_change(client.delete_node_check(&check), format!("Deleted node check {check}")).await
        }
    }
}
