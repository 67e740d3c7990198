//! Renders groups.

use super::super::{Cell, Page, Table, key_values, names, or_dash};
use crate::render::status_flags;
use crate::view::{GroupDetailView, GroupView};

pub(crate) fn group_list(page: &Page, groups: &[GroupView]) -> String {
    Table::of(groups)
        .name("GROUP", |group| Cell::new(&group.name))
        .fixed("STATE", |group| Cell::state(&group.state))
        .name("OWNER", |group| Cell::new(or_dash(group.owner.as_deref())))
        .cause("REASON", |group| Cell::new(group.waiting.as_deref().or(group.reason.as_deref()).unwrap_or_default()))
        .render(page)
}

pub(crate) fn group_page(page: &Page, detail: &GroupDetailView) -> String {
    let group = &detail.group;
    let mut list = vec![
        ("Group", Cell::new(&group.name)),
        ("State", Cell::state(&group.state)),
        ("Owner", Cell::new(or_dash(group.owner.as_deref().filter(|_| detail.copies.is_none())))),
    ];
    let set = group.depends_on_set.iter().map(|set| format!("group set {set}"));
    let after: Vec<String> = group.depends_on.iter().cloned().chain(set).collect();
    let if_any = |all: &[String]| (!all.is_empty()).then(|| names(all));
    let optional = [
        ("Condition", status_flags::of_group(group.status_information)),
        ("Drained from", group.drained_from.clone()),
        ("Url", group.url.clone()),
        ("Waiting because", group.waiting.clone()),
        ("Starts after", if_any(&after)),
        ("Group set", group.group_set.clone()),
        ("Forbidden nodes", if_any(&detail.forbidden_nodes)),
        ("Node checks", if_any(&detail.node_checks)),
        ("Failback", group.failback.clone()),
    ];
    list.extend(optional.into_iter().filter_map(|(label, text)| Some((label, Cell::new(text?)))));
    list.extend([
        ("Reason", Cell::new(or_dash(group.reason.as_deref()))),
        ("Epoch", Cell::number(group.epoch)),
        ("Desired", Cell::new(if group.persistent_state == 0 { "offline" } else { "online" })),
        ("Preferred owners", Cell::new(names(&group.preferred_owners))),
        ("Priority", Cell::number(group.priority)),
        ("Failovers", Cell::number(group.failover_count)),
        ("Type", Cell::new(format!("{} ({})", group.type_name, group.group_type))),
        ("Id", Cell::new(&group.id)),
    ]);
    let mut text = key_values(page, &list);
    text.push('\n');
    if detail.resource_details.is_empty() {
        text.push_str("No resources.\n");
    } else {
        text.push_str(&resources_of_group(page, detail));
    }
    if let Some(copies) = &detail.copies {
        text.push('\n');
        text.push_str(&group_list(page, copies));
    }
    text
}

/// Renders a group's resources, with their dependencies in place of the group column.
fn resources_of_group(page: &Page, detail: &GroupDetailView) -> String {
    Table::of(&detail.resource_details)
        .name("RESOURCE", |resource| Cell::new(&resource.name))
        .name("TYPE", |resource| Cell::new(&resource.type_name))
        .fixed("STATE", |resource| Cell::state(&resource.state))
        .name("DEPENDS ON", |resource| Cell::new(or_dash(resource.dependencies.as_deref())))
        .cause("STATUS", |resource| Cell::new(resource.status_text.as_deref().unwrap_or_default()))
        .render(page)
}
