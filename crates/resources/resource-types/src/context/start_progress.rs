//! The two kinds of progress that a start can report (policies 3.1, 3.8).

use super::Reporter;
use std::cell::Cell;
use std::rc::Rc;

#[derive(Clone)]
pub struct StartProgress {
    reporter: Rc<dyn Reporter>,
    is_real: Rc<Cell<bool>>,
}

impl StartProgress {
    pub(super) fn new(reporter: Rc<dyn Reporter>) -> StartProgress {
        StartProgress { reporter, is_real: Rc::default() }
    }

    /// Restarts PendingTimeout. DeadlockTimeout ends a start that shows no more than that.
    pub fn sign_of_life(&self) {
        self.reporter.progress();
    }

    /// Restarts both timeouts, for work that is known to get done.
    pub fn real(&self) {
        self.is_real.set(true);
        self.reporter.progress();
    }

    /// Returns whether there was real progress since the last call.
    pub fn take_real(&self) -> bool {
        self.is_real.take()
    }
}
