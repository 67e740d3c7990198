//! What comes with a client's command: the id under which it is done once, who gave it, and the reason in words.

use crate::id::RequestId;
use std::fmt;

/// Characters of a reason that are kept; WSFC publishes no length.
pub const REASON_CHARS_MAX: usize = 512;

/// The reason for a change, in the requester's own words, for the record of events. Never empty, on one line, and at most
/// [`REASON_CHARS_MAX`] long.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Reason(String);

impl Reason {
    /// Empty or blank is no reason. What is longer is cut, and what is no text on a line becomes a space: a reason never makes a
    /// request fail.
    pub fn new(text: &str) -> Option<Reason> {
        let sanitize = |c: char| if c.is_control() { ' ' } else { c };
        let text: String = text.trim().chars().map(sanitize).take(REASON_CHARS_MAX).collect();
        let text = text.trim();
        (!text.is_empty()).then(|| Reason(text.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Who asked for a change, for the record of events. Said by the service that was asked, never by the client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Requester {
    /// SID of the user; empty when it is not known.
    pub account: String,
    /// The node on which the request was made, or the address that it came from.
    pub machine: String,
}

impl Requester {
    /// As it is kept: a text each, empty when not known.
    pub fn from_parts(account: String, machine: String) -> Option<Requester> {
        (!account.is_empty() || !machine.is_empty()).then_some(Requester { account, machine })
    }

    /// For where it is kept.
    pub fn parts(requester: Option<&Requester>) -> (String, String) {
        requester.map(|requester| (requester.account.clone(), requester.machine.clone())).unwrap_or_default()
    }
}

/// A client's request, apart from its command.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Request {
    pub id: RequestId,
    /// How long ago it was first asked for; 0 for the first time.
    pub age_ms: u64,
    pub reason: Option<Reason>,
    pub requester: Option<Requester>,
}

impl From<RequestId> for Request {
    /// Without a reason and a requester.
    fn from(id: RequestId) -> Request {
        Request { id, age_ms: 0, reason: None, requester: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_is_one_short_line() {
        let read = |text: &str| Reason::new(text).map(|reason| reason.to_string());
        assert_eq!(read(" kernel\nupdate "), Some("kernel update".into()));
        for none in ["", " ", "\n\t"] {
            assert_eq!(read(none), None);
        }
        let long = "ü".repeat(REASON_CHARS_MAX + 1);
        assert_eq!(read(&long).map(|text| text.chars().count()), Some(REASON_CHARS_MAX));
    }

    #[test]
    fn reason_sanitizing_is_idempotent() {
        for text in ["kernel update".to_owned(), format!("{}{}x", "a".repeat(REASON_CHARS_MAX - 2), "  ")] {
            let once = Reason::new(&text).expect("a reason");
            assert_eq!(Reason::new(once.as_str()), Some(once));
        }
    }
}
