//! The macro that expands the message table into the `MessageKind` enum, its conversion to and from the stored form,
//! and its `Display`.

macro_rules! message_table {
    ($($number:literal $name:ident { $($field:ident)* } $text:literal;)*) => {
        #[derive(Clone, PartialEq, Eq, Debug)]
        pub enum MessageKind {
            /// See [`super::Message::words`].
            Words { text: MessageArg },
            /// Of a later version.
            Unknown { number: u32, facts: Vec<MessageArg> },
            $($name { $($field: MessageArg),* },)*
        }

        /// Number and template of each row.
        #[cfg(test)]
        pub(super) const ROWS: &[(u32, &str)] = &[$(($number, $text)),*];

        impl MessageKind {
            /// Returns the number under which the message is stored.
            pub fn number(&self) -> u32 {
                match self {
                    MessageKind::Words { .. } => 0,
                    MessageKind::Unknown { number, .. } => *number,
                    $(MessageKind::$name { .. } => $number,)*
                }
            }

            /// In the order of its row.
            pub fn args(&self) -> Vec<&MessageArg> {
                match self {
                    MessageKind::Words { text } => vec![text],
                    MessageKind::Unknown { facts, .. } => facts.iter().collect(),
                    $(MessageKind::$name { $($field),* } => vec![$($field),*],)*
                }
            }

            /// Returns the names of [`MessageKind::args`]; none if the row is unknown.
            pub(super) fn arg_names(&self) -> &'static [&'static str] {
                match self {
                    MessageKind::Words { .. } | MessageKind::Unknown { .. } => &[],
                    $(MessageKind::$name { .. } => &[$(stringify!($field)),*],)*
                }
            }

            /// What was kept. A row that this version does not have stays as it is.
            pub fn from_args(number: u32, facts: Vec<MessageArg>) -> MessageKind {
                match number {
                    0 => match <[MessageArg; _]>::try_from(facts) {
                        Ok([text]) => MessageKind::Words { text },
                        Err(facts) => MessageKind::Unknown { number, facts },
                    },
                    $($number => match <[MessageArg; _]>::try_from(facts) {
                        Ok([$($field),*]) => MessageKind::$name { $($field),* },
                        Err(facts) => MessageKind::Unknown { number, facts },
                    },)*
                    _ => MessageKind::Unknown { number, facts },
                }
            }
        }

        impl fmt::Display for MessageKind {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    MessageKind::Words { text } => text.fmt(f),
                    MessageKind::Unknown { number, facts } => {
                        write!(f, "Unknown message {number} from a newer version ({})", MessageArg::List(facts.clone()))
                    }
                    $(MessageKind::$name { $($field),* } => write!(f, $text),)*
                }
            }
        }
    };
}

pub(super) use message_table;
