//! Refusals: the normal reply to a request that cannot be carried out, as opposed to a failure of the program.

use crate::code::Win32Code;
use std::fmt;

/// The reason why a request was refused, as the user sees it: a WSFC error code, one sentence, and the command to try
/// next. A refused request changes nothing.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refusal {
    pub code: Win32Code,
    /// One sentence that names the object concerned. The final full stop is optional.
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

    /// Marks this as the refusal of one step, counted from 0, of a batch or transaction.
    #[must_use]
    pub fn of_step(mut self, step: usize) -> Refusal {
        self.message = format!("{STEP_PREFIX}{}{STEP_SUFFIX}{}", step + 1, self.message);
        self
    }

    /// Removes the step prefix that [`Refusal::of_step`] adds.
    #[must_use]
    pub fn without_step(mut self) -> Refusal {
        if self.step().is_some()
            && let Some((_, message)) = self.message.split_once(STEP_SUFFIX)
        {
            self.message = message.to_owned();
        }
        self
    }

    /// Returns the refused step, counted from 0, or `None` if the refusal is not about a step.
    pub fn step(&self) -> Option<usize> {
        let (number, _) = self.message.strip_prefix(STEP_PREFIX)?.split_once(STEP_SUFFIX)?;
        number.parse::<usize>().ok()?.checked_sub(1)
    }
}

/// Prefix of the message of a refused step, which is followed by the step's number counted from 1.
const STEP_PREFIX: &str = "Command ";
const STEP_SUFFIX: &str = " of the batch: ";

/// Quotes text as one shell word, for commands that are shown to the user.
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
