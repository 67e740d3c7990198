//! Bugs that a node contains instead of crashing (decision 0027).

use cluster_state::State;
use model::health::HealthFault;
use model::{Refusal, Win32Code};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Keeps the description within the limit for health faults.
const MESSAGE_CHARS_MAX: usize = 500;

/// What ran into a bug. Each has its own health fault, so that a harmless one does not hide a serious one.
#[derive(Clone, Copy)]
pub(crate) enum Operation {
    Request,
    /// A command of the cluster itself: a report, a timer, or a change of membership.
    Decision,
    Snapshot,
}

/// A bug in this program.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InternalError {
    message: String,
}

impl InternalError {
    pub(crate) fn new(cause: impl ToString) -> InternalError {
        let text = cause.to_string().replace(char::is_control, " ");
        InternalError { message: text.chars().take(MESSAGE_CHARS_MAX).collect() }
    }

    /// Converts a panic to an error. The caller must then discard whatever `run` may have changed.
    pub(crate) fn catch<T>(run: impl FnOnce() -> T) -> Result<T, InternalError> {
        catch_unwind(AssertUnwindSafe(run)).map_err(|panic| {
            let formatted = panic.downcast_ref::<String>().map(String::as_str);
            InternalError::new(formatted.or(panic.downcast_ref::<&str>().copied()).unwrap_or("unknown panic"))
        })
    }

    /// Returns the response to a request that ran into this bug.
    pub(crate) fn refusal(&self) -> Refusal {
        let message = format!("Nothing was changed, because the request ran into a bug in Quorate ({self})");
        Refusal::new(Win32Code::ERROR_INTERNAL_ERROR, message).next("quorate report")
    }

    /// Returns the fault to raise, unless it is raised already: a command that is retried must not flood the log.
    pub(crate) fn health_fault(&self, operation: Operation, state: &State) -> Option<HealthFault> {
        let (id, consequence) = match operation {
            Operation::Request => ("bug-in-request", "A request was refused"),
            Operation::Decision => ("bug-in-decision", "Groups may not start, stop or fail over"),
            Operation::Snapshot => ("bug-in-snapshot", "A snapshot was not saved, and the log keeps growing"),
        };
        let is_new = state.health_faults().iter().all(|fault| fault.id != id);
        is_new.then(|| HealthFault {
            id: id.into(),
            description: format!(
                "{consequence}, because of a bug in Quorate ({self}). For a bug report: quorate report"
            ),
            provider: "quorate".into(),
            ..HealthFault::default()
        })
    }
}

impl std::fmt::Display for InternalError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for InternalError {}
