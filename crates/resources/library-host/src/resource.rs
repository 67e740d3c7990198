//! One resource of the library: a thread that makes its calls one after the other.

use crate::library::Library;
use crate::{HOST, control, lock, message, tell};
use host_proto::library::{Control, Entry, Open, Returned, from_library};
use model::Win32Code;
use resource_abi::Handle;
use std::ffi::{CString, c_char, c_void};
use std::ptr::{null, null_mut, without_provenance_mut};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicPtr, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::Builder;
use std::time::Duration;

/// How long a thread may go on that follows an event which is no longer wanted.
const LOOK_PERIOD: Duration = Duration::from_millis(500);

/// What the thread is to do.
pub(crate) enum Order {
    Open(Open),
    Entry(Entry),
    Control(Control),
}

pub(crate) struct Resource {
    library: &'static Library,
    pub(crate) number: u32,
    /// What the library knows it by; null before `Open` has returned.
    id: AtomicPtr<c_void>,
    /// `Terminate` was called since the last `Online` or `Offline`.
    terminated: AtomicBool,
    /// Counts what ends the meaning of an event: a new start, and every end.
    lives: AtomicU64,
    orders: Sender<(u64, Order)>,
}

/// What `Open` was given, which lives until `Close`.
struct Given {
    name: Vec<u16>,
    key: Handle,
}

impl Resource {
    pub(crate) fn start(library: &'static Library, number: u32) -> Arc<Resource> {
        let (orders, taken) = channel();
        let (id, terminated) = (AtomicPtr::default(), AtomicBool::new(false));
        let resource = Arc::new(Resource { library, number, id, terminated, lives: AtomicU64::new(0), orders });
        let own = Arc::clone(&resource);
        Builder::new().name(format!("resource {number}")).spawn(move || own.serve(&taken)).expect("a thread starts");
        resource
    }

    /// To be done when all is done that came before it.
    pub(crate) fn order(&self, call: u64, order: Order) {
        // After `Close` no call waits for an answer.
        let _ = self.orders.send((call, order));
    }

    /// Calls `Terminate` at once, whatever is under way.
    pub(crate) fn terminate(self: Arc<Resource>, call: u64) {
        self.terminated.store(true, Ordering::SeqCst);
        self.lives.fetch_add(1, Ordering::SeqCst);
        let terminate = move || {
            // SAFETY: it is open, and is not closed before this has returned.
            unsafe { (self.library.functions.terminate)(self.id()) };
            self.answer(call, 0);
        };
        Builder::new().name("terminate".into()).spawn(terminate).expect("a thread starts");
    }

    /// Whether everything of the resource has to end.
    pub(crate) fn has_to_end(&self) -> bool {
        self.terminated.load(Ordering::SeqCst)
    }

    pub(crate) fn id(&self) -> Handle {
        self.id.load(Ordering::SeqCst)
    }

    fn answer(&self, call: u64, code: u32) {
        tell(self.number, from_library::Message::Returned(Returned { call, code, ..Returned::default() }));
    }

    fn serve(self: Arc<Resource>, orders: &Receiver<(u64, Order)>) {
        let mut given = Given { name: vec![0], key: null_mut() };
        for (call, order) in orders {
            match order {
                Order::Open(open) => {
                    let returned = self.open(&open, &mut given).err().unwrap_or_default();
                    tell(self.number, from_library::Message::Returned(Returned { call, ..returned }));
                }
                Order::Entry(Entry::Close) => {
                    self.close(&given);
                    return self.answer(call, 0);
                }
                Order::Entry(entry) => self.answer(call, self.enter(entry)),
                Order::Control(asked) => control::ask_resource(self.library, &self, call, asked),
            }
        }
    }

    fn open(&self, open: &Open, given: &mut Given) -> Result<(), Returned> {
        let handle = without_provenance_mut(self.number as usize);
        if let Some(set) = self.library.set_environment {
            let variables: Vec<CString> =
                open.environment.iter().filter_map(|variable| CString::new(variable.as_str()).ok()).collect();
            let list: Vec<*const c_char> = variables.iter().map(|text| text.as_ptr()).chain([null()]).collect();
            // SAFETY: a list that ends in null.
            unsafe { set(handle, list.as_ptr()) };
        }
        if let Some(cluster) = &self.library.cluster {
            given.key = cluster.open_resource(&open.key).map_err(|code| {
                let message = format!("the key {} of the cluster's database cannot be opened: {code}", open.key);
                Returned { code: code.number(), message, ..Returned::default() }
            })?;
        }
        given.name = message::units(&open.name);
        // SAFETY: name and key are kept until `Close`.
        let id = unsafe { self.library.functions.open(given.name.as_ptr(), given.key, handle) };
        self.id.store(id, Ordering::SeqCst);
        if !id.is_null() {
            return Ok(());
        }
        let code = self.library.cluster.as_ref().map_or(Win32Code::ERROR_SUCCESS, |cluster| cluster.last_error());
        let code = if code.number() == 0 { Win32Code::ERROR_RESMON_CREATE_FAILED } else { code };
        let message = format!("the library's Open failed: {code}");
        Err(Returned { code: code.number(), message, ..Returned::default() })
    }

    fn enter(self: &Arc<Self>, entry: Entry) -> u32 {
        let (functions, id) = (&self.library.functions, self.id());
        // SAFETY: it is open: the resource host asks for nothing before.
        unsafe {
            match entry {
                Entry::Online => {
                    self.terminated.store(false, Ordering::SeqCst);
                    self.lives.fetch_add(1, Ordering::SeqCst);
                    let (code, event) = functions.online(id);
                    self.follow(event);
                    code
                }
                Entry::Offline => {
                    self.terminated.store(false, Ordering::SeqCst);
                    self.lives.fetch_add(1, Ordering::SeqCst);
                    functions.offline(id)
                }
                Entry::LooksAlive => u32::from((functions.looks_alive)(id) != 0),
                Entry::IsAlive => u32::from((functions.is_alive)(id) != 0),
                // There are no flags yet.
                Entry::Cancel => functions.cancel.map_or(0, |cancel| cancel(id, 0)),
                Entry::Close | Entry::Terminate => Win32Code::ERROR_INVALID_FUNCTION.number(),
            }
        }
    }

    /// Tells when an event is signalled that the library has given for a failure. Null is none.
    pub(crate) fn follow(self: &Arc<Self>, event: Handle) {
        let (own, event, life) = (Arc::clone(self), event.addr(), self.lives.load(Ordering::SeqCst));
        let Some(cluster) = self.library.cluster.as_ref().filter(|_| event != 0) else { return };
        tell(self.number, from_library::Message::Event(false));
        let follow = move || {
            let mut waited = Some(false);
            while waited == Some(false) && own.lives.load(Ordering::SeqCst) == life {
                waited = cluster.wait(event, LOOK_PERIOD);
            }
            if waited == Some(true) {
                tell(own.number, from_library::Message::Event(true));
            }
        };
        Builder::new().name("event".into()).spawn(follow).expect("a thread starts");
    }

    fn close(&self, given: &Given) {
        if !self.id().is_null() {
            // SAFETY: it is open, and nothing else of it runs.
            unsafe { (self.library.functions.close)(self.id()) };
        }
        if let Some(cluster) = self.library.cluster.as_ref().filter(|_| !given.key.is_null()) {
            cluster.close_key(given.key);
        }
        if let Some(host) = HOST.get() {
            lock(&host.resources).remove(&self.number);
        }
    }
}
