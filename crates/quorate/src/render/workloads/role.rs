//! Renders the plan of a role, for `role create --dry-run`.

use super::super::{Cell, Column, Page};
use crate::render::table;
use crate::view::RolePlanView;

pub(crate) fn role_plan_page(page: &Page, plan: &RolePlanView) -> String {
    let columns =
        [Column::name("RESOURCE"), Column::fixed("TYPE"), Column::cause("SETTINGS"), Column::name("DEPENDS ON")];
    let rows: Vec<Vec<Cell>> = plan
        .resources
        .iter()
        .map(|resource| {
            let setting = |(name, value): (&String, &String)| match value.lines().count() {
                0 | 1 => format!("{name}={value}"),
                lines => format!("{name}=({lines} lines; see -o json)"),
            };
            let settings: Vec<String> = resource.properties.iter().map(setting).collect();
            vec![
                Cell::new(&resource.name),
                Cell::new(resource.type_name),
                Cell::new(settings.join("; ")),
                Cell::new(if resource.dependencies.is_empty() { "-" } else { &resource.dependencies }),
            ]
        })
        .collect();
    format!("Group {} would have these resources:\n\n{}", plan.group, table(page, &columns, &rows))
}
