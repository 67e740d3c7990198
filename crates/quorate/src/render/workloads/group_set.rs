//! Renders group sets.

use super::super::{Cell, Page, Table, key_values, names, or_dash};
use crate::view::GroupSetView;

pub(crate) fn group_set_list(page: &Page, sets: &[GroupSetView]) -> String {
    if sets.is_empty() {
        return "No group sets.".to_owned();
    }
    Table::of(sets)
        .name("GROUP SET", |set| Cell::new(&set.name))
        .fixed("READY", |set| Cell::new(ready(set)))
        .fixed("GLOBAL", |set| Cell::new(if set.is_global { "yes" } else { "-" }))
        .name("GROUPS", |set| Cell::new(names(&set.groups)))
        .name("STARTS AFTER", |set| Cell::new(names(&set.depends_on)))
        .render(page)
}

fn ready(set: &GroupSetView) -> String {
    match (set.ready, set.ready_in_ms) {
        (true, _) => "yes".into(),
        (false, Some(ms)) => format!("in {} s", ms.div_ceil(1000)),
        (false, None) => "no".into(),
    }
}

pub(crate) fn group_set_page(page: &Page, set: &GroupSetView) -> String {
    let count = set.startup_count.map_or("all".into(), |count| count.to_string());
    let setting = or_dash(set.startup_setting.as_deref());
    let list = [
        ("Group set", Cell::new(&set.name)),
        ("Ready", Cell::new(ready(set))),
        ("Groups", Cell::new(names(&set.groups))),
        ("Groups required", Cell::new(format!("{count}, in state {setting}, plus {} s delay", set.startup_delay_s))),
        ("Starts after", Cell::new(names(&set.depends_on))),
        ("Other clusters", Cell::new(names(&set.depends_on_remote))),
        ("Dependent sets", Cell::new(names(&set.dependent_sets))),
        ("Dependent groups", Cell::new(names(&set.dependent_groups))),
        ("Global", Cell::new(if set.is_global { "yes: everything else starts after it" } else { "no" })),
        ("Id", Cell::new(&set.id)),
    ];
    key_values(page, &list)
}
