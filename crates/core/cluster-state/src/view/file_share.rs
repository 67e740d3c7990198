//! Fills in the properties that a File Share inherits from its group by default: its addresses and its server name.

use super::network_names::set_address_providers;
use crate::state::State;
use model::{ResourceId, Value, fold};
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
