//! Builds the event text for property changes.

use crate::admin::draft::ChangedProperty;
use crate::command::PropertyScope;
use crate::config::{shorten, truncate};
use crate::state::State;
use api::keys::Object;
use model::Message;
use model::message::{CountUnit, MessageKind, ToMessageArg};
use model::property::{self};
use model::security::access::{self, AccessList};
use model::{MessageArg, Value, message};

/// Maximum number of characters shown of a value.
const VALUE_SHOWN: usize = 60;

/// Maximum number of characters shown of an access list.
const LIST_SHOWN: usize = 200;

/// Maximum number of properties named in one event; a request may change thousands.
const PROPERTIES_SHOWN: usize = 8;

impl State {
    /// Describes in one message what a request changed on one object.
    pub(crate) fn describe_property_changes(
        &self,
        object: &Object,
        scope: PropertyScope,
        changed: &[ChangedProperty],
    ) -> Message {
        let of = MessageArg::Object(Box::new(self.named(object)));
        let describe = |change: &ChangedProperty| {
            let describe = |value: Option<&Value>| self.describe_value(object, scope, &change.name, value);
            let before = match &change.before {
                Some(before) => describe(Some(before)),
                None => {
                    let default = self.property_row(object, scope, &change.name).map(property::default_value);
                    default.and_then(|default| describe(Some(&default)))
                }
            };
            (MessageArg::Text(name_text(&change.name)), describe(change.value.as_ref()), before)
        };
        if let [change] = changed {
            // Avoids `message!`, which would copy every argument: this runs for every value change.
            let message = match describe(change) {
                (property, Some(to), Some(before)) => MessageKind::PropertyWasSetFrom { property, of, to, before },
                (property, Some(to), None) => MessageKind::PropertyWasSet { property, of, to },
                (property, None, Some(before)) => MessageKind::PropertyWasRemovedFrom { property, of, before },
                (property, None, None) => MessageKind::PropertyWasRemoved { property, of },
            };
            return message.into();
        }
        let shown = changed.iter().take(PROPERTIES_SHOWN).map(|change| match describe(change) {
            (property, Some(to), Some(before)) => message!(PropertyFromTo { property, before, to }),
            (property, Some(to), None) => message!(PropertyTo { property, to }),
            (property, None, Some(before)) => message!(PropertyRemovedFrom { property, before }),
            (property, None, None) => message!(PropertyRemoved { property }),
        });
        let mut changes: Vec<Message> = shown.collect();
        if changed.len() > PROPERTIES_SHOWN {
            changes.push(message!(AndMore { more: changed.len() - PROPERTIES_SHOWN }));
        }
        message!(PropertiesWereChanged { of, changes })
    }

    /// Describes a value. Returns `None` if it is unset and has no default.
    fn describe_value(
        &self,
        object: &Object,
        scope: PropertyScope,
        name: &str,
        value: Option<&Value>,
    ) -> Option<MessageArg> {
        match value {
            // The accounts in the list are more useful than a byte count.
            Some(Value::Binary(bytes)) if scope == PropertyScope::Common && name == access::PROPERTY => {
                let list = AccessList::of_property(bytes);
                Some(list.map_or_else(
                    || message!(Nobody).to_message_arg(),
                    |list| MessageArg::Text(truncate(&list.to_string(), LIST_SHOWN)),
                ))
            }
            Some(value) => Some(value_text(value)),
            None => {
                let has_default = scope == PropertyScope::Common || self.property_row(object, scope, name).is_some();
                has_default.then(|| message!(ItsDefault).to_message_arg())
            }
        }
    }
}

/// Formats a property name. Alphanumeric names, such as all predefined ones, are shown as is; others are quoted.
fn name_text(name: &str) -> String {
    match name.bytes().all(|c| c.is_ascii_alphanumeric()) {
        true => shorten(name),
        false => format!("\"{}\"", shorten(name)),
    }
}

fn value_text(value: &Value) -> MessageArg {
    let quoted = |text: &str| message!(Quoted { text: truncate(text, VALUE_SHOWN) }).to_message_arg();
    match value {
        Value::Sz(text) | Value::ExpandSz(text) => quoted(text),
        Value::Dword(number) => number.to_message_arg(),
        Value::Qword(number) => number.to_message_arg(),
        Value::MultiSz(list) if list.is_empty() => message!(AnEmptyList).to_message_arg(),
        Value::MultiSz(list) => quoted(&list.join("\", \"")),
        Value::Binary(bytes) => {
            message!(BinaryData { bytes: MessageArg::Count(bytes.len() as u64, CountUnit::Byte) }).to_message_arg()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_text_is_short_and_single_line() {
        let sz = |text: &str| value_text(&Value::Sz(text.into())).to_string();
        assert_eq!(sz("http://127.0.0.1:80/"), "\"http://127.0.0.1:80/\"");
        assert_eq!(sz("a\nb"), "\"a\\nb\"");
        assert_eq!(sz(&"x".repeat(10_000)).chars().count(), VALUE_SHOWN + 3);
        let value_text = |value: &Value| value_text(value).to_string();
        assert_eq!(value_text(&Value::Dword(7)), "7");
        assert_eq!(value_text(&Value::MultiSz(vec!["a".into(), "b".into()])), "\"a\", \"b\"");
        assert_eq!(value_text(&Value::MultiSz(Vec::new())), "an empty list");
        assert_eq!(value_text(&Value::Binary(vec![0; 3].into())), "3 bytes of binary data");
        assert_eq!(name_text("my\nown"), "\"my\\nown\"");
    }
}
