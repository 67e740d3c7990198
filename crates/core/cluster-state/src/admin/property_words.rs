//! How a change of properties reads in the history.

use super::draft::ChangedProperty;
use crate::command::PropertyScope;
use crate::config::{cut, shorten};
use crate::state::State;
use api::keys::Object;
use model::Message;
use model::message::{Counted, Sentence, ToFact};
use model::property::{self, Property};
use model::security::access::{self, AccessList};
use model::{Fact, Value, Version, say};

/// Characters of a value that are shown.
const VALUE_SHOWN: usize = 60;

/// Characters of an access list that are shown.
const LIST_SHOWN: usize = 200;

/// Properties of one change that are named; a list may have thousands.
const PROPERTIES_SHOWN: usize = 8;

impl State {
    /// One sentence about what one request changed of one object. `None`: not set any more.
    pub(super) fn properties_sentence(
        &self,
        object: &Object,
        scope: PropertyScope,
        changed: &[ChangedProperty],
    ) -> Message {
        let of = Fact::Object(Box::new(self.named(object)));
        let words = |change: &ChangedProperty| {
            let words = |value: Option<&Value>| self.value_words(object, scope, &change.name, value);
            let before = match &change.before {
                // Programs of the first level do not tell what was there before.
                _ if self.version() < Version::SECOND => None,
                Some(before) => words(Some(before)),
                None => {
                    let default = self.row_of(object, scope, &change.name).map(property::default_value);
                    default.and_then(|default| words(Some(&default)))
                }
            };
            (Fact::Text(name_text(&change.name)), words(change.value.as_ref()), before)
        };
        if let [change] = changed {
            // Without `say!`, which would copy every fact: this is said for each change of a value.
            let said = match words(change) {
                (property, Some(to), Some(before)) => Sentence::PropertyWasSetFrom { property, of, to, before },
                (property, Some(to), None) => Sentence::PropertyWasSet { property, of, to },
                (property, None, Some(before)) => Sentence::PropertyWasRemovedFrom { property, of, before },
                (property, None, None) => Sentence::PropertyWasRemoved { property, of },
            };
            return said.into();
        }
        let shown = changed.iter().take(PROPERTIES_SHOWN).map(|change| match words(change) {
            (property, Some(to), Some(before)) => say!(PropertyFromTo { property, before, to }),
            (property, Some(to), None) => say!(PropertyTo { property, to }),
            (property, None, Some(before)) => say!(PropertyRemovedFrom { property, before }),
            (property, None, None) => say!(PropertyRemoved { property }),
        });
        let mut changes: Vec<Message> = shown.collect();
        if changed.len() > PROPERTIES_SHOWN {
            changes.push(say!(AndMore { more: changed.len() - PROPERTIES_SHOWN }));
        }
        say!(PropertiesWereChanged { of, changes })
    }

    /// `None` when it is not set, and has no default.
    fn value_words(&self, object: &Object, scope: PropertyScope, name: &str, value: Option<&Value>) -> Option<Fact> {
        match value {
            // The accounts in the list say more than a number of bytes.
            Some(Value::Binary(bytes)) if scope == PropertyScope::Common && name == access::PROPERTY => {
                let list = AccessList::of_property(bytes);
                Some(list.map_or_else(|| say!(Nobody).to_fact(), |list| Fact::Text(cut(&list.to_string(), LIST_SHOWN))))
            }
            Some(value) => Some(value_text(value)),
            None => {
                let has_default = scope == PropertyScope::Common || self.row_of(object, scope, name).is_some();
                has_default.then(|| say!(ItsDefault).to_fact())
            }
        }
    }

    /// What the tables say of the property.
    fn row_of(&self, object: &Object, scope: PropertyScope, name: &str) -> Option<&'static Property> {
        match scope {
            PropertyScope::Common => property::find(property::table(object.kind()), name),
            PropertyScope::Private => self.private_row(object, name),
        }
    }
}

/// A name of the tables stands as it is; one that a user has chosen may need quotes.
fn name_text(name: &str) -> String {
    match name.bytes().all(|c| c.is_ascii_alphanumeric()) {
        true => shorten(name),
        false => format!("\"{}\"", shorten(name)),
    }
}

fn value_text(value: &Value) -> Fact {
    let quoted = |text: &str| say!(Quoted { text: cut(text, VALUE_SHOWN) }).to_fact();
    match value {
        Value::Sz(text) | Value::ExpandSz(text) => quoted(text),
        Value::Dword(number) => number.to_fact(),
        Value::Qword(number) => number.to_fact(),
        Value::MultiSz(list) if list.is_empty() => say!(AnEmptyList).to_fact(),
        Value::MultiSz(list) => quoted(&list.join("\", \"")),
        Value::Binary(bytes) => say!(BinaryData { bytes: Fact::Count(bytes.len() as u64, Counted::Byte) }).to_fact(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_short_and_on_one_line() {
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
