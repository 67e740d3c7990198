//! Refusals as the state machine produces and stores them.

use super::Message;
use crate::{Refusal, Win32Code, message};
use std::fmt;

/// A refusal with a structured message. Converted to a [`Refusal`] when it is sent to a client.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refused {
    pub code: Win32Code,
    pub message: Message,
    /// The next command to try, or empty. Stored as text, because the syntax of commands is stable.
    pub next: String,
}

impl Refused {
    pub fn new(code: Win32Code, message: Message) -> Refused {
        Refused { code, message, next: String::new() }
    }

    #[must_use]
    pub fn next(mut self, command: impl Into<String>) -> Refused {
        self.next = command.into();
        self
    }

    /// Marks this as the refusal of one step, counted from 0, of a batch or transaction.
    #[must_use]
    pub fn of_step(self, step: usize) -> Refused {
        Refused { message: message!(StepWasRefused { step: step + 1, why: self.message }), ..self }
    }
}

impl From<Refused> for Refusal {
    fn from(refused: Refused) -> Refusal {
        Refusal { code: refused.code, message: refused.message.to_string(), next: refused.next }
    }
}

impl From<Refusal> for Refused {
    fn from(refusal: Refusal) -> Refused {
        Refused { code: refusal.code, message: Message::from_text(refusal.message), next: refusal.next }
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({} {})", self.message, self.code.number(), self.code.name())
    }
}

impl std::error::Error for Refused {}
