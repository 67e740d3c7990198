//! Plans the workload of a role that runs a single resource.

use super::{PlannedResource, RolePlan, assignment, client_access, postgresql, role_of, with_overrides};
use crate::args::workloads::role::RoleKind;

/// Adds the role's addresses and its workload, which depends on them and on the disk.
pub(super) fn add(plan: &mut RolePlan, kind: &RoleKind, disk: Option<usize>) {
    let access_point = clients_of(kind).map(|clients| client_access::add(plan, clients));
    let role = role_of(kind);
    let mount = role.mount.as_deref().unwrap_or_default();
    let (type_name, properties) = match kind {
        RoleKind::Application(application) => {
            let directory = application.directory.as_deref().unwrap_or(mount);
            let properties =
                vec![assignment("CommandLine", &application.command), assignment("CurrentDirectory", directory)];
            ("Generic Application", properties)
        }
        RoleKind::Service(service) => {
            let service = service.service.as_ref().unwrap_or(&role.name);
            ("Generic Service", vec![assignment("ServiceName", service)])
        }
        RoleKind::Script(script) => ("Generic Script", vec![assignment("ScriptFilepath", &script.script)]),
        RoleKind::Container(container) => {
            let command = container.command.iter().map(|command| assignment("Command", command));
            ("Container", [assignment("Image", &container.image)].into_iter().chain(command).collect())
        }
        RoleKind::Database(server) => ("Generic Application", postgresql::properties(server)),
        RoleKind::VirtualMachine(machine) => {
            let (memory, processors) = (machine.memory.to_string(), machine.processors.to_string());
            let mut properties = vec![
                assignment("Image", machine.image.as_deref().unwrap_or_default()),
                assignment("Memory", &memory),
                assignment("Processors", &processors),
            ];
            properties.extend(machine.bridge.iter().map(|bridge| assignment("Bridge", bridge)));
            ("Virtual Machine", properties)
        }
        RoleKind::Address(_) | RoleKind::FileServer(_) => unreachable!("they have their own modules"),
    };
    let mut resource = PlannedResource::new(role.name.clone(), type_name, with_overrides(properties, &role.properties));
    resource.dependencies = access_point.map(|access_point| access_point.dependencies()).unwrap_or_default();
    resource.dependencies.extend(disk.map(|disk| vec![disk]));
    plan.add(resource);
}

fn clients_of(kind: &RoleKind) -> Option<&crate::args::workloads::role::ClientAccess> {
    match kind {
        RoleKind::Address(address) => Some(&address.clients),
        RoleKind::Application(application) => Some(&application.clients),
        RoleKind::Service(service) => Some(&service.clients),
        RoleKind::Script(script) => Some(&script.clients),
        RoleKind::Container(container) => Some(&container.clients),
        RoleKind::Database(database) => Some(&database.clients),
        RoleKind::FileServer(server) => Some(&server.clients),
        // A virtual machine has its own addresses.
        RoleKind::VirtualMachine(_) => None,
    }
}
