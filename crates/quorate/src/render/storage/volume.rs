//! Renders shared volumes.

use super::super::{Cell, Column, Page, or_dash};
use crate::render::table;
use crate::view::{VolumeOnNodeView, VolumeView};

pub(crate) fn volume_list(page: &Page, volumes: &[VolumeView]) -> String {
    if volumes.is_empty() {
        return "No shared volumes.".to_owned();
    }
    let columns = [
        Column::name("VOLUME"),
        Column::name("DIRECTORY"),
        Column::name("DISK"),
        Column::name("SERVED BY"),
        Column::cause("ON NODES"),
    ];
    let row = |volume: &VolumeView| {
        let nodes: Vec<String> = volume.nodes.iter().map(on_node).collect();
        let colour = match volume.nodes.iter().all(|node| node.state == "redirected" || node.state == "direct") {
            true => "Online",
            false => "Warning",
        };
        vec![
            Cell::new(&volume.name),
            Cell::new(&volume.folder),
            Cell::new(&volume.disk),
            Cell::new(or_dash(volume.coordinator.as_deref())),
            Cell::coloured_as(colour, &nodes.join(", ")),
        ]
    };
    table(page, &columns, &volumes.iter().map(row).collect::<Vec<_>>())
}

fn on_node(node: &VolumeOnNodeView) -> String {
    let why = node.reason.as_deref().map_or_else(String::new, |reason| format!(" ({reason})"));
    let users = node.users.as_deref().map_or_else(String::new, |users| format!(", used by {users}"));
    format!("{} {}{why}{users}", node.node, node.state)
}
