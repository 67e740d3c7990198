//! Renders `cluster show` and `node status`.

use super::super::{Cell, Page, Table, key_values, names, or_dash};
use crate::render::text::printable;
use crate::view::{ClusterView, StatusView, UpgradePlanView};

pub(crate) fn cluster_page(page: &Page, cluster: &ClusterView) -> String {
    let list = [
        ("Cluster", Cell::new(&cluster.name)),
        ("Quorum", Cell::yes_or_no(cluster.quorum)),
        (
            "Nodes",
            Cell::new(format!("{}, of which {} up and {} voting", cluster.nodes, cluster.nodes_up, cluster.voters)),
        ),
        ("Leader", Cell::new(or_dash(cluster.leader.as_deref()))),
        ("Groups", Cell::number(cluster.groups)),
        ("Resources", Cell::number(cluster.resources)),
        ("Functional level", Cell::new(functional_level(cluster))),
        ("Term", Cell::number(cluster.term)),
        ("Applied index", Cell::number(cluster.applied_index)),
        ("Time", Cell::new(&cluster.time)),
        ("Instance", Cell::new(&cluster.instance)),
    ];
    key_values(page, &list)
}

/// Formats the functional level: `1`, `1.2, mixed mode` or `2, upgrade in progress`.
fn functional_level(cluster: &ClusterView) -> String {
    let mut text = cluster.functional_level.to_string();
    if cluster.upgrade_version != 0 {
        text.push_str(&format!(".{}", cluster.upgrade_version));
    }
    match cluster.upgrade_target {
        None => text.push_str(", not all nodes support a higher level"),
        Some(target) if target > cluster.functional_level => text.push_str(&format!(", can be upgraded to {target}")),
        Some(_) => {}
    }
    if cluster.mixed_mode {
        text.push_str(", mixed mode");
    }
    if cluster.upgrade_in_progress {
        text.push_str(", upgrade in progress");
    }
    text
}

pub(crate) fn upgrade_plan(plan: &UpgradePlanView) -> String {
    let target = format!("version {} at functional level {}", printable(&plan.version), plan.target_level);
    let mut text = String::from_iter(plan.warnings.iter().map(|warning| format!("Warning: {}\n", printable(warning))));
    if plan.steps.is_empty() {
        return text + &format!("No step is left: every node runs {target}.\n");
    }
    text += &format!("To reach {target}:\n");
    for (index, step) in plan.steps.iter().enumerate() {
        text += &format!("{:>2}. {}\n", index + 1, printable(&step.text));
        text.extend(step.commands.iter().map(|command| format!("      {}\n", printable(command))));
    }
    text + "\nNothing was changed.\n"
}

pub(crate) fn status_page(page: &Page, status: &StatusView) -> String {
    let lease = status.lease_remaining_ms.map_or("none".to_owned(), |left| format!("{left} ms left"));
    let host = status.resource_host_pid.map_or("none".to_owned(), |pid| format!("pid {pid}"));
    let mut list = vec![
        ("Node", Cell::new(format!("{} ({})", status.node_name, status.node_id))),
        ("Cluster", Cell::new(&status.cluster_name)),
        ("Member", Cell::yes_or_no(status.member)),
        ("Lease", Cell::new(lease)),
        ("Leader", Cell::new(or_dash(status.leader.as_deref()))),
        ("Term", Cell::number(status.term)),
        ("Applied index", Cell::new(format!("{} of {}", status.applied_index, status.last_index))),
        ("Pid", Cell::number(status.pid)),
        ("Resource host", Cell::new(host)),
        ("Listens on", Cell::new(names(&status.listen_addresses))),
        ("Version", Cell::new(&status.version)),
        ("Uptime", Cell::new(format!("{} s", status.uptime_ms / 1000))),
    ];
    list.extend(status.warnings.iter().map(|warning| ("Warning", Cell::new(warning))));
    let mut text = key_values(page, &list);
    if !status.peers.is_empty() {
        text.push('\n');
        text.push_str(&peers(page, status));
    }
    text
}

fn peers(page: &Page, status: &StatusView) -> String {
    Table::of(&status.peers)
        .name("PEER", |peer| Cell::new(&peer.name))
        .name("ADDRESS", |peer| Cell::new(&peer.address))
        .fixed("CONNECTED", |peer| Cell::yes_or_no(peer.connected))
        .fixed("LAST CONTACT", |peer| {
            Cell::new(peer.last_contact_ms.map_or("-".to_owned(), |age| format!("{age} ms ago")))
        })
        .render(page)
}
