//! Writes results to stdout and notes and errors to stderr, in the requested format.

use crate::args::Format;
use crate::exit_status::{Exit, Failure};
use crate::outcome::Outcome;
use crate::render::Page;
use crate::render::printable;
use serde::Serialize;
use std::cell::RefCell;
use std::io::{IsTerminal, Write};
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::mpsc::Sender;
use tokio::sync::mpsc::error::TrySendError;

/// Minimum page width, used even if the terminal reports less.
const COLUMNS_MIN: usize = 40;
const FULL_STREAM_RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// Output settings for one run of the program.
#[derive(Clone, Debug)]
pub(crate) struct Output {
    format: Format,
    page: Page,
    /// True if stderr is coloured.
    error_colour: bool,
    /// True if stderr is a terminal. Hints and spinners are shown only there.
    pub(crate) error_terminal: bool,
    sink: Sink,
    /// Notes and warnings, if they are collected.
    notes: Rc<RefCell<Vec<String>>>,
}

/// Destination of results.
#[derive(Clone, Debug)]
enum Sink {
    /// With `exit_on_close`, the program exits when the reader closes stdout.
    Stdout {
        exit_on_close: bool,
    },
    /// Only notes and warnings are kept.
    Notes,
    /// The lines of an HTTP response, including warnings.
    Stream(Sender<String>),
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
            notes: Rc::default(),
        }
    }

    /// Returns an output that keeps the notes and warnings, for callers within this process.
    pub(crate) fn collecting() -> Output {
        Output {
            format: Format::Json,
            page: Page { columns: None, colour: false },
            error_colour: false,
            error_terminal: false,
            sink: Sink::Notes,
            notes: Rc::default(),
        }
    }

    pub(crate) fn streamed(lines: Sender<String>) -> Output {
        Output { sink: Sink::Stream(lines), ..Output::collecting() }
    }

    /// Returns the notes and warnings of a collecting output.
    pub(crate) fn take_notes(&self) -> Vec<String> {
        self.notes.take()
    }

    /// Tells an HTTP client that its request has succeeded, since the first item may be long in coming.
    pub(crate) fn start_stream(&self) {
        if let Sink::Stream(_) = self.sink {
            self.print_line("");
        }
    }

    /// Resolves when the reader of a stream has gone.
    pub(crate) async fn closed(&self) {
        match &self.sink {
            Sink::Stream(lines) => lines.closed().await,
            _ => std::future::pending().await,
        }
    }

    /// Returns an output that prints nothing and never prompts.
    pub(crate) fn muted(&self) -> Output {
        Output { sink: Sink::Discard, error_terminal: false, ..self.clone() }
    }

    /// Returns an output for a command that must run to completion even if stdout is closed.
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

    /// Prints a result: `view` as JSON, or the text that `render` produces.
    pub(crate) fn print_result<T: Serialize + ?Sized>(&self, view: &T, render: impl FnOnce(&Page) -> String) {
        if self.is_json() {
            self.print_json(view);
        } else {
            self.print_line(render(&self.page).trim_end_matches('\n'));
        }
    }

    /// Prints the result of a command, and returns the failure of a check.
    pub(crate) fn print_outcome(&self, mut outcome: Outcome) -> Result<(), Failure> {
        let failed_check = outcome.failed_check.take();
        // Unless the result is the message, it would contradict the error.
        if let Some(failure) = failed_check.as_ref().filter(|failure| failure.exit != Exit::CheckFailed) {
            return Err(failure.clone());
        }
        let text = if self.is_json() { outcome.to_json() } else { outcome.into_text(&self.page) };
        text.inspect(|text| self.print_line(text.trim_end_matches('\n')));
        failed_check.map_or(Ok(()), Err)
    }

    /// Prints one item of a stream, as a line of JSON or as text.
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

    /// Prints a line to stdout. A closed pipe (`quorate events | head`) is not an error.
    pub(crate) fn print_line(&self, text: &str) {
        match &self.sink {
            Sink::Stdout { exit_on_close } => {
                let mut stdout = std::io::stdout().lock();
                if writeln!(stdout, "{text}").and_then(|()| stdout.flush()).is_err() && *exit_on_close {
                    std::process::exit(0);
                }
            }
            // The command has a thread of its own, but `blocking_send` refuses to run inside its runtime.
            Sink::Stream(lines) => {
                while let Err(TrySendError::Full(_)) = lines.try_send(text.to_owned()) {
                    std::thread::sleep(FULL_STREAM_RETRY_INTERVAL);
                }
            }
            Sink::Notes | Sink::Discard => {}
        }
    }

    /// Prints human-readable lines to stderr.
    pub(crate) fn note(&self, text: &str) {
        text.split('\n').for_each(|line| self.print_error(&printable(line)));
    }

    /// Prints a report to stderr: `view` as a line of JSON, or else `text`.
    pub(crate) fn print_report(&self, view: &serde_json::Value, text: &str) {
        if self.is_json() { self.print_error(&view.to_string()) } else { self.note(text) }
    }

    fn print_error(&self, text: &str) {
        match self.sink {
            Sink::Stdout { .. } => drop(writeln!(std::io::stderr().lock(), "{text}")),
            Sink::Notes => self.notes.borrow_mut().push(text.to_owned()),
            Sink::Stream(_) => self.print_line(text),
            Sink::Discard => {}
        }
    }

    /// Returns true if a user can see and answer a prompt.
    pub(crate) fn is_interactive(&self) -> bool {
        self.error_terminal && std::io::stdin().is_terminal() && !self.is_json()
    }

    /// Prints `warning` and asks the user whether to continue.
    pub(crate) fn confirm(&self, warning: &str) -> bool {
        let mut stderr = std::io::stderr().lock();
        let _ = write!(stderr, "{}.\nContinue? [y/N] ", printable(warning)).and_then(|()| stderr.flush());
        let mut answer = String::new();
        let read = std::io::stdin().read_line(&mut answer);
        read.is_ok() && matches!(answer.trim().to_lowercase().as_str(), "y" | "yes")
    }

    /// Prints a warning to stderr.
    pub(crate) fn warn(&self, text: &str) {
        if let Sink::Notes = self.sink {
            self.print_error(&format!("Warning: {text}"));
        } else if self.is_json() {
            self.print_error(&serde_json::json!({ "warning": text }).to_string());
        } else {
            let (on, off) = if self.error_colour { ("\x1b[1;33m", "\x1b[0m") } else { ("", "") };
            self.print_error(&format!("{on}warning:{off} {}", printable(text)));
        }
    }

    /// Prints an error: one sentence, its code and name, and the suggested next command.
    pub(crate) fn print_failure(&self, failure: &Failure) {
        let text = if self.is_json() {
            serde_json::to_string(&failure.view()).expect("views are plain objects")
        } else {
            failure_text(failure, self.error_colour)
        };
        self.print_error(&text);
    }
}

/// Returns the page width from COLUMNS, or else from the terminal. A pipe has no width limit.
fn columns(terminal: bool) -> Option<usize> {
    let requested = std::env::var("COLUMNS").ok().and_then(|columns| columns.trim().parse::<usize>().ok());
    let requested = requested.filter(|columns| *columns > 0);
    let width = || comfy_table::Table::new().width().map(usize::from).filter(|_| terminal);
    requested.or_else(width).map(|columns| columns.max(COLUMNS_MIN))
}

fn failure_text(failure: &Failure, colour: bool) -> String {
    let refusal = &failure.refusal;
    let (on, off) = if colour { ("\x1b[1;31m", "\x1b[0m") } else { ("", "") };
    let sentence = printable(refusal.message.trim_end_matches('.'));
    let stop = if sentence.ends_with('?') { "" } else { "." };
    let mut text = format!("{on}error:{off} {sentence}{stop} ({} {})", refusal.code.number(), refusal.code.name());
    if !refusal.next.is_empty() {
        text.push_str("\nnext:  ");
        text.push_str(&printable(&refusal.next));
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
