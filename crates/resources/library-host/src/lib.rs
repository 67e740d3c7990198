//! `quorate resource-library`: the process that loads a resource library. It is separate from the resource host, so a
//! library that crashes or hangs takes down only its own resources.
//!
//! The resource host starts it and requests entry point calls over a socket (`host-proto`, `library.proto`). Each
//! resource has a thread that makes its calls in sequence. Only `Terminate` runs on another thread, because it may
//! overlap them.
//!
//! Out of scope: timeouts, failure handling and all other decisions. The resource host makes those, and kills this
//! process.
//!
//! Start reading at [`library`], then [`resource`], then [`callbacks`].
//!
//! # Safety
//!
//! All `unsafe` code here is of two kinds. Calls into the library rely on each function having the type that the ABI
//! specifies (`resource-abi`), and keep the arguments alive as long as the ABI requires. Callbacks from the library
//! rely on it following the ABI. A library that does not can crash this process, which exists to contain that.

mod callbacks;
mod clusapi_imports;
mod connection;
mod control;
mod format_message;
mod library;
mod resource;

use crate::connection::read_message;
use crate::library::{Library, LoadError};
use crate::resource::Resource;
use host_proto::library::{Control, Entry, Load, Open, Returned, ToLibrary, from_library, to_library};
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::io;
use std::os::unix::net::UnixStream;
use std::process::ExitCode;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

/// Process-wide state. It is global because callbacks receive only a resource number.
struct Host {
    out: Mutex<UnixStream>,
    resources: Mutex<BTreeMap<u32, Arc<Resource>>>,
}

static HOST: OnceLock<Host> = OnceLock::new();

/// Locks a mutex and ignores poisoning: a panic cannot leave any of this state half updated.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Sends a message to the resource host. Errors are ignored: if the host is gone, this process exits.
fn send(resource: u32, message: from_library::Message) {
    if let Some(host) = HOST.get() {
        let _ = connection::write_message(&mut *lock(&host.out), resource, message);
    }
}

fn find_resource(resource: u32) -> Option<Arc<Resource>> {
    lock(&HOST.get()?.resources).get(&resource).map(Arc::clone)
}

/// Runs the subcommand. Its only argument is the name of a socket in the initial working directory.
pub fn run(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let Some(socket_name) = arguments.next() else { return ExitCode::FAILURE };
    if let Err(error) = serve(&socket_name) {
        eprintln!("invalid message from the resource host: {error}");
    }
    // SAFETY: this only exits the process. It skips exit handlers because library threads may still be running.
    unsafe { libc::_exit(0) }
}

/// Handles requests until the resource host closes the connection.
fn serve(socket_name: &OsStr) -> io::Result<()> {
    let mut host = UnixStream::connect(socket_name)?;
    // Do not keep the initial working directory busy.
    std::env::set_current_dir("/")?;
    let shared = Host { out: Mutex::new(host.try_clone()?), resources: Mutex::default() };
    HOST.set(shared).map_err(|_| io::Error::other("the process is already connected to a host"))?;
    let mut library = None;
    while let Some(ToLibrary { resource, call, message }) = read_message(&mut host)? {
        match (message, library) {
            (Some(to_library::Message::Load(load)), None) => library = load_library(call, &load),
            (Some(to_library::Message::Open(open)), Some(library)) => open_resource(library, resource, call, open),
            (Some(to_library::Message::Entry(entry)), Some(_)) => call_entry_point(resource, call, entry),
            (Some(to_library::Message::Control(control)), Some(library)) => {
                handle_control(library, resource, call, control)
            }
            _ => return Err(io::Error::other("a message came out of order")),
        }
    }
    Ok(())
}

/// Loads the library and reports the result. The library stays loaded until the process exits.
fn load_library(call: u64, load: &Load) -> Option<&'static Library> {
    let (library, returned) = match Library::load(load) {
        Ok(library) => (Some(&*Box::leak(Box::new(library))), Returned { call, ..Returned::default() }),
        Err(LoadError { code, message }) => {
            (None, Returned { call, code: code.number(), message, ..Returned::default() })
        }
    };
    send(0, from_library::Message::Returned(returned));
    library
}

fn open_resource(library: &'static Library, number: u32, call: u64, open: Open) {
    let resource = Resource::start(library, number);
    if let Some(host) = HOST.get() {
        lock(&host.resources).insert(number, Arc::clone(&resource));
    }
    resource.submit(call, resource::Command::Open(open));
}

fn call_entry_point(number: u32, call: u64, entry: i32) {
    let Some(resource) = find_resource(number) else { return reply_not_open(number, call) };
    match Entry::try_from(entry) {
        Ok(Entry::Terminate) => resource.terminate(call),
        Ok(entry) => resource.submit(call, resource::Command::Entry(entry)),
        Err(_) => reply_not_open(number, call),
    }
}

fn handle_control(library: &'static Library, number: u32, call: u64, control: Control) {
    match find_resource(number) {
        Some(resource) => resource.submit(call, resource::Command::Control(control)),
        None if number == 0 => control::call_type(library, call, control),
        None => reply_not_open(number, call),
    }
}

fn reply_not_open(number: u32, call: u64) {
    let code = model::Win32Code::ERROR_RESOURCE_NOT_FOUND.number();
    let returned = Returned { call, code, message: "it is not open".into(), ..Returned::default() };
    send(number, from_library::Message::Returned(returned));
}
