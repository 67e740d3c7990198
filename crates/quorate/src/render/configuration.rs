//! Renders configuration changes and their history.

use super::monitoring::event::short_time;
use super::text::printable;
use super::{Cell, Page, Table};
use crate::shell;
use crate::view::{ChangeView, ChangedObjectView, ConfigurationView};
use model::Win32Code;
use std::fmt::Write;

/// Maximum number of objects listed in a history row or in the restart hints.
const OBJECTS_MAX: usize = 10;

/// Renders one line per object, with its changed values below it.
pub(crate) fn changed_objects(objects: &[ChangedObjectView]) -> String {
    let mut text = String::new();
    for object in objects {
        let mark = match object.fate {
            "made" => '+',
            "deleted" => '-',
            _ => '~',
        };
        let _ = writeln!(text, "{mark} {}", object_title(object));
        for value in &object.values {
            let _ = writeln!(text, "    {}: {}", printable(&value.name), printable(&value.text));
        }
    }
    text
}

/// Renders the outcome of a change and what the user still has to do.
pub(crate) fn configuration_page(view: &ConfigurationView) -> String {
    let mut text = printable(&view.message).into_owned();
    if view.code == Win32Code::ERROR_IO_PENDING.number() {
        text.push_str("; it is still taking effect");
    }
    text.push('\n');
    for resource in view.to_restart.iter().take(OBJECTS_MAX) {
        let command = shell::quorate(&["resource", "restart", resource]);
        let _ = writeln!(text, "{} must be restarted for the change to take effect: {command}", printable(resource));
    }
    match view.offline_groups.as_slice() {
        [] => {}
        [group] => {
            let command = shell::quorate(&["group", "online", group]);
            let _ = writeln!(text, "{} was created offline; to start it: {command}", printable(group));
        }
        groups => {
            let command = shell::quorate(&["group", "online", &groups[0]]);
            let _ = writeln!(text, "{} groups were created offline; to start the first: {command}", groups.len());
        }
    }
    match view.left {
        0 => {}
        1 => text.push_str("1 item that is not in the file was kept; --prune removes it\n"),
        left => {
            let _ = writeln!(text, "{left} items that are not in the file were kept; --prune removes them");
        }
    }
    text
}

pub(crate) fn history_page(page: &Page, changes: &[ChangeView]) -> String {
    if changes.is_empty() {
        return "No changes.\n".to_owned();
    }
    Table::of(changes)
        .fixed("CHANGE", |change| Cell::number(change.number))
        .fixed("TIME (UTC)", |change| Cell::new(short_time(&change.time)))
        .name("WHO", who)
        .name("WHAT", what)
        .render(page)
}

fn what(change: &ChangeView) -> Cell {
    let mut parts: Vec<String> = change.objects.iter().take(OBJECTS_MAX).map(summarize).collect();
    if change.objects.len() > OBJECTS_MAX {
        parts.push(format!("{} more", change.objects.len() - OBJECTS_MAX));
    }
    if let Some(reason) = &change.reason {
        parts.push(format!("reason: {reason}"));
    }
    Cell::new(parts.join("; "))
}

fn who(change: &ChangeView) -> Cell {
    Cell::new(match (&change.account, &change.machine) {
        (Some(account), Some(machine)) => format!("{account} on {machine}"),
        (account, machine) => account.as_ref().or(machine.as_ref()).map_or("-".to_owned(), Clone::clone),
    })
}

/// Formats an object's change on one line: `changed group Web (Priority: 2000 -> 3000)`.
fn summarize(object: &ChangedObjectView) -> String {
    let values: Vec<String> = object.values.iter().map(|value| format!("{}: {}", value.name, value.text)).collect();
    let values = if values.is_empty() { String::new() } else { format!(" ({})", values.join(", ")) };
    let verb = match (object.kind.as_str(), object.fate) {
        ("node", "made") => "added",
        ("node", "deleted") => "evicted",
        (_, fate) => fate,
    };
    format!("{verb} {}{values}", object_title(object))
}

fn object_title(object: &ChangedObjectView) -> String {
    let (kind, name) = (object.kind.replace('_', " "), printable(&object.name));
    match &object.group {
        Some(group) => format!("{kind} {name} in {}", printable(group)),
        None => format!("{kind} {name}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use config_file::{DisplayedValue, ObjectDiff, ValueDiff};

    fn sample_changes() -> Vec<ObjectDiff> {
        let shown = |text: &str| Some(DisplayedValue { text: text.into(), json: text.into() });
        let value = |name: &str, before, after| ValueDiff { name: name.into(), before, after };
        let object = |kind, name: &str, group: &str, fate, values| ObjectDiff {
            kind,
            name: name.into(),
            group: group.into(),
            fate,
            values,
        };
        vec![
            object("group", "My Web", "", client::Fate::Made, vec![value("Priority", None, shown("3000"))]),
            object("resource", "page", "DB", client::Fate::Changed, vec![value("Description", None, shown("x"))]),
            object("group set", "all", "", client::Fate::Deleted, Vec::new()),
        ]
    }

    #[test]
    fn nodes_are_added_and_evicted() {
        for (fate, text) in [(client::Fate::Made, "added node n2"), (client::Fate::Deleted, "evicted node n2")] {
            let node = ObjectDiff { kind: "node", name: "n2".into(), group: String::new(), fate, values: Vec::new() };
            assert_eq!(summarize(&(&node).into()), text);
        }
    }

    #[test]
    fn changes_are_listed_under_their_objects() {
        let mut view = ConfigurationView::new("Applied change 3", &sample_changes(), 2);
        view.change = Some(3);
        view.to_restart = vec!["page".into()];
        view.offline_groups = vec!["My Web".into()];
        assert_eq!(
            changed_objects(&view.objects),
            "+ group My Web\n    Priority: 3000\n~ resource page in DB\n    Description: none -> x\n- group set all\n"
        );
        assert_eq!(
            configuration_page(&view),
            "Applied change 3\n\
             page must be restarted for the change to take effect: quorate resource restart page\n\
             My Web was created offline; to start it: quorate group online 'My Web'\n\
             2 items that are not in the file were kept; --prune removes them\n"
        );
        let pending = configuration_page(&view.with_code(Win32Code::ERROR_IO_PENDING));
        assert!(pending.starts_with("Applied change 3; it is still taking effect\n"), "{pending}");
    }
}
