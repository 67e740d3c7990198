//! Implements `quorate resource`.

use super::super::Session;
use super::checkpoint;
use crate::args::properties::{Assignment, Set};
use crate::args::workloads::resource::{
    DependencyChange, MaintenanceMode, OfflineOptions, OnlineOptions, ResourceCommand as Arguments,
};
use crate::commands::properties;
use crate::exit_status::Failure;
use crate::render;
use crate::view::{LogLineView, ResourceDetailView, ResourceView};
use crate::wait::{self, ResourceGoal};
use client::{Object, PropertyScope, Reply};
use model::flags::{OfflineResourceFlags, OnlineResourceFlags};
use model::{Refusal, ResourceState, fold, shell_word};
use resource_schema::LEFTOVER;
use resource_schema::ocf::AgentName;
use serde::Serialize;

/// Number of log lines shown for a failed resource.
const LOG_TAIL_LINES: u32 = 5;

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<(), Failure> {
    let client = &session.client;
    match command {
        Arguments::List { group } => list(session, group).await,
        Arguments::Show { resource } => show(session, &resource).await,
        Arguments::Create { name, group, type_name, separate_monitor, properties } => {
            let id = client.create_resource(&group, &name, &type_name, separate_monitor).await?.to_string();
            if let Err(failure) = set_initial_properties(session, &id, properties).await {
                // Roll back, so that a refused command changes nothing. If the deletion fails, `resource list` shows
                // the resource.
                let _ = client.delete_resource(&id).await;
                return Err(
                    failure.next(format!("quorate resource-type properties {} --private", shell_word(&type_name)))
                );
            }
            warn_if_agent_unclassified(session, &name, &type_name).await?;
            show(session, &id).await
        }
        Arguments::Delete { resource } => {
            let sentence = format!("Deleted resource {resource}");
            session.apply_change(client.delete_resource(&resource), sentence).await
        }
        Arguments::Rename { resource, name } => {
            let sentence = format!("Renamed resource {resource} to {name}");
            session.apply_change(client.rename_resource(&resource, &name), sentence).await
        }
        Arguments::Set { resource, set } => {
            properties::set(session, Object::Resource(&resource), &set, &format!("resource {resource}")).await
        }
        Arguments::Properties { resource, which } => {
            properties::list(session, Object::Resource(&resource), which).await
        }
        Arguments::Online { resource, options } => {
            let online = client.online_resource_with(&resource, online_flags(&options));
            run_operation(session, &resource, online, ResourceGoal::Online).await
        }
        Arguments::Log { resource, follow, lines } => log(session, &resource, lines, follow).await,
        Arguments::Offline { resource, mut options } => {
            // A hung start can only be killed, not stopped gracefully.
            options.force |= client.resource(&resource).await?.state() == ResourceState::OnlinePending;
            let offline = client.offline_resource_with(&resource, offline_flags(&options));
            run_operation(session, &resource, offline, ResourceGoal::Offline).await
        }
        Arguments::Restart { resource } => {
            run_operation(session, &resource, client.restart_resource(&resource), ResourceGoal::Restarted).await
        }
        Arguments::Fail { resource } => {
            let sentence = format!("Marked resource {resource} as failed");
            session.apply_change(client.fail_resource(&resource), sentence).await
        }
        Arguments::ConfirmStopped { resource } => confirm_stopped(session, &resource).await,
        Arguments::Maintenance { resource, mode } => {
            let on = mode == MaintenanceMode::On;
            let sentence = match on {
                true => format!("Resource {resource} is in maintenance mode"),
                false => format!("Resource {resource} is no longer in maintenance mode"),
            };
            session.apply_change(client.set_resource_maintenance(&resource, on), sentence).await
        }
        Arguments::Depend { resource, change } => depend(session, &resource, change).await,
        Arguments::Owners { resource, add, remove } => owners(session, resource, add, remove).await,
        Arguments::Checkpoint { resource, change } => checkpoint::run(session, &resource, change).await,
        Arguments::MoveToGroup { resource, group } => {
            let sentence = format!("Moved resource {resource} to group {group}");
            session.apply_change(client.change_resource_group(&resource, &group), sentence).await
        }
    }
}

async fn confirm_stopped(session: &Session<'_>, resource: &str) -> Result<(), Failure> {
    let confirm = async { session.client.confirm_resource_stopped(resource).await.map(|()| Reply::Pending) };
    run_operation(session, resource, confirm, ResourceGoal::Stopped).await
}

/// Sets the initial properties of a new resource.
pub(crate) async fn set_initial_properties(
    session: &Session<'_>,
    resource: &str,
    assignments: Vec<Assignment>,
) -> Result<(), Failure> {
    let set = Set { assignments, private: false, reset: false, syntax: None };
    let object = Object::Resource(resource);
    for (scope, changes) in properties::scoped_changes(session, object, &set).await? {
        session.client.set_properties(object, scope, changes).await?;
    }
    Ok(())
}

async fn warn_if_agent_unclassified(session: &Session<'_>, resource: &str, type_name: &str) -> Result<(), Failure> {
    if !AgentName::parse(type_name).is_ok_and(|agent| !agent.is_classified()) {
        return Ok(());
    }
    for object in [Object::Resource(resource), Object::ResourceType(type_name)] {
        let properties = session.client.properties(object, PropertyScope::Private).await?;
        if properties.iter().any(|property| fold::equals(&property.name, LEFTOVER)) {
            return Ok(());
        }
    }
    let next = format!("quorate resource set {} {LEFTOVER}=exclusive", shell_word(resource));
    session.output.warn(&format!(
        "The cluster does not know what {type_name} leaves behind on a lost node. Set {LEFTOVER} to none or service \
         or, if it holds a disk or an address, run: {next}"
    ));
    Ok(())
}

fn online_flags(options: &OnlineOptions) -> OnlineResourceFlags {
    let flags = [
        (options.keep_persistent_state, OnlineResourceFlags::DO_NOT_UPDATE_PERSISTENT_STATE),
        (options.best_node, OnlineResourceFlags::BEST_POSSIBLE_NODE),
        (options.ignore_locked, OnlineResourceFlags::IGNORE_RESOURCE_STATUS),
        (options.ignore_affinity, OnlineResourceFlags::IGNORE_AFFINITY_RULE),
        (options.needed_for_quorum, OnlineResourceFlags::NECESSARY_FOR_QUORUM),
    ];
    flags.into_iter().filter(|(given, _)| *given).fold(OnlineResourceFlags::NONE, |all, (_, flag)| all | flag)
}

fn offline_flags(options: &OfflineOptions) -> OfflineResourceFlags {
    let flags = [
        (options.force, OfflineResourceFlags::FORCE_WITH_TERMINATION),
        (options.keep_persistent_state, OfflineResourceFlags::DO_NOT_UPDATE_PERSISTENT_STATE),
        (options.ignore_locked, OfflineResourceFlags::IGNORE_RESOURCE_STATUS),
    ];
    flags.into_iter().filter(|(given, _)| *given).fold(OfflineResourceFlags::NONE, |all, (_, flag)| all | flag)
}

async fn list(session: &Session<'_>, group: Option<String>) -> Result<(), Failure> {
    let group_id = match group {
        Some(group) => Some(session.client.group(&group).await?.id),
        None => None,
    };
    let resources = session.client.resources().await?.into_iter().map(ResourceView::from);
    let views: Vec<ResourceView> =
        resources.filter(|resource| group_id.as_ref().is_none_or(|id| resource.group_id == *id)).collect();
    session.output.print_result(&views, |page| render::resource_list(page, &views));
    Ok(())
}

async fn show(session: &Session<'_>, resource: &str) -> Result<(), Failure> {
    let resource = ResourceView::from(session.client.resource(resource).await?);
    let mut last_words = Vec::new();
    if resource.state == ResourceState::Failed.name() {
        // A user who may not read the log still sees the rest.
        if let Ok(mut log) = session.client.resource_log(&resource.id, LOG_TAIL_LINES, false).await {
            while let Ok(Some(line)) = log.next().await {
                last_words.extend((!line.missing).then(|| LogLineView::from(line)));
            }
        }
    }
    let view = ResourceDetailView { resource, last_words };
    session.output.print_result(&view, |page| render::resource_page(page, &view));
    Ok(())
}

async fn log(session: &Session<'_>, resource: &str, lines: u32, follow: bool) -> Result<(), Failure> {
    let mut log = session.client.resource_log(resource, lines, follow).await?;
    while let Some(line) = log.next().await? {
        if line.missing {
            session.output.warn(&line.text);
            continue;
        }
        let view = LogLineView::from(line);
        session.output.stream_item(&view, |_| render::log_line(&view));
    }
    Ok(())
}

/// Starts a long operation and waits for it to finish.
async fn run_operation(
    session: &Session<'_>,
    name: &str,
    operation: impl Future<Output = Result<Reply, Refusal>>,
    goal: ResourceGoal,
) -> Result<(), Failure> {
    let before = session.client.resource(name).await?;
    let reply = operation.await?;
    if reply == Reply::Pending && session.global.no_wait {
        session.report_done(reply, goal.progress_message(&before.name));
        return Ok(());
    }
    let after = if reply == Reply::Pending {
        wait::resource(session, before, goal).await?
    } else {
        session.client.resource(&before.id).await?
    };
    let view = ResourceView::from(after);
    session.output.print_result(&view, |_| wait::resource_sentence(&view));
    Ok(())
}

/// Output of `resource depend -o json`.
#[derive(Serialize)]
struct DependenciesView {
    resource: String,
    /// Dependency expression with resource names; empty if there are no dependencies.
    dependencies: String,
}

async fn depend(session: &Session<'_>, resource: &str, change: DependencyChange) -> Result<(), Failure> {
    let client = &session.client;
    if let Some(provider) = change.check {
        client.can_depend(resource, &provider).await?;
        session.report_done(Reply::Done, format!("Resource {resource} could depend on {provider}"));
        return Ok(());
    }
    if let Some(expression) = change.on {
        client.set_dependencies(resource, &expression).await?;
    } else if let Some(provider) = change.add.or(change.other) {
        client.add_dependency(resource, &provider).await?;
    } else if let Some(provider) = change.remove {
        client.remove_dependency(resource, &provider).await?;
    }
    let resource = client.resource(resource).await?;
    let view = DependenciesView { resource: resource.name, dependencies: resource.dependencies };
    session.output.print_result(&view, |_| match view.dependencies.as_str() {
        "" => format!("{} has no dependencies.", view.resource),
        expression => format!("{} depends on {expression}", view.resource),
    });
    Ok(())
}

async fn owners(session: &Session<'_>, resource: String, add: Vec<String>, remove: Vec<String>) -> Result<(), Failure> {
    for node in add {
        session.client.add_possible_owner(&resource, &node).await?;
    }
    for node in remove {
        session.client.remove_possible_owner(&resource, &node).await?;
    }
    let owners = session.client.resource(&resource).await?.possible_owners;
    session.output.print_result(&owners, |_| render::lines(&owners, "No possible owners."));
    Ok(())
}
