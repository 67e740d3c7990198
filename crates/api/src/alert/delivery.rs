//! Result of one delivery, stored as a line in the alert's log.

use model::WallTime;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Delivery {
    pub wall: WallTime,
    /// Sequence number of the event; 0 for a test.
    pub event: u64,
    pub tries: u32,
    /// Number of earlier events that were skipped instead of being delivered individually.
    pub left_out: u64,
    /// Reason why the delivery failed; empty on success.
    pub failure: String,
    pub text: String,
}

/// Field separator. Control characters in the text fields are replaced, so they never contain it.
const SEPARATOR: char = '\t';

impl Delivery {
    pub fn to_line(&self) -> String {
        let sanitize = |text: &str| text.replace(|c: char| c.is_control(), " ");
        let numbers = [self.wall.0, self.event, self.tries.into(), self.left_out].map(|number| number.to_string());
        [&numbers[..], &[sanitize(&self.failure), sanitize(&self.text)]].concat().join(&SEPARATOR.to_string())
    }

    /// Parses a log line. Returns `None` if it is malformed.
    pub fn from_line(line: &str) -> Option<Delivery> {
        let mut parts = line.splitn(6, SEPARATOR);
        let mut number = || parts.next()?.parse::<u64>().ok();
        let (wall, event, tries, left_out) = (WallTime(number()?), number()?, number()?, number()?);
        let (failure, text) = (parts.next()?.to_owned(), parts.next()?.to_owned());
        Some(Delivery { wall, event, tries: u32::try_from(tries).ok()?, left_out, failure, text })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_line_round_trips() {
        let done = Delivery {
            wall: WallTime(1_700_000_000_000),
            event: 412,
            tries: 2,
            left_out: 3,
            failure: String::new(),
            text: "Group \"Web\" moved".into(),
        };
        assert_eq!(Delivery::from_line(&done.to_line()), Some(done.clone()));
        let failed = Delivery { failure: "no\tanswer\n".into(), ..done.clone() };
        let read = Delivery::from_line(&failed.to_line()).expect("a line");
        assert_eq!((read.failure.as_str(), read.text), ("no answer ", done.text));
        for invalid in ["", "1\t2", "a\t2\t3\t4\t\tx"] {
            assert_eq!(Delivery::from_line(invalid), None);
        }
    }
}
