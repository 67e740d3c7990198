//! Arguments of messages, and how they are formatted.

use super::Message;
use crate::ObjectKind;
use crate::{
    AffinityType, FaultDomainId, GroupId, GroupState, Guid, Incarnation, NodeId, NodeState, ResourceId, ResourceState,
    Subnet, Version, VersionRange, Win32Code,
};
use std::fmt;

/// The value of one placeholder, captured when the message was created.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MessageArg {
    /// An omitted argument, which prints nothing.
    Nothing,
    /// Literal text: from users, resource types or the operating system, a property or state name, or a command to
    /// type.
    Text(String),
    Number(u64),
    Milliseconds(u64),
    /// A number with its noun: `1 restart`, `2 restarts`.
    Count(u64, CountUnit),
    Object(Box<NamedObject>),
    Kind(ObjectKind),
    /// A nested message.
    Nested(Message),
    /// A list of arguments, separated by commas by default.
    List(Vec<MessageArg>),
}

/// An object with the name that it had at the time. Displays as that name.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NamedObject {
    pub kind: ObjectKind,
    pub id: ObjectId,
    pub name: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ObjectId {
    /// Objects of this kind have no id, and are identified by name.
    Name,
    Number(u32),
    Guid(Guid),
}

impl std::ops::Deref for NamedObject {
    type Target = str;

    fn deref(&self) -> &str {
        &self.name
    }
}

/// The noun of a count.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CountUnit {
    Restart = 1,
    Time = 2,
    Group = 3,
    Node = 4,
    Byte = 5,
}

impl CountUnit {
    pub const ALL: [CountUnit; 5] =
        [CountUnit::Restart, CountUnit::Time, CountUnit::Group, CountUnit::Node, CountUnit::Byte];

    fn name(self) -> &'static str {
        match self {
            CountUnit::Restart => "restart",
            CountUnit::Time => "time",
            CountUnit::Group => "group",
            CountUnit::Node => "node",
            CountUnit::Byte => "byte",
        }
    }
}

/// Format flags in a template select the form:
///
/// - object: `{group}` is its name, `{group:#}` adds its kind (`group "Web"`), and `{group:+}` also capitalizes that;
/// - list: `{nodes}` is joined by commas, `{nodes:#}` by semicolons, and `{nodes:+}` by ", then ";
/// - nested message: `{why:+}` is capitalized;
/// - kind: `{kind}` is its name, and `{kind:+}` adds a capitalized article.
impl fmt::Display for MessageArg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MessageArg::Nothing => Ok(()),
            MessageArg::Text(text) => f.write_str(text),
            MessageArg::Number(number) => write!(f, "{number}"),
            MessageArg::Milliseconds(ms) => write_duration(f, *ms),
            MessageArg::Count(number, of) => write!(f, "{number} {}{}", of.name(), if *number == 1 { "" } else { "s" }),
            MessageArg::Object(object) => object.fmt(f),
            MessageArg::Kind(kind) if f.sign_plus() => {
                let name = kind.name();
                write!(f, "{} {name}", if name.starts_with('a') { "An" } else { "A" })
            }
            MessageArg::Kind(kind) => f.write_str(kind.name()),
            MessageArg::Nested(message) if f.sign_plus() => f.write_str(&capitalized(&message.to_string())),
            MessageArg::Nested(message) => write!(f, "{message}"),
            MessageArg::List(arguments) => {
                let separator = match (f.alternate(), f.sign_plus()) {
                    (true, _) => "; ",
                    (false, true) => ", then ",
                    (false, false) => ", ",
                };
                for (position, argument) in arguments.iter().enumerate() {
                    write!(f, "{}{argument}", if position == 0 { "" } else { separator })?;
                }
                Ok(())
            }
        }
    }
}

/// Lets templates print API flags in hexadecimal.
impl fmt::LowerHex for MessageArg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MessageArg::Number(number) => fmt::LowerHex::fmt(number, f),
            other => fmt::Display::fmt(other, f),
        }
    }
}

impl fmt::Display for NamedObject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kind, name) = (self.kind.name(), &self.name);
        match (f.alternate(), f.sign_plus()) {
            (false, false) => f.write_str(name),
            _ if self.kind == ObjectKind::Node => f.write_str(name),
            (true, _) => write!(f, "{kind} \"{name}\""),
            (false, true) => write!(f, "{} \"{name}\"", capitalized(kind)),
        }
    }
}

/// Returns the text with its first letter in upper case.
pub fn capitalized(text: &str) -> String {
    let mut characters = text.chars();
    characters.next().map_or_else(String::new, |first| first.to_uppercase().chain(characters).collect())
}

/// Writes a duration in the largest unit that divides it: `500 ms`, `3 s`, `15 min`, `1 h`.
fn write_duration(f: &mut fmt::Formatter<'_>, ms: u64) -> fmt::Result {
    const UNITS: [(u64, &str); 3] = [(3_600_000, "h"), (60_000, "min"), (1_000, "s")];
    match UNITS.into_iter().find(|(unit, _)| ms >= *unit && ms.is_multiple_of(*unit)) {
        Some((unit, name)) => write!(f, "{} {name}", ms / unit),
        None => write!(f, "{ms} ms"),
    }
}

/// Conversion into a message argument. [`crate::message!`] takes its arguments by reference, as `format!` does.
pub trait ToMessageArg {
    fn to_message_arg(&self) -> MessageArg;
}

impl<T: ToMessageArg + ?Sized> ToMessageArg for &T {
    fn to_message_arg(&self) -> MessageArg {
        (**self).to_message_arg()
    }
}

impl<T: ToMessageArg> ToMessageArg for Option<T> {
    fn to_message_arg(&self) -> MessageArg {
        self.as_ref().map_or(MessageArg::Nothing, ToMessageArg::to_message_arg)
    }
}

impl<T: ToMessageArg> ToMessageArg for [T] {
    fn to_message_arg(&self) -> MessageArg {
        MessageArg::List(self.iter().map(ToMessageArg::to_message_arg).collect())
    }
}

impl<T: ToMessageArg> ToMessageArg for Vec<T> {
    fn to_message_arg(&self) -> MessageArg {
        self.as_slice().to_message_arg()
    }
}

macro_rules! facts {
    ($($of:ty: $value:ident => $make:expr;)*) => {
        $(impl ToMessageArg for $of {
            fn to_message_arg(&self) -> MessageArg {
                let $value = self;
                $make
            }
        })*
    };
}

facts! {
    MessageArg: fact => fact.clone();
    Message: message => MessageArg::Nested(message.clone());
    NamedObject: object => MessageArg::Object(Box::new(object.clone()));
    ObjectKind: kind => MessageArg::Kind(*kind);
    String: text => MessageArg::Text(text.clone());
    str: text => MessageArg::Text(text.to_owned());
    u8: number => MessageArg::Number((*number).into());
    u16: number => MessageArg::Number((*number).into());
    u32: number => MessageArg::Number((*number).into());
    u64: number => MessageArg::Number(*number);
    usize: number => MessageArg::Number(*number as u64);
}

/// Implements the conversion for types whose `Display` output is stable, because programs read it.
macro_rules! words {
    ($($of:ty)*) => {
        $(impl ToMessageArg for $of {
            fn to_message_arg(&self) -> MessageArg {
                MessageArg::Text(self.to_string())
            }
        })*
    };
}

words! {
    NodeState GroupState ResourceState Version VersionRange Win32Code Incarnation NodeId GroupId ResourceId FaultDomainId Subnet AffinityType
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_use_the_largest_exact_unit() {
        for (ms, words) in [
            (0, "0 ms"),
            (500, "500 ms"),
            (1_500, "1500 ms"),
            (3_000, "3 s"),
            (900_000, "15 min"),
            (3_600_000, "1 h"),
            (21_600_000, "6 h"),
        ] {
            assert_eq!(MessageArg::Milliseconds(ms).to_string(), words);
        }
    }

    #[test]
    fn format_flags_add_the_object_kind() {
        let set = NamedObject { kind: ObjectKind::GroupSet, id: ObjectId::Name, name: "Base".into() };
        let node = NamedObject { kind: ObjectKind::Node, id: ObjectId::Number(1), name: "n1".into() };
        assert_eq!(format!("{set}, {set:#}, {set:+}"), "Base, group set \"Base\", Group set \"Base\"");
        assert_eq!(format!("{node}, {node:#}, {node:+}"), "n1, n1, n1");
    }
}
