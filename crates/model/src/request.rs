//! Metadata of a client's command: the request id that deduplicates retries, the requester, and the reason.

use crate::id::RequestId;
use std::fmt;

/// Maximum length of a reason in characters. WSFC documents no limit.
pub const REASON_CHARS_MAX: usize = 512;

/// The reason that the requester gave for a change, recorded in events. Always one non-empty line of at most
/// [`REASON_CHARS_MAX`] characters.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Reason(String);

impl Reason {
    /// Sanitizes the text, and returns `None` if it is blank. Long text is truncated and control characters become
    /// spaces, so a reason never makes a request fail.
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

/// The originator of a change, recorded in events. Set by the service that received the request, never by the client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Requester {
    /// SID of the user; empty if unknown.
    pub account: String,
    /// The node on which the request was made, or the address that it came from.
    pub machine: String,
}

impl Requester {
    /// Builds a requester from its stored form, in which unknown parts are empty. Returns `None` if both are.
    pub fn from_parts(account: String, machine: String) -> Option<Requester> {
        (!account.is_empty() || !machine.is_empty()).then_some(Requester { account, machine })
    }

    /// Returns the stored form: the account and the machine.
    pub fn parts(requester: Option<&Requester>) -> (String, String) {
        requester.map(|requester| (requester.account.clone(), requester.machine.clone())).unwrap_or_default()
    }
}

/// Everything in a client's request except the command.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Request {
    pub id: RequestId,
    /// Milliseconds since the request was first sent; 0 for the first try.
    pub age_ms: u64,
    pub reason: Option<Reason>,
    pub requester: Option<Requester>,
}

impl From<RequestId> for Request {
    /// Creates a request without a reason or a requester.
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
