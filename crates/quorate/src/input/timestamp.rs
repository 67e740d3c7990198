//! Parses times on the command line: `2h`, `yesterday`, `2026-01-31 14:00`. Times are in UTC, like those of events.

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp, ToSpan};

/// Error from parsing text that matches none of the accepted forms.
#[derive(thiserror::Error, PartialEq, Eq, Debug)]
#[error("{0:?} is not a time such as 2h, yesterday, 14:00 or \"2026-01-31 14:00\" (UTC)")]
pub(crate) struct ParseTimeError(String);

/// Parses an absolute time, or a duration before now.
pub(crate) fn parse(text: &str) -> Result<Timestamp, ParseTimeError> {
    parse_at(text, Timestamp::now())
}

/// Returns a warning if one of the typed words is a time of day that the user has probably meant in `zone`.
pub(crate) fn utc_warning(typed: &[String], zone: &TimeZone) -> Option<String> {
    typed.iter().filter_map(|word| word.rsplit('=').next()).find_map(|text| {
        let lacks_offset = text.contains(':') && text.parse::<Time>().is_ok() && text.parse::<Timestamp>().is_err();
        let time = parse(text).ok().filter(|_| lacks_offset)?;
        let local = time.to_zoned_datetime(zone.clone());
        let meant = format!("{}{}", time.strftime("%FT%T"), local.strftime("%:z"));
        (!local.offset().is_zero()).then(|| format!("{text} is read as UTC; for local time, write {meant}"))
    })
}

fn parse_at(text: &str, now: Timestamp) -> Result<Timestamp, ParseTimeError> {
    let text = text.trim();
    let today = now.to_zoned_datetime(TimeZone::UTC).date();
    let at = |moment: DateTime| moment.to_zoned_datetime(TimeZone::UTC).map(|zoned| zoned.timestamp()).ok();
    let named = match text.to_lowercase().as_str() {
        "now" => Some(now),
        "today" => at(today.into()),
        "yesterday" => today.checked_sub(1.day()).ok().and_then(|day| at(day.into())),
        _ => None,
    };
    let ago = || {
        let ago = text.strip_suffix("ago").unwrap_or(text).trim().trim_start_matches('-');
        // 00:48:45 is a time of day, not 48 minutes ago.
        let span = ago.parse::<Span>().ok().filter(|_| ago != text || !text.contains(':'))?;
        now.to_zoned_datetime(TimeZone::UTC).checked_sub(span).ok().map(|zoned| zoned.timestamp())
    };
    let time_of_day = || text.parse::<Time>().ok().and_then(|time| at(today.to_datetime(time)));
    let found = named
        .or_else(|| text.parse::<Timestamp>().ok())
        .or_else(ago)
        .or_else(|| text.parse::<DateTime>().ok().and_then(at))
        .or_else(|| text.parse::<Date>().ok().and_then(|date| at(date.into())))
        .or_else(time_of_day);
    found.ok_or_else(|| ParseTimeError(text.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_without_offset_gets_a_warning_outside_utc() {
        let warning = |word: &str, hours| utc_warning(&[word.into()], &TimeZone::fixed(jiff::tz::offset(hours)));
        assert!(warning("--since=2026-01-31 14:00", 9).unwrap().ends_with("write 2026-01-31T14:00:00+09:00"));
        assert!(warning("14:00", -5).is_some());
        for (word, hours) in [("14:00", 0), ("2h", 9), ("20", 9), ("2026-01-31 14:00+09:00", 9)] {
            assert_eq!(warning(word, hours), None, "{word}");
        }
    }

    #[test]
    fn parses_absolute_and_relative_times() {
        let now: Timestamp = "2026-03-01T12:30:00Z".parse().expect("a time");
        for (text, expected) in [
            ("now", "2026-03-01T12:30:00Z"),
            ("Today", "2026-03-01T00:00:00Z"),
            ("yesterday", "2026-02-28T00:00:00Z"),
            ("2h", "2026-03-01T10:30:00Z"),
            ("90m", "2026-03-01T11:00:00Z"),
            ("-1d", "2026-02-28T12:30:00Z"),
            ("2 hours ago", "2026-03-01T10:30:00Z"),
            ("2026-01-31", "2026-01-31T00:00:00Z"),
            ("2026-01-31 14:00", "2026-01-31T14:00:00Z"),
            ("2026-01-31 14:00:07.5", "2026-01-31T14:00:07.5Z"),
            ("2026-01-31T14:00:00+01:00", "2026-01-31T13:00:00Z"),
            ("09:15", "2026-03-01T09:15:00Z"),
            ("00:48:45", "2026-03-01T00:48:45Z"),
        ] {
            assert_eq!(parse_at(text, now).map(|time| time.to_string()), Ok(expected.to_owned()), "{text}");
        }
        for bad in ["", "soon", "31.01.2026", "25:00", "25:00:00"] {
            assert!(parse_at(bad, now).is_err(), "{bad}");
        }
    }
}
