//! Reads the messages of the resource host, and passes each to whoever needs it.

use super::PauseReading;
use super::controls::HostControls;
use super::resource_log::ResourceLogs;
use crate::runtime::event::{Event, EventSender};
use bytes::Bytes;
use host_proto::attempts_from_wire;
use host_proto::host as wire;
use model::{BootTime, ResourceId};
use node::{HostEvent, Input};
use resource_host::released;
use resource_host::wire::FrameReader;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use tokio::net::unix::OwnedReadHalf;
use tokio::sync::mpsc;
use wire::from_host::Message as FromHost;

/// Destinations for the messages that are read from a host.
pub(super) struct ReaderContext {
    pub(super) events: EventSender,
    pub(super) finished: Arc<AtomicBool>,
    pub(super) protocol: Arc<AtomicU32>,
    pub(super) logs: ResourceLogs,
    pub(super) controls: HostControls,
    pub(super) descriptions: mpsc::UnboundedSender<wire::Described>,
    /// Dropped when the host is gone and all of its messages have been read.
    pub(super) _reader_done: std::sync::mpsc::Sender<()>,
}

/// Reads until the host is gone.
pub(super) async fn read_host(
    mut frames: FrameReader<OwnedReadHalf>,
    mut pauses: mpsc::UnboundedReceiver<PauseReading>,
    context: ReaderContext,
) {
    loop {
        let next = tokio::select! {
            next = frames.next::<wire::FromHost>() => next,
            Some(PauseReading { reply, resume }) = pauses.recv() => {
                drop(reply.send(Bytes::copy_from_slice(frames.unread())));
                // Dropping the sender is the signal to resume.
                drop(resume.await);
                continue;
            }
        };
        match next {
            Ok(Some(wire::FromHost { message: Some(message) })) => handle_message(message, &context),
            Ok(Some(wire::FromHost { message: None })) => {}
            Ok(None) => return,
            // Fatal, because the host runs resources about which this service would get no more reports.
            Err(error) => {
                let reason = format!("a message from the resource host cannot be decoded: {error}");
                return context.events.send(Event::Fatal(reason));
            }
        }
    }
}

fn handle_message(message: FromHost, context: &ReaderContext) {
    let ReaderContext { events, finished, protocol, .. } = context;
    match message {
        FromHost::Ready(wire::Ready { pid, protocol: version }) => {
            protocol.store(version, Ordering::Relaxed);
            tracing::debug!(pid, "the resource host is ready");
            events.input(Input::Host(HostEvent::Ready));
        }
        FromHost::Report(report) => match store_proto::command::report_from_wire(report) {
            Ok(report) => events.input(Input::Host(HostEvent::Report(report))),
            Err(error) => tracing::error!(%error, "a report of the resource host cannot be read"),
        },
        FromHost::Frozen(_) => {
            tracing::warn!("the lease of this node has expired; its resources are frozen until it gets another");
            events.input(Input::Host(HostEvent::Frozen));
        }
        FromHost::Aborted(list) => match attempts_from_wire(list) {
            Ok(attempts) => events.input(Input::Host(HostEvent::Aborted(attempts))),
            Err(error) => tracing::error!(%error, "a report of the resource host cannot be read"),
        },
        FromHost::ThawedAfterMs(frozen_ms) => {
            tracing::info!(frozen_ms, "this node has a lease again; its resources are thawed");
            events.input(Input::Host(HostEvent::Thawed { frozen_ms }));
        }
        FromHost::Unterminated(list) => match attempts_from_wire(list) {
            Ok(left) => events.input(Input::Host(HostEvent::Unterminated(left.into_iter().map(|it| it.0).collect()))),
            Err(error) => tracing::error!(%error, "a report of the resource host cannot be read"),
        },
        FromHost::WatchdogSet(wire::WatchdogSet { request, status }) => {
            let status = proto::watchdog::status_from_wire(status);
            events.input(Input::Host(HostEvent::Watchdog { request, status }));
        }
        FromHost::Log(line) => log(&line, &context.logs),
        FromHost::LeaseCut(cut) => events.send(Event::LeaseCut(BootTime(cut.until_ns))),
        FromHost::Controlled(response) => context.controls.complete(response),
        // Fails only when the service is stopping.
        FromHost::Described(description) => drop(context.descriptions.send(description)),
        FromHost::Finished(last) => {
            let Some(Ok(signed)) = last.released.map(released::from_message) else {
                return events.send(Event::Fatal("the resource host finished without a valid release message".into()));
            };
            finished.store(true, Ordering::Release);
            events.input(Input::HostFinished(signed.released));
        }
    }
}

/// Logs a line of a resource's output, or of the host's own log.
fn log(log: &wire::Log, logs: &ResourceLogs) {
    let resource = log.resource.as_ref().try_into().map(|id_to_wire| ResourceId(model::Guid(id_to_wire)));
    match (resource, wire::Stream::try_from(log.stream)) {
        (Ok(resource), stream) => {
            let stream = match stream {
                Ok(wire::Stream::Stderr) => "stderr",
                Ok(wire::Stream::Stdout) => "stdout",
                _ => crate::host::resource_log::HOST_STREAM,
            };
            let (name, group) = logs.names(resource);
            tracing::info!(resource = name, group, stream, "{}", log.line);
            logs.record(resource, stream, &log.line);
        }
        (Err(_), _) => tracing::info!(from = "resource host", "{}", log.line),
    }
}
