//! Retries a `terminate` that has failed, because nothing else can stop what a resource runs outside the host's process
//! tree. The retries end when one succeeds, possibly with corrected properties, or when an administrator confirms that
//! nothing is left.

use super::Monitor;
use super::terminations::{RETRY_DELAY_MAX, RETRY_DELAY_MIN};
use crate::lease::timeout::timeout;
use model::Win32Code;
use model::release::STOP_FAILED;
use resource_schema::Leftover;
use resource_types::{Failure, Reporter, ResourceType, StatusUpdate, Stream};
use std::cell::Cell;
use std::rc::Rc;
use tokio::sync::Notify;

#[derive(Default)]
pub(crate) struct StopRetry {
    was_online: Cell<bool>,
    is_retrying: Cell<bool>,
    confirmed: Notify,
}

impl StopRetry {
    pub(super) fn note_online(&self) {
        self.was_online.set(true);
    }

    /// Ends the retries. Refuses unless `terminate` has failed, so that a confirmation never applies to a later stop.
    pub(crate) fn confirm_stopped(&self) -> Win32Code {
        if !self.is_retrying.get() {
            return Win32Code::ERROR_INVALID_STATE;
        }
        self.confirmed.notify_one();
        Win32Code::ERROR_SUCCESS
    }
}

impl Monitor {
    /// Calls `terminate`, and returns once nothing is left outside the host's process tree.
    pub(super) async fn terminate(&mut self, resource_type: &mut dyn ResourceType) {
        let Err(failure) = self.try_terminate(resource_type).await else { return };
        if !self.terminations.is_recorded(self.context.start.resource) && !self.runs_outside_host().await {
            return self.reporter.log(Stream::Host, &format!("`terminate` failed: {failure}"));
        }
        let retry = Rc::clone(&self.stop_retry);
        retry.is_retrying.set(true);
        tokio::select! {
            () = self.retry_terminate(resource_type, failure) => {}
            () = retry.confirmed.notified() => {
                self.reporter.log(Stream::Host, "an administrator has confirmed that it is stopped");
            }
        }
        retry.is_retrying.set(false);
    }

    /// Returns whether a resource that is declared to leave nothing outlives its processes, as after a restart by hand.
    async fn runs_outside_host(&self) -> bool {
        if !self.processes.may_have_escaped() {
            return false;
        }
        self.clean_up().await;
        self.terminations.record_if_alive(self.start_sequence, self.context.start.clone()).await
    }

    async fn try_terminate(&self, resource_type: &mut dyn ResourceType) -> Result<(), Failure> {
        let called = timeout(self.context.start.call_timeout(), resource_type.terminate(&self.context)).await;
        let message = "it did not return in time and was aborted";
        called.unwrap_or_else(|| Err(Failure::new(Win32Code::ERROR_RESOURCE_CALL_TIMED_OUT, message)))
    }

    async fn retry_terminate(&mut self, resource_type: &mut dyn ResourceType, mut failure: Failure) {
        let (mut delay, mut corrected) = (RETRY_DELAY_MIN, None);
        loop {
            let text = format!(
                "`terminate` failed, so part of the resource may still be running and no other node will start it; \
                 it is called again in {} s: {failure}",
                delay.as_secs()
            );
            self.reporter.log(Stream::Host, &text);
            self.reporter.update_status(&StatusUpdate::problem(STOP_FAILED, failure.message));
            self.clean_up().await;
            if let Some(properties) = timeout(delay, self.property_updates.next()).await {
                corrected = Some(properties).filter(|properties| *properties != self.context.start.properties);
            }
            delay = (delay * 2).min(RETRY_DELAY_MAX);
            let Err(again) = self.try_terminate(resource_type).await else { return };
            failure = again;
            if let Some(corrected) = corrected.clone().filter(|_| self.accepts_correction(&failure)) {
                let original = std::mem::replace(&mut self.context.start.properties, corrected);
                if self.try_terminate(resource_type).await.is_ok() {
                    return self.reporter.log(Stream::Host, "it was stopped with its corrected properties");
                }
                self.context.start.properties = original;
            }
        }
    }

    /// Returns whether a `terminate` with other properties counts. They may name another instance, whose stop says
    /// nothing about this one. So the old ones must be at fault, and no disk or address may be at stake.
    fn accepts_correction(&self, failure: &Failure) -> bool {
        let are_at_fault = match failure.code {
            Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR | Win32Code::ERROR_FILE_NOT_FOUND => true,
            _ => !self.stop_retry.was_online.get(),
        };
        are_at_fault && matches!(self.context.start.leftover(), Leftover::Harmless | Leftover::Service)
    }
}
