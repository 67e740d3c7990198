//! Where words go: answers to stdout, notes and errors to stderr, in the form that was asked for.

use crate::args::Format;
use crate::exit_status::Failure;
use crate::render::Page;
use serde::Serialize;
use std::cell::RefCell;
use std::io::{IsTerminal, Write};
use std::rc::Rc;

/// A terminal that says it is narrower is not believed.
const COLUMNS_MIN: usize = 40;

/// How this run of the program writes.
#[derive(Clone, Debug)]
pub(crate) struct Output {
    format: Format,
    page: Page,
    /// Colour on stderr.
    error_colour: bool,
    /// Notes and spinners are only for a terminal.
    pub(crate) error_terminal: bool,
    sink: Sink,
}

/// Where answers go. There are notes only beside those on stdout.
#[derive(Clone, Debug)]
enum Sink {
    /// `exit_on_close`: the program ends when nobody reads them any more.
    Stdout {
        exit_on_close: bool,
    },
    Buffer(Rc<RefCell<String>>),
    Discard,
}

impl Output {
    pub(crate) fn from_environment(format: Format) -> Output {
        let no_colour = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
        let error_terminal = std::io::stderr().is_terminal();
        let terminal = std::io::stdout().is_terminal();
        let page = Page { columns: columns(terminal), colour: terminal && !no_colour };
        Output {
            format,
            page,
            error_colour: error_terminal && !no_colour,
            error_terminal,
            sink: Sink::Stdout { exit_on_close: true },
        }
    }

    /// For a program that asks as `quorate -o json` is asked: answers go to where it finds them.
    pub(crate) fn captured() -> (Output, Rc<RefCell<String>>) {
        let buffer = Rc::<RefCell<String>>::default();
        let output = Output {
            format: Format::Json,
            page: Page { columns: None, colour: false },
            error_colour: false,
            error_terminal: false,
            sink: Sink::Buffer(Rc::clone(&buffer)),
        };
        (output, buffer)
    }

    /// For a command that only plans: what it would say is not true yet, and it asks no questions.
    pub(crate) fn muted(&self) -> Output {
        Output { sink: Sink::Discard, error_terminal: false, ..self.clone() }
    }

    /// For a command that must not end halfway, even if nobody reads what it says.
    pub(crate) fn ignoring_closed_stdout(&self) -> Output {
        let mut output = self.clone();
        if let Sink::Stdout { exit_on_close } = &mut output.sink {
            *exit_on_close = false;
        }
        output
    }

    pub(crate) fn is_json(&self) -> bool {
        self.format == Format::Json
    }

    /// Writes an answer: the view as JSON, or what `render` makes of the page.
    pub(crate) fn print_result<T: Serialize + ?Sized>(&self, view: &T, render: impl FnOnce(&Page) -> String) {
        if self.is_json() {
            self.print_json(view);
        } else {
            self.print_line(render(&self.page).trim_end_matches('\n'));
        }
    }

    /// One line of JSON of a stream, or one line of text.
    pub(crate) fn stream_item<T: Serialize + ?Sized>(&self, view: &T, render: impl FnOnce(&Page) -> String) {
        if self.is_json() {
            self.print_line(&serde_json::to_string(view).expect("views are plain objects"));
        } else {
            self.print_line(render(&self.page).trim_end_matches('\n'));
        }
    }

    fn print_json<T: Serialize + ?Sized>(&self, view: &T) {
        self.print_line(&serde_json::to_string_pretty(view).expect("views are plain objects"));
    }

    /// A reader that has gone away (`quorate events | head`) is no failure: there is no reader left.
    pub(crate) fn print_line(&self, text: &str) {
        match &self.sink {
            Sink::Stdout { exit_on_close } => {
                let mut stdout = std::io::stdout().lock();
                if writeln!(stdout, "{text}").and_then(|()| stdout.flush()).is_err() && *exit_on_close {
                    std::process::exit(0);
                }
            }
            Sink::Buffer(buffer) => buffer.borrow_mut().push_str(text),
            Sink::Discard => {}
        }
    }

    /// A line on stderr for people.
    pub(crate) fn note(&self, text: &str) {
        if let Sink::Stdout { .. } = self.sink {
            let _ = writeln!(std::io::stderr().lock(), "{text}");
        }
    }

    /// A user can read and answer.
    pub(crate) fn is_interactive(&self) -> bool {
        self.error_terminal && std::io::stdin().is_terminal() && !self.is_json()
    }

    /// Whether the user goes on all the same.
    pub(crate) fn confirm(&self, warning: &str) -> bool {
        let mut stderr = std::io::stderr().lock();
        let _ = write!(stderr, "{warning}.\nGo on? [y/N] ").and_then(|()| stderr.flush());
        let mut answer = String::new();
        let read = std::io::stdin().read_line(&mut answer);
        read.is_ok() && matches!(answer.trim().to_lowercase().as_str(), "y" | "yes")
    }

    /// What a user should know who goes on all the same.
    pub(crate) fn warn(&self, text: &str) {
        if self.is_json() {
            self.note(&serde_json::json!({ "warning": text }).to_string());
        } else {
            let (on, off) = if self.error_colour { ("\x1b[1;33m", "\x1b[0m") } else { ("", "") };
            self.note(&format!("{on}warning:{off} {text}"));
        }
    }

    /// One sentence, code and name, the next command.
    pub(crate) fn print_failure(&self, failure: &Failure) {
        let text = if self.is_json() {
            serde_json::to_string(&failure.view()).expect("views are plain objects")
        } else {
            failure_text(failure, self.error_colour)
        };
        self.note(&text);
    }
}

/// What COLUMNS says, or else the terminal. A pipe has room for whole lines.
fn columns(terminal: bool) -> Option<usize> {
    let requested = std::env::var("COLUMNS").ok().and_then(|columns| columns.trim().parse::<usize>().ok());
    let requested = requested.filter(|columns| *columns > 0);
    let width = || comfy_table::Table::new().width().map(usize::from).filter(|_| terminal);
    requested.or_else(width).map(|columns| columns.max(COLUMNS_MIN))
}

fn failure_text(failure: &Failure, colour: bool) -> String {
    let refusal = &failure.refusal;
    let (on, off) = if colour { ("\x1b[1;31m", "\x1b[0m") } else { ("", "") };
    let sentence = refusal.message.trim_end_matches('.');
    let stop = if sentence.ends_with('?') { "" } else { "." };
    let mut text = format!("{on}error:{off} {sentence}{stop} ({} {})", refusal.code.number(), refusal.code.name());
    if !refusal.next.is_empty() {
        text.push_str("\nnext:  ");
        text.push_str(&refusal.next);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Win32Code;

    #[test]
    fn error_has_message_code_and_next_command() {
        let failure =
            Failure::refused(Win32Code::ERROR_GROUP_NOT_FOUND, "There is no group \"Wep\"").next("quorate group list");
        let expected = "error: There is no group \"Wep\". (5013 ERROR_GROUP_NOT_FOUND)\nnext:  quorate group list";
        assert_eq!(failure_text(&failure, false), expected);
    }

    #[test]
    fn error_without_next_command_is_one_line() {
        let failure = Failure::usage("Nothing to set.");
        assert_eq!(failure_text(&failure, false), "error: Nothing to set. (87 ERROR_INVALID_PARAMETER)");
    }
}
