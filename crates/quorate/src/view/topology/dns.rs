//! JSON output of `network dns show`.

use super::super::text_or_none;
use client as wire;
use resource_schema::NETWORK_NAME;
use serde::Serialize;

#[derive(Serialize, Debug)]
pub(crate) struct NameServerView {
    /// `dns`, `hosts-file` or `nowhere`.
    pub(crate) registered_in: &'static str,
    pub(crate) server: Option<String>,
    pub(crate) zone: Option<String>,
    /// Name of the TSIG key.
    pub(crate) key: Option<String>,
    pub(crate) names: Vec<RegisteredNameView>,
}

#[derive(Serialize, Debug)]
pub(crate) struct RegisteredNameView {
    /// Name of the Network Name resource.
    pub(crate) resource: String,
    pub(crate) state: String,
    /// Where the name is registered, or why it is not.
    pub(crate) status_text: Option<String>,
    pub(crate) status_code: u32,
}

impl NameServerView {
    pub(crate) fn new(server: wire::NameServer, resources: Vec<wire::ResourceView>) -> NameServerView {
        let names = resources.into_iter().filter(|resource| resource.type_name == NETWORK_NAME);
        let names = names.map(|resource| RegisteredNameView {
            resource: resource.name,
            state: resource.state,
            status_text: text_or_none(resource.status_text),
            status_code: resource.status_code,
        });
        let registered_in = match &server {
            server if server.hosts_file => "hosts-file",
            server if server.address.is_empty() => "nowhere",
            _ => "dns",
        };
        NameServerView {
            registered_in,
            server: text_or_none(server.address),
            zone: text_or_none(server.zone),
            key: text_or_none(server.key_name),
            names: names.collect(),
        }
    }
}
