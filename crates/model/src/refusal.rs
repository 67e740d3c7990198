//! A refused request: an answer, not a failure of the program.

use crate::code::Win32Code;
use std::fmt;

/// Why a request was refused, in the form that reaches the user: the code of WSFC, one sentence, and the
/// command to try next. A refusal changes nothing.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refusal {
    pub code: Win32Code,
    /// One sentence without a full stop at the end of it being required; names the object concerned.
    pub message: String,
    /// The next command to try, or empty.
    pub next: String,
}

impl Refusal {
    pub fn new(code: Win32Code, message: impl Into<String>) -> Refusal {
        Refusal { code, message: message.into(), next: String::new() }
    }

    #[must_use]
    pub fn next(mut self, command: impl Into<String>) -> Refusal {
        self.next = command.into();
        self
    }

    /// A refusal of one step of several, counted from 0, that were to be done together.
    #[must_use]
    pub fn of_step(mut self, step: usize) -> Refusal {
        self.message = format!("{STEP_PREFIX}{}{STEP_SUFFIX}{}", step + 1, self.message);
        self
    }

    /// What a refused step would have been refused with alone.
    #[must_use]
    pub fn without_step(mut self) -> Refusal {
        if self.step().is_some()
            && let Some((_, message)) = self.message.split_once(STEP_SUFFIX)
        {
            self.message = message.to_owned();
        }
        self
    }

    /// The step that was refused, counted from 0; `None` when it was not one step.
    pub fn step(&self) -> Option<usize> {
        let (number, _) = self.message.strip_prefix(STEP_PREFIX)?.split_once(STEP_SUFFIX)?;
        number.parse::<usize>().ok()?.checked_sub(1)
    }
}

/// What the message of a refused step begins with; people count from 1.
const STEP_PREFIX: &str = "Command ";
const STEP_SUFFIX: &str = " of the batch: ";

/// A text as one word of a command that is shown to be typed into a shell.
pub fn shell_word(text: &str) -> String {
    let is_safe = |c: char| c.is_alphanumeric() || "-_./:@%+,=".contains(c);
    if !text.is_empty() && text.chars().all(is_safe) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', "'\\''"))
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({} {})", self.message, self.code.number(), self.code.name())
    }
}

impl std::error::Error for Refusal {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn step_prefix_round_trips() {
        let refusal = Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, "it is wrong").of_step(2);
        assert_eq!((refusal.message.as_str(), refusal.step()), ("Command 3 of the batch: it is wrong", Some(2)));
        assert_eq!(refusal.without_step().message, "it is wrong");
        assert_eq!(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, "it is wrong").step(), None);
    }

    #[test]
    fn shell_word_quotes_special_characters() {
        for (text, word) in [
            ("Web", "Web"),
            ("Größe-2", "Größe-2"),
            ("Web Server", "'Web Server'"),
            ("Groups\\1", "'Groups\\1'"),
            ("$(reboot)", "'$(reboot)'"),
            ("it's", "'it'\\''s'"),
            ("", "''"),
        ] {
            assert_eq!(shell_word(text), word);
        }
    }
}
