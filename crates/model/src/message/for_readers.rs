//! Removes from a message what an account may not see that can only read: the words of programs, and values of
//! properties.

use super::{Message, MessageArg, MessageKind};
use crate::secret::{MASK, mask_embedded};

/// What such an account gets in place of the words of a program.
pub const HIDDEN: &str = "(details need full access)";

/// The arguments that are free text, unless they are messages themselves. The others are names, states and numbers.
const FREE_TEXT: &[&str] = &["command", "description", "error", "message", "reason", "why"];
/// The arguments that are values, in a message about a property.
const VALUES: &[&str] = &["before", "to"];

impl Message {
    /// `shows` tells whether the value of a property is harmless.
    #[must_use]
    pub fn for_readers(&self, shows: &dyn Fn(&str) -> bool) -> Message {
        let (names, args) = (self.id().arg_names(), self.id().args());
        if names.len() != args.len() {
            return if self.is_empty() { self.clone() } else { Message::from_text(HIDDEN) };
        }
        let property = names.iter().position(|name| *name == "property").map(|at| args[at].to_string());
        let filter = |(name, arg): (&&str, &&MessageArg)| match (&property, arg) {
            (Some(property), MessageArg::Text(_) | MessageArg::Nested(_)) if VALUES.contains(name) => {
                let value = arg.to_string();
                let is_shown = shows(property.trim_matches('"')) || value == "\"\"";
                MessageArg::Text(if is_shown { mask_embedded(&value) } else { MASK.into() })
            }
            _ => filtered(arg, FREE_TEXT.contains(name), shows),
        };
        MessageKind::from_args(self.id().number(), names.iter().zip(&args).map(filter).collect()).into()
    }
}

fn filtered(arg: &MessageArg, is_free_text: bool, shows: &dyn Fn(&str) -> bool) -> MessageArg {
    match arg {
        MessageArg::Text(text) if is_free_text && !text.is_empty() => MessageArg::Text(HIDDEN.into()),
        MessageArg::Nested(message) => MessageArg::Nested(message.for_readers(shows)),
        MessageArg::List(list) => MessageArg::List(list.iter().map(|it| filtered(it, is_free_text, shows)).collect()),
        _ => arg.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message;

    #[test]
    fn words_of_programs_and_values_go_and_the_rest_stays() {
        let shown = |message: Message| message.for_readers(&|name| name == "Path").to_string();
        let reason = message!(WithReason { reason: Message::from_text("card 4711") });
        let failed = shown(message!(ResourceFailedOn { resource: "App", node: "n1", reason, code: "" }));
        assert_eq!(failed, format!("Resource \"App\" failed on n1: {HIDDEN}"));
        assert!(!shown(message!(UpdateHasStopped { error: "card 4711" })).contains("4711"));
        let set = |property| shown(message!(PropertyTo { property, to: message!(Quoted { text: "4711" }) }));
        assert!(set("Path").contains("4711") && !set("CommandLine").contains("4711"));
    }
}
