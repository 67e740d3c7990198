//! Renders events. Their text is wrapped but never truncated.

use super::super::{Cell, Page, Table};
use crate::view::EventView;
use jiff::tz::TimeZone;

/// Width of a timestamp such as `2026-01-31 12:00:00.123Z`.
const TIME_COLUMNS: usize = 24;

pub(crate) fn events_page(page: &Page, events: &[EventView], zone: &TimeZone) -> String {
    if events.is_empty() {
        return "No events.\n".to_owned();
    }
    let title = if events.iter().any(|event| local_time(&event.time, zone).is_some()) { "TIME" } else { "TIME (UTC)" };
    events_table(page, [title, "OBJECT", "WHAT HAPPENED"], events, zone)
}

/// Renders a single event of a stream, where the widths of later rows are unknown.
pub(crate) fn event_page(page: &Page, event: &EventView, zone: &TimeZone) -> String {
    let table = events_table(page, [""; 3], std::slice::from_ref(event), zone);
    // Drop the empty header line.
    table.split_once('\n').map_or(String::new(), |(_, rows)| rows.to_owned())
}

fn events_table(page: &Page, [time, object, what]: [&'static str; 3], events: &[EventView], zone: &TimeZone) -> String {
    Table::of(events)
        .fixed(time, |event| Cell::new(local_time(&event.time, zone).unwrap_or_else(|| short_time(&event.time))))
        .name(object, |event| Cell::new(event.subject_name.as_deref().unwrap_or("-")))
        .name(what, what_happened)
        .render(page)
}

/// Formats a time with its offset, so that `--since` reads it back. Returns `None` where the zone is UTC.
fn local_time(time: &str, zone: &TimeZone) -> Option<String> {
    let local = time.parse::<jiff::Timestamp>().ok()?.to_zoned_datetime(zone.clone());
    (local.offset().seconds() != 0).then(|| local.strftime("%Y-%m-%d %H:%M:%S%.3f%:z").to_string())
}

fn what_happened(event: &EventView) -> Cell {
    let mut text = event.text.trim_end_matches('.').to_owned();
    for candidate in &event.refused {
        text.push_str(&format!("; not {}: {}", candidate.node, candidate.reason.trim_end_matches('.')));
    }
    text.push_str(&format_phases(event));
    if let Some(requester) = event.requester() {
        text.push_str(&format!("; by {requester}"));
    }
    if let Some(reason) = &event.reason {
        text.push_str(&format!("; reason: {reason}"));
    }
    Cell::coloured_as(&event.level, &text)
}

/// Formats the failover phases: `; 1512 ms after the last contact (lease end 1000, decided 1451, committed 1455,
/// started 1455)`.
fn format_phases(event: &EventView) -> String {
    let phases: Vec<(String, u32)> = event.phases.iter().map(|(phase, ms)| (phase.replace('_', " "), *ms)).collect();
    let [(first, _), between @ .., (_, total)] = phases.as_slice() else { return String::new() };
    let between: Vec<String> = between.iter().map(|(phase, ms)| format!("{phase} {ms}")).collect();
    let origin = match first.as_str() {
        "last contact" => "the last contact",
        "requested" => "the request",
        _ => "the decision",
    };
    format!("; {total} ms after {origin} ({})", between.join(", "))
}

/// Formats an RFC 3339 time for display, without the `T` and with milliseconds.
pub(crate) fn short_time(time: &str) -> String {
    match time.parse::<jiff::Timestamp>() {
        Ok(time) => time.strftime("%Y-%m-%d %H:%M:%S%.3f").to_string(),
        Err(_) => time.chars().take(TIME_COLUMNS).collect(),
    }
}
