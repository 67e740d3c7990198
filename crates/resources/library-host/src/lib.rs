//! `quorate resource-library`: the process in which a resource library runs, apart from the resource host, so that a library that crashes or
//! hangs takes nothing with it but its own resources.
//!
//! The resource host starts it, and tells it over a socket which entry points to call (`host-proto`, `library.proto`). Each resource has a
//! thread, which makes its calls one after the other; only `Terminate` comes on another one, because it may overlap them.
//!
//! Never here: time limits, what a failure leads to, and any other decision. The resource host has them, and kills this process.
//!
//! Start reading at [`library`], then [`resource`], then [`callbacks`].
//!
//! # Safety
//!
//! All `unsafe` here is for one of two reasons. A function of the library is called: it is of the type that the contract gives it
//! (`resource-contract`), and what it is given lives as long as the contract asks for. Or the library has called, and keeps the contract in turn. A
//! library that does not can break this process, which is there for that.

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

/// What the whole process shares, because the callbacks have nothing but the number of a resource.
struct Host {
    out: Mutex<UnixStream>,
    resources: Mutex<BTreeMap<u32, Arc<Resource>>>,
}

static HOST: OnceLock<Host> = OnceLock::new();

/// Nothing here can be half done when a thread panics.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Tells the resource host. It may be gone: then this process ends.
fn send(resource: u32, message: from_library::Message) {
    if let Some(host) = HOST.get() {
        let _ = connection::write_message(&mut *lock(&host.out), resource, message);
    }
}

fn find_resource(resource: u32) -> Option<Arc<Resource>> {
    lock(&HOST.get()?.resources).get(&resource).map(Arc::clone)
}

/// Argument: the name of a socket in the directory where the process starts.
pub fn run(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let Some(socket_name) = arguments.next() else { return ExitCode::FAILURE };
    if let Err(error) = serve(&socket_name) {
        eprintln!("the resource host cannot be understood: {error}");
    }
    // SAFETY: it only ends the process. Threads of the library may run, so nothing of it is cleaned up under them.
    unsafe { libc::_exit(0) }
}

/// Ends when the resource host closes the connection.
fn serve(socket_name: &OsStr) -> io::Result<()> {
    let mut host = UnixStream::connect(socket_name)?;
    // Whatever directory that was can go.
    std::env::set_current_dir("/")?;
    let shared = Host { out: Mutex::new(host.try_clone()?), resources: Mutex::default() };
    HOST.set(shared).map_err(|_| io::Error::other("a process has one host"))?;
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

/// Loads the library. It stays for as long as the process.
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
