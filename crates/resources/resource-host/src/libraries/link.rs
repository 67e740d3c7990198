//! The connection to the process of a library: calls and their answers, and what the library says by itself.

use crate::wire::{FrameReader, write_message};
use host_proto::library::{Entry, FromLibrary, Log, Returned, ToLibrary, from_library, to_library};
use model::Win32Code;
use resource_abi::level;
use resource_types::Failure;
use resource_types::process::{LineReceiver, Process, Signal, Stream};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::future::pending;
use std::rc::Rc;
use std::time::Duration;
use tokio::net::UnixStream;
use tokio::sync::Notify;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::{Instant, timeout};

/// How long what an ended process has said is read on.
const LAST_WORDS: Duration = Duration::from_millis(200);
const TIMER_PRECISION: Duration = Duration::from_millis(5);

/// Ends the process when it is dropped.
pub(crate) struct Link {
    shared: Rc<Shared>,
    orders: UnboundedSender<ToLibrary>,
    serving: JoinHandle<()>,
}

#[derive(Default)]
struct Shared {
    /// Why there will be no more answers.
    ended: RefCell<Option<Failure>>,
    lines: RefCell<BTreeMap<u32, Rc<Line>>>,
}

/// What is said about one resource.
pub(crate) struct Line {
    number: u32,
    shared: Rc<Shared>,
    orders: UnboundedSender<ToLibrary>,
    log: LineReceiver,
    last_call: Cell<u64>,
    /// Calls that have not returned, and since when.
    under_way: RefCell<BTreeMap<u64, Instant>>,
    returned: RefCell<BTreeMap<u64, Returned>>,
    told: RefCell<VecDeque<from_library::Message>>,
    closed: Cell<bool>,
    changed: Notify,
}

impl Link {
    pub(crate) fn new(socket: UnixStream, process: Box<dyn Process>) -> Link {
        let shared: Rc<Shared> = Rc::default();
        let (orders, taken) = unbounded_channel();
        let serving = spawn_local(serve(socket, process, taken, Rc::clone(&shared)));
        Link { shared, orders, serving }
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.shared.ended.borrow().is_some()
    }

    /// For a resource that is to be opened; 0 for the library itself.
    pub(crate) fn line(&self, number: u32, log: LineReceiver) -> Rc<Line> {
        let line = Rc::new(Line {
            number,
            shared: Rc::clone(&self.shared),
            orders: self.orders.clone(),
            log,
            last_call: Cell::new(0),
            under_way: RefCell::default(),
            returned: RefCell::default(),
            told: RefCell::default(),
            closed: Cell::new(false),
            changed: Notify::new(),
        });
        self.shared.lines.borrow_mut().insert(number, Rc::clone(&line));
        line
    }

    /// That of the library itself.
    pub(crate) fn own_line(&self) -> Option<Rc<Line>> {
        self.shared.lines.borrow().get(&0).cloned()
    }

    /// As [`Link::line`], for one more resource.
    pub(crate) fn next_line(&self, log: LineReceiver) -> Rc<Line> {
        let last = self.shared.lines.borrow().last_key_value().map_or(0, |(number, _)| *number);
        self.line(last + 1, log)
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
    mut orders: UnboundedReceiver<ToLibrary>,
    shared: Rc<Shared>,
) {
    let (reading, mut writing) = socket.into_split();
    let mut reader = FrameReader::new(reading);
    let write = async {
        while let Some(order) = orders.recv().await {
            if write_message(&mut writing, &order).await.is_err() {
                break;
            }
        }
        // The other end of the connection says why.
        pending::<()>().await;
    };
    tokio::select! {
        () = write => {}
        () = shared.read(&mut reader) => {}
        _ = process.exited() => {}
    }
    let _ = timeout(LAST_WORDS, shared.read(&mut reader)).await;
    // One that has only closed the connection cannot be told anything.
    process.signal_group(Signal::KILL);
    let exit = process.exited().await;
    let message = format!("the process in which its library runs {exit}");
    *shared.ended.borrow_mut() = Some(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message));
    for line in shared.lines.borrow().values() {
        line.changed.notify_waiters();
    }
}

impl Shared {
    async fn read(&self, reader: &mut FrameReader<tokio::net::unix::OwnedReadHalf>) {
        while let Ok(Some(FromLibrary { resource, message })) = reader.next().await {
            let line = self.lines.borrow().get(&resource).cloned();
            if let (Some(line), Some(message)) = (line, message) {
                line.take(message);
            }
        }
    }
}

impl Line {
    fn take(&self, message: from_library::Message) {
        match message {
            from_library::Message::Returned(returned) => {
                if self.under_way.borrow_mut().remove(&returned.call).is_some() {
                    self.returned.borrow_mut().insert(returned.call, returned);
                }
            }
            from_library::Message::Log(Log { level, text }) => self.write(level, &text),
            told => self.told.borrow_mut().push_back(told),
        }
        self.changed.notify_waiters();
    }

    fn write(&self, level: i32, text: &str) {
        match level {
            level::INFORMATION => (self.log)(Stream::Stdout, text),
            level::WARNING => (self.log)(Stream::Stderr, &format!("warning: {text}")),
            level::ERROR => (self.log)(Stream::Stderr, &format!("error: {text}")),
            _ => (self.log)(Stream::Stderr, &format!("severe: {text}")),
        }
    }

    /// What the library has said by itself, oldest first.
    pub(crate) fn next_told(&self) -> Option<from_library::Message> {
        self.told.borrow_mut().pop_front()
    }

    /// What was reported before does not count for what comes.
    pub(crate) fn forget_reports(&self) {
        self.told.borrow_mut().retain(|told| !matches!(told, from_library::Message::Status(_)));
    }

    /// Ends when something has come since the caller looked, or fails when nothing will.
    pub(crate) async fn changed(&self) -> Result<(), Failure> {
        let changed = self.changed.notified();
        let ended = self.shared.ended.borrow().clone();
        match ended.or_else(|| self.closed.get().then(closed)) {
            Some(failure) => Err(failure),
            None => {
                changed.await;
                Ok(())
            }
        }
    }

    /// Fails only when the process ends first.
    pub(crate) async fn call(&self, message: to_library::Message) -> Result<Returned, Failure> {
        let call = self.last_call.get() + 1;
        self.last_call.set(call);
        self.under_way.borrow_mut().insert(call, Instant::now());
        // It is not taken when the process has ended.
        let _ = self.orders.send(ToLibrary { resource: self.number, call, message: Some(message) });
        loop {
            let returned = self.returned.borrow_mut().remove(&call);
            match returned {
                Some(returned) => return Ok(returned),
                None => self.changed().await?,
            }
        }
    }

    pub(crate) async fn enter(&self, entry: Entry) -> Result<u32, Failure> {
        Ok(self.call(to_library::Message::Entry(entry.into())).await?.code)
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.under_way.borrow().is_empty()
    }

    /// Whether a call has not returned for this long.
    pub(crate) fn hangs(&self, limit: Duration) -> bool {
        // A timer that has fired may be some microseconds ahead.
        self.under_way.borrow().values().any(|since| since.elapsed() + TIMER_PRECISION >= limit)
    }

    /// Nothing more is reported of the resource. Calls that still wait for an answer get none.
    pub(crate) fn close(&self) {
        self.shared.lines.borrow_mut().remove(&self.number);
        self.closed.set(true);
        self.changed.notify_waiters();
    }
}

fn closed() -> Failure {
    Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the library has closed the resource")
}

/// What the library or its process has refused, as a failure.
pub(crate) fn check(returned: Returned) -> Result<(), Failure> {
    match returned.code {
        0 => Ok(()),
        code => Err(Failure::new(Win32Code(code), returned.message)),
    }
}
