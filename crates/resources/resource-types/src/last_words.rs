//! What a process said last, which is often why it ended.

use crate::process::{LineReceiver, Stream};
use std::cell::RefCell;
use std::rc::Rc;

/// The last line of each stream that is not blank. Clones hear the same process.
#[derive(Clone, Default)]
pub(crate) struct LastWords(Rc<Said>);

#[derive(Default)]
struct Said {
    output: RefCell<String>,
    errors: RefCell<String>,
}

impl LastWords {
    /// Passes all lines on.
    pub(crate) fn listen(&self, next: LineReceiver) -> LineReceiver {
        let said = Rc::clone(&self.0);
        Rc::new(move |stream, line| {
            let kept = if stream == Stream::Stderr { &said.errors } else { &said.output };
            if !line.trim().is_empty() {
                line.trim_end().clone_into(&mut kept.borrow_mut());
            }
            next(stream, line);
        })
    }

    /// The last line of standard error, or else of standard output.
    pub(crate) fn any(&self) -> String {
        let errors = self.errors();
        if errors.is_empty() { self.output() } else { errors }
    }

    pub(crate) fn errors(&self) -> String {
        self.0.errors.borrow().clone()
    }

    pub(crate) fn output(&self) -> String {
        self.0.output.borrow().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_come_before_output_and_blank_lines_say_nothing() {
        let words = LastWords::default();
        let lines = words.listen(Rc::new(|_, _| {}));
        lines(Stream::Stdout, "started ");
        assert_eq!(words.any(), "started");
        lines(Stream::Stderr, "the port is in use");
        lines(Stream::Stderr, "  ");
        lines(Stream::Stdout, "bye");
        assert_eq!((words.any(), words.output()), ("the port is in use".into(), "bye".into()));
    }
}
