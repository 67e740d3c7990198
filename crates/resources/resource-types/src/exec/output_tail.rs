//! Remembers the last output of a process, which often explains why it exited.

use crate::context::process::{LineReceiver, Stream};
use std::cell::RefCell;
use std::rc::Rc;

/// The last non-blank line of each output stream. Clones share the same state.
#[derive(Clone, Default)]
pub(crate) struct OutputTail(Rc<LastLines>);

#[derive(Default)]
struct LastLines {
    stdout: RefCell<String>,
    stderr: RefCell<String>,
}

impl OutputTail {
    /// Returns a receiver that records each line and forwards it to `next`.
    pub(crate) fn record(&self, next: LineReceiver) -> LineReceiver {
        let last_lines = Rc::clone(&self.0);
        Rc::new(move |stream, line| {
            let stored = if stream == Stream::Stderr { &last_lines.stderr } else { &last_lines.stdout };
            if !line.trim().is_empty() {
                line.trim_end().clone_into(&mut stored.borrow_mut());
            }
            next(stream, line);
        })
    }

    /// Returns the last line of stderr, or of stdout if stderr is empty.
    pub(crate) fn last_line(&self) -> String {
        let stderr = self.stderr();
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
    fn stderr_takes_precedence_and_blank_lines_are_ignored() {
        let tail = OutputTail::default();
        let lines = tail.record(Rc::new(|_, _| {}));
        lines(Stream::Stdout, "started ");
        assert_eq!(tail.last_line(), "started");
        lines(Stream::Stderr, "the port is in use");
        lines(Stream::Stderr, "  ");
        lines(Stream::Stdout, "bye");
        assert_eq!((tail.last_line(), tail.stdout()), ("the port is in use".into(), "bye".into()));
    }
}
