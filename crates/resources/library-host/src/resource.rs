//! One resource of the library, with the thread that calls its entry points in sequence.

use crate::library::Library;
use crate::{HOST, control, format_message, lock, send};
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

/// Interval at which a thread that waits for a failure event checks whether that event is still current.
const EVENT_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A command for the resource's thread.
pub(crate) enum Command {
    Open(Open),
    Entry(Entry),
    Control(Control),
}

pub(crate) struct Resource {
    library: &'static Library,
    pub(crate) number: u32,
    /// The library's id for the resource. Null until `Open` has returned.
    id: AtomicPtr<c_void>,
    /// Set if `Terminate` was called since the last `Online` or `Offline`.
    terminated: AtomicBool,
    /// Incremented by every `Online`, `Offline` and `Terminate`, each of which makes earlier failure events obsolete.
    generation: AtomicU64,
    commands: Sender<(u64, Command)>,
}

/// The arguments passed to `Open`, which must live until `Close`.
struct OpenArgs {
    name: Vec<u16>,
    key: Handle,
}

impl Resource {
    pub(crate) fn start(library: &'static Library, number: u32) -> Arc<Resource> {
        let (commands, receiver) = channel();
        let (id, terminated) = (AtomicPtr::default(), AtomicBool::new(false));
        let resource = Arc::new(Resource { library, number, id, terminated, generation: AtomicU64::new(0), commands });
        let this = Arc::clone(&resource);
        Builder::new()
            .name(format!("resource {number}"))
            .spawn(move || this.serve(&receiver))
            .expect("a thread starts");
        resource
    }

    /// Queues a command behind those already submitted.
    pub(crate) fn submit(&self, call: u64, command: Command) {
        // Sending fails only after `Close`, when no caller waits for a reply.
        let _ = self.commands.send((call, command));
    }

    /// Calls `Terminate` immediately, even if another call is in progress.
    pub(crate) fn terminate(self: Arc<Resource>, call: u64) {
        self.terminated.store(true, Ordering::SeqCst);
        self.generation.fetch_add(1, Ordering::SeqCst);
        let terminate = move || {
            // SAFETY: the resource is open, and is not closed before this call returns.
            unsafe { (self.library.functions.terminate)(self.id()) };
            self.reply(call, 0);
        };
        Builder::new().name("terminate".into()).spawn(terminate).expect("a thread starts");
    }

    /// Returns whether the library must stop all work on this resource.
    pub(crate) fn is_terminated(&self) -> bool {
        self.terminated.load(Ordering::SeqCst)
    }

    pub(crate) fn id(&self) -> Handle {
        self.id.load(Ordering::SeqCst)
    }

    fn reply(&self, call: u64, code: u32) {
        send(self.number, from_library::Message::Returned(Returned { call, code, ..Returned::default() }));
    }

    fn serve(self: Arc<Resource>, commands: &Receiver<(u64, Command)>) {
        let mut args = OpenArgs { name: vec![0], key: null_mut() };
        for (call, command) in commands {
            match command {
                Command::Open(open) => {
                    let returned = self.open(&open, &mut args).err().unwrap_or_default();
                    send(self.number, from_library::Message::Returned(Returned { call, ..returned }));
                }
                Command::Entry(Entry::Close) => {
                    self.close(&args);
                    return self.reply(call, 0);
                }
                Command::Entry(entry) => self.reply(call, self.call_entry_point(entry)),
                Command::Control(request) => control::call_resource(self.library, &self, call, request),
            }
        }
    }

    fn open(&self, open: &Open, args: &mut OpenArgs) -> Result<(), Returned> {
        let handle = without_provenance_mut(self.number as usize);
        if let Some(set) = self.library.set_environment {
            let variables: Vec<CString> =
                open.environment.iter().filter_map(|variable| CString::new(variable.as_str()).ok()).collect();
            let list: Vec<*const c_char> = variables.iter().map(|text| text.as_ptr()).chain([null()]).collect();
            // SAFETY: the list is null-terminated.
            unsafe { set(handle, list.as_ptr()) };
        }
        if let Some(cluster) = &self.library.cluster {
            args.key = cluster.open_resource(&open.key).map_err(|code| {
                let message = format!("the key {} of the cluster's database cannot be opened: {code}", open.key);
                Returned { code: code.number(), message, ..Returned::default() }
            })?;
        }
        args.name = format_message::to_wide(&open.name);
        // SAFETY: the name and the key live until `Close`.
        let id = unsafe { self.library.functions.open(args.name.as_ptr(), args.key, handle) };
        self.id.store(id, Ordering::SeqCst);
        if !id.is_null() {
            return Ok(());
        }
        let code = self.library.cluster.as_ref().map_or(Win32Code::ERROR_SUCCESS, |cluster| cluster.last_error());
        let code = if code.number() == 0 { Win32Code::ERROR_RESMON_CREATE_FAILED } else { code };
        let message = format!("the library's Open failed: {code}");
        Err(Returned { code: code.number(), message, ..Returned::default() })
    }

    fn call_entry_point(self: &Arc<Self>, entry: Entry) -> u32 {
        let (functions, id) = (&self.library.functions, self.id());
        // SAFETY: the resource is open, because the resource host requests no other call before `Open`.
        unsafe {
            match entry {
                Entry::Online => {
                    self.terminated.store(false, Ordering::SeqCst);
                    self.generation.fetch_add(1, Ordering::SeqCst);
                    let (code, event) = functions.online(id);
                    self.watch_event(event);
                    code
                }
                Entry::Offline => {
                    self.terminated.store(false, Ordering::SeqCst);
                    self.generation.fetch_add(1, Ordering::SeqCst);
                    functions.offline(id)
                }
                Entry::LooksAlive => u32::from((functions.looks_alive)(id) != 0),
                Entry::IsAlive => u32::from((functions.is_alive)(id) != 0),
                // No flags are defined yet.
                Entry::Cancel => functions.cancel.map_or(0, |cancel| cancel(id, 0)),
                Entry::Close | Entry::Terminate => Win32Code::ERROR_INVALID_FUNCTION.number(),
            }
        }
    }

    /// Watches the library's failure event and notifies the host when it is signalled. Does nothing for a null event.
    pub(crate) fn watch_event(self: &Arc<Self>, event: Handle) {
        let (this, event, current_generation) =
            (Arc::clone(self), event.addr(), self.generation.load(Ordering::SeqCst));
        let Some(cluster) = self.library.cluster.as_ref().filter(|_| event != 0) else { return };
        send(self.number, from_library::Message::Event(false));
        let watch = move || {
            let mut waited = Some(false);
            while waited == Some(false) && this.generation.load(Ordering::SeqCst) == current_generation {
                waited = cluster.wait(event, EVENT_POLL_INTERVAL);
            }
            if waited == Some(true) {
                send(this.number, from_library::Message::Event(true));
            }
        };
        Builder::new().name("event".into()).spawn(watch).expect("a thread starts");
    }

    fn close(&self, args: &OpenArgs) {
        if !self.id().is_null() {
            // SAFETY: it is open, and nothing else of it runs.
            unsafe { (self.library.functions.close)(self.id()) };
        }
        if let Some(cluster) = self.library.cluster.as_ref().filter(|_| !args.key.is_null()) {
            cluster.close_key(args.key);
        }
        if let Some(host) = HOST.get() {
            lock(&host.resources).remove(&self.number);
        }
    }
}
