//! Implements `quorate role`: creates the planned objects one by one, and deletes them all if one is refused.

use super::super::Session;
use super::replicated_database::{choose_nodes, create_secret, restrict_owners};
use super::{group, resource};
use crate::args::properties::Assignment;
use crate::args::workloads::role::{Role, RoleCommand, RoleKind, VirtualMachine};
use crate::commands::storage::disk;
use crate::exit_status::Failure;
use crate::input::property_value;
use crate::render;
use crate::role::replicated_database::superuser_secret;
use crate::role::{PlannedResource, RolePlan, plan, role_of};
use crate::view::RolePlanView;
use crate::wait::{self, GroupGoal};
use client::{Command, GroupDependency, NewDisk, Object, ObjectKind, PropertyScope, Reply, ResourceView, find_disk};
use model::property::{self, Access, Property};
use model::{GroupId, Guid, NodeId, Value, Win32Code, fold, near_name, shell_word};
use proto::command::types::GroupCommand;
use resource_schema::{BuiltInType, DISK_ID, PHYSICAL_DISK};

pub(crate) async fn run(session: &Session<'_>, command: RoleCommand) -> Result<(), Failure> {
    let RoleCommand::Create(kind) = command;
    if let RoleKind::VirtualMachine(VirtualMachine { domain: Some(domain), role, .. }) = &kind {
        return super::domain::take_over(session, domain, role).await;
    }
    let (mut plan, role) = (plan(&kind)?, role_of(&kind));
    check(session, &plan).await?;
    if let (RoleKind::Database(database), Some(template)) = (&kind, &mut plan.template) {
        template.nodes = choose_nodes(session, database, database.replicas.unwrap_or_default()).await?;
    }
    let spare = resolve_disk(session, &mut plan, role).await?;
    if role.dry_run {
        let view = RolePlanView::from(&plan);
        session.output.print_result(&view, |page| render::role_plan_page(page, &view));
        return Ok(());
    }
    let mut created = Created::default();
    let group = match create(session, &plan, role, spare, &mut created).await {
        Ok(group) => group,
        Err(failure) => return Err(created.roll_back(session, failure).await),
    };
    if let Some((_, password)) = created.secrets.iter().find(|(name, _)| *name == superuser_secret(&plan.group))
        && !session.global.plan
    {
        session.output.note(&format!(
            "If the database is new, its superuser has this password, which is not shown again: {password}"
        ));
    }
    if role.offline {
        return group::show(session, &group).await;
    }
    // A role that fails to come online is kept: its log shows why, and fixing a property may be enough.
    // All copies come first, so that the role starts on its owner rather than beside the fastest copy.
    let copies = match &plan.template {
        Some(template) => start_group(session, &template.group).await,
        None => Ok(()),
    };
    match session.client.online_group(&group, None).await {
        Ok(reply) => {
            if let Some(readers) = &plan.readers {
                session.client.online_group(&readers.group, None).await?;
            }
            copies?;
            group::run_operation(session, &group, async { Ok(reply) }, GroupGoal::Online(None)).await?;
            match &plan.readers {
                Some(readers) => start_group(session, &readers.group).await,
                None => Ok(()),
            }
        }
        Err(refusal) => Err(created.roll_back(session, refusal.into()).await),
    }
}

async fn start_group(session: &Session<'_>, group: &str) -> Result<(), Failure> {
    let before = session.client.group(group).await?;
    if before.persistent_state == 0 {
        session.client.online_group(group, None).await?;
    }
    if !session.global.no_wait {
        wait::group(session, before, &GroupGoal::Online(None)).await?;
    }
    Ok(())
}

/// A disk that the role takes from Available Storage.
struct SpareDisk {
    resource: ResourceView,
    desired: NewDisk,
}

/// Replaces the disk in the plan with the ID that the nodes use. A role can be prepared for a disk that is not
/// connected yet.
async fn resolve_disk(session: &Session<'_>, plan: &mut RolePlan, role: &Role) -> Result<Option<SpareDisk>, Failure> {
    let planned = plan.resources.iter_mut().find(|resource| resource.type_name == PHYSICAL_DISK);
    let (Some(planned), Some(disk_arg)) = (planned, &role.disk) else { return Ok(None) };
    let disks = session.client.disks().await?.disks;
    let disk = match find_disk(&disks, disk_arg) {
        Err(refusal)
            if refusal.code == Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED && (role.offline || role.dry_run) =>
        {
            session
                .output
                .warn(&format!("no node sees disk {disk_arg}; its {DISK_ID} must be the ID from `quorate disk list`"));
            return Ok(None);
        }
        found => found?,
    };
    for property in planned.properties.iter_mut().filter(|property| property.name == DISK_ID) {
        property.text = Some(disk.id.clone());
    }
    let (name, mounts) = (Some(planned.name.clone()), role.mount.iter().cloned().collect());
    let desired = NewDisk { id: disk.id.clone(), name, mounts, ..NewDisk::default() };
    Ok(disk::spare_resource(session, disk).await?.map(|resource| SpareDisk { resource, desired }))
}

/// Checks for every refusal that can be predicted before anything is created.
async fn check(session: &Session<'_>, plan: &RolePlan) -> Result<(), Failure> {
    let (level, needed) = (session.client.cluster().await?.functional_level, model::Version::THIRD.level.into());
    for plan in [plan].into_iter().chain(plan.template.as_deref()).chain(plan.readers.as_deref()) {
        if let Some((name, _)) = plan.properties.first().filter(|_| level < needed) {
            return Err(level_too_low(&format!("The property {name}"), needed));
        }
        check_group(session, plan).await?;
        check_resources(session, &plan.resources).await?;
    }
    Ok(())
}

pub(super) async fn check_group(session: &Session<'_>, plan: &RolePlan) -> Result<(), Failure> {
    let client = &session.client;
    let status = client.status().await?;
    let (id, name) = (GroupId(Guid([0xFF; 16])), plan.group.clone());
    let create = GroupCommand::Create { id, name, group_type: plan.group_type, owner: NodeId(status.node_id) };
    client.check(&Command::Group(create)).await?;
    Ok(())
}

pub(super) async fn check_resources(session: &Session<'_>, resources: &[PlannedResource]) -> Result<(), Failure> {
    let client = &session.client;
    let level = client.cluster().await?.functional_level;
    for resource in resources {
        let built_in = resource_schema::find(resource.type_name);
        if let Some(needed) = built_in.map(|known| u32::from(known.level)).filter(|needed| *needed > level) {
            return Err(level_too_low(&format!("The resource type {}", resource.type_name), needed));
        }
        client.resource_type(resource.type_name).await?;
        if client.resource(&resource.name).await.is_ok() {
            let message = format!("Resource {:?} already exists", resource.name);
            let next = format!("quorate resource show {}", shell_word(&resource.name));
            return Err(Failure::refused(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message).next(next));
        }
        resource.properties.iter().try_for_each(|assignment| check_property(resource, assignment, level))?;
    }
    Ok(())
}

fn check_property(resource: &PlannedResource, assignment: &Assignment, level: u32) -> Result<(), Failure> {
    let name = &assignment.name;
    let private = || resource_schema::find(resource.type_name).into_iter().flat_map(BuiltInType::properties);
    let common = property::find(property::table(ObjectKind::Resource), name);
    // Same choice as in `resource set`: a resource's common `Name` is read-only, but a Network Name's private `Name` is
    // writable.
    let private_row = private().find(|row| fold::equals(row.name, name));
    let Some(row): Option<&'static Property> =
        common.filter(|row| row.access != Access::ReadOnly).or(private_row).or(common)
    else {
        let near = near_name(name, private().map(|row| row.name));
        let near = near.map_or(String::new(), |near| format!("; did you mean {near}?"));
        let message = format!("No {} has a property {name:?}{near}", resource.type_name);
        let next = format!("quorate resource-type properties {} --private", shell_word(resource.type_name));
        return Err(Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, message).next(next));
    };
    if row.level > level {
        return Err(level_too_low(&format!("{} of {}", row.name, resource.name), row.level));
    }
    let text =
        assignment.text.as_deref().ok_or_else(|| Failure::usage(format!("{0} needs a value: {0}=VALUE", row.name)))?;
    let value = property_value::parse_known(row, &[text])?;
    property::check(row, &value).map_err(|refused| Failure::from(model::Refusal::from(refused)))
}

pub(crate) fn level_too_low(what: &str, level: u32) -> Failure {
    let message = format!("{what} needs functional level {level}");
    Failure::refused(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate cluster upgrade --check")
}

/// Creates the role's checks, groups and resources, and returns the ID of its main group.
async fn create(
    session: &Session<'_>,
    plan: &RolePlan,
    role: &Role,
    spare: Option<SpareDisk>,
    created: &mut Created,
) -> Result<String, Failure> {
    let client = &session.client;
    let owner = match &role.owner {
        Some(node) => client.node(node).await?.id,
        None => client.status().await?.node_id,
    };
    for (name, settings) in &plan.checks {
        client.create_node_check(name, settings.clone()).await?;
        created.checks.push(name.clone());
    }
    for name in &plan.secrets {
        created.secrets.extend(create_secret(session, name).await?.map(|value| (name.clone(), value)));
    }
    let template = plan.template.as_deref();
    let mut create_group = async |plan: &RolePlan, spare| {
        let group = client.create_group_on(&plan.group, plan.group_type, NodeId(owner)).await?.to_string();
        created.groups.push((plan.group.clone(), group.clone()));
        if let Some(template) = template.filter(|template| template.group != plan.group) {
            let change = GroupDependency::Add { provider: template.group.clone() };
            client.execute(&Command::Group(GroupCommand::Depend { group: group.clone(), change })).await?;
        }
        create_resources(session, plan, &group, spare).await.map(|()| group)
    };
    for other in template.into_iter().chain(plan.readers.as_deref()) {
        create_group(other, None).await?;
    }
    create_group(plan, spare).await
}

async fn create_resources(
    session: &Session<'_>,
    plan: &RolePlan,
    group: &str,
    spare: Option<SpareDisk>,
) -> Result<(), Failure> {
    let client = &session.client;
    if let Some(seconds) = plan.resiliency_period_s {
        client
            .set_property(Object::Group(group), PropertyScope::Common, "ResiliencyPeriod", Some(Value::Dword(seconds)))
            .await?;
    }
    for (name, value) in &plan.properties {
        client.set_property(Object::Group(group), PropertyScope::Common, name, Some(value.clone())).await?;
    }

    let mut ids = Vec::new();
    for resource in &plan.resources {
        if let Some(spare) = spare.as_ref().filter(|_| resource.type_name == PHYSICAL_DISK) {
            ids.push(spare.resource.id.clone());
            continue;
        }
        let id = client.create_resource(group, &resource.name, resource.type_name, false).await?.to_string();
        resource::set_initial_properties(session, &id, resource.properties.clone()).await?;
        restrict_owners(session, &id, &plan.nodes).await?;
        ids.push(id);
    }
    // Assign the disk after everything that may be refused, because a rollback would delete its resource.
    if let Some(SpareDisk { resource, desired }) = spare {
        client.assign_disk(&resource, NewDisk { group: Some(group.to_owned()), ..desired }).await?;
    }
    for (resource, id) in plan.resources.iter().zip(&ids).filter(|(resource, _)| !resource.dependencies.is_empty()) {
        client.set_dependencies(id, &plan.expression(resource, |index| ids[index].clone())).await?;
    }
    Ok(())
}

/// What exists of a role so far.
#[derive(Default)]
struct Created {
    checks: Vec<String>,
    /// Name and value of each secret.
    secrets: Vec<(String, String)>,
    /// Name and ID of each group.
    groups: Vec<(String, String)>,
}

impl Created {
    /// Deletes the partly created role, and returns the error that caused the rollback.
    async fn roll_back(self, session: &Session<'_>, cause: Failure) -> Failure {
        let warn =
            |next: String| session.output.warn(&format!("the partly created role could not be deleted; run: {next}"));
        for (name, id) in self.groups.iter().rev() {
            let deleted = match session.client.delete_group(id, true).await {
                Ok(Reply::Pending) => wait::group_deleted(session, name, id).await,
                response => response.map(drop).map_err(Failure::from),
            };
            if deleted.is_err() {
                warn(format!("quorate group delete {} --force", shell_word(name)));
            }
        }
        for (name, _) in &self.secrets {
            if session.client.delete_secret(name).await.is_err() {
                warn(format!("quorate secret delete {name}"));
            }
        }
        for name in &self.checks {
            if session.client.delete_node_check(name).await.is_err() {
                warn(format!("quorate node-check delete {}", shell_word(name)));
            }
        }
        cause
    }
}
