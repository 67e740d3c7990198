//! The lifecycle of a cluster: creating it, adding and replacing nodes, and destroying it
//! (docs/decisions/0006-joining.md).
//!
//! Long-running operations report their progress through a [`Course`], in the phases of WSFC's setup callback. If the
//! listener cancels an operation, it is rolled back as far as possible.
//!
//! Start with [`NewCluster`]. [`Machines`] resolves machine names to addresses and join codes.

mod add_node;
mod create;
mod destroy;
mod machine_state;
mod machines;
mod replace;

pub use add_node::{AddWait, NewNode};
pub use create::NewCluster;
pub use machine_state::{CloudType, MachineState, cloud_types, machine_state};
pub use machines::{Machine, Machines};

use model::{Refusal, Win32Code};

/// Phase of a setup operation (CLUSTER_SETUP_PHASE).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(i32)]
pub enum Phase {
    Initialize = 1,
    ValidateNodeState = 100,
    ConfigureService = 104,
    StartingService = 105,
    FormingCluster = 200,
    CreateIpAddressResources = 204,
    ClusterGroupOnline = 206,
    GettingCurrentMembership = 300,
    AddNodeToCluster = 301,
    NodeUp = 302,
    DeleteGroup = 401,
    CleanupNames = 402,
    OfflineGroup = 403,
    EvictNode = 404,
    CleanupNode = 405,
    CoreGroupCleanup = 406,
    FailureCleanup = 999,
}

/// Position of a report within its phase (CLUSTER_SETUP_PHASE_TYPE).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(i32)]
pub enum StepKind {
    Start = 1,
    Continue = 2,
    End = 3,
    Report = 4,
}

/// Severity of a report (CLUSTER_SETUP_PHASE_SEVERITY).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(i32)]
pub enum Severity {
    Informational = 1,
    Warning = 2,
    Fatal = 3,
}

/// One progress report.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Step {
    pub phase: Phase,
    pub kind: StepKind,
    pub severity: Severity,
    /// Overall progress from 0 to 100. Never decreases.
    pub percent: u32,
    /// Name of the affected cluster, machine, group or resource; may be empty.
    pub object: String,
    pub status: Win32Code,
    /// Description of the error; empty on success.
    pub message: String,
}

/// Progress callback. Receives each [`Step`], and returns `true` to continue or `false` to cancel.
pub type Listener<'a> = dyn FnMut(&Step) -> bool + 'a;

/// Tracks the progress of an operation and reports it to a [`Listener`].
pub struct Course<'a> {
    listener: &'a mut Listener<'a>,
    percent: u32,
    /// Once set, the listener still gets reports but can no longer cancel.
    cancel_disabled: bool,
}

impl<'a> Course<'a> {
    /// Creates the progress tracker of an operation, which reports each step to `listener`.
    pub fn new(listener: &'a mut Listener<'a>) -> Course<'a> {
        Course { listener, percent: 0, cancel_disabled: false }
    }

    /// Ignores requests to cancel from here on.
    pub(crate) fn disable_cancel(&mut self) {
        self.cancel_disabled = true;
    }

    /// Returns a tracker for a sub-operation, which stays cancellable whatever happened to earlier ones.
    pub(crate) fn cancellable(&mut self) -> Course<'_> {
        Course { listener: self.listener, percent: self.percent, cancel_disabled: false }
    }

    pub(crate) fn set_progress(&mut self, percent: u32) {
        self.percent = self.percent.max(percent.min(100));
    }

    /// Reports the start of a phase. Fails with ERROR_CANCELLED if the listener cancels.
    pub fn start(&mut self, phase: Phase, object: &str) -> Result<(), Refusal> {
        self.report(phase, StepKind::Start, Severity::Informational, object, None)
    }

    pub(crate) fn end(&mut self, phase: Phase, object: &str) -> Result<(), Refusal> {
        self.report(phase, StepKind::End, Severity::Informational, object, None)
    }

    /// Reports a failure that does not abort the operation.
    pub(crate) fn warn(&mut self, phase: Phase, object: &str, why: &Refusal) -> Result<(), Refusal> {
        self.report(phase, StepKind::Report, Severity::Warning, object, Some(why))
    }

    /// Reports the end of a phase with its result, and returns that result. A success becomes ERROR_CANCELLED if the
    /// listener cancels.
    pub fn ended<T>(&mut self, phase: Phase, object: &str, result: Result<T, Refusal>) -> Result<T, Refusal> {
        match result {
            Ok(result) => self.end(phase, object).map(|()| result),
            Err(why) => {
                // The operation fails regardless of what the listener returns.
                drop(self.report(phase, StepKind::End, Severity::Fatal, object, Some(&why)));
                Err(why)
            }
        }
    }

    fn report(
        &mut self,
        phase: Phase,
        kind: StepKind,
        severity: Severity,
        object: &str,
        why: Option<&Refusal>,
    ) -> Result<(), Refusal> {
        let step = Step {
            phase,
            kind,
            severity,
            percent: self.percent,
            object: object.to_owned(),
            status: why.map_or(Win32Code::ERROR_SUCCESS, |why| why.code),
            message: why.map_or(String::new(), |why| why.message.clone()),
        };
        if (self.listener)(&step) || self.cancel_disabled { Ok(()) } else { Err(cancelled()) }
    }
}

/// Returns the error for a cancelled operation. It is unconfirmed that WSFC uses the same code.
fn cancelled() -> Refusal {
    Refusal::new(Win32Code::ERROR_CANCELLED, "The operation was cancelled by the program that requested it")
        .next("quorate status")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listener_gets_all_steps_and_cancels_until_disabled() {
        let mut reports = Vec::new();
        let mut listener = |step: &Step| {
            reports.push((step.phase as i32, step.kind as i32, step.severity as i32, step.percent, step.status.0));
            step.phase != Phase::EvictNode
        };
        let mut course = Course::new(&mut listener);
        assert_eq!(course.start(Phase::Initialize, ""), Ok(()));
        course.set_progress(30);
        course.set_progress(20);
        let why = Refusal::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, "");
        assert_eq!(course.ended::<()>(Phase::NodeUp, "n1", Err(why.clone())), Err(why.clone()));
        assert_eq!(course.warn(Phase::EvictNode, "n1", &why).unwrap_err().code, Win32Code::ERROR_CANCELLED);
        course.disable_cancel();
        assert_eq!(course.end(Phase::EvictNode, "n1"), Ok(()));
        let expected = [(1, 1, 1, 0, 0), (302, 3, 3, 30, 5050), (404, 4, 2, 30, 5050), (404, 3, 1, 30, 0)];
        assert_eq!(reports, expected);
    }
}
