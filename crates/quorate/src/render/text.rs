//! Text that comes from outside, made harmless for a terminal and measured in columns.

use std::borrow::Cow;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Columns a line takes; of several lines the widest.
pub(super) fn width(text: &str) -> usize {
    text.lines().map(UnicodeWidthStr::width).max().unwrap_or(0)
}

/// Names may hold control characters; a terminal must not obey them.
pub(super) fn printable(text: &str) -> Cow<'_, str> {
    if !text.chars().any(is_unprintable) {
        return Cow::Borrowed(text);
    }
    let mut safe = String::with_capacity(text.len());
    for character in text.chars() {
        if is_unprintable(character) {
            safe.extend(character.escape_default());
        } else {
            safe.push(character);
        }
    }
    Cow::Owned(safe)
}

/// A length of time as users wait: `350 ms`, `12 s`, `25 min`, `7 h`. Longer times need no small units.
pub(super) fn format_duration(ms: u64) -> String {
    const UNITS: [(u64, u64, &str); 3] = [(36_000_000, 3_600_000, "h"), (600_000, 60_000, "min"), (1_000, 1_000, "s")];
    match UNITS.into_iter().find(|(from, ..)| ms >= *from) {
        Some((_, unit, name)) => format!("{} {name}", ms.div_ceil(unit)),
        None => format!("{ms} ms"),
    }
}

/// Control characters, and those that turn the direction of the line around.
fn is_unprintable(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// The text, or as much of it as fits before `…`.
pub(super) fn truncate(text: &str, columns: usize) -> String {
    if width(text) <= columns {
        return text.to_owned();
    }
    let mut prefix = String::new();
    let mut used = 0;
    for character in text.chars() {
        used += character.width().unwrap_or(0);
        if used + 1 > columns {
            break;
        }
        prefix.push(character);
    }
    prefix.truncate(prefix.trim_end().len());
    prefix.push('…');
    prefix
}
