//! Renders the plan of a role, for `role create --dry-run`.

use super::super::{Cell, Page, Table};
use crate::render::printable;
use crate::view::RolePlanView;
use std::collections::BTreeMap;

pub(crate) fn role_plan_page(page: &Page, plan: &RolePlanView) -> String {
    let resources = Table::of(&plan.resources)
        .name("RESOURCE", |resource| Cell::new(&resource.name))
        .fixed("TYPE", |resource| Cell::new(resource.type_name))
        .cause("SETTINGS", |resource| Cell::new(settings(&resource.properties)))
        .name("DEPENDS ON", |resource| {
            Cell::new(if resource.dependencies.is_empty() { "-" } else { &resource.dependencies })
        });
    let mut text = format!("Group {} would have these resources:\n\n{}", plan.group, resources.render(page));
    if !plan.properties.is_empty() {
        text += &format!("\nIts properties: {}\n", printable(&settings(&plan.properties)));
    }
    for (name, check) in &plan.node_checks {
        text += &format!("Node check {name}: {}\n", printable(&settings(check)));
    }
    for other in plan.template.iter().chain(&plan.readers) {
        text += &format!("\n{}", role_plan_page(page, other));
    }
    text
}

fn settings(values: &BTreeMap<String, String>) -> String {
    let setting = |(name, value): (&String, &String)| match value.lines().count() {
        0 | 1 => format!("{name}={value}"),
        lines => format!("{name}=({lines} lines; see -o json)"),
    };
    Vec::from_iter(values.iter().map(setting)).join("; ")
}
