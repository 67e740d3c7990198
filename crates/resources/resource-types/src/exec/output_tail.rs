//! Remembers the last output of a process, which often explains why it exited.

use crate::context::process::{LineReceiver, Stream};
use std::cell::RefCell;
use std::rc::Rc;

/// An error that is followed by more lines than this is taken for one that the process has survived.
const LINES_AFTER_ERROR_MAX: usize = 20;
const ERROR_WORDS: [&str; 8] = ["fatal", "panic", "emerg", "alert", "crit", "critical", "error", "exception"];
/// Errors of the system that commonly keep a server from starting, as `strerror(3)` words them.
const SYSTEM_ERRORS: [&str; 8] = [
    "address already in use",
    "cannot assign requested address",
    "permission denied",
    "no such file or directory",
    "no space left on device",
    "read-only file system",
    "too many open files",
    "cannot allocate memory",
];
/// An error that follows a system error within this many lines only states its consequence.
const LINES_AFTER_CAUSE_MAX: usize = 3;

fn has_system_error(line: &str) -> bool {
    let contains =
        |error: &str| line.as_bytes().windows(error.len()).any(|it| it.eq_ignore_ascii_case(error.as_bytes()));
    SYSTEM_ERRORS.into_iter().any(contains)
}

/// Recognises a log level or the name of an exception: `FATAL`, `[emerg]`, `level=error`, `ValueError:`.
fn is_error(line: &str) -> bool {
    line.split_whitespace().any(|token| {
        let word = token.trim_start_matches("level=").trim_matches(['[', ']', ':']);
        let is_marked = word != token || word.bytes().all(|c| c.is_ascii_uppercase());
        let is_exception = token.ends_with("Error:") || token.ends_with("Exception:");
        is_exception || is_marked && ERROR_WORDS.iter().any(|known| known.eq_ignore_ascii_case(word))
    })
}

/// The last non-blank line of each output stream. Clones share the same state.
#[derive(Clone, Default)]
pub(crate) struct OutputTail(Rc<LastLines>);

#[derive(Default)]
struct LastLines {
    stdout: RefCell<String>,
    stderr: RefCell<String>,
    /// The latest line that reports an error, and the number of lines after it.
    error: RefCell<Option<(String, usize)>>,
}

impl LastLines {
    fn update_error(&self, line: &str) {
        self.error.replace_with(|known| match known.take() {
            Some((cause, age))
                if is_error(line)
                    && age < LINES_AFTER_CAUSE_MAX
                    && has_system_error(&cause)
                    && !has_system_error(line) =>
            {
                Some((cause, age + 1))
            }
            _ if is_error(line) => Some((line.trim_end().to_owned(), 0)),
            known => known.map(|(error, age)| (error, age + 1)).filter(|(_, age)| *age <= LINES_AFTER_ERROR_MAX),
        });
    }
}

impl OutputTail {
    /// Returns a receiver that records each line and forwards it to `next`.
    pub(crate) fn record(&self, next: LineReceiver) -> LineReceiver {
        let last_lines = Rc::clone(&self.0);
        Rc::new(move |stream, line| {
            let stored = if stream == Stream::Stderr { &last_lines.stderr } else { &last_lines.stdout };
            if !line.trim().is_empty() {
                line.trim_end().clone_into(&mut stored.borrow_mut());
                last_lines.update_error(line);
            }
            next(stream, line);
        })
    }

    /// Returns a recent error, or else the last line of stderr.
    pub(crate) fn error(&self) -> String {
        self.0.error.borrow().as_ref().map_or_else(|| self.stderr(), |(error, _)| error.clone())
    }

    /// Returns the line that most likely says why the process failed: a recent error, or else the last line of stderr
    /// or stdout. Many servers end with a farewell that is the same for every cause.
    pub(crate) fn cause(&self) -> String {
        let stderr = self.error();
        if stderr.is_empty() { self.stdout() } else { stderr }
    }

    pub(crate) fn stderr(&self) -> String {
        self.0.stderr.borrow().clone()
    }

    pub(crate) fn stdout(&self) -> String {
        self.0.stdout.borrow().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_counts_more_than_the_farewell() {
        for error in
            ["12:00 [7] FATAL:  could not load pg_hba.conf", "nginx: [emerg] bind() failed", "java.io.IOException: x"]
        {
            let tail = OutputTail::default();
            let receive = tail.record(Rc::new(|_, _| {}));
            [error, "see the error log", "shut down"].into_iter().for_each(|line| receive(Stream::Stderr, line));
            assert_eq!(tail.cause(), error);
            (0..LINES_AFTER_ERROR_MAX).for_each(|_| receive(Stream::Stderr, "serving"));
            assert_eq!(tail.cause(), "serving");
        }
    }

    #[test]
    fn cause_counts_more_than_its_consequence() {
        let tail = OutputTail::default();
        let receive = tail.record(Rc::new(|_, _| {}));
        let cause = "[emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)";
        [cause, "[emerg] still could not bind()"].into_iter().for_each(|line| receive(Stream::Stderr, line));
        assert_eq!(tail.cause(), cause);
        ["serving", "serving", "[emerg] later"].into_iter().for_each(|line| receive(Stream::Stderr, line));
        assert_eq!(tail.cause(), "[emerg] later");
    }

    #[test]
    fn stderr_takes_precedence_and_blank_lines_are_ignored() {
        let tail = OutputTail::default();
        let lines = tail.record(Rc::new(|_, _| {}));
        lines(Stream::Stdout, "started ");
        assert_eq!(tail.cause(), "started");
        lines(Stream::Stderr, "the port is in use");
        lines(Stream::Stderr, "  ");
        lines(Stream::Stdout, "bye");
        assert_eq!((tail.cause(), tail.stdout()), ("the port is in use".into(), "bye".into()));
    }
}
