//! Renders nodes.

use super::super::{Cell, Page, Table, key_values, names, or_dash};
use crate::render::status_flags;
use crate::view::NodeView;

pub(crate) fn node_list(page: &Page, nodes: &[NodeView]) -> String {
    Table::of(nodes)
        .name("NODE", |node| Cell::new(&node.name))
        .fixed("ID", |node| Cell::number(node.id))
        .fixed("STATE", node_state)
        .fixed("PID", |node| Cell::new(node.pid.map_or("-".to_owned(), |pid| pid.to_string())))
        .fixed("ROLE", |node| Cell::new(role(node)))
        .fixed("GROUPS", |node| Cell::number(node.groups.len()))
        .name("ADDRESS", |node| Cell::new(&node.address))
        .render(page)
}

/// Returns the node's state for a table, which has no room for its status flags.
pub(crate) fn node_state(node: &NodeView) -> Cell {
    let is_isolated = u64::from(node.status_information) & status_flags::NODE_ISOLATED != 0;
    Cell::state(if is_isolated { "Isolated" } else { &node.state })
}

fn role(node: &NodeView) -> &'static str {
    match (node.is_leader, node.is_voter) {
        (true, _) => "leader",
        (false, true) => "voter",
        (false, false) => "-",
    }
}

/// Formats the supported functional levels: `1` or `1 to 2.1`.
fn levels(node: &NodeView) -> String {
    match (&node.lowest_version, &node.highest_version) {
        (Some(lowest), Some(highest)) if lowest == highest => lowest.clone(),
        (Some(lowest), Some(highest)) => format!("{lowest} to {highest}"),
        _ => "-".into(),
    }
}

pub(crate) fn node_page(page: &Page, node: &NodeView) -> String {
    let milliseconds = |time: Option<u64>| time.map_or("-".to_owned(), |time| format!("{time} ms"));
    let mut list = vec![
        ("Node", Cell::new(&node.name)),
        ("Id", Cell::number(node.id)),
        ("State", Cell::state(&node.state)),
        ("Service pid", Cell::new(node.pid.map_or("-".to_owned(), |pid| pid.to_string()))),
        ("Role", Cell::new(role(node))),
        ("Address", Cell::new(&node.address)),
        ("Groups", Cell::new(names(&node.groups))),
        ("Version", Cell::new(or_dash(node.version.as_deref()))),
        ("Functional levels", Cell::new(levels(node))),
        ("Incarnation", Cell::new(or_dash(node.incarnation.as_deref()))),
        ("Lease left", Cell::new(milliseconds(node.lease_remaining_ms))),
        ("Last contact", Cell::new(milliseconds(node.last_contact_ms))),
        ("Storage generation", Cell::number(node.storage)),
    ];
    if let Some(offered) = node.memory_offered_mb.filter(|_| node.memory_needed_mb > 0) {
        list.insert(7, ("Memory promised", Cell::new(format!("{} of {offered} MB", node.memory_needed_mb))));
    }
    if let Some(status) = status_flags::of_node(node.status_information) {
        list.insert(3, ("Condition", Cell::new(status)));
    }
    if let Some(target) = &node.drain_target {
        list.insert(4, ("Drained to", Cell::new(target)));
    }
    key_values(page, &list)
}
