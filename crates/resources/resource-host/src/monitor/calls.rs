//! Calls an entry point of a resource type, and enforces its timeouts.

use super::reporter::{Status, progress_interval};
use super::{CallError, EntryPoint, Monitor, StopCommand, disk_work, duration, next_command, sleep_until_or_never};
use crate::lease::timeout::Deadline;
use model::Win32Code;
use resource_types::{Context, Failure, ResourceType};
use std::pin::pin;
use std::time::Duration;
use tokio::time::Instant;

/// Time allowed for a report to reach the cluster.
const REPORT_MARGIN: Duration = Duration::from_secs(1);

impl Monitor {
    /// Calls one entry point. A command or a timeout interrupts the call by dropping it.
    pub(super) async fn call(
        &mut self,
        resource_type: &mut dyn ResourceType,
        entry: EntryPoint<'_>,
    ) -> Result<(), CallError> {
        self.apply_timeouts();
        let start = &self.context.start;
        let progress_timeout = if entry.is_pending() { duration(start.pending_timeout_ms) } else { None };
        let mut deadlock_deadline = Deadline::after(duration(start.deadlock_timeout_ms));
        let interval = progress_interval(progress_timeout);
        let mut progress_deadline = Deadline::after(progress_timeout);
        // The cluster enforces PendingTimeout too, counting from before `open`, but does not know the cause. A call
        // with a known cause of delay therefore times out slightly earlier.
        let is_counted = entry.is_pending() || entry == EntryPoint::Open;
        let early_timeout =
            duration(start.pending_timeout_ms).filter(|_| is_counted).map(|all| all - REPORT_MARGIN.min(all / 5));
        let mut early_deadline = Deadline::after(early_timeout);
        let mut reported_at: Option<Instant> = None;
        // A progress report that the rate limit is holding back.
        let mut report_due: Option<(Instant, u32)> = None;
        let mut working = pin!(disk_work::watch(&self.context, &self.processes, &self.services));
        let mut call = entry.invoke(resource_type, &self.context);
        loop {
            tokio::select! {
                biased;
                result = &mut call => return result.map_err(CallError::Failed),
                command = next_command(&mut self.commands) => {
                    // Stop has no effect on a resource that is already going offline.
                    if entry != EntryPoint::Offline || command != StopCommand::Stop {
                        return Err(CallError::Command(command));
                    }
                }
                never = &mut working, if entry == EntryPoint::Online => match never {},
                checkpoint = self.reporter.progressed(), if entry.is_pending() => {
                    let now = Instant::now();
                    if self.context.start_progress().take_real() {
                        deadlock_deadline = Deadline::after(duration(start.deadlock_timeout_ms));
                    }
                    (progress_deadline, early_deadline) = (Deadline::after(progress_timeout), Deadline::after(early_timeout));
                    report_due = Some((reported_at.map_or(now, |last| last + interval), checkpoint));
                }
                () = sleep_until_or_never(report_due.map(|(due, _)| due)) => {
                    if let Some((_, checkpoint)) = report_due.take() {
                        self.reporter.report(Status::Progress { checkpoint });
                        reported_at = Some(Instant::now());
                    }
                }
                () = early_deadline.passed() => {
                    early_deadline = Deadline::after(None);
                    if self.context.wait_reason().is_some() {
                        progress_deadline = Deadline::after(Some(Duration::ZERO));
                    }
                }
                () = progress_deadline.passed() => return Err(timed_out(pending_timeout_failure(entry, start.pending_timeout_ms), &self.context)),
                () = deadlock_deadline.passed() => return Err(timed_out(deadlock_timeout_failure(entry, start.deadlock_timeout_ms), &self.context)),
            }
        }
    }
}

/// Builds a timeout error, and appends what the call was waiting for.
fn timed_out(mut failure: Failure, context: &Context) -> CallError {
    if let Some(reason) = context.wait_reason() {
        failure.message.extend([": ", &reason]);
    }
    CallError::TimedOut(failure)
}

fn pending_timeout_failure(entry: EntryPoint, pending_timeout_ms: u32) -> Failure {
    let message = format!("`{}` showed no progress for {pending_timeout_ms} ms (PendingTimeout)", entry.name());
    Failure::new(Win32Code::ERROR_TIMEOUT, message)
}

fn deadlock_timeout_failure(entry: EntryPoint, deadlock_timeout_ms: u32) -> Failure {
    let message = format!("`{}` did not return within {deadlock_timeout_ms} ms (DeadlockTimeout)", entry.name());
    Failure::new(Win32Code::ERROR_RESOURCE_CALL_TIMED_OUT, message)
}
