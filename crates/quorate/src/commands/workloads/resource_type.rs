//! Implements `quorate resource-type`.

use super::super::Session;
use crate::args::Command;
use crate::args::workloads::resource_type::ResourceTypeCommand as Arguments;
use crate::commands::properties;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::output::Output;
use crate::view::AgentView;
use crate::{render, type_test};
use client::Object;
use std::path::Path;

/// Runs the subcommands that need no cluster. Returns `None` for all other commands.
pub(crate) fn run_locally(command: &Command, output: &Output) -> Option<Result<(), Failure>> {
    match command {
        Command::ResourceType(Arguments::List { agents: true }) => {
            let views: Vec<AgentView> = ocf::installed().into_iter().map(AgentView::from).collect();
            output.print_result(&views, |page| render::agent_list(page, &views));
            Some(Ok(()))
        }
        Command::ResourceType(Arguments::Test { subject, name, properties }) => {
            Some(type_test::run(subject, name.as_deref(), properties, output))
        }
        _ => None,
    }
}

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::Test { .. } => unreachable!("it needs no cluster"),
        Arguments::List { .. } => Ok(Outcome::list(client.resource_types().await?, render::resource_type_list)),
        Arguments::Show { type_name } => show(session, &type_name).await,
        Arguments::Create { type_name, dll_name, display_name, looks_alive_ms, is_alive_ms } => {
            let display_name = display_name.unwrap_or_else(|| type_name.clone());
            let dll_name = absolute_library_path(dll_name);
            client.create_resource_type(&type_name, &display_name, &dll_name, looks_alive_ms, is_alive_ms).await?;
            show(session, &type_name).await
        }
        Arguments::Delete { type_name } => {
            let sentence = format!("Deleted resource type {type_name}");
            session.apply_change(client.delete_resource_type(&type_name), sentence).await
        }
        Arguments::Set { type_name, set } => {
            let label = format!("resource type {type_name}");
            properties::set(session, Object::ResourceType(&type_name), &set, &label).await
        }
        Arguments::Properties { type_name, which } => {
            properties::list(session, Object::ResourceType(&type_name), which).await
        }
    }
}

/// Makes a library path absolute, because the services do not search the user's working directory. A path that is not a
/// local file is passed on unchanged, since other nodes may have it.
fn absolute_library_path(given: String) -> String {
    let is_library = (given.contains('/') || given.ends_with(".so")) && Path::new(&given).is_file();
    let absolute = std::path::absolute(&given).ok().filter(|_| is_library);
    absolute.and_then(|path| path.into_os_string().into_string().ok()).unwrap_or(given)
}

async fn show(session: &Session<'_>, type_name: &str) -> Result<Outcome, Failure> {
    Ok(Outcome::page(session.client.resource_type(type_name).await?, render::resource_type_page))
}
