//! What a role consists of, from the words that were typed: the objects of `quorate role create` before any of them exists. No cluster is asked
//! here.

mod clients;
mod content;
mod database;
mod file_server;

use crate::args::role::{Role, RoleKind};
use crate::args::set::Assignment;
use crate::failure::Failure;
use resource_types::{DISK_ID, MOUNT_POINTS, PHYSICAL_DISK};

/// A group and its resources.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Plan {
    pub(crate) group: String,
    /// CLUSGROUP_TYPE.
    pub(crate) group_type: u32,
    pub(crate) resources: Vec<Planned>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Planned {
    pub(crate) name: String,
    pub(crate) type_name: &'static str,
    pub(crate) properties: Vec<Assignment>,
    /// What it needs: one of each list. They are named by their places in [`Plan::resources`].
    pub(crate) needs: Vec<Vec<usize>>,
}

/// The objects of a role, in the order in which they are made.
pub(crate) fn plan(kind: &RoleKind) -> Result<Plan, Failure> {
    let role = role_of(kind);
    let mut plan = Plan { group: role.name.clone(), group_type: group_type(kind), resources: Vec::new() };
    let disk = role.disk.as_ref().zip(role.mount.as_ref()).map(|(id, mount)| {
        let properties = vec![set(DISK_ID, id), set(MOUNT_POINTS, mount)];
        plan.add(Planned::new(format!("{}-disk", role.name), PHYSICAL_DISK, properties))
    });
    match kind {
        RoleKind::FileServer(server) => file_server::add(&mut plan, server, disk)?,
        _ => content::add(&mut plan, kind, disk),
    }
    Ok(plan)
}

pub(crate) fn role_of(kind: &RoleKind) -> &Role {
    match kind {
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
        RoleKind::VirtualMachine(_) => 111,
        RoleKind::Container(_) => model::group_type::UNKNOWN,
    }
}

impl Plan {
    fn add(&mut self, resource: Planned) -> usize {
        self.resources.push(resource);
        self.resources.len() - 1
    }

    /// As `quorate resource depend` takes it, with what `name` calls each resource.
    pub(crate) fn expression(&self, resource: &Planned, name: impl Fn(usize) -> String) -> String {
        let one_of = |list: &Vec<usize>| {
            let names: Vec<String> = list.iter().map(|index| format!("[{}]", name(*index))).collect();
            if let [only] = &names[..] { only.clone() } else { format!("({})", names.join(" or ")) }
        };
        resource.needs.iter().map(one_of).collect::<Vec<_>>().join(" and ")
    }
}

impl Planned {
    fn new(name: String, type_name: &'static str, properties: Vec<Assignment>) -> Planned {
        Planned { name, type_name, properties, needs: Vec::new() }
    }
}

fn set(name: &str, value: &str) -> Assignment {
    Assignment { name: name.to_owned(), text: Some(value.to_owned()) }
}

/// The properties of what runs in a role: those that were typed win.
fn with_typed(mut own: Vec<Assignment>, typed: &[Assignment]) -> Vec<Assignment> {
    own.retain(|own| !typed.iter().any(|typed| model::fold::equals(&typed.name, &own.name)));
    own.extend_from_slice(typed);
    own
}

#[cfg(test)]
mod tests;
