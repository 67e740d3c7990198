//! What the cluster says, as data: which sentence, and the facts in it.
//!
//! Decisions keep and replicate a [`Message`]. Its words stand in one table, [`sentences`], and are put together where they are
//! read: a sentence that is reworded changes no state, so replicas of two versions stay the same.
//!
//! To say something new, add a row with the next number to the table and write `say!(NameOfTheRow { fact, other: value })`. A row is never
//! removed and keeps its number and its facts, because logs and snapshots have it; its words may change at any time.

mod argument;
mod catalogue;
mod refused;
mod table;
mod table_macro;

pub use argument::{CountUnit, MessageArg, NamedObject, ObjectId, ToMessageArg, capitalized};
pub use catalogue::{EVENTS, EventKind, event_kind};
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

    /// Words that are kept as they are: those of a resource type, and what was said before sentences were data.
    pub fn from_text(text: impl Into<String>) -> Message {
        MessageKind::Words { text: MessageArg::Text(text.into()) }.into()
    }

    /// The words alone, as they are read now.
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

    /// Whether it tells of changed settings: nothing that runs is as it is because of that alone.
    pub fn is_settings_change(&self) -> bool {
        match self.id() {
            MessageKind::AboutObject { .. }
            | MessageKind::WasRenamed { .. }
            | MessageKind::PropertyWasSet { .. }
            | MessageKind::PropertyWasSetFrom { .. }
            | MessageKind::PropertyWasRemoved { .. }
            | MessageKind::PropertyWasRemovedFrom { .. }
            | MessageKind::PropertiesWereChanged { .. } => true,
            // What was said at the first functional level is kept in words.
            MessageKind::Words { text: MessageArg::Text(text) } => {
                text.starts_with("Property ") || text.starts_with("Properties ")
            }
            _ => false,
        }
    }

    /// As a part of a sentence that goes on.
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
        self.0.fmt(f)
    }
}

/// Names a row of the table of sentences and its facts, like the fields of a structure.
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
