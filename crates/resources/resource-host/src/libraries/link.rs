//! The connection to a library process: calls, their replies, and notifications from the library.

use crate::wire::{FrameReader, check_length, write_message};
use host_proto::library::{Entry, FromLibrary, Log, Returned, ToLibrary, from_library, to_library};
use model::Win32Code;
use resource_abi::level;
use resource_types::context::process::{LineReceiver, Process, Signal, Stream};
use resource_types::{Failure, Stopwatch};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::future::pending;
use std::rc::Rc;
use std::time::Duration;
use tokio::net::UnixStream;
use tokio::sync::Notify;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::timeout;

/// Time limit for reading the remaining messages of a process that has exited.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(200);
const TIMER_PRECISION: Duration = Duration::from_millis(5);

/// The connection to one library process. Dropping it kills the process.
pub(crate) struct Link {
    shared: Rc<Shared>,
    requests: UnboundedSender<ToLibrary>,
    serving: JoinHandle<()>,
}

#[derive(Default)]
struct Shared {
    /// Set once the process has exited. All further calls fail with this error.
    exit_failure: RefCell<Option<Failure>>,
    channels: RefCell<BTreeMap<u32, Rc<Channel>>>,
}

/// The calls and notifications of one resource, multiplexed over a [`Link`].
pub(crate) struct Channel {
    number: u32,
    shared: Rc<Shared>,
    requests: UnboundedSender<ToLibrary>,
    log: LineReceiver,
    last_call: Cell<u64>,
    /// Start time of each call that has not returned.
    in_flight: RefCell<BTreeMap<u64, Stopwatch>>,
    returned: RefCell<BTreeMap<u64, Returned>>,
    notifications: RefCell<VecDeque<from_library::Message>>,
    closed: Cell<bool>,
    changed: Notify,
}

impl Link {
    pub(crate) fn new(socket: UnixStream, process: Box<dyn Process>) -> Link {
        let shared: Rc<Shared> = Rc::default();
        let (requests, receiver) = unbounded_channel();
        let serving = spawn_local(serve(socket, process, receiver, Rc::clone(&shared)));
        Link { shared, requests, serving }
    }

    pub(crate) fn has_exited(&self) -> bool {
        self.shared.exit_failure.borrow().is_some()
    }

    /// Opens the channel for a resource. Number 0 stands for the library itself.
    pub(crate) fn open_channel(&self, number: u32, log: LineReceiver) -> Rc<Channel> {
        let channel = Rc::new(Channel {
            number,
            shared: Rc::clone(&self.shared),
            requests: self.requests.clone(),
            log,
            last_call: Cell::new(0),
            in_flight: RefCell::default(),
            returned: RefCell::default(),
            notifications: RefCell::default(),
            closed: Cell::new(false),
            changed: Notify::new(),
        });
        self.shared.channels.borrow_mut().insert(number, Rc::clone(&channel));
        channel
    }

    /// Returns channel 0, for calls to the library itself.
    pub(crate) fn library_channel(&self) -> Option<Rc<Channel>> {
        self.shared.channels.borrow().get(&0).cloned()
    }

    /// Opens a channel with the next free number.
    pub(crate) fn open_next_channel(&self, log: LineReceiver) -> Rc<Channel> {
        let last = self.shared.channels.borrow().last_key_value().map_or(0, |(number, _)| *number);
        self.open_channel(last + 1, log)
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

async fn serve(
    socket: UnixStream,
    mut process: Box<dyn Process>,
    mut requests: UnboundedReceiver<ToLibrary>,
    shared: Rc<Shared>,
) {
    let (reading, mut writing) = socket.into_split();
    let mut reader = FrameReader::new(reading);
    let write = async {
        while let Some(request) = requests.recv().await {
            if write_message(&mut writing, &request).await.is_err() {
                break;
            }
        }
        // Writing failed. The reading side or the process's exit will show why.
        pending::<()>().await;
    };
    tokio::select! {
        () = write => {}
        () = shared.read(&mut reader) => {}
        _ = process.exited() => {}
    }
    let _ = timeout(DRAIN_TIMEOUT, shared.read(&mut reader)).await;
    // A process that closed the connection but is still running can no longer be controlled.
    process.signal_group(Signal::KILL);
    let exit = process.exited().await;
    let message = format!("the process in which its library runs {exit}");
    *shared.exit_failure.borrow_mut() = Some(Failure::failed(message));
    for channel in shared.channels.borrow().values() {
        channel.changed.notify_waiters();
    }
}

impl Shared {
    async fn read(&self, reader: &mut FrameReader<tokio::net::unix::OwnedReadHalf>) {
        while let Ok(Some(FromLibrary { resource, message })) = reader.next().await {
            let channel = self.channels.borrow().get(&resource).cloned();
            if let (Some(channel), Some(message)) = (channel, message) {
                channel.handle_message(message);
            }
        }
    }
}

impl Channel {
    fn handle_message(&self, message: from_library::Message) {
        match message {
            from_library::Message::Returned(returned) => {
                if self.in_flight.borrow_mut().remove(&returned.call).is_some() {
                    self.returned.borrow_mut().insert(returned.call, returned);
                }
            }
            from_library::Message::Log(Log { level, text }) => self.write_log(level, &text),
            notification => self.notifications.borrow_mut().push_back(notification),
        }
        self.changed.notify_waiters();
    }

    fn write_log(&self, level: i32, text: &str) {
        match level {
            level::INFORMATION => (self.log)(Stream::Stdout, text),
            level::WARNING => (self.log)(Stream::Stderr, &format!("warning: {text}")),
            level::ERROR => (self.log)(Stream::Stderr, &format!("error: {text}")),
            _ => (self.log)(Stream::Stderr, &format!("severe: {text}")),
        }
    }

    /// Takes the oldest queued notification from the library.
    pub(crate) fn next_notification(&self) -> Option<from_library::Message> {
        self.notifications.borrow_mut().pop_front()
    }

    /// Discards queued status reports, which do not apply to the next call.
    pub(crate) fn discard_status_reports(&self) {
        self.notifications
            .borrow_mut()
            .retain(|notification| !matches!(notification, from_library::Message::Status(_)));
    }

    /// Waits for the next message. Fails if the process has exited or the channel is closed.
    pub(crate) async fn changed(&self) -> Result<(), Failure> {
        let changed = self.changed.notified();
        let exit_failure = self.shared.exit_failure.borrow().clone();
        match exit_failure.or_else(|| self.closed.get().then(closed)) {
            Some(failure) => Err(failure),
            None => {
                changed.await;
                Ok(())
            }
        }
    }

    /// Makes a call and waits for its reply. Fails if the call is too large, the process exits or the channel is closed.
    pub(crate) async fn call(&self, message: to_library::Message) -> Result<Returned, Failure> {
        let call = self.last_call.get() + 1;
        let request = ToLibrary { resource: self.number, call, message: Some(message) };
        // The other resources of the library share the connection.
        check_length(&request).map_err(|error| Failure::new(Win32Code::ERROR_INVALID_PARAMETER, error.to_string()))?;
        self.last_call.set(call);
        self.in_flight.borrow_mut().insert(call, Stopwatch::start());
        // Sending fails if the process has exited, which the loop below reports.
        let _ = self.requests.send(request);
        loop {
            let returned = self.returned.borrow_mut().remove(&call);
            match returned {
                Some(returned) => return Ok(returned),
                None => self.changed().await?,
            }
        }
    }

    pub(crate) async fn call_entry_point(&self, entry: Entry) -> Result<u32, Failure> {
        Ok(self.call(to_library::Message::Entry(entry.into())).await?.code)
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.in_flight.borrow().is_empty()
    }

    /// Returns whether any call has been outstanding for `limit`.
    pub(crate) fn is_hung(&self, limit: Duration) -> bool {
        // The caller's timer may have fired a few microseconds early.
        self.in_flight.borrow().values().any(|since| since.elapsed() + TIMER_PRECISION >= limit)
    }

    /// Closes the channel. Later messages are dropped, and outstanding calls fail.
    pub(crate) fn close(&self) {
        self.shared.channels.borrow_mut().remove(&self.number);
        self.closed.set(true);
        self.changed.notify_waiters();
    }
}

fn closed() -> Failure {
    Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the library has closed the resource")
}

/// Converts a nonzero return code from the library or its process into a `Failure`.
pub(crate) fn into_result(returned: Returned) -> Result<(), Failure> {
    match returned.code {
        0 => Ok(()),
        code => Err(Failure::new(Win32Code(code), returned.message)),
    }
}
