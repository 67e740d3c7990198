//! Implements `quorate resource`.

use super::super::Session;
use super::checkpoint;
use super::copies;
use crate::args::properties::Assignment;
use crate::args::workloads::resource::{
    DependencyChange, MaintenanceMode, OfflineOptions, OnlineOptions, ResourceCommand as Arguments,
};
use crate::commands::properties;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::UsageView;
use crate::view::{LogLineView, ResourceDetailView, ResourceView};
use crate::wait::{self, ResourceGoal};
use client::{ControlResourceRequest, ObjectKind};
use client::{Object, Reply, Transaction};
use model::Win32Code;
use model::flags::{OfflineResourceFlags, OnlineResourceFlags};
use model::{Refusal, ResourceState, shell_word};
use resource_schema::control_codes::{GET_USAGE, SEND_SIGNAL};
use schemars::JsonSchema;
use serde::Serialize;

/// Number of log lines shown for a failed resource.
const LOG_TAIL_LINES: u32 = 5;
/// The owner may be the very node that hangs.
const USAGE_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(1);

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::List { group } => list(session, group).await,
        Arguments::Show { resource } => show(session, &resource).await,
        Arguments::Create { name, group, type_name, separate_monitor, properties } => {
            let id = create(session, &group, &name, &type_name, separate_monitor, properties).await?;
            session.warn_without_fencing(vec![group]).await;
            show(session, &id).await
        }
        Arguments::Delete { resources } => session.for_each(ObjectKind::Resource, &resources, delete).await,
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
        Arguments::Online { resources, options } => {
            session
                .for_each(ObjectKind::Resource, &resources, async |session, it| online(session, it, &options).await)
                .await
        }
        Arguments::Offline { resources, options } => {
            session
                .for_each(ObjectKind::Resource, &resources, async |session, it| offline(session, it, &options).await)
                .await
        }
        Arguments::Restart { resources } => session.for_each(ObjectKind::Resource, &resources, restart).await,
        Arguments::Log { resource, follow, lines } => log(session, &resource, lines, follow).await,
        Arguments::Signal { resource, signal } => send_signal(session, &resource, &signal).await,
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

/// Creates a resource with its properties, and returns its ID.
pub(crate) async fn create(
    session: &Session<'_>,
    group: &str,
    name: &str,
    type_name: &str,
    separate_monitor: bool,
    properties: Vec<Assignment>,
) -> Result<String, Failure> {
    create_with(session, Transaction::new(), group, name, type_name, separate_monitor, properties).await
}

/// Like [`create`], in one transaction with the steps that come before.
pub(super) async fn create_with(
    session: &Session<'_>,
    mut transaction: Transaction,
    group: &str,
    name: &str,
    type_name: &str,
    separate_monitor: bool,
    properties: Vec<Assignment>,
) -> Result<String, Failure> {
    let id = transaction.create_resource(group, name, type_name, separate_monitor).to_string();
    let changes = properties::initial_changes(session, &transaction, &id, type_name, properties)
        .await
        .map_err(|failure| Failure { refusal: suggest_properties(failure.refusal, type_name), ..failure })?;
    let transaction = properties::with_changes(transaction, Object::Resource(&id), changes);
    session.client.commit(transaction).await.map_err(|refusal| suggest_properties(refusal, type_name))?;
    Ok(id)
}

/// The usual suggestion for a wrong property names the resource, which does not exist.
fn suggest_properties(refusal: Refusal, type_name: &str) -> Refusal {
    let is_about_a_property = matches!(
        refusal.code,
        Win32Code::ERROR_INVALID_PARAMETER
            | Win32Code::ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS
            | Win32Code::ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH
    );
    let next = format!("quorate resource-type properties {} --private", shell_word(type_name));
    if is_about_a_property { refusal.next(next) } else { refusal }
}

async fn delete(session: &Session<'_>, resource: &str) -> Result<Outcome, Failure> {
    session.apply_change(session.client.delete_resource(resource), format!("Deleted resource {resource}")).await
}

async fn online(session: &Session<'_>, resource: &str, options: &OnlineOptions) -> Result<Outcome, Failure> {
    run_operation(
        session,
        resource,
        session.client.online_resource_with(resource, online_flags(options)),
        ResourceGoal::Online,
    )
    .await
}

async fn offline(session: &Session<'_>, resource: &str, options: &OfflineOptions) -> Result<Outcome, Failure> {
    // A hung start can only be killed, not stopped gracefully.
    let force = options.force || session.client.resource(resource).await?.state() == ResourceState::OnlinePending;
    let offline = session.client.offline_resource_with(resource, offline_flags(&OfflineOptions { force, ..*options }));
    run_operation(session, resource, offline, ResourceGoal::Offline).await
}

pub(super) async fn restart(session: &Session<'_>, resource: &str) -> Result<Outcome, Failure> {
    let group = session.client.group(&session.client.resource(resource).await?.group_id).await?;
    let restarting = session.client.restart_resource(resource);
    let outcome = run_operation(session, resource, restarting, ResourceGoal::Restarted).await?;
    if !group.to_restart.is_empty() && crate::probation::stays_online(session, &group.id).await? {
        return Ok(super::copies::resource_state(session, session.client.resource(resource).await?.into()).await);
    }
    Ok(outcome)
}

async fn send_signal(session: &Session<'_>, resource: &str, signal: &str) -> Result<Outcome, Failure> {
    let unknown = || {
        Failure::usage(format!("{signal:?} is not a signal that can be sent")).next("quorate resource signal --help")
    };
    let signal = resource_types::context::process::Signal::parse(signal).ok_or_else(unknown)?.to_string();
    let view = session.client.resource(resource).await?;
    if session.describe_if_planning(format!("The main process of {} gets {signal}.", view.name)) {
        return Ok(Outcome::default());
    }
    let mut targets = copies::of_resource(session, &view).await?.unwrap_or_default();
    targets.retain(|copy| copy.state() == ResourceState::Online);
    for target in if targets.is_empty() { vec![view] } else { targets } {
        control(session, &target, SEND_SIGNAL, &signal).await?;
    }
    Ok(Outcome::done(Reply::Done, format!("Sent {signal} to {resource}")))
}

/// Has the owner of an online resource execute one of our own control codes, and returns the output.
pub(super) async fn control(
    session: &Session<'_>,
    resource: &client::ResourceView,
    code: u32,
    input: &str,
) -> Result<Vec<u8>, Failure> {
    let request = ControlResourceRequest {
        resource: resource.id.clone(),
        code,
        input: input.to_owned().into(),
        ..Default::default()
    };
    let code = match resource_schema::implementation(&resource.type_name) {
        _ if resource.state() != ResourceState::Online => Win32Code::ERROR_RESOURCE_NOT_ONLINE,
        // A library may have a code with the same number.
        None => Win32Code::ERROR_INVALID_FUNCTION,
        Some(_) => match session.client.control_resource(request).await? {
            reply if reply.code == 0 => return Ok(reply.output.into()),
            reply => Win32Code(reply.code),
        },
    };
    let why = match code {
        Win32Code::ERROR_RESOURCE_NOT_ONLINE => "is not online",
        Win32Code::ERROR_SERVICE_ALREADY_RUNNING => "is already running",
        _ => "cannot do this, because of its type or the release on its node",
    };
    Err(Failure::refused(code, format!("Resource {} {why}", resource.name))
        .next(format!("quorate resource show {}", shell_word(&resource.name))))
}

async fn confirm_stopped(session: &Session<'_>, resource: &str) -> Result<Outcome, Failure> {
    let name = session.client.resource(resource).await?.name;
    if session.describe_if_planning(format!(
        "The cluster takes your word that nothing is left of {name}, and may start it on another node."
    )) {
        return Ok(Outcome::default());
    }
    let confirm = async { session.client.confirm_resource_stopped(resource).await.map(|()| Reply::Pending) };
    run_operation(session, resource, confirm, ResourceGoal::Stopped).await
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

async fn list(session: &Session<'_>, group: Option<String>) -> Result<Outcome, Failure> {
    let group_id = match group {
        Some(group) => Some(session.client.group(&group).await?.id),
        None => None,
    };
    let resources = session.client.resources().await?.into_iter().map(ResourceView::from);
    let views: Vec<ResourceView> =
        resources.filter(|resource| group_id.as_ref().is_none_or(|id| resource.group_id == *id)).collect();
    Ok(Outcome::list(views, render::resource_list))
}

async fn show(session: &Session<'_>, resource: &str) -> Result<Outcome, Failure> {
    let resource = session.client.resource(resource).await?;
    let mut usage = None;
    if !session.global.local
        && !session.global.plan
        && session.client.status().await?.access == client::Rights::ALL.bits()
    {
        let measured = tokio::time::timeout(USAGE_TIMEOUT, control(session, &resource, GET_USAGE, "")).await;
        usage = measured.ok().and_then(|output| UsageView::decode(&output.ok()?));
    }
    let resource = ResourceView::from(resource);
    let mut last_words = Vec::new();
    if resource.state == ResourceState::Failed.name() {
        // A user who may not read the log still sees the rest.
        if let Ok(mut log) = session.client.resource_log(&resource.id, LOG_TAIL_LINES, false).await {
            while let Ok(Some(line)) = log.next().await {
                last_words.extend((!line.missing).then(|| LogLineView::from(line)));
            }
        }
    }
    let view = ResourceDetailView { resource, last_words, usage };
    Ok(Outcome::page(view, render::resource_page))
}

async fn log(session: &Session<'_>, resource: &str, lines: u32, follow: bool) -> Result<Outcome, Failure> {
    let mut log = session.client.resource_log(resource, lines, follow).await?;
    session.output.start_stream();
    while let Some(line) = log.next().await? {
        if line.missing {
            session.output.warn(&line.text);
            continue;
        }
        let view = LogLineView::from(line);
        session.output.stream_item(&view, |_| render::log_line(&view));
    }
    Ok(Outcome::default())
}

/// Starts a long operation and waits for it to finish.
async fn run_operation(
    session: &Session<'_>,
    name: &str,
    operation: impl Future<Output = Result<Reply, Refusal>>,
    goal: ResourceGoal,
) -> Result<Outcome, Failure> {
    let before = session.client.resource(name).await?;
    let reply = operation.await?;
    if reply == Reply::Pending && session.global.no_wait {
        return Ok(Outcome::done(reply, goal.progress_message(&before.name)));
    }
    let after = if reply == Reply::Pending {
        wait::resource(session, before, goal).await?
    } else {
        session.client.resource(&before.id).await?
    };
    Ok(copies::resource_state(session, ResourceView::from(after)).await)
}

/// Output of `resource depend -o json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct DependenciesView {
    resource: String,
    /// Dependency expression with resource names; empty if there are no dependencies.
    dependencies: String,
}

async fn depend(session: &Session<'_>, resource: &str, change: DependencyChange) -> Result<Outcome, Failure> {
    let client = &session.client;
    if let Some(provider) = change.check {
        client.can_depend(resource, &provider).await?;
        return Ok(Outcome::done(Reply::Done, format!("Resource {resource} could depend on {provider}")));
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
    Ok(Outcome::new(view, move |view, _| match view.dependencies.as_str() {
        "" => format!("{} has no dependencies.", view.resource),
        expression => format!("{} depends on {expression}", view.resource),
    }))
}

async fn owners(
    session: &Session<'_>,
    resource: String,
    add: Vec<String>,
    remove: Vec<String>,
) -> Result<Outcome, Failure> {
    let mut transaction = Transaction::new();
    add.iter().for_each(|node| transaction.add_possible_owner(&resource, node));
    remove.iter().for_each(|node| transaction.remove_possible_owner(&resource, node));
    session.client.commit(transaction).await?;
    let owners = session.client.resource(&resource).await?.possible_owners;
    Ok(Outcome::new(owners, |owners, _| render::lines(owners, "No possible owners.")))
}
