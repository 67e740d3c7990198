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
mod cluster;
mod connection;
mod control;
mod library;
mod message;
mod resource;

use crate::connection::read_message;
use crate::library::{Library, Refusal};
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
fn tell(resource: u32, message: from_library::Message) {
    if let Some(host) = HOST.get() {
        let _ = connection::write_message(&mut *lock(&host.out), resource, message);
    }
}

fn find(resource: u32) -> Option<Arc<Resource>> {
    lock(&HOST.get()?.resources).get(&resource).map(Arc::clone)
}

/// Argument: the name of a socket in the directory where the process starts.
pub fn run(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let Some(door) = arguments.next() else { return ExitCode::FAILURE };
    if let Err(error) = serve(&door) {
        eprintln!("the resource host cannot be understood: {error}");
    }
    // SAFETY: it only ends the process. Threads of the library may run, so nothing of it is cleaned up under them.
    unsafe { libc::_exit(0) }
}

/// Ends when the resource host closes the connection.
fn serve(door: &OsStr) -> io::Result<()> {
    let mut host = UnixStream::connect(door)?;
    // Whatever directory that was can go.
    std::env::set_current_dir("/")?;
    let shared = Host { out: Mutex::new(host.try_clone()?), resources: Mutex::default() };
    HOST.set(shared).map_err(|_| io::Error::other("a process has one host"))?;
    let mut library = None;
    while let Some(ToLibrary { resource, call, message }) = read_message(&mut host)? {
        match (message, library) {
            (Some(to_library::Message::Load(load)), None) => library = begin(call, &load),
            (Some(to_library::Message::Open(open)), Some(library)) => start(library, resource, call, open),
            (Some(to_library::Message::Entry(entry)), Some(_)) => enter(resource, call, entry),
            (Some(to_library::Message::Control(control)), Some(library)) => ask(library, resource, call, control),
            _ => return Err(io::Error::other("a message came out of order")),
        }
    }
    Ok(())
}

/// Loads the library. It stays for as long as the process.
fn begin(call: u64, load: &Load) -> Option<&'static Library> {
    let (library, returned) = match Library::load(load) {
        Ok(library) => (Some(&*Box::leak(Box::new(library))), Returned { call, ..Returned::default() }),
        Err(Refusal { code, message }) => {
            (None, Returned { call, code: code.number(), message, ..Returned::default() })
        }
    };
    tell(0, from_library::Message::Returned(returned));
    library
}

fn start(library: &'static Library, number: u32, call: u64, open: Open) {
    let resource = Resource::start(library, number);
    if let Some(host) = HOST.get() {
        lock(&host.resources).insert(number, Arc::clone(&resource));
    }
    resource.order(call, resource::Order::Open(open));
}

fn enter(number: u32, call: u64, entry: i32) {
    let Some(resource) = find(number) else { return unknown(number, call) };
    match Entry::try_from(entry) {
        Ok(Entry::Terminate) => resource.terminate(call),
        Ok(entry) => resource.order(call, resource::Order::Entry(entry)),
        Err(_) => unknown(number, call),
    }
}

fn ask(library: &'static Library, number: u32, call: u64, control: Control) {
    match find(number) {
        Some(resource) => resource.order(call, resource::Order::Control(control)),
        None if number == 0 => control::ask_type(library, call, control),
        None => unknown(number, call),
    }
}

fn unknown(number: u32, call: u64) {
    let code = model::Win32Code::ERROR_RESOURCE_NOT_FOUND.number();
    let returned = Returned { call, code, message: "it is not open".into(), ..Returned::default() };
    tell(number, from_library::Message::Returned(returned));
}
