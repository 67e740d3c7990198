//! Renders shared volumes.

use super::super::{Cell, Page, Table, or_dash};
use crate::view::{VolumeOnNodeView, VolumeView};

pub(crate) fn volume_list(page: &Page, volumes: &[VolumeView]) -> String {
    if volumes.is_empty() {
        return "No shared volumes.".to_owned();
    }
    Table::of(volumes)
        .name("VOLUME", |volume| Cell::new(&volume.name))
        .name("DIRECTORY", |volume| Cell::new(&volume.folder))
        .name("DISK", |volume| Cell::new(&volume.disk))
        .name("SERVED BY", |volume| Cell::new(or_dash(volume.coordinator.as_deref())))
        .cause("ON NODES", on_nodes)
        .render(page)
}

fn on_nodes(volume: &VolumeView) -> Cell {
    let nodes: Vec<String> = volume.nodes.iter().map(on_node).collect();
    let is_mounted = volume.nodes.iter().all(|node| node.state == "redirected" || node.state == "direct");
    Cell::coloured_as(if is_mounted { "Online" } else { "Warning" }, &nodes.join(", "))
}

fn on_node(node: &VolumeOnNodeView) -> String {
    let why = node.reason.as_deref().map_or_else(String::new, |reason| format!(" ({reason})"));
    let users = node.users.as_deref().map_or_else(String::new, |users| format!(", used by {users}"));
    format!("{} {}{why}{users}", node.node, node.state)
}
