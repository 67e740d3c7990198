//! Refuses a replicated server that would get the data or the port of another one (policies 34.15).

use crate::config::ResourceConfig;
use crate::next_command::resource_command;
use crate::state::State;
use api::keys::Object;
use model::{Message, Refused, ResourceId, Win32Code, message};
use resource_schema::ocf::sql_server::AVAILABILITY_GROUP;
use resource_schema::ocf::{SERVER_DIRECTORY, SERVER_LOGIN};
use std::path::Path;

/// Each agent, with the parameter for its port and that parameter's default.
const PORTS: [(&str, &str, usize); 3] = [
    ("ocf:heartbeat:mariadb", "replication_port", 3306),
    ("ocf:heartbeat:redis", "port", 6379),
    (AVAILABILITY_GROUP, "port", 1433),
];

impl State {
    pub(crate) fn check_servers_apart(&self, before: &State) -> Result<(), Refused> {
        let servers = Vec::from_iter(self.replicated_resources());
        if servers.len() < 2 {
            return Ok(());
        }
        let known = Vec::from_iter(before.replicated_resources());
        let is_changed = |id: &&ResourceId| {
            let path = Object::Resource(**id).path();
            !known.contains(id) || before.hive.key(&path) != self.hive.key(&path)
        };
        for resource in servers.iter().filter(is_changed) {
            for other in servers.iter().filter(|other| *other != resource) {
                // A collision that was there before must not keep anybody from ending it.
                let is_old = || known.contains(resource) && before.collision(*resource, *other).is_some();
                if let Some(message) = self.collision(*resource, *other).filter(|_| !is_old()) {
                    let properties = resource_command("properties", &self.config.resource(*other).name);
                    let refused = Refused::new(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message);
                    return Err(refused.next(format!("{properties} --private")));
                }
            }
        }
        Ok(())
    }

    fn collision(&self, resource: ResourceId, other: ResourceId) -> Option<Message> {
        let (own, theirs) = (self.config.resources.get(&resource)?, self.config.resources.get(&other)?);
        let ((parameter, port), (_, their_port)) = (self.port_of_server(own)?, self.port_of_server(theirs)?);
        let text = |id, name| self.private_sz(id, name).filter(|text| !text.is_empty());
        if let Some((directory, theirs_too)) = text(resource, SERVER_DIRECTORY).zip(text(other, SERVER_DIRECTORY))
            && Path::new(&directory) == Path::new(&theirs_too)
        {
            return Some(message!(ServerHasDirectory { resource: &theirs.name, directory }));
        }
        // The port of a server that the cluster does not configure may stand in a file.
        let is_configured = |id| text(id, SERVER_DIRECTORY).or_else(|| text(id, SERVER_LOGIN)).is_some();
        let nodes = self.possible_owners(other);
        let shares_node = self.possible_owners(resource).iter().any(|node| nodes.contains(node));
        (port == their_port && shares_node && (is_configured(resource) || is_configured(other)))
            .then(|| message!(ServerHasPort { resource: &theirs.name, port, parameter }))
    }

    /// Returns the parameter for the port, and the port.
    fn port_of_server(&self, resource: &ResourceConfig) -> Option<(&'static str, usize)> {
        let (_, parameter, default) = PORTS.into_iter().find(|(agent, ..)| *agent == resource.type_name)?;
        Some((parameter, self.private_count(resource.id, parameter).unwrap_or(default)))
    }
}
