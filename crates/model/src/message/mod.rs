//! Messages of the cluster as data: a message number and its arguments.
//!
//! The state machine stores and replicates a [`Message`]. The wording is in one table, `table.rs`, and is applied only
//! when a message is displayed. So rewording changes no state, and replicas of different versions stay identical.
//! Old logs and snapshots also have messages that were stored as formatted text.
//!
//! To add a message, add a row with the next number to the table and write `message!(NameOfTheRow { argument, other:
//! value })`. Logs and snapshots contain the rows, so a row is never removed and keeps its number and arguments. Its
//! wording may change at any time.

mod argument;
mod catalogue;
mod for_readers;
mod redaction;
mod refused;
mod table;
mod table_macro;

pub use argument::{CountUnit, MessageArg, NamedObject, ObjectId, ToMessageArg, capitalized};
pub use catalogue::{EVENTS, EventKind, event_kind};
pub use for_readers::HIDDEN;
pub use refused::Refused;
pub use table::MessageKind;

use std::fmt;
use std::sync::Arc;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Message(Arc<MessageKind>);

impl Message {
    pub fn id(&self) -> &MessageKind {
        &self.0
    }

    /// Creates a plain-text message, stored verbatim. Used for text from resource types.
    pub fn from_text(text: impl Into<String>) -> Message {
        MessageKind::Words { text: MessageArg::Text(text.into()) }.into()
    }

    /// Formats the message with the current wording, and returns it as a plain-text message.
    #[must_use]
    pub fn to_plain_text(&self) -> Message {
        match self.id() {
            MessageKind::Words { .. } => self.clone(),
            _ => Message::from_text(self.to_string()),
        }
    }

    pub fn is_empty(&self) -> bool {
        matches!(self.id(), MessageKind::Words { text: MessageArg::Text(text) } if text.is_empty())
    }

    /// Returns whether the message reports a change of settings, which by itself never explains the state of a group or
    /// resource.
    pub fn is_settings_change(&self) -> bool {
        match self.id() {
            MessageKind::AboutObject { .. }
            | MessageKind::WasRenamed { .. }
            | MessageKind::PropertyWasSet { .. }
            | MessageKind::PropertyWasSetFrom { .. }
            | MessageKind::PropertyWasRemoved { .. }
            | MessageKind::PropertyWasRemovedFrom { .. }
            | MessageKind::PropertiesWereChanged { .. } => true,
            // The events of old logs and snapshots are plain text.
            MessageKind::Words { text: MessageArg::Text(text) } => {
                text.starts_with("Property ") || text.starts_with("Properties ")
            }
            _ => false,
        }
    }

    /// Strips the final full stop from a plain-text message, so that it can be embedded in another.
    #[must_use]
    pub fn without_full_stop(self) -> Message {
        match self.id() {
            MessageKind::Words { text: MessageArg::Text(text) } if text.ends_with('.') => {
                Message::from_text(text.trim_end_matches('.'))
            }
            _ => self,
        }
    }
}

impl From<MessageKind> for Message {
    fn from(id: MessageKind) -> Message {
        Message(Arc::new(id))
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        redaction::without_passwords(&self.0).as_ref().unwrap_or(&self.0).fmt(f)
    }
}

/// Builds a `Message` from the name of a row in the message table and its arguments, written like a struct literal.
#[macro_export]
macro_rules! message {
    ($name:ident) => {
        $crate::message::Message::from($crate::message::MessageKind::$name {})
    };
    ($name:ident { $($field:ident $(: $value:expr)?),* $(,)? }) => {
        $crate::message::Message::from($crate::message::MessageKind::$name {
            $($field: $crate::message!(@arg $field $(, $value)?)),*
        })
    };
    (@arg $field:ident) => {
        $crate::message::ToMessageArg::to_message_arg(&$field)
    };
    (@arg $field:ident, $value:expr) => {
        $crate::message::ToMessageArg::to_message_arg(&$value)
    };
}
