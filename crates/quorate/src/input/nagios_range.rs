//! Ranges of acceptable values in Nagios plugin syntax: `10` for 0 to 10, `10:`, `~:10`, `10:20`, and `@10:20` for
//! everything outside that range.

use serde::{Serialize, Serializer};
use std::fmt;
use std::str::FromStr;

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Range {
    from: f64,
    to: f64,
    /// Inverts the range: values inside it raise the alarm.
    is_inverted: bool,
}

/// Error from parsing text that is not a range.
#[derive(thiserror::Error, PartialEq, Eq, Debug)]
#[error("{0:?} is not a range such as 10, 10:, ~:10, 10:20 or @10:20")]
pub(crate) struct ParseRangeError(String);

impl Range {
    pub(crate) const ZERO: Range = Range { from: 0.0, to: 0.0, is_inverted: false };

    pub(crate) fn accepts(&self, value: f64) -> bool {
        (self.from..=self.to).contains(&value) != self.is_inverted
    }
}

impl FromStr for Range {
    type Err = ParseRangeError;

    fn from_str(text: &str) -> Result<Range, ParseRangeError> {
        let (is_inverted, rest) = text.strip_prefix('@').map_or((false, text), |rest| (true, rest));
        let number = |text: &str| text.parse::<f64>().ok().filter(|number| number.is_finite());
        let (from, to) = rest.split_once(':').unwrap_or(("0", rest));
        let from = if from == "~" { Some(f64::NEG_INFINITY) } else { number(from) };
        let to = if to.is_empty() && !rest.is_empty() { Some(f64::INFINITY) } else { number(to) };
        match (from, to) {
            (Some(from), Some(to)) if from <= to => Ok(Range { from, to, is_inverted }),
            _ => Err(ParseRangeError(text.to_owned())),
        }
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.is_inverted { "@" } else { "" })?;
        match self.from {
            from if from == 0.0 && self.to.is_finite() => {}
            from if from.is_finite() => write!(f, "{from}:")?,
            _ => f.write_str("~:")?,
        }
        if self.to.is_finite() { write!(f, "{}", self.to) } else { Ok(()) }
    }
}

impl Serialize for Range {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_follow_the_nagios_guidelines() {
        let cases = [
            ("10", "0 10", "-1 11"),
            ("10:", "10 1e9", "9"),
            ("~:10", "-5 10", "11"),
            ("10:20", "10 20", "9 21"),
            ("@10:20", "9 21", "10 20"),
            ("0.5:", "0.5", "0.4"),
        ];
        for (text, accepted, rejected) in cases {
            let range: Range = text.parse().expect(text);
            assert_eq!(range.to_string(), text);
            let accepts = |value: &str| range.accepts(value.parse().expect("a number"));
            assert!(accepted.split(' ').all(accepts) && !rejected.split(' ').any(accepts), "{text}");
        }
        assert_eq!("0:3".parse::<Range>().map(|range| range.to_string()), Ok("3".into()));
        for invalid in ["", ":", "a", "20:10", "1:2:3", "nan", "@"] {
            assert!(invalid.parse::<Range>().is_err(), "{invalid}");
        }
    }
}
