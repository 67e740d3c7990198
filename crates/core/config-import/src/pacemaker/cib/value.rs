//! Booleans, scores, durations and roles in all of Pacemaker's spellings.

pub(crate) const INFINITY: i64 = 1_000_000;

pub(crate) fn boolean(text: &str) -> Option<bool> {
    match text.trim().to_ascii_lowercase().as_str() {
        "true" | "yes" | "y" | "on" | "1" => Some(true),
        "false" | "no" | "n" | "off" | "0" => Some(false),
        _ => None,
    }
}

pub(crate) fn score(text: &str) -> Option<i64> {
    match text.trim().to_ascii_lowercase().as_str() {
        "infinity" | "+infinity" | "inf" | "+inf" => Some(INFINITY),
        "-infinity" | "-inf" => Some(-INFINITY),
        number => Some(number.parse::<i64>().ok()?.clamp(-INFINITY, INFINITY)),
    }
}

/// A ban outweighs everything, even INFINITY.
pub(crate) fn add_scores(a: i64, b: i64) -> i64 {
    match (a.min(b), a.max(b)) {
        (low, _) if low == -INFINITY => low,
        (_, INFINITY) => INFINITY,
        _ => (a + b).clamp(-INFINITY, INFINITY),
    }
}

/// Parses seconds, a number with a unit, or an ISO 8601 duration. The result fits a property.
pub(crate) fn milliseconds(text: &str) -> Option<u64> {
    let text = text.trim().to_ascii_lowercase();
    let total = match text.strip_prefix('p') {
        Some(period) => {
            let (date, time) = period.split_once('t').unwrap_or((period, ""));
            // Months have no fixed length.
            if date.contains('m') {
                return None;
            }
            let mut parts = [date, time].into_iter().flat_map(|part| part.split_inclusive(char::is_alphabetic));
            parts.try_fold(0u64, |sum, part| sum.checked_add(quantity_ms(part)?))?
        }
        None => quantity_ms(&text)?,
    };
    Some(total.min(u64::from(u32::MAX) - 1))
}

fn quantity_ms(text: &str) -> Option<u64> {
    let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len()));
    let factor = match unit.trim() {
        "us" | "usec" => 0.001,
        "ms" | "msec" => 1.0,
        "" | "s" | "sec" => 1e3,
        "m" | "min" => 60e3,
        "h" | "hr" => 3600e3,
        "d" => 86_400e3,
        "w" => 604_800e3,
        _ => return None,
    };
    Some((number.parse::<f64>().ok()? * factor) as u64)
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Started,
    Promoted,
    Unpromoted,
}

pub(crate) fn role(text: &str) -> Result<Role, &'static str> {
    match text.to_ascii_lowercase().as_str() {
        "" | "started" => Ok(Role::Started),
        "promoted" | "master" => Ok(Role::Promoted),
        "unpromoted" | "slave" => Ok(Role::Unpromoted),
        _ => Err("its role is not Started, Promoted or Unpromoted"),
    }
}
