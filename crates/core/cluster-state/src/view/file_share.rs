//! Fills in the properties that a File Share inherits from its group by default: its addresses and its server.

use super::network_names::set_address_providers;
use crate::state::State;
use model::{ResourceId, Value, fold};
use resource_schema::types::file_share::{FILE_SHARE_PROTOCOL, GROUP_SERVER, OPTIONS, is_nfs, needs_server_of_machine};
use resource_schema::{ADDRESS_TYPES, FILE_SHARE, FILE_SHARE_ADDRESSES, FILE_SHARE_SERVER, NETWORK_NAME, NetworkNames};

impl State {
    pub(crate) fn complete_file_share(&self, resource: ResourceId, properties: &mut Vec<(String, Value)>) {
        let config = self.config.resource(resource);
        if !fold::equals(&config.type_name, FILE_SHARE) {
            return;
        }
        let mut providers = Vec::new();
        for (name, value) in properties.iter_mut() {
            match (name.as_str(), &*value) {
                (FILE_SHARE_ADDRESSES, Value::MultiSz(set)) if set.is_empty() => {
                    providers
                        .extend(self.siblings(resource, &ADDRESS_TYPES).map(|id| (id, self.effective_address(id))));
                    let addresses = providers.iter().map(|(_, address)| address.clone());
                    *value = Value::MultiSz(addresses.filter(|address| !address.trim().is_empty()).collect());
                }
                (FILE_SHARE_SERVER, Value::Sz(set)) if set.is_empty() => {
                    *value = Value::Sz(self.server_name(resource).unwrap_or_default());
                }
                _ => {}
            }
        }
        if !providers.is_empty() {
            set_address_providers(properties, &providers);
        }
        properties.retain(|(name, _)| !fold::equals(name, GROUP_SERVER));
        if self.is_nfs_share(resource) && self.has_own_nfs_server(resource) {
            properties.push((GROUP_SERVER.to_owned(), Value::Dword(1)));
        }
    }

    fn is_nfs_share(&self, share: ResourceId) -> bool {
        self.private_sz(share, FILE_SHARE_PROTOCOL).is_some_and(|protocol| is_nfs(&protocol))
    }

    /// Returns whether the share's group has its own NFS server. That server gets all NFS connections to the group's
    /// addresses, so it has to suit every share of the group.
    fn has_own_nfs_server(&self, share: ResourceId) -> bool {
        let needs_machine = |id: ResourceId| match self.explicit_private(id, OPTIONS) {
            Some(Value::MultiSz(options)) => options.iter().any(|option| needs_server_of_machine(option)),
            Some(Value::Sz(options) | Value::ExpandSz(options)) => needs_server_of_machine(options),
            _ => false,
        };
        !self.siblings(share, &[FILE_SHARE]).any(|id| self.is_nfs_share(id) && needs_machine(id))
    }

    /// Returns the resources of these types in the same group.
    fn siblings(&self, resource: ResourceId, types: &[&str]) -> impl Iterator<Item = ResourceId> {
        let siblings = self.config.group(self.config.resource(resource).group).resources.iter().copied();
        siblings.filter(|id| types.iter().any(|wanted| fold::equals(wanted, &self.config.resource(*id).type_name)))
    }

    fn server_name(&self, resource: ResourceId) -> Option<String> {
        let mut names = self.siblings(resource, &[NETWORK_NAME]).filter_map(|id| self.private_sz(id, "Name"));
        let name = names.find(|name| !name.trim().is_empty())?;
        NetworkNames::read(|property| (property == "Name").then(|| name.clone())).map(|names| names.name)
    }
}
