//! A status update for an online resource. The cluster shows its text and stores its properties.

use model::{Value, Win32Code};

#[derive(Clone, PartialEq, Debug)]
pub struct StatusUpdate {
    /// A sentence fragment without a final period.
    pub text: String,
    /// The code of a problem that leaves the resource online, or ERROR_SUCCESS.
    pub code: Win32Code,
    /// Read-only private properties to store. Any others are ignored.
    pub properties: Vec<(&'static str, Value)>,
}

impl StatusUpdate {
    pub fn problem(code: Win32Code, text: impl Into<String>) -> StatusUpdate {
        StatusUpdate { text: text.into(), code, properties: Vec::new() }
    }

    pub fn healthy(text: impl Into<String>) -> StatusUpdate {
        StatusUpdate { text: text.into(), code: Win32Code::ERROR_SUCCESS, properties: Vec::new() }
    }
}
