//! Conversions for FILETIME: ticks of 100 ns since 1601, in UTC.

use crate::sys::FILETIME;
use jiff::Timestamp;

const UNIX_EPOCH_TICKS: u64 = 116_444_736_000_000_000;

/// Converts Unix time in milliseconds.
pub fn from_unix_ms(wall_ms: u64) -> FILETIME {
    from_ticks(wall_ms.saturating_mul(10_000).saturating_add(UNIX_EPOCH_TICKS))
}

/// Converts an RFC 3339 time in UTC, such as `2026-11-28T20:39:41.123Z`. Invalid input yields the start of 1601.
pub fn from_rfc3339(text: &str) -> FILETIME {
    from_ticks(parse_time(text).unwrap_or(0))
}

/// Returns the tick count of a FILETIME.
pub fn ticks(time: FILETIME) -> u64 {
    u64::from(time.dwHighDateTime) << 32 | u64::from(time.dwLowDateTime)
}

fn from_ticks(ticks: u64) -> FILETIME {
    FILETIME { dwLowDateTime: ticks as u32, dwHighDateTime: (ticks >> 32) as u32 }
}

fn parse_time(text: &str) -> Option<u64> {
    let since_1970 = text.parse::<Timestamp>().ok()?.as_nanosecond() / 100;
    u64::try_from(since_1970 + i128::from(UNIX_EPOCH_TICKS)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILETIME_PER_SECOND: u64 = 10_000_000;

    #[test]
    fn time_parses_to_ticks_since_1601() {
        assert_eq!(parse_time("1970-01-01T00:00:00Z"), Some(UNIX_EPOCH_TICKS));
        assert_eq!(
            parse_time("1970-01-02T00:00:01.5Z"),
            Some(UNIX_EPOCH_TICKS + 86_401 * FILETIME_PER_SECOND + 5_000_000)
        );
        // Independently known: 2000-02-29 12:00:00 UTC is Unix time 951825600.
        let leap = UNIX_EPOCH_TICKS + 951_825_600 * FILETIME_PER_SECOND;
        assert_eq!(parse_time("2000-02-29T12:00:00.000Z"), Some(leap));
        assert_eq!(parse_time("never"), None);
    }
}
