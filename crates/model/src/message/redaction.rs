//! Masks passwords in messages about properties. That happens on display, so it also covers the events that earlier
//! releases have stored.

use super::{MessageArg, MessageKind};
use crate::secret::{MASK, is_password, mask_variable};

/// Separates the items of a list within [`MessageKind::Quoted`].
const ITEM_SEPARATOR: &str = "\", \"";

/// Returns `None` for a message that has no property values.
pub(super) fn without_passwords(message: &MessageKind) -> Option<MessageKind> {
    use MessageKind::*;
    let mut message = message.clone();
    match &mut message {
        PropertyWasSet { property, to: value, .. }
        | PropertyTo { property, to: value }
        | PropertyWasRemovedFrom { property, before: value, .. }
        | PropertyRemovedFrom { property, before: value } => mask(property, value),
        PropertyWasSetFrom { property, to, before, .. } | PropertyFromTo { property, to, before } => {
            mask(property, to);
            mask(property, before);
        }
        _ => return None,
    }
    Some(message)
}

fn mask(property: &MessageArg, value: &mut MessageArg) {
    let MessageArg::Text(name) = property else { return };
    *value = match &*value {
        MessageArg::Number(number) if is_password(name, &number.to_string()) => MessageArg::Text(MASK.into()),
        MessageArg::Nested(nested) => match nested.id() {
            MessageKind::Quoted { text: MessageArg::Text(text) } if is_password(name, text) => {
                MessageArg::Text(MASK.into())
            }
            MessageKind::Quoted { text: MessageArg::Text(text) } => {
                let items: Vec<String> = text.split(ITEM_SEPARATOR).map(mask_variable).collect();
                MessageArg::Nested(crate::message!(Quoted { text: items.join(ITEM_SEPARATOR) }))
            }
            _ => return,
        },
        _ => return,
    };
}
