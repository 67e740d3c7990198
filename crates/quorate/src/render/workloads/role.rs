//! Renders the plan of a role, for `role create --dry-run`.

use super::super::{Cell, Column, Page};
use crate::render::{printable, table};
use crate::view::RolePlanView;
use std::collections::BTreeMap;

pub(crate) fn role_plan_page(page: &Page, plan: &RolePlanView) -> String {
    let columns =
        [Column::name("RESOURCE"), Column::fixed("TYPE"), Column::cause("SETTINGS"), Column::name("DEPENDS ON")];
    let rows: Vec<Vec<Cell>> = plan
        .resources
        .iter()
        .map(|resource| {
            vec![
                Cell::new(&resource.name),
                Cell::new(resource.type_name),
                Cell::new(settings(&resource.properties)),
                Cell::new(if resource.dependencies.is_empty() { "-" } else { &resource.dependencies }),
            ]
        })
        .collect();
    let mut text = format!("Group {} would have these resources:\n\n{}", plan.group, table(page, &columns, &rows));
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
