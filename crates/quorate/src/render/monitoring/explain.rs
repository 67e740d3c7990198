//! Renders `explain`, with the most important facts first and the suggested commands last.

use super::super::{Cell, Page, Table};
use super::event::short_time;
use crate::render::text::{format_duration, printable};
use crate::view::{EventKindView, EventView, ExplanationView, StatementView};

pub(crate) fn explanation_page(page: &Page, view: &ExplanationView) -> String {
    let mut text = format!("{}\n", printable(&view.summary));
    let nodes = if view.kind == Some("network") { "Its interfaces" } else { "Other nodes" };
    // Explanations of the past always have gaps, and those of the present never do.
    let is_past = !view.not_recorded.is_empty();
    let [obstacles, placement, ahead] = match is_past {
        true => ["What was blocking it", "Why it was on that node", "What happened next"],
        false => ["What is blocking it", "Why it is on this node", "What happens next"],
    };
    let sentence = |statement: &StatementView| sentence(statement, is_past);
    add_section(&mut text, obstacles, view.obstacles.iter().map(sentence));
    add_section(&mut text, placement, view.placed.iter().map(sentence));
    add_section(&mut text, nodes, view.nodes.iter().map(sentence));
    add_section(&mut text, ahead, view.ahead.iter().map(sentence));
    if !view.chain.is_empty() {
        // The cluster may have recovered since.
        let title = if view.kind == Some("cluster") { "Most recent incident" } else { "What led to this" };
        text.push_str(&format!("\n{title}:\n"));
        text.push_str(&chain(page, &view.chain));
    }
    add_section(&mut text, "Not recorded", view.not_recorded.iter().map(|gap| printable(gap).into_owned()));
    for other in &view.others {
        text.push_str(&format!("\nA {other} also has this name; use --kind {other}\n"));
    }
    for (position, next) in view.next.iter().enumerate() {
        text.push_str(&format!("{}{}\n", if position == 0 { "\nnext:  " } else { "       " }, printable(next)));
    }
    text
}

/// Formats a statement: `in 5 s: Resource "app" is started again. [policies 5.2]`. For the past, the prefix is `5 s
/// later: `.
fn sentence(statement: &StatementView, is_past: bool) -> String {
    let when = match statement.in_ms {
        None => String::new(),
        Some(ms) if is_past => format!("{} later: ", format_duration(ms)),
        Some(ms) => format!("in {}: ", format_duration(ms)),
    };
    let rule = statement.rule.as_ref().map_or(String::new(), |rule| format!(" [{rule}]"));
    format!("{when}{}{rule}", printable(&statement.text))
}

fn add_section(text: &mut String, title: &str, lines: impl Iterator<Item = String>) {
    for (position, line) in lines.enumerate() {
        if position == 0 {
            text.push_str(&format!("\n{title}:\n"));
        }
        text.push_str(&format!("  {line}\n"));
    }
}

/// Renders the events with their numbers, for use with `quorate events --explain`.
fn chain(page: &Page, events: &[EventView]) -> String {
    Table::of(events)
        .fixed("TIME (UTC)", |event| Cell::new(short_time(&event.time)))
        .name("OBJECT", |event| Cell::new(event.subject_name.as_deref().unwrap_or("-")))
        .fixed("EVENT", |event| Cell::new(event.number.map_or("-".to_owned(), |number| number.to_string())))
        .name("WHAT HAPPENED", |event| Cell::coloured_as(&event.level, event.text.trim_end_matches('.')))
        .render(page)
}

pub(crate) fn event_kind_page(_: &Page, view: &EventKindView) -> String {
    let EventKindView { number, meaning: description, cause, action } = view;
    format!("Event {number}: {description}\n\nCause: {cause}\nWhat to do: {action}\n")
}
