//! Method names of earlier releases. Programs can reach these types through the client, so the names keep working.

use super::{Message, MessageArg, MessageKind};

impl Message {
    #[deprecated = "renamed to `id`"]
    pub fn sentence(&self) -> &MessageKind {
        self.id()
    }

    #[deprecated = "renamed to `from_text`"]
    pub fn words(text: impl Into<String>) -> Message {
        Message::from_text(text)
    }

    #[deprecated = "renamed to `to_plain_text`"]
    #[must_use]
    pub fn in_words(&self) -> Message {
        self.to_plain_text()
    }

    #[deprecated = "renamed to `is_settings_change`"]
    pub fn is_about_settings(&self) -> bool {
        self.is_settings_change()
    }

    #[deprecated = "renamed to `without_full_stop`"]
    #[must_use]
    pub fn without_stop(self) -> Message {
        self.without_full_stop()
    }
}

impl MessageKind {
    #[deprecated = "renamed to `args`"]
    pub fn facts(&self) -> Vec<&MessageArg> {
        self.args()
    }

    #[deprecated = "renamed to `from_args`"]
    pub fn from_facts(number: u32, args: Vec<MessageArg>) -> MessageKind {
        MessageKind::from_args(number, args)
    }
}
