//! Queries about Network Name resources: the host name that a resource sees, and the names and addresses that clients
//! resolve.

use crate::state::State;
use api::keys;
use api::name_server::NameServer;
use model::{ResourceId, ResourceState, Value, fold};
use resource_schema::{ADDRESS_PROVIDERS, NETWORK_NAME, NetworkNames, ResourceClass, aliases};

/// A Network Name as clients should resolve it. The names and addresses are not validated.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KnownName {
    /// The names, primary name first.
    pub names: Vec<String>,
    pub addresses: Vec<String>,
}

impl State {
    /// Returns the names of the nearest Network Name that the resource depends on. With UseNetworkName, falls back to
    /// the first Network Name in its group.
    pub(crate) fn network_names_for(&self, resource: ResourceId) -> Option<NetworkNames> {
        let near = self.providers_breadth_first(resource);
        let uses_network_name = self.explicit_private(resource, "UseNetworkName") == Some(&Value::Dword(1));
        let siblings = &self.config.group(self.config.resource(resource).group).resources;
        let mut all = near.iter().chain(siblings.iter().filter(|_| uses_network_name));
        self.network_names_of(*all.find(|id| self.is_network_name(**id))?)
    }

    pub(super) fn network_names_of(&self, name: ResourceId) -> Option<NetworkNames> {
        let names = NetworkNames::read(|property| self.private_sz(name, property))?;
        Some(names.with_default_domain(self.name_server().domain()))
    }

    pub(super) fn is_network_name(&self, resource: ResourceId) -> bool {
        fold::equals(&self.config.resource(resource).type_name, NETWORK_NAME)
    }

    /// Returns the resource and its transitive providers, breadth first.
    pub(crate) fn providers_breadth_first(&self, resource: ResourceId) -> Vec<ResourceId> {
        let mut near = vec![resource];
        let mut next = 0;
        while let Some(dependent) = near.get(next).copied() {
            for provider in self.config.resource(dependent).dependencies.providers() {
                if !near.contains(provider) {
                    near.push(*provider);
                }
            }
            next += 1;
        }
        near
    }

    /// Returns the DNS server at which names are registered.
    pub fn name_server(&self) -> NameServer {
        let values = self.hive.key(keys::PARAMETERS).into_iter().flat_map(|key| key.values());
        NameServer::read(values)
    }

    /// Returns the static or DHCP addresses that a Network Name depends on. An address that is not assigned yet is
    /// empty.
    fn provider_addresses(&self, name: ResourceId) -> Vec<(ResourceId, String)> {
        let of_class = |id: &ResourceId| {
            let known = resource_schema::find(&self.config.resource(*id).type_name);
            known.is_some_and(|known| known.class == ResourceClass::Network)
        };
        self.providers_breadth_first(name)
            .into_iter()
            .filter(of_class)
            .map(|id| (id, self.effective_address(id)))
            .collect()
    }

    /// Returns the address that an address resource serves: the static one, or the last one from DHCP.
    pub(crate) fn effective_address(&self, id: ResourceId) -> String {
        self.private_sz(id, if self.uses_dhcp(id) { "DhcpAddress" } else { "Address" }).unwrap_or_default()
    }

    pub(super) fn uses_dhcp(&self, id: ResourceId) -> bool {
        self.explicit_private(id, "EnableDhcp") == Some(&Value::Dword(1))
    }

    /// Adds a Network Name's addresses to the properties that its resource host receives.
    pub(crate) fn add_address_providers(&self, resource: ResourceId, properties: &mut Vec<(String, Value)>) {
        if !self.is_network_name(resource) {
            return;
        }
        set_address_providers(properties, &self.provider_addresses(resource));
    }

    /// Returns every Network Name that has addresses. Only online addresses are listed, unless none is online or
    /// RegisterAllProvidersIP is set.
    pub fn known_names(&self) -> Vec<KnownName> {
        let all = self.config.resources.values().filter(|resource| self.is_network_name(resource.id));
        all.filter_map(|resource| self.known_name(resource.id)).collect()
    }

    fn known_name(&self, name: ResourceId) -> Option<KnownName> {
        let of_name = self.network_names_of(name)?;
        let providers = self.provider_addresses(name);
        let is_online = |id: &ResourceId| {
            self.runtime.resources.get(id).is_some_and(|runtime| runtime.state == ResourceState::Online)
        };
        let registers_all = self.explicit_private(name, "RegisterAllProvidersIP") == Some(&Value::Dword(1))
            || !providers.iter().any(|(id, _)| is_online(id));
        let selected =
            providers.into_iter().filter(|(id, address)| !address.is_empty() && (registers_all || is_online(id)));
        let addresses: Vec<String> = selected.map(|(_, address)| address).collect();
        let mut names = vec![of_name.fqdn(), of_name.host];
        names.extend(aliases(&self.private_sz(name, "Aliases").unwrap_or_default()).map(str::to_owned));
        names.dedup();
        (!addresses.is_empty()).then_some(KnownName { names, addresses })
    }
}

/// Lists address resources for a resource host, which knows a new DHCP address before the cluster does.
pub(super) fn set_address_providers(properties: &mut Vec<(String, Value)>, providers: &[(ResourceId, String)]) {
    let lines = providers.iter().map(|(id, address)| format!("{id} {}", address.trim()).trim_end().to_owned());
    properties.retain(|(name, _)| !fold::equals(name, ADDRESS_PROVIDERS));
    properties.push((ADDRESS_PROVIDERS.to_owned(), Value::MultiSz(lines.collect())));
}
