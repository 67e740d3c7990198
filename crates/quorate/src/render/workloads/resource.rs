//! Renders resources and resource types.

use super::super::{Cell, Page, Table, key_values, names, or_dash};
use crate::render::monitoring::event::short_time;
use crate::render::status_flags;
use crate::render::text::printable;
use crate::view::{AgentView, LogLineView, ResourceDetailView, ResourceTypeView, ResourceView};

pub(crate) fn resource_list(page: &Page, resources: &[ResourceView]) -> String {
    Table::of(resources)
        .name("RESOURCE", |resource| Cell::new(&resource.name))
        .name("GROUP", |resource| Cell::new(&resource.group))
        .name("TYPE", |resource| Cell::new(&resource.type_name))
        .fixed("STATE", |resource| Cell::state(&resource.state))
        .name("OWNER", |resource| Cell::new(or_dash(resource.owner.as_deref())))
        .cause("STATUS", |resource| Cell::new(resource.status_text.as_deref().unwrap_or_default()))
        .render(page)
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
    Table::of(types)
        .name("TYPE", |resource_type| Cell::new(&resource_type.name))
        .name("DISPLAY NAME", |resource_type| Cell::new(&resource_type.display_name))
        .name("RUN BY", |resource_type| Cell::new(&resource_type.dll_name))
        .fixed("RESOURCES", |resource_type| Cell::number(resource_type.resources.len()))
        .fixed("BUILT IN", |resource_type| Cell::yes_or_no(resource_type.built_in))
        .render(page)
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
        ("Built in", Cell::yes_or_no(resource_type.built_in)),
    ];
    key_values(page, &list)
}

pub(crate) fn agent_list(page: &Page, agents: &[AgentView]) -> String {
    if agents.is_empty() {
        return "No OCF agents are installed on this machine; Debian's resource-agents package has 140.".to_owned();
    }
    Table::of(agents)
        .name("TYPE", |agent| Cell::new(&agent.name))
        .fixed("USABLE", |agent| Cell::yes_or_no(agent.refused.is_none()))
        .text("DESCRIPTION", |agent| match agent.meaning.as_str() {
            "" => Cell::new(agent.refused.as_deref().unwrap_or_default()),
            meaning => Cell::new(meaning),
        })
        .render(page)
}
