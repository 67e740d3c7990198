//! Implements `quorate group`.

use super::super::Session;
use super::{copies, group_online, group_restart, group_set};
use crate::args::workloads::group::{GroupCommand as Arguments, MoveOptions, OnlineOptions};
use crate::args::workloads::resource::MaintenanceMode;
use crate::commands::properties;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::{GroupDetailView, GroupView, ResourceView};
use crate::wait::{self, GroupGoal};
use api::node_check::GROUP_CHECKS;
use client::ObjectKind;
use client::{Object, PropertyChange, PropertyScope, Reply, raw};
use model::flags::{MoveFlags, OfflineGroupFlags, OfflineResourceFlags, OnlineGroupFlags};
use model::{NodeId, Refusal, ResourceState, Value, Win32Code};
use proto::command::Command;
use proto::command::types::ResourceCommand;
use std::collections::BTreeSet;
use tokio::task::JoinSet;

/// CLUSGRP_STATUS_WAITING_IN_QUEUE_FOR_MOVE.
pub(crate) const WAITING_IN_QUEUE_FOR_MOVE: u64 = 0x4;
const FORBIDDEN_NODES: &str = "ForbiddenNodes";

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::List => Ok(Outcome::list(client.groups().await?, render::group_list)),
        Arguments::Show { group } => show(session, &group).await,
        Arguments::Create { name, group_type, owner } => create(session, &name, group_type, owner).await,
        Arguments::Delete { groups, force } => {
            session.for_each(ObjectKind::Group, &groups, async |session, it| delete(session, it, force).await).await
        }
        Arguments::Rename { group, name } => {
            let sentence = format!("Renamed group {group} to {name}");
            session.apply_change(client.rename_group(&group, &name), sentence).await
        }
        Arguments::Set { group, set } => {
            properties::set(session, Object::Group(&group), &set, &format!("group {group}")).await
        }
        Arguments::Properties { group, which } => properties::list(session, Object::Group(&group), which).await,
        Arguments::Online { groups, node, options } => {
            group_online::run(session, &groups, node, online_flags(&options)).await
        }
        Arguments::Offline { groups, ignore_locked } => {
            session
                .for_each(ObjectKind::Group, &groups, async |session, it| offline(session, it, ignore_locked).await)
                .await
        }
        Arguments::Restart { groups } => session.for_each(ObjectKind::Group, &groups, group_restart::run).await,
        Arguments::Move { group, node, options } => move_group(session, group, node, &options).await,
        Arguments::Cancel { group } => {
            run_operation(session, &group, client.cancel_group_operation(&group), GroupGoal::Settled).await
        }
        Arguments::Maintenance { group, mode } => maintenance(session, &group, mode == MaintenanceMode::On).await,
        Arguments::Pin { group } => pin(session, &group, true).await,
        Arguments::Unpin { group } => pin(session, &group, false).await,
        Arguments::Forbid { group, nodes } => set_allowed(session, &group, &nodes, false).await,
        Arguments::Allow { group, nodes } => set_allowed(session, &group, &nodes, true).await,
        Arguments::Depend { group, change } => group_set::depend_group(session, group, change).await,
        Arguments::Owners { group, nodes, clear } => owners(session, group, nodes, clear).await,
    }
}

pub(crate) async fn show(session: &Session<'_>, name: &str) -> Result<Outcome, Failure> {
    let group = GroupView::from(session.client.group(name).await?);
    let resources = session.client.resources_of(&group.id).await?.into_iter();
    let resource_details = resources.map(ResourceView::from).collect();
    let forbidden_nodes = list_property(session, &group.id, FORBIDDEN_NODES).await?;
    let node_checks = list_property(session, &group.id, GROUP_CHECKS).await?;
    let copies = copies::of_group(session, &group).await?;
    let view = GroupDetailView { group, resource_details, forbidden_nodes, node_checks, copies };
    Ok(Outcome::page(view, render::group_page))
}

async fn create(session: &Session<'_>, name: &str, group_type: u32, owner: Option<String>) -> Result<Outcome, Failure> {
    let id = match owner {
        Some(node) => {
            let node = NodeId(session.client.node(&node).await?.id);
            session.client.create_group_on(name, group_type, node).await?
        }
        None => session.client.create_group(name, group_type).await?,
    };
    show(session, &id.to_string()).await
}

pub(super) async fn offline(session: &Session<'_>, group: &str, ignore_locked: bool) -> Result<Outcome, Failure> {
    let flags = if ignore_locked { OfflineGroupFlags::IGNORE_RESOURCE_STATUS } else { OfflineGroupFlags::NONE };
    cancel_starts(session, group).await?;
    run_operation(session, group, session.client.offline_group_with(group, flags), GroupGoal::Offline).await
}

pub(super) async fn delete(session: &Session<'_>, group: &str, force: bool) -> Result<Outcome, Failure> {
    let id = session.client.group(group).await?.id;
    let reply = session.client.delete_group(group, force).await?;
    if reply == Reply::Pending && session.global.no_wait {
        return Ok(Outcome::done(reply, format!("Deleting {group}")));
    }
    if reply == Reply::Pending {
        wait::group_deleted(session, group, &id).await?;
    }
    Ok(Outcome::done(Reply::Done, format!("Deleted group {group}")))
}

fn online_flags(options: &OnlineOptions) -> OnlineGroupFlags {
    let flags = [
        (options.best_node, OnlineGroupFlags::BEST_POSSIBLE_NODE),
        (options.ignore_locked, OnlineGroupFlags::IGNORE_RESOURCE_STATUS),
        (options.ignore_affinity, OnlineGroupFlags::IGNORE_AFFINITY_RULE),
        (options.alone, OnlineGroupFlags::WITHOUT_PROVIDERS),
    ];
    flags.into_iter().filter(|(given, _)| *given).fold(OnlineGroupFlags::NONE, |all, (_, flag)| all | flag)
}

fn move_flags(options: &MoveOptions) -> MoveFlags {
    let flags = [
        (options.queue, MoveFlags::QUEUE_ENABLED),
        (options.return_on_error, MoveFlags::RETURN_TO_SOURCE_NODE_ON_ERROR),
        (options.failback, MoveFlags::FAILBACK),
        (options.high_priority, MoveFlags::HIGH_PRIORITY_START),
        (options.ignore_locked, MoveFlags::IGNORE_RESOURCE_STATUS),
        (options.ignore_affinity, MoveFlags::IGNORE_AFFINITY_RULE),
    ];
    flags.into_iter().filter(|(given, _)| *given).fold(MoveFlags::NONE, |all, (_, flag)| all | flag)
}

/// Parses `TYPE=VALUE`. A numeric value becomes a DWORD, anything else a string.
fn parse_move_parameter(text: &str) -> Result<(String, Value), Failure> {
    let Some((name, value)) = text.split_once('=') else {
        let message = format!("\"{text}\" is not a valid parameter; expected TYPE=VALUE");
        return Err(Failure::usage(message).next("quorate group move --help"));
    };
    let value = value.parse().map_or_else(|_| Value::Sz(value.into()), Value::Dword);
    Ok((name.into(), value))
}

async fn move_group(
    session: &Session<'_>,
    group: String,
    node: Option<String>,
    options: &MoveOptions,
) -> Result<Outcome, Failure> {
    let parameters = options.parameter.iter().map(|text| parse_move_parameter(text)).collect::<Result<_, _>>()?;
    let moving = session.client.move_group_with(&group, node.as_deref(), move_flags(options), parameters);
    run_operation(session, &group, moving, GroupGoal::Moved(node.clone())).await
}

/// Starts a long operation and waits for it to finish.
pub(crate) async fn run_operation(
    session: &Session<'_>,
    name: &str,
    operation: impl Future<Output = Result<Reply, Refusal>>,
    goal: GroupGoal,
) -> Result<Outcome, Failure> {
    let before = session.client.group(name).await?;
    let reply = operation.await?;
    if reply == Reply::Pending && session.global.no_wait {
        return Ok(Outcome::done(reply, goal.progress_message(&before.name)));
    }
    let queued = session.client.group(&before.id).await?.status_information & WAITING_IN_QUEUE_FOR_MOVE != 0;
    if reply == Reply::Pending && matches!(goal, GroupGoal::Moved(_)) && queued {
        return Ok(Outcome::done(reply, format!("The move of {} is queued until it becomes possible", before.name)));
    }
    let after = if reply == Reply::Pending {
        wait::group(session, before, &goal).await?
    } else {
        session.client.group(&before.id).await?
    };
    Ok(copies::group_state(session, GroupView::from(after)).await)
}

/// Aborts resources that are still starting, so that a hung start cannot keep the group from going offline.
async fn cancel_starts(session: &Session<'_>, group: &str) -> Result<(), Failure> {
    let mut cancelled = BTreeSet::new();
    loop {
        let resources = session.client.resources_of(group).await?.into_iter();
        let starting = resources.filter(|it| it.state() == ResourceState::OnlinePending && !cancelled.contains(&it.id));
        let requests = starting.take(group_online::batch_len(session)).map(|resource| {
            let (client, flags) = (session.client.clone(), OfflineResourceFlags::FORCE_WITH_TERMINATION);
            async move { client.offline_resource_with(&resource.id, flags).await.map(|reply| (resource.id, reply)) }
        });
        let results = requests.collect::<JoinSet<_>>().join_all().await;
        // A dependent may be refused while it stops with its provider, so a refusal counts only without any progress.
        if results.iter().all(Result::is_err) {
            return Ok(results.into_iter().try_for_each(|result| result.map(drop))?);
        }
        for (id, reply) in results.into_iter().flatten() {
            if reply == Reply::Pending {
                let is_settled = |now: &client::ResourceView| !now.state().is_pending();
                session.client.wait_for_resource(&id, is_settled, session.global.timeout).await?;
            }
            cancelled.insert(id);
        }
    }
}

async fn maintenance(session: &Session<'_>, group: &str, on: bool) -> Result<Outcome, Failure> {
    let command_for = |resource: String| ResourceCommand::SetMaintenance { resource, on };
    // Maintenance mode is not configuration, so it cannot be part of a transaction.
    for command in commands_for_resources(session, group, &[()], |resource, ()| command_for(resource)).await? {
        raw::execute(&session.client, &command).await?;
    }
    let mode = if on { "in maintenance mode" } else { "no longer in maintenance mode" };
    Ok(Outcome::done(Reply::Done, format!("The resources of group {group} are {mode}")))
}

async fn pin(session: &Session<'_>, group: &str, pinned: bool) -> Result<Outcome, Failure> {
    let value = Some(Value::Dword(pinned.into()));
    let set = session.client.set_property(Object::Group(group), PropertyScope::Common, "LockedFromMoving", value);
    let sentence = if pinned { "is pinned: requests to move it are refused" } else { "may be moved again" };
    session.apply_change(set, format!("Group {group} {sentence}")).await
}

async fn list_property(session: &Session<'_>, group: &str, name: &str) -> Result<Vec<String>, Failure> {
    Ok(copies::group_property(session, group, name).await?.map(|value| value.texts().to_vec()).unwrap_or_default())
}

async fn set_allowed(session: &Session<'_>, group: &str, nodes: &[String], allowed: bool) -> Result<Outcome, Failure> {
    let (client, mut names) = (&session.client, list_property(session, group, FORBIDDEN_NODES).await?);
    let mut steps = Vec::new();
    // The possible owners of its resources can also keep a group off a node.
    if allowed && !client.resources_of(group).await?.is_empty() {
        let add = |resource, node: &String| ResourceCommand::AddPossibleOwner { resource, node: node.clone() };
        steps = commands_for_resources(session, group, nodes, add).await?;
    }
    for node in nodes {
        let node = client.node(node).await?;
        names.retain(|name| !name.eq_ignore_ascii_case(&node.name) && *name != node.id.to_string());
        names.extend((!allowed).then_some(node.name));
    }
    names.sort();
    let value = (!names.is_empty()).then_some(Value::MultiSz(names));
    let changes = vec![PropertyChange { name: FORBIDDEN_NODES.into(), value }];
    let mut transaction = raw::transaction(steps);
    transaction.set_properties(Object::Group(group), PropertyScope::Common, changes);
    client.commit(transaction).await?;
    let may = if allowed { "may run" } else { "may no longer run" };
    Ok(Outcome::done(Reply::Done, format!("Group {group} {may} on {}", nodes.join(", "))))
}

/// Returns a command for each combination of a group's resource and an item of `items`. Skips those that would change
/// nothing, and fails if any would be refused.
async fn commands_for_resources<T>(
    session: &Session<'_>,
    group: &str,
    items: &[T],
    command: impl Fn(String, &T) -> ResourceCommand,
) -> Result<Vec<Command>, Failure> {
    let client = &session.client;
    let resources = client.resources_of(group).await?;
    if resources.is_empty() {
        let message = format!("Group {group} has no resources to apply this to");
        return Err(
            Failure::refused(Win32Code::ERROR_RESOURCE_NOT_FOUND, message).next("quorate resource create --help")
        );
    }
    let mut commands = Vec::new();
    for (resource, items) in resources.iter().flat_map(|resource| items.iter().map(move |items| (resource, items))) {
        let command = Command::Resource(command(resource.id.clone(), items));
        match raw::check(client, &command).await {
            Ok(_) => commands.push(command),
            Err(refusal) if refusal.code == Win32Code::ERROR_OBJECT_ALREADY_EXISTS => {}
            Err(refusal) => return Err(refusal.into()),
        }
    }
    Ok(commands)
}

async fn owners(session: &Session<'_>, group: String, nodes: Vec<String>, clear: bool) -> Result<Outcome, Failure> {
    if !nodes.is_empty() || clear {
        for node in &nodes {
            // Look up each node first, because setting the list reports an unknown node with a different code.
            session.client.node(node).await?;
        }
        session.client.set_preferred_owners(&group, &nodes).await?;
    }
    let owners = session.client.group(&group).await?.preferred_owners;
    Ok(Outcome::new(owners, |owners, _| render::lines(owners, "No preferred owners.")))
}
