//! Renders a plan: which groups move, stop and start, in what order, and for how long.

use super::text::{format_duration, printable};
use super::{Cell, Page, Table, changed_objects, lines, or_dash};
use crate::view::{EventView, LossView, PlanView, PlannedGroupView};

pub(crate) fn plan_page(page: &Page, view: &PlanView) -> String {
    let mut text = changed_objects(&view.changes) + &lines(&view.notes, "");
    if !text.is_empty() {
        text.push('\n');
    }
    if view.quorum_lost {
        text.push_str("The remaining nodes have no majority, so everything stops.\n\n");
    }
    if view.groups.is_empty() {
        let scope = if view.notes.is_empty() { "No" } else { "Apart from that, no" };
        text.push_str(&format!("{scope} group would move, start or stop.\n"));
    } else {
        text.push_str(&groups_table(page, &view.groups));
    }
    for group in view.groups.iter().filter(|group| group.because.is_some()) {
        text.push_str(&format!("\n{}\n", printable(&explain_not_running(group))));
    }
    // A move or drain that would be given up has its reason only in an event.
    let lacks_row = |event: &EventView| {
        view.groups.is_empty()
            || event.subject_kind == Some("group")
                && view.groups.iter().all(|it| event.subject_name.as_ref() != Some(&it.name))
    };
    for event in view.events.iter().filter(|event| event.level != "Information" && lacks_row(event)) {
        text.push_str(&format!("Expected event: {}\n", printable(&event.text)));
    }
    text.push_str(&match (view.at_rest, view.duration_ms) {
        _ if view.quorum_lost || view.groups.is_empty() => String::new(),
        (false, _) => "\nThe cluster would not settle on its own.\n".to_owned(),
        (true, None) => {
            "\nThe total time is unknown, because a resource has never been started or stopped in this cluster.\n"
                .to_owned()
        }
        (true, Some(ms)) => format!("\nThe cluster settles after {}.\n", format_duration(ms)),
    });
    if let Some(command) = &view.command {
        text.push_str(&format!("\nNothing was changed. To apply exactly this plan, run:\n  {}\n", printable(command)));
    }
    text
}

fn groups_table(page: &Page, groups: &[PlannedGroupView]) -> String {
    let colour = |group: &PlannedGroupView| match group.effect.as_str() {
        "stops" => "Error",
        "moves" | "restarts" => "Warning",
        _ => "Information",
    };
    let begins = |ms: u64| if ms == 0 { "at once".to_owned() } else { format!("after {}", format_duration(ms)) };
    let is_permanent = |group: &PlannedGroupView| !["moves", "restarts", "starts"].contains(&group.effect.as_str());
    let downtime = |group: &PlannedGroupView| match group.lasts_ms {
        _ if is_permanent(group) => "-".to_owned(),
        None => "unknown".to_owned(),
        Some(ms) => format_duration(ms),
    };
    Table::of(groups)
        .name("GROUP", |group| Cell::new(&group.name))
        .fixed("WHAT", |group| Cell::coloured_as(colour(group), &group.effect))
        .name("FROM", |group| Cell::new(or_dash(group.from.as_deref())))
        .name("TO", |group| Cell::new(or_dash(group.to.as_deref())))
        .fixed("BEGINS", |group| Cell::new(begins(group.begins_ms)))
        .fixed("DOWNTIME", |group| Cell::new(downtime(group)))
        .render(page)
}

fn explain_not_running(group: &PlannedGroupView) -> String {
    let because = group.because.as_deref().unwrap_or_default();
    let refused = group.refused.iter().map(|it| format!("; not {}: {}", it.node, it.reason.trim_end_matches('.')));
    format!("{} would not run, because {because}{}.", group.name, refused.collect::<String>())
}

pub(crate) fn losses_page(page: &Page, losses: &[LossView]) -> String {
    if losses.is_empty() {
        return "No node is up.\n".to_owned();
    }
    let stops = |loss: &LossView| {
        let stops: Vec<&str> = loss.stops.iter().map(|group| group.name.as_str()).collect();
        match stops.as_slice() {
            _ if loss.quorum_lost => Cell::coloured_as("Error", "all: no majority is left"),
            [] => Cell::coloured_as("Information", "none"),
            stops => Cell::coloured_as("Error", &stops.join(", ")),
        }
    };
    Table::of(losses)
        .name("LOST NODE", |loss| Cell::new(&loss.node))
        .fixed("GROUPS THAT MOVE", |loss| Cell::number(loss.moves))
        .name("GROUPS THAT STOP", stops)
        .render(page)
}
