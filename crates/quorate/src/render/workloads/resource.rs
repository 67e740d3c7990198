//! Renders resources and resource types.

use super::super::{Cell, Column, Page, key_values, names, or_dash};
use crate::render::monitoring::event::short_time;
use crate::render::text::printable;
use crate::render::{status_flags, table};
use crate::view::{AgentView, LogLineView, ResourceDetailView, ResourceTypeView, ResourceView};

pub(crate) fn resource_list(page: &Page, resources: &[ResourceView]) -> String {
    let columns = [
        Column::name("RESOURCE"),
        Column::name("GROUP"),
        Column::name("TYPE"),
        Column::fixed("STATE"),
        Column::name("OWNER"),
        Column::cause("STATUS"),
    ];
    let rows: Vec<Vec<Cell>> = resources
        .iter()
        .map(|resource| {
            vec![
                Cell::new(&resource.name),
                Cell::new(&resource.group),
                Cell::new(&resource.type_name),
                Cell::state(&resource.state),
                Cell::new(or_dash(resource.owner.as_deref())),
                Cell::new(resource.status_text.as_deref().unwrap_or_default()),
            ]
        })
        .collect();
    table(page, &columns, &rows)
}

/// Formats a log line: `2026-01-31 12:00:00.123  n1  listening on 8080`.
pub(crate) fn log_line(line: &LogLineView) -> String {
    let source = if line.stream == "host" { " (quorate)" } else { "" };
    format!("{}  {}{source}  {}", short_time(&line.time), line.node, printable(&line.text))
}

pub(crate) fn resource_page(page: &Page, detail: &ResourceDetailView) -> String {
    let mut text = resource_details(page, detail);
    if !detail.last_words.is_empty() {
        text.push_str("\nLast output:\n");
        detail.last_words.iter().for_each(|line| text.push_str(&format!("  {}\n", log_line(line))));
    }
    text
}

fn resource_details(page: &Page, ResourceDetailView { resource, usage, .. }: &ResourceDetailView) -> String {
    let mut list = vec![
        ("Resource", Cell::new(&resource.name)),
        ("Type", Cell::new(&resource.type_name)),
        ("State", Cell::state(&resource.state)),
        ("Status", Cell::new(or_dash(resource.status_text.as_deref()))),
        ("Status code", Cell::number(resource.status_code)),
        ("Group", Cell::new(&resource.group)),
        ("Owner", Cell::new(or_dash(resource.owner.as_deref()))),
        ("Desired", Cell::new(if resource.persistent_state == 0 { "offline" } else { "online" })),
        ("Depends on", Cell::new(or_dash(resource.dependencies.as_deref()))),
        ("Possible owners", Cell::new(names(&resource.possible_owners))),
        ("Restarts", Cell::number(resource.restart_count)),
        ("Attempt", Cell::number(resource.attempt)),
        ("Epoch", Cell::number(resource.epoch)),
        ("Id", Cell::new(&resource.id)),
    ];
    if let Some(usage) = usage {
        list.extend([
            ("Processes", Cell::number(usage.processes)),
            ("Memory", Cell::new(format!("{} MB", usage.memory_bytes.div_ceil(1 << 20)))),
            ("CPU time", Cell::new(crate::render::text::format_duration(usage.cpu_ms))),
        ]);
    }
    if resource.maintenance {
        list.insert(3, ("Maintenance", Cell::new("on: failed health checks are ignored")));
    }
    if let Some(status) = status_flags::of_resource(resource.status_information) {
        list.insert(3, ("Condition", Cell::new(status)));
    }
    key_values(page, &list)
}

pub(crate) fn resource_type_list(page: &Page, types: &[ResourceTypeView]) -> String {
    let columns = [
        Column::name("TYPE"),
        Column::name("DISPLAY NAME"),
        Column::name("RUN BY"),
        Column::fixed("RESOURCES"),
        Column::fixed("BUILT IN"),
    ];
    let rows: Vec<Vec<Cell>> = types
        .iter()
        .map(|resource_type| {
            vec![
                Cell::new(&resource_type.name),
                Cell::new(&resource_type.display_name),
                Cell::new(&resource_type.dll_name),
                Cell::number(resource_type.resources.len()),
                Cell::new(if resource_type.built_in { "yes" } else { "no" }),
            ]
        })
        .collect();
    table(page, &columns, &rows)
}

pub(crate) fn resource_type_page(page: &Page, resource_type: &ResourceTypeView) -> String {
    let list = [
        ("Resource type", Cell::new(&resource_type.name)),
        ("Display name", Cell::new(&resource_type.display_name)),
        ("Run by", Cell::new(&resource_type.dll_name)),
        ("LooksAlive interval", Cell::new(format!("{} ms", resource_type.looks_alive_ms))),
        ("IsAlive interval", Cell::new(format!("{} ms", resource_type.is_alive_ms))),
        ("Possible owners", Cell::new(names(&resource_type.possible_owners))),
        ("Resources", Cell::new(names(&resource_type.resources))),
        ("Class", Cell::number(resource_type.resource_class)),
        ("Built in", Cell::new(if resource_type.built_in { "yes" } else { "no" })),
    ];
    key_values(page, &list)
}

pub(crate) fn agent_list(page: &Page, agents: &[AgentView]) -> String {
    if agents.is_empty() {
        return "No OCF agents are installed on this machine; Debian's resource-agents package has 140.".to_owned();
    }
    let columns = [Column::name("TYPE"), Column::fixed("USABLE"), Column::text("DESCRIPTION")];
    let row = |agent: &AgentView| {
        let usable = if agent.refused.is_none() { "yes" } else { "no" };
        let description =
            if agent.meaning.is_empty() { agent.refused.as_deref().unwrap_or_default() } else { &agent.meaning };
        vec![Cell::new(&agent.name), Cell::new(usable), Cell::new(description)]
    };
    table(page, &columns, &agents.iter().map(row).collect::<Vec<_>>())
}
