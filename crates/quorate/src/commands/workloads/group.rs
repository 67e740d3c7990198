//! Implements `quorate group`.

use super::super::Session;
use super::{copies, group_online, group_set};
use crate::args::workloads::group::{GroupCommand as Arguments, MoveOptions, OnlineOptions};
use crate::args::workloads::resource::MaintenanceMode;
use crate::commands::properties;
use crate::exit_status::Failure;
use crate::render;
use crate::view::{GroupDetailView, GroupView, ResourceView};
use crate::wait::{self, GroupGoal};
use api::node_check::GROUP_CHECKS;
use client::ObjectKind;
use client::{Command, Object, PropertyScope, Reply};
use model::flags::{MoveFlags, OfflineGroupFlags, OfflineResourceFlags, OnlineGroupFlags};
use model::{NodeId, Refusal, ResourceState, Value, Win32Code};
use proto::command::types::ResourceCommand;

/// CLUSGRP_STATUS_WAITING_IN_QUEUE_FOR_MOVE.
pub(crate) const WAITING_IN_QUEUE_FOR_MOVE: u64 = 0x4;
const FORBIDDEN_NODES: &str = "ForbiddenNodes";

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<(), Failure> {
    let client = &session.client;
    match command {
        Arguments::List => list(session).await,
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

async fn list(session: &Session<'_>) -> Result<(), Failure> {
    let views: Vec<GroupView> = session.client.groups().await?.into_iter().map(GroupView::from).collect();
    session.output.print_result(&views, |page| render::group_list(page, &views));
    Ok(())
}

pub(crate) async fn show(session: &Session<'_>, name: &str) -> Result<(), Failure> {
    let group = GroupView::from(session.client.group(name).await?);
    let resources = session.client.resources_of(&group.id).await?.into_iter();
    let resource_details = resources.map(ResourceView::from).collect();
    let forbidden_nodes = list_property(session, &group.id, FORBIDDEN_NODES).await?.unwrap_or_default();
    let node_checks = list_property(session, &group.id, GROUP_CHECKS).await?.unwrap_or_default();
    let copies = copies::of_group(session, &group).await?;
    let view = GroupDetailView { group, resource_details, forbidden_nodes, node_checks, copies };
    session.output.print_result(&view, |page| render::group_page(page, &view));
    Ok(())
}

async fn create(session: &Session<'_>, name: &str, group_type: u32, owner: Option<String>) -> Result<(), Failure> {
    let id = match owner {
        Some(node) => {
            let node = NodeId(session.client.node(&node).await?.id);
            session.client.create_group_on(name, group_type, node).await?
        }
        None => session.client.create_group(name, group_type).await?,
    };
    show(session, &id.to_string()).await
}

async fn offline(session: &Session<'_>, group: &str, ignore_locked: bool) -> Result<(), Failure> {
    let flags = if ignore_locked { OfflineGroupFlags::IGNORE_RESOURCE_STATUS } else { OfflineGroupFlags::NONE };
    cancel_starts(session, group).await?;
    run_operation(session, group, session.client.offline_group_with(group, flags), GroupGoal::Offline).await
}

pub(super) async fn delete(session: &Session<'_>, group: &str, force: bool) -> Result<(), Failure> {
    let id = session.client.group(group).await?.id;
    let reply = session.client.delete_group(group, force).await?;
    if reply == Reply::Pending && session.global.no_wait {
        session.report_done(reply, format!("Deleting {group}"));
        return Ok(());
    }
    if reply == Reply::Pending {
        wait::group_deleted(session, group, &id).await?;
    }
    session.report_done(Reply::Done, format!("Deleted group {group}"));
    Ok(())
}

fn online_flags(options: &OnlineOptions) -> OnlineGroupFlags {
    let flags = [
        (options.best_node, OnlineGroupFlags::BEST_POSSIBLE_NODE),
        (options.ignore_locked, OnlineGroupFlags::IGNORE_RESOURCE_STATUS),
        (options.ignore_affinity, OnlineGroupFlags::IGNORE_AFFINITY_RULE),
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
) -> Result<(), Failure> {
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
) -> Result<(), Failure> {
    let before = session.client.group(name).await?;
    let reply = operation.await?;
    if reply == Reply::Pending && session.global.no_wait {
        session.report_done(reply, goal.progress_message(&before.name));
        return Ok(());
    }
    let queued = session.client.group(&before.id).await?.status_information & WAITING_IN_QUEUE_FOR_MOVE != 0;
    if reply == Reply::Pending && matches!(goal, GroupGoal::Moved(_)) && queued {
        session.report_done(reply, format!("The move of {} is queued until it becomes possible", before.name));
        return Ok(());
    }
    let after = if reply == Reply::Pending {
        wait::group(session, before, &goal).await?
    } else {
        session.client.group(&before.id).await?
    };
    copies::print_group_state(session, &GroupView::from(after)).await;
    Ok(())
}

/// Aborts resources that are still starting, so that a hung start cannot keep the group from going offline.
async fn cancel_starts(session: &Session<'_>, group: &str) -> Result<(), Failure> {
    let starting = |resource: &client::ResourceView| resource.state() == ResourceState::OnlinePending;
    let resources = session.client.resources_of(group).await?;
    for resource in resources.into_iter().filter(starting) {
        let flags = OfflineResourceFlags::FORCE_WITH_TERMINATION;
        if session.client.offline_resource_with(&resource.id, flags).await? == Reply::Pending {
            let is_settled = |now: &client::ResourceView| !now.state().is_pending();
            session.client.wait_for_resource(&resource.id, is_settled, session.global.timeout).await?;
        }
    }
    Ok(())
}

async fn maintenance(session: &Session<'_>, group: &str, on: bool) -> Result<(), Failure> {
    let command_for = |resource: String| ResourceCommand::SetMaintenance { resource, on };
    for_each_resource(session, group, &[()], |resource, ()| command_for(resource)).await?;
    let mode = if on { "in maintenance mode" } else { "no longer in maintenance mode" };
    session.report_done(Reply::Done, format!("The resources of group {group} are {mode}"));
    Ok(())
}

async fn pin(session: &Session<'_>, group: &str, pinned: bool) -> Result<(), Failure> {
    let value = Some(Value::Dword(pinned.into()));
    let set = session.client.set_property(Object::Group(group), PropertyScope::Common, "LockedFromMoving", value);
    let sentence = if pinned { "is pinned: requests to move it are refused" } else { "may be moved again" };
    session.apply_change(set, format!("Group {group} {sentence}")).await
}

/// Returns `None` below functional level 3, where a group has no such list.
async fn list_property(session: &Session<'_>, group: &str, name: &str) -> Result<Option<Vec<String>>, Failure> {
    Ok(copies::group_property(session, group, name).await?.map(|value| value.texts().to_vec()))
}

async fn set_allowed(session: &Session<'_>, group: &str, nodes: &[String], allowed: bool) -> Result<(), Failure> {
    let (client, forbidden) = (&session.client, list_property(session, group, FORBIDDEN_NODES).await?);
    // A ban from a lower functional level is in the possible owners of the resources.
    if forbidden.is_none() || allowed && !client.resources_of(group).await?.is_empty() {
        for_each_resource(session, group, nodes, |resource, node| match allowed {
            true => ResourceCommand::AddPossibleOwner { resource, node: node.clone() },
            false => ResourceCommand::RemovePossibleOwner { resource, node: node.clone() },
        })
        .await?;
    }
    if let Some(mut names) = forbidden {
        for node in nodes {
            let node = client.node(node).await?;
            names.retain(|name| !name.eq_ignore_ascii_case(&node.name) && *name != node.id.to_string());
            names.extend((!allowed).then_some(node.name));
        }
        names.sort();
        client
            .set_property(
                Object::Group(group),
                PropertyScope::Common,
                FORBIDDEN_NODES,
                (!names.is_empty()).then_some(Value::MultiSz(names)),
            )
            .await?;
    }
    let may = if allowed { "may run" } else { "may no longer run" };
    session.report_done(Reply::Done, format!("Group {group} {may} on {}", nodes.join(", ")));
    Ok(())
}

/// Executes a command for each combination of a group's resource and an item of `items`. Skips those that would change
/// nothing, and executes none if any would be refused.
async fn for_each_resource<T>(
    session: &Session<'_>,
    group: &str,
    items: &[T],
    command: impl Fn(String, &T) -> ResourceCommand,
) -> Result<(), Failure> {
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
        match client.check(&command).await {
            Ok(_) => commands.push(command),
            Err(refusal) if refusal.code == Win32Code::ERROR_OBJECT_ALREADY_EXISTS => {}
            // If the node exists, this code means that it is already not a possible owner.
            Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND => match &command {
                Command::Resource(ResourceCommand::RemovePossibleOwner { node, .. }) => drop(client.node(node).await?),
                _ => return Err(refusal.into()),
            },
            Err(refusal) => return Err(refusal.into()),
        }
    }
    for command in &commands {
        client.execute(command).await?;
    }
    Ok(())
}

async fn owners(session: &Session<'_>, group: String, nodes: Vec<String>, clear: bool) -> Result<(), Failure> {
    if !nodes.is_empty() || clear {
        for node in &nodes {
            // Look up each node first, because setting the list reports an unknown node with a different code.
            session.client.node(node).await?;
        }
        session.client.set_preferred_owners(&group, &nodes).await?;
    }
    let owners = session.client.group(&group).await?.preferred_owners;
    session.output.print_result(&owners, |_| render::lines(&owners, "No preferred owners."));
    Ok(())
}
