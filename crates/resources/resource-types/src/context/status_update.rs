//! What a type says of an online resource when there is something new: the cluster shows it, and keeps its properties.

use model::{Value, Win32Code};

#[derive(Clone, PartialEq, Debug)]
pub struct StatusUpdate {
    /// A part of a sentence, without a stop.
    pub text: String,
    /// Of what is wrong although the resource is online; ERROR_SUCCESS for nothing.
    pub code: Win32Code,
    /// Private ones that only the cluster sets. All others are left out.
    pub properties: Vec<(&'static str, Value)>,
}

impl StatusUpdate {
    pub fn healthy(text: impl Into<String>) -> StatusUpdate {
        StatusUpdate { text: text.into(), code: Win32Code::ERROR_SUCCESS, properties: Vec::new() }
    }
}
