//! Renders views as human-readable tables and key-value lists that fit the page, however long the names are.

mod access;
mod configuration;
mod database;
pub(crate) mod monitoring;
mod plan;
mod property;
mod status_flags;
pub(crate) mod storage;
mod table;
mod text;
pub(crate) mod topology;
pub(crate) mod workloads;

pub(crate) use access::access_list;
pub(crate) use access::secret_list;
pub(crate) use configuration::{changed_objects, configuration_page, history_page};
pub(crate) use database::{key_page, tree_page, value_page};
pub(crate) use monitoring::alert::{alert_list, alert_page, delivery_list};
pub(crate) use monitoring::check::check_line;
pub(crate) use monitoring::event::{event_page, events_page};
pub(crate) use monitoring::explain::{event_kind_page, explanation_page};
pub(crate) use monitoring::health::{findings_page, health_list};
pub(crate) use monitoring::overview::problem_sentence;
pub(crate) use monitoring::overview::{no_quorum_line, overview_page};
pub(crate) use plan::{losses_page, plan_page};
pub(crate) use property::property_list;
pub(crate) use storage::disk::disk_list;
pub(crate) use storage::volume::volume_list;
pub(crate) use table::{Cell, Page, Table, key_values};
pub(crate) use text::printable;
pub(crate) use topology::cluster::{cluster_page, status_page, upgrade_plan};
pub(crate) use topology::dns::name_server_page;
pub(crate) use topology::network::{network_interface_list, network_interface_page, network_list, network_page};
pub(crate) use topology::node::{node_list, node_page};
pub(crate) use topology::quorum::quorum_page;
pub(crate) use workloads::checkpoint::checkpoint_list;
pub(crate) use workloads::group::{group_list, group_page};
pub(crate) use workloads::group_set::{group_set_list, group_set_page};
pub(crate) use workloads::placement::{affinity_rule_list, affinity_rule_page, fault_domain_list, fault_domain_page};
pub(crate) use workloads::resource::{
    agent_list, log_line, resource_list, resource_page, resource_type_list, resource_type_page,
};
pub(crate) use workloads::role::role_plan_page;
pub(crate) use workloads::task::{task_list, task_page};

/// Joins names for one cell.
fn names(list: &[String]) -> String {
    if list.is_empty() { "none".to_owned() } else { list.join(", ") }
}

/// Renders one line per item, or `fallback` if there are none.
pub(crate) fn lines(list: &[String], fallback: &str) -> String {
    if list.is_empty() {
        return fallback.to_owned();
    }
    list.iter().map(|line| text::printable(line) + "\n").collect()
}

/// Returns the text, or `-` if it is absent.
fn or_dash(text: Option<&str>) -> &str {
    text.unwrap_or("-")
}

#[cfg(test)]
mod tests;
