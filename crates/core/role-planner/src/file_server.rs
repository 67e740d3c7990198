//! Plans a file server, with one File Share per directory.

use super::{
    FileServer, PlannedResource, Protocol, RolePlan, RoleSpec, assignment, client_access, invalid, with_overrides,
};
use model::property::input::Assignment;
use model::{Refusal, fold};
use resource_schema::{FILE_SHARE_ADDRESSES, check_share_name};
use std::path::Path;

pub(super) fn add(
    plan: &mut RolePlan,
    spec: &RoleSpec,
    server: &FileServer,
    disk: Option<usize>,
) -> Result<(), Refusal> {
    let has_addresses = |set: &Assignment| fold::equals(&set.name, FILE_SHARE_ADDRESSES);
    if server.protocol == Protocol::Smb && spec.addresses.is_empty() && !spec.properties.iter().any(has_addresses) {
        let message = "a file server needs an address for its clients, such as --address 10.0.0.90";
        return Err(invalid(message).next("quorate role create file-server --help"));
    }
    if server.protocol == Protocol::Nfs && server.clients.is_empty() {
        return Err(invalid("An NFS server needs the clients that may use it"));
    }
    let access_point = client_access::add(plan, &spec.addresses, spec.network_name.as_deref());
    let mut shares = Vec::new();
    for share in &server.shares {
        let (name, path) = parse_share(share)?;
        if server.protocol == Protocol::Smb {
            check_share_name(&name).map_err(|error| invalid(error.to_string()))?;
        }
        let properties = with_overrides(properties(spec, server, &name, path), &spec.properties);
        let mut resource = PlannedResource::new(format!("{}-{name}", plan.group), "File Share", properties);
        if server.protocol == Protocol::Smb {
            resource.dependencies = access_point.dependencies();
        }
        resource.dependencies.extend(disk.map(|disk| vec![disk]));
        shares.push(plan.add(resource));
    }
    if server.protocol == Protocol::Nfs {
        // Start the address after the exports. A client that reaches the address before the export exists gets an error
        // instead of waiting.
        for address in access_point.addresses {
            plan.resources[address].dependencies = shares.iter().map(|share| vec![*share]).collect();
        }
    }
    Ok(())
}

fn properties(spec: &RoleSpec, server: &FileServer, name: &str, path: &str) -> Vec<Assignment> {
    let mut properties = vec![assignment("ShareName", name), assignment("Path", path)];
    if server.protocol == Protocol::Nfs {
        properties.push(assignment("Protocol", "NFS"));
    }
    if !server.clients.is_empty() {
        properties.push(assignment("Clients", &server.clients.join(",")));
    }
    if let (Some(disk), Protocol::Smb) = (&spec.disk, server.protocol) {
        let state = Path::new(&disk.mount).join(".samba");
        properties.push(assignment("StateDirectory", &state.display().to_string()));
    }
    properties
}

/// Parses `Data=/srv/data` or just `/srv/data`.
fn parse_share(share: &str) -> Result<(String, &str), Refusal> {
    let (name, path) = match share.split_once('=') {
        Some((name, path)) if !name.contains('/') => (Some(name.to_owned()), path),
        _ => (None, share),
    };
    let last = || Path::new(path).file_name().map(|name| name.to_string_lossy().into_owned());
    match name.filter(|name| !name.is_empty()).or_else(last) {
        Some(name) if path.starts_with('/') => Ok((name, path)),
        _ => {
            let message = format!("{share:?} is not a valid share; expected NAME=/DIRECTORY or /DIRECTORY");
            Err(invalid(message).next("quorate role create file-server --help"))
        }
    }
}
