//! Fills in the properties that a File Share inherits from its group by default: its addresses and its server name.

use crate::state::State;
use model::{ResourceId, Value, fold};
use resource_schema::{ADDRESS_TYPES, FILE_SHARE, FILE_SHARE_ADDRESSES, FILE_SHARE_SERVER, NETWORK_NAME, NetworkNames};

impl State {
    pub(crate) fn complete_file_share(&self, resource: ResourceId, properties: &mut [(String, Value)]) {
        let config = self.config.resource(resource);
        if !fold::equals(&config.type_name, FILE_SHARE) {
            return;
        }
        for (name, value) in properties {
            match (name.as_str(), &*value) {
                (FILE_SHARE_ADDRESSES, Value::MultiSz(set)) if set.is_empty() => {
                    *value = Value::MultiSz(self.sibling_values(resource, &ADDRESS_TYPES, "Address").collect());
                }
                (FILE_SHARE_SERVER, Value::Sz(set)) if set.is_empty() => {
                    *value = Value::Sz(self.server_name(resource).unwrap_or_default());
                }
                _ => {}
            }
        }
    }

    /// Returns the non-empty values of a private property across all resources of these types in the same group.
    fn sibling_values<'a>(
        &'a self,
        resource: ResourceId,
        types: &'a [&str],
        property: &'a str,
    ) -> impl Iterator<Item = String> + 'a {
        let siblings = self.config.group(self.config.resource(resource).group).resources.iter();
        let has_type = move |id: &&ResourceId| {
            let type_name = &self.config.resource(**id).type_name;
            types.iter().any(|wanted| fold::equals(wanted, type_name))
        };
        let set = siblings.filter(has_type).filter_map(move |id| self.private_sz(*id, property));
        set.filter(|text| !text.trim().is_empty())
    }

    fn server_name(&self, resource: ResourceId) -> Option<String> {
        let name = self.sibling_values(resource, &[NETWORK_NAME], "Name").next()?;
        NetworkNames::read(|property| (property == "Name").then(|| name.clone())).map(|names| names.name)
    }
}
