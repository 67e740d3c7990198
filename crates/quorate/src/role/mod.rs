//! Plans the group and resources of `quorate role create` from its arguments, before any of them exists. Does not
//! contact the cluster.

mod address;
pub(crate) mod client_access;
pub(crate) mod domain;
mod file_server;
mod postgresql;
pub(crate) mod replicated_database;
mod workload;

use crate::args::properties::Assignment;
use crate::args::workloads::role::{Database, Role, RoleKind};
use crate::exit_status::Failure;
use client::PropertyChange;
use model::Value;
use resource_schema::{DISK_ID, MOUNT_POINTS, PHYSICAL_DISK};

/// ResiliencyPeriod of the roles that take longer to recover from a failover than a typical pause lasts.
const RESILIENCY_PERIOD_S: u32 = 10;
const VIRTUAL_MACHINE_GROUP: u32 = 111;

/// A group and its resources.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct RolePlan {
    pub(crate) group: String,
    /// CLUSGROUP_TYPE.
    pub(crate) group_type: u32,
    pub(crate) resiliency_period_s: Option<u32>,
    pub(crate) resources: Vec<PlannedResource>,
    /// Common properties of the group that need functional level 3.
    pub(crate) properties: Vec<(&'static str, Value)>,
    /// The node checks to create, each with its settings.
    pub(crate) checks: Vec<(String, Vec<PropertyChange>)>,
    /// The group that runs as copies, and on which this one depends.
    pub(crate) template: Option<Box<RolePlan>>,
    /// A second group that depends on the template.
    pub(crate) readers: Option<Box<RolePlan>>,
    /// The secrets to create with random values, unless they exist.
    pub(crate) secrets: Vec<String>,
    /// The possible owners of the resources; all nodes if empty.
    pub(crate) nodes: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PlannedResource {
    pub(crate) name: String,
    pub(crate) type_name: &'static str,
    pub(crate) properties: Vec<Assignment>,
    /// Dependencies as indexes into [`RolePlan::resources`]. The resource needs at least one member of each inner list.
    pub(crate) dependencies: Vec<Vec<usize>>,
}

/// Returns the objects of a role, in creation order.
pub(crate) fn plan(kind: &RoleKind) -> Result<RolePlan, Failure> {
    let role = role_of(kind);
    let mut plan = RolePlan {
        group: role.name.clone(),
        group_type: group_type(kind),
        resiliency_period_s: resiliency_period_s(kind),
        ..RolePlan::default()
    };
    if role.disk.is_some() && role.mount.is_none() {
        return Err(Failure::usage("--disk needs --mount, except with --domain"));
    }
    let disk = role.disk.as_ref().zip(role.mount.as_ref()).map(|(id, mount)| {
        let properties = vec![assignment(DISK_ID, id), assignment(MOUNT_POINTS, mount)];
        plan.add(PlannedResource::new(format!("{}-disk", role.name), PHYSICAL_DISK, properties))
    });
    match kind {
        RoleKind::Address(arguments) => address::add(&mut plan, arguments)?,
        RoleKind::Database(database @ Database { replicas: Some(count), .. }) => {
            replicated_database::add(&mut plan, database, *count)
        }
        RoleKind::FileServer(server) => file_server::add(&mut plan, server, disk)?,
        _ => workload::add(&mut plan, kind, disk),
    }
    Ok(plan)
}

pub(crate) fn role_of(kind: &RoleKind) -> &Role {
    match kind {
        RoleKind::Address(address) => &address.role,
        RoleKind::Application(application) => &application.role,
        RoleKind::Service(service) => &service.role,
        RoleKind::Script(script) => &script.role,
        RoleKind::Container(container) => &container.role,
        RoleKind::Database(database) => &database.role,
        RoleKind::FileServer(server) => &server.role,
        RoleKind::VirtualMachine(machine) => &machine.role,
    }
}

fn group_type(kind: &RoleKind) -> u32 {
    match kind {
        RoleKind::FileServer(_) => 100,
        RoleKind::Application(_) | RoleKind::Database(_) => 107,
        RoleKind::Service(_) => 108,
        RoleKind::Script(_) => 109,
        RoleKind::VirtualMachine(_) => VIRTUAL_MACHINE_GROUP,
        RoleKind::Address(_) | RoleKind::Container(_) => model::group_type::UNKNOWN,
    }
}

fn resiliency_period_s(kind: &RoleKind) -> Option<u32> {
    match kind {
        RoleKind::Database(database) if database.role.disk.is_some() => Some(RESILIENCY_PERIOD_S),
        RoleKind::VirtualMachine(_) => Some(RESILIENCY_PERIOD_S),
        _ => None,
    }
}

impl RolePlan {
    /// Plans a group that has the name of its only resource, and runs on every node.
    fn template_for(resource: PlannedResource) -> RolePlan {
        RolePlan {
            group: resource.name.clone(),
            group_type: model::group_type::UNKNOWN,
            resources: vec![resource],
            properties: vec![(api::copies::COPIES, Value::Dword(api::copies::ALL_NODES))],
            ..RolePlan::default()
        }
    }

    fn add(&mut self, resource: PlannedResource) -> usize {
        self.resources.push(resource);
        self.resources.len() - 1
    }

    /// Returns the dependency expression for `quorate resource depend`. `name` maps a resource's index to its name or
    /// ID.
    pub(crate) fn expression(&self, resource: &PlannedResource, name: impl Fn(usize) -> String) -> String {
        let one_of = |list: &Vec<usize>| {
            let names: Vec<String> = list.iter().map(|index| format!("[{}]", name(*index))).collect();
            if let [only] = &names[..] { only.clone() } else { format!("({})", names.join(" or ")) }
        };
        resource.dependencies.iter().map(one_of).collect::<Vec<_>>().join(" and ")
    }
}

impl PlannedResource {
    fn new(name: String, type_name: &'static str, properties: Vec<Assignment>) -> PlannedResource {
        PlannedResource { name, type_name, properties, dependencies: Vec::new() }
    }
}

/// Returns a role's name as it can be part of the name of a node check, a secret or a directory.
fn plain_name(group: &str) -> String {
    const CHARS_MAX: usize = 50;
    group.chars().take(CHARS_MAX).map(|c| if api::node_check::is_name_char(c) { c } else { '_' }).collect()
}

fn assignment(name: &str, value: &str) -> Assignment {
    Assignment { name: name.to_owned(), text: Some(value.to_owned()) }
}

/// Merges the workload's default properties with the user's, which take precedence.
fn with_overrides(mut defaults: Vec<Assignment>, overrides: &[Assignment]) -> Vec<Assignment> {
    defaults.retain(|defaults| !overrides.iter().any(|overrides| model::fold::equals(&overrides.name, &defaults.name)));
    defaults.extend_from_slice(overrides);
    defaults
}

#[cfg(test)]
mod tests;
