//! Checks that this node's libvirt neither defines nor runs a domain of the cluster by itself. With a definition,
//! libvirt or an administrator could start the domain a second time.

use crate::finding::finding;
use crate::runtime::display::node_name;
use cluster_state::State;
use libvirt::{Definition, definition_file, runs_outside_cluster};
use model::{NodeId, fold, shell_word};
use proto::client::Finding;
use proto::client::Severity::Error;
use resource_schema::types::libvirt_domain::{DEFINITIONS_CHECK, DOMAIN_XML, LIBVIRT_DOMAIN};

pub async fn findings(state: &State, me: NodeId) -> Vec<Finding> {
    let state = state.clone();
    let check = move || {
        let domains = state.config().resources.values().filter(|it| fold::equals(&it.type_name, LIBVIRT_DOMAIN));
        let starts = domains.filter_map(|resource| state.next_start_spec(resource.id));
        let definitions = starts.filter_map(|start| Definition::parse(start.text(DOMAIN_XML)).ok());
        let report = |definition: Definition| {
            let name = definition.name();
            let (problem, command) = if runs_outside_cluster(name) {
                ("runs in libvirt outside the cluster's control", "shutdown")
            } else if definition_file(name).exists() {
                ("is defined in libvirt, which could start it a second time", "undefine --keep-nvram --keep-tpm")
            } else {
                return None;
            };
            let (text, next) =
                (format!("the domain {name} {problem}"), format!("virsh {command} {}", shell_word(name)));
            Some(finding(Error, &node_name(&state, me), DEFINITIONS_CHECK, text, &next))
        };
        definitions.filter_map(report).collect()
    };
    tokio::task::spawn_blocking(check).await.unwrap_or_default()
}
