//! Runs one attempt of a library-based resource, following the resource library ABI (`resource-abi`).

use super::link::{Channel, into_result};
use super::{LibraryHost, LibraryHosts, open_request};
use crate::lease::timeout::timeout;
use crate::services::StopMode;
use bytes::Bytes;
use host_proto::host::StopCause;
use host_proto::library::{Control, Entry, SignalledFailure, Status, from_library, to_library};
use model::Win32Code;
use model::value_list::dwords;
use resource_abi::state;
use resource_schema::control_codes::{DELETE, GET_CHARACTERISTICS, STATE_CHANGE_REASON, characteristic};
use resource_types::context::process::Stream;
use resource_types::{Call, Context, Failure, ResourceType};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

/// Time allowed for `Cancel` to return, and for a dedicated process to finish an interrupted call and close the
/// resource.
const INTERRUPTED_CALL_TIMEOUT: Duration = Duration::from_secs(1);
/// FAILURE_TYPE_EMBEDDED.
const EMBEDDED_FAILURE: i32 = 1;

/// An attempt's use of a library process.
pub(crate) struct AttemptLibrary {
    hosts: Rc<LibraryHosts>,
    host: RefCell<Option<Rc<LibraryHost>>>,
    /// Set from the moment `Open` is requested.
    channel: RefCell<Option<Rc<Channel>>>,
    /// Set while a library worker continues an `Online` or `Offline` call that has already returned.
    is_pending: Cell<bool>,
    /// Whether the library has provided a failure event. `event_signalled` is that event's state.
    has_event: Cell<bool>,
    event_signalled: Cell<bool>,
    pub(crate) stop_cause: Cell<StopCause>,
}

/// Implements `ResourceType` by calling into the attempt's library process.
pub(crate) struct LibraryResource(pub(crate) Rc<AttemptLibrary>);

impl AttemptLibrary {
    pub(crate) fn new(hosts: Rc<LibraryHosts>) -> AttemptLibrary {
        let (host, channel, is_pending) = (RefCell::default(), RefCell::default(), Cell::new(false));
        AttemptLibrary {
            hosts,
            host,
            channel,
            is_pending,
            has_event: Cell::new(false),
            event_signalled: Cell::new(false),
            stop_cause: Cell::default(),
        }
    }

    pub(super) fn channel(&self) -> Result<Rc<Channel>, Failure> {
        let channel = self.channel.borrow().clone();
        channel.ok_or_else(|| {
            Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the library has not opened the resource")
        })
    }

    async fn open(&self, context: &Context) -> Result<(), Failure> {
        let _opening = self.hosts.lock_resource(context.start.resource).await;
        let host = self.hosts.acquire(&context.start);
        *self.host.borrow_mut() = Some(Rc::clone(&host));
        let log = context.log_lines();
        let channel = host.link(&self.hosts, &context.start, &log).await?.open_next_channel(log);
        *self.channel.borrow_mut() = Some(Rc::clone(&channel));
        into_result(channel.call(open_request(&context.start, &context.node)).await?)
    }

    /// Tells a library that has asked for it why its resource is about to stop.
    async fn announce_stop(&self) {
        let (Ok(channel), reason @ 1..) = (self.channel(), self.stop_cause.get().reason) else { return };
        let announce = async {
            let answer = send_code(&channel, GET_CHARACTERISTICS, Vec::new()).await;
            if characteristic::is_set(&answer, characteristic::REQUIRES_STATE_CHANGE_REASON) {
                // CLUSCTL_RESOURCE_STATE_CHANGE_REASON_STRUCT: its size, its version, and the reason.
                send_code(&channel, STATE_CHANGE_REASON, dwords(&[12, 1, reason])).await;
            }
        };
        // The stop goes ahead if the library is busy with another call.
        let _ = timeout(INTERRUPTED_CALL_TIMEOUT, announce).await;
    }

    /// Calls `Online` or `Offline`, then follows the library's status reports until the resource reaches the desired
    /// state.
    async fn transition(&self, context: &Context, entry: Entry, desired: i32) -> Result<(), Failure> {
        const PENDING: u32 = Win32Code::ERROR_IO_PENDING.0;
        let channel = self.channel()?;
        channel.discard_status_reports();
        self.is_pending.set(false);
        match channel.call_entry_point(entry).await? {
            0 => Ok(()),
            PENDING => {
                // Stays set if this future is dropped, so that `cancel` sees it.
                self.is_pending.set(true);
                let result = self.wait_for_state(context, &channel, desired).await;
                self.is_pending.set(false);
                result
            }
            code => {
                let (code, name) = (Win32Code(code), if entry == Entry::Online { "Online" } else { "Offline" });
                Err(Failure::new(code, format!("the library's {name} failed: {code}")))
            }
        }
    }

    async fn wait_for_state(&self, context: &Context, channel: &Channel, desired: i32) -> Result<(), Failure> {
        let mut check_point = 0;
        loop {
            while let Some(notification) = channel.next_notification() {
                match notification {
                    from_library::Message::Status(status) if status.state == desired => return Ok(()),
                    from_library::Message::Status(status) if is_pending(&status) => {
                        // A repeated checkpoint does not count as progress.
                        if std::mem::replace(&mut check_point, status.check_point) != status.check_point {
                            context.progress();
                        }
                    }
                    from_library::Message::Status(status) => return Err(failure_from_status(&status)),
                    other => self.handle_notification(context, &other)?,
                }
            }
            channel.changed().await?;
        }
    }

    /// Handles the notifications that a library may send at any time.
    fn handle_notification(&self, context: &Context, notification: &from_library::Message) -> Result<(), Failure> {
        match notification {
            from_library::Message::Locked(locked) => context.lock(*locked),
            from_library::Message::Event(signalled) => {
                self.has_event.set(true);
                self.event_signalled.set(*signalled);
            }
            from_library::Message::Failure(failure @ SignalledFailure { kind: EMBEDDED_FAILURE, .. })
                if context.start.survives_embedded_failure =>
            {
                let what = with_code("EmbeddedFailureAction tolerates a failure".into(), failure.application_code);
                context.log(Stream::Host, &what);
            }
            from_library::Message::Failure(failure) => return Err(signalled(failure)),
            _ => {}
        }
        Ok(())
    }

    /// Waits until the library reports a failure or its process exits.
    async fn wait_for_failure(&self, context: &Context) -> Failure {
        let channel = match self.channel() {
            Ok(channel) => channel,
            Err(failure) => return failure,
        };
        loop {
            while let Some(notification) = channel.next_notification() {
                match &notification {
                    from_library::Message::Status(status) if status.state == state::FAILED => {
                        return failure_from_status(status);
                    }
                    // Other status reports matter only while the resource is pending.
                    from_library::Message::Status(_) => {}
                    other => {
                        if let Err(failure) = self.handle_notification(context, other) {
                            return failure;
                        }
                    }
                }
            }
            if self.event_signalled.get() {
                if let Err(failure) = self.check_health(Entry::IsAlive).await {
                    return failure;
                }
                // Cleared only now, because this future may be dropped during the check and recreated.
                self.event_signalled.set(false);
            } else if let Err(failure) = channel.changed().await {
                return failure;
            }
        }
    }

    /// Calls `LooksAlive` or `IsAlive`.
    async fn check_health(&self, entry: Entry) -> Result<(), Failure> {
        if self.channel()?.call_entry_point(entry).await? != 0 {
            return Ok(());
        }
        let name = if entry == Entry::IsAlive { "IsAlive" } else { "LooksAlive" };
        Err(Failure::failed(format!("the library's {name} says that it has failed")))
    }

    /// Calls `Cancel` if a worker is still running a transition that is no longer needed. `Terminate` then stops
    /// whatever remains.
    async fn cancel(&self) {
        if let Ok(channel) = self.channel()
            && self.is_pending.take()
        {
            // Carry on if the call does not return.
            let _ = timeout(INTERRUPTED_CALL_TIMEOUT, channel.call_entry_point(Entry::Cancel)).await;
        }
    }

    /// Calls `Terminate`, unless an earlier call is hung. In that case the process is killed when the attempt ends.
    async fn terminate(&self, limit: Duration) {
        if let Ok(channel) = self.channel()
            && !channel.is_hung(limit)
        {
            self.announce_stop().await;
            // If the process has exited, there is nothing to terminate.
            let _ = channel.call_entry_point(Entry::Terminate).await;
        }
    }

    /// Closes the resource, and kills the library process unless other resources share it.
    pub(crate) async fn cleanup(&self, limit: Duration) {
        let (host, channel) = (self.host.take(), self.channel.take());
        let Some(host) = host else { return };
        let mut closed_cleanly = true;
        if let Some(channel) = channel {
            let close_timeout =
                if channel.is_idle() || host.shared_by.is_some() { limit } else { INTERRUPTED_CALL_TIMEOUT };
            let closing = async {
                if self.stop_cause.get().is_deleted && !channel.is_hung(limit) {
                    send_code(&channel, DELETE, Vec::new()).await;
                }
                !channel.is_hung(limit) && channel.call_entry_point(Entry::Close).await.is_ok()
            };
            closed_cleanly = timeout(close_timeout, closing).await.unwrap_or(false);
            channel.close();
        }
        self.hosts.release(host, closed_cleanly).await;
    }

    /// Kills the library's process without calling it, because it may be frozen.
    pub(crate) async fn kill(&self) {
        self.channel.take();
        if let Some(host) = self.host.take() {
            self.hosts.kill(&host, StopMode::Immediate).await;
            self.hosts.release(host, true).await;
        }
    }
}

/// Sends a control code of the cluster's own. Returns its output, which is empty after any error.
async fn send_code(channel: &Channel, code: u32, input: Vec<u8>) -> Bytes {
    let message = to_library::Message::Control(Control { code, input: input.into(), room: 4 });
    channel.call(message).await.map(|returned| returned.output).unwrap_or_default()
}

fn is_pending(status: &Status) -> bool {
    [state::ONLINE_PENDING, state::OFFLINE_PENDING].contains(&status.state)
}

fn failure_from_status(status: &Status) -> Failure {
    let what = match status.state {
        state::FAILED => "the library reports that it has failed".to_owned(),
        other => format!("the library reports the unexpected state {other}"),
    };
    Failure::failed(with_code(what, status.application_code))
}

fn signalled(failure: &SignalledFailure) -> Failure {
    let what = match failure.kind {
        EMBEDDED_FAILURE => "the library signals a failure of an embedded resource",
        2 => "the library signals that it has lost its network",
        _ => "the library signals a failure",
    };
    Failure::failed(with_code(what.to_owned(), failure.application_code))
}

fn with_code(what: String, application_code: u32) -> String {
    if application_code == 0 { what } else { format!("{what}, with its own code {application_code}") }
}

impl ResourceType for LibraryResource {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.0.open(context))
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.0.transition(context, Entry::Online, state::ONLINE))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.0.announce_stop().await;
            self.0.transition(context, Entry::Offline, state::OFFLINE).await
        })
    }

    fn cancel<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(self.0.cancel())
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.0.terminate(context.start.call_timeout()).await;
            Ok(())
        })
    }

    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.0.check_health(Entry::LooksAlive))
    }

    fn is_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.0.check_health(Entry::IsAlive))
    }

    /// Does nothing. [`AttemptLibrary::cleanup`] closes the resource, because that must happen even if a call was
    /// interrupted.
    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {})
    }

    fn watch_failure<'a>(&'a mut self, context: &'a Context) -> Option<Call<'a, Failure>> {
        Some(Box::pin(self.0.wait_for_failure(context)))
    }

    /// Keeps `LooksAlive` polling on, unless the library has provided a failure event, which is more informative.
    fn needs_looks_alive(&self) -> bool {
        !self.0.has_event.get()
    }
}
