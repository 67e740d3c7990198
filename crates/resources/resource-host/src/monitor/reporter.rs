//! Reports on one attempt to the service: numbered status reports, and rate-limited progress and log lines.

use crate::outbox::Outbox;
use bytes::Bytes;
use host_proto::host::{self, Described, from_host};
use model::checkpoint::SavedFile;
use model::{Attempt, Epoch, ResourceId, Value};
use proto::checkpoint::saved_to_wire;
use proto::command::value_to_wire;
use proto::log::{Nothing, ResourceReport, resource_report};
use resource_schema::Secrets;
use resource_schema::Start;
use resource_types::{Failure, Reporter, StatusUpdate, Stream};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// Maximum length of a report's message. Longer messages are truncated.
const MESSAGE_BYTES_MAX: usize = 1024;
/// Burst size of an attempt's log lines. `LINES_PER_SECOND` is the sustained rate.
const LINES_BURST: u32 = 1_000;
const LINES_PER_SECOND: u32 = 100;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Status {
    Progress { checkpoint: u32 },
    Online,
    Offline,
    HandedOver,
    Failed { gone: bool },
    Gone,
    Locked { locked: bool },
    Health { good: bool },
}

impl Status {
    fn to_wire(self) -> resource_report::Status {
        match self {
            Status::Progress { checkpoint } => resource_report::Status::Progress(checkpoint),
            Status::Online => resource_report::Status::Online(Nothing {}),
            Status::Offline => resource_report::Status::Offline(Nothing {}),
            Status::HandedOver => resource_report::Status::HandedOver(Nothing {}),
            Status::Failed { gone } => resource_report::Status::Failed(gone),
            Status::Gone => resource_report::Status::Gone(Nothing {}),
            Status::Locked { locked } => resource_report::Status::Locked(locked),
            Status::Health { good } => resource_report::Status::Health(good),
        }
    }
}

pub(crate) struct AttemptReporter {
    outbox: Rc<Outbox>,
    resource: Bytes,
    epoch: u64,
    attempt: u64,
    sequence: Cell<u64>,
    checkpoint: Cell<u32>,
    progressed: Notify,
    last: RefCell<Option<ResourceReport>>,
    has_lost_disk: Cell<bool>,
    description: RefCell<String>,
    /// Describes what had to be killed while the resource was taken offline.
    forced: RefCell<String>,
    is_handed_over: Cell<bool>,
    locked: Cell<bool>,
    lines: RefCell<LineRateLimiter>,
    secrets: RefCell<Secrets>,
}

impl AttemptReporter {
    pub(crate) fn new(outbox: Rc<Outbox>, start: &Start) -> AttemptReporter {
        let reporter = AttemptReporter::for_attempt(outbox, start.resource, start.epoch, start.attempt);
        reporter.add_secrets(&start.secrets);
        reporter
    }

    /// Keeps these secrets, too, out of everything that is reported.
    pub(crate) fn add_secrets(&self, secrets: &Secrets) {
        let known = &mut self.secrets.borrow_mut().values;
        known.extend_from_slice(&secrets.values);
        known.sort_unstable();
        known.dedup();
    }

    pub(crate) fn secrets(&self) -> Secrets {
        self.secrets.borrow().clone()
    }

    pub(crate) fn redact(&self, text: &str) -> String {
        self.secrets.borrow().redact(text)
    }

    pub(crate) fn for_attempt(
        outbox: Rc<Outbox>,
        resource: ResourceId,
        epoch: Epoch,
        attempt: Attempt,
    ) -> AttemptReporter {
        AttemptReporter {
            outbox,
            resource: Bytes::copy_from_slice(&resource.0.0),
            epoch: epoch.0,
            attempt: attempt.0,
            sequence: Cell::new(0),
            checkpoint: Cell::new(0),
            progressed: Notify::new(),
            last: RefCell::new(None),
            has_lost_disk: Cell::new(false),
            description: RefCell::default(),
            forced: RefCell::default(),
            is_handed_over: Cell::new(false),
            locked: Cell::new(false),
            lines: RefCell::new(LineRateLimiter::full()),
            secrets: RefCell::default(),
        }
    }

    /// Reports that `offline` has finished and nothing of the attempt is left.
    pub(crate) fn report_offline(&self) {
        self.report(if self.is_handed_over.get() { Status::HandedOver } else { Status::Offline });
    }

    pub(crate) fn report(&self, status: Status) {
        let message = match status {
            Status::Online => self.description.borrow().clone(),
            Status::Offline => self.forced.borrow().clone(),
            _ => String::new(),
        };
        self.send(status.to_wire(), 0, &message);
    }

    /// Reports a change to a checkpointed file.
    pub(crate) fn report_file(&self, file: &SavedFile) {
        self.send(resource_report::Status::Saved(saved_to_wire(file)), 0, "");
    }

    pub(crate) fn report_failed(&self, failure: &Failure, gone: bool) {
        self.send(Status::Failed { gone }.to_wire(), failure.code.number(), &failure.message);
    }

    /// Reports that the attempt is gone, although its unmount still waits for a disk that is lost and fenced.
    pub(crate) fn report_fenced_off(&self) {
        self.has_lost_disk.set(true);
        self.report(Status::Gone);
    }

    pub(crate) fn has_lost_disk(&self) -> bool {
        self.has_lost_disk.get()
    }

    /// Reports a failed health check that leaves the resource online.
    pub(crate) fn report_unhealthy(&self, failure: &Failure) {
        self.send(Status::Health { good: false }.to_wire(), failure.code.number(), &failure.message);
    }

    fn send(&self, status: resource_report::Status, code: u32, message: &str) {
        self.sequence.set(self.sequence.get() + 1);
        let report = ResourceReport {
            resource: self.resource.clone(),
            epoch: self.epoch,
            attempt: self.attempt,
            sequence: self.sequence.get(),
            code,
            message: truncate(&self.redact(message)).to_owned(),
            seen_ms: 0,
            started_ms: 0,
            status: Some(status),
        };
        *self.last.borrow_mut() = Some(report.clone());
        self.outbox.send(from_host::Message::Report(report));
    }

    /// Resends the last report, for a service that asks about a finished attempt.
    pub(crate) fn repeat_last(&self) {
        if let Some(report) = self.last.borrow().clone() {
            self.outbox.send(from_host::Message::Report(report));
        }
    }

    /// Waits until the resource type has reported progress since the last call, and returns the checkpoint.
    pub(crate) async fn progressed(&self) -> u32 {
        self.progressed.notified().await;
        self.checkpoint.get()
    }

    fn send_line(&self, stream: Stream, line: &str) {
        let stream = match stream {
            Stream::Host => host::Stream::Host,
            Stream::Stdout => host::Stream::Stdout,
            Stream::Stderr => host::Stream::Stderr,
        };
        self.outbox.log(&self.resource, stream, &self.redact(line));
    }
}

fn truncate(message: &str) -> &str {
    &message[..message.floor_char_boundary(MESSAGE_BYTES_MAX)]
}

impl Reporter for AttemptReporter {
    fn progress(&self) {
        self.checkpoint.set(self.checkpoint.get().wrapping_add(1));
        self.progressed.notify_one();
    }

    fn set_status(&self, text: &str) {
        text.clone_into(&mut self.description.borrow_mut());
    }

    fn update_status(&self, description: &StatusUpdate) {
        let StatusUpdate { text, code, properties } = description;
        let property = |(name, value): &(&str, Value)| host::Property {
            name: (*name).to_owned(),
            value: Some(value_to_wire(value)),
        };
        self.outbox.send(from_host::Message::Described(Described {
            resource: self.resource.clone(),
            attempt: self.attempt,
            text: truncate(&self.redact(text)).to_owned(),
            code: code.number(),
            properties: properties.iter().map(property).collect(),
        }));
    }

    fn report_forced_stop(&self, reason: &str) {
        reason.clone_into(&mut self.forced.borrow_mut());
    }

    fn report_handed_over(&self) {
        self.is_handed_over.set(true);
    }

    fn lock(&self, locked: bool) {
        if self.locked.replace(locked) != locked {
            self.report(Status::Locked { locked });
        }
    }

    fn log(&self, stream: Stream, line: &str) {
        match self.lines.borrow_mut().try_acquire(Instant::now()) {
            Allowed::Yes { dropped: 0 } => {}
            Allowed::Yes { dropped } => self.send_line(Stream::Host, &format!("{dropped} lines were left out")),
            Allowed::No => return,
        }
        self.send_line(stream, line);
    }
}

/// Token bucket that limits the rate of log lines.
struct LineRateLimiter {
    tokens: u32,
    refilled_at: Instant,
    dropped: u64,
}

#[derive(PartialEq, Eq, Debug)]
enum Allowed {
    Yes { dropped: u64 },
    No,
}

impl LineRateLimiter {
    fn full() -> LineRateLimiter {
        LineRateLimiter { tokens: LINES_BURST, refilled_at: Instant::now(), dropped: 0 }
    }

    fn try_acquire(&mut self, now: Instant) -> Allowed {
        let earned = now.saturating_duration_since(self.refilled_at).as_millis() * u128::from(LINES_PER_SECOND) / 1000;
        if earned > 0 {
            self.tokens = LINES_BURST.min(self.tokens.saturating_add(u32::try_from(earned).unwrap_or(u32::MAX)));
            self.refilled_at = now;
        }
        // After dropping lines, resume only with a larger budget, so that the notices about dropped lines do not
        // outnumber the lines.
        let required = if self.dropped > 0 { LINES_PER_SECOND } else { 1 };
        if self.tokens < required {
            self.dropped += 1;
            return Allowed::No;
        }
        self.tokens -= 1;
        Allowed::Yes { dropped: std::mem::take(&mut self.dropped) }
    }
}

/// Returns the minimum interval between two progress reports of a pending call: a small fraction of the cluster's
/// timeout.
pub(crate) fn progress_interval(pending_timeout: Option<Duration>) -> Duration {
    pending_timeout.map_or(Duration::from_secs(1), |timeout| (timeout / 4).min(Duration::from_secs(1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "current_thread")]
    async fn line_flood_is_rate_limited_and_counted() {
        let started_at = Instant::now();
        let mut limiter = LineRateLimiter { tokens: LINES_BURST, refilled_at: started_at, dropped: 0 };
        for _ in 0..LINES_BURST {
            assert_eq!(limiter.try_acquire(started_at), Allowed::Yes { dropped: 0 });
        }
        for _ in 0..500 {
            assert_eq!(limiter.try_acquire(started_at), Allowed::No);
        }
        assert_eq!(limiter.try_acquire(started_at + Duration::from_millis(500)), Allowed::No);
        let second = started_at + Duration::from_secs(1);
        assert_eq!(limiter.try_acquire(second), Allowed::Yes { dropped: 501 });
        assert_eq!(limiter.try_acquire(second), Allowed::Yes { dropped: 0 });
    }
}
