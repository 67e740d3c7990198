//! Sanitizes untrusted text for a terminal, and measures it in columns.

use std::borrow::Cow;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Returns the display width of the widest line.
pub(super) fn width(text: &str) -> usize {
    text.lines().map(UnicodeWidthStr::width).max().unwrap_or(0)
}

/// Escapes control characters, which names may contain and a terminal must not interpret.
pub(crate) fn printable(text: &str) -> Cow<'_, str> {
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

/// Formats a duration: `350 ms`, `12 s`, `25 min`, `7 h`. Longer durations use coarser units.
pub(super) fn format_duration(ms: u64) -> String {
    const UNITS: [(u64, u64, &str); 3] = [(36_000_000, 3_600_000, "h"), (600_000, 60_000, "min"), (1_000, 1_000, "s")];
    match UNITS.into_iter().find(|(from, ..)| ms >= *from) {
        Some((_, unit, name)) => format!("{} {name}", ms.div_ceil(unit)),
        None => format!("{ms} ms"),
    }
}

/// Returns true for control characters and bidirectional formatting characters.
fn is_unprintable(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Truncates the text with `…` if it does not fit.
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
