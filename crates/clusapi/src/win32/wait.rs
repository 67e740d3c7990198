//! Win32 wait functions and CloseHandle, for events, semaphores, threads, processes and the events of notification
//! ports.

use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::ffi::{handle, marshal};
use crate::notify::PortSignal;
use crate::sys::*;
use crate::win32::child_process::Child;
use crate::win32::event::Event;
use crate::win32::file::File;
use crate::win32::job::Job;
use crate::win32::semaphore::Semaphore;
use crate::win32::thread::Thread;
use model::Win32Code;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use std::any::Any;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::sync::Arc;
use std::time::{Duration, Instant};

const _: CloseHandle = quorate_CloseHandle;
const _: WaitForSingleObject = quorate_WaitForSingleObject;
const _: WaitForMultipleObjects = quorate_WaitForMultipleObjects;

/// Maximum number of objects in one wait.
const MAXIMUM_WAIT_OBJECTS: u32 = 64;

exported! {
    /// Closes a Win32 handle. Closing does not stop a thread or process, nor close the port that an event belongs to.
    fn quorate_CloseHandle(object: HANDLE) -> boolean BOOL {
        let number = handle::from_pointer(object);
        let closed = CLOSERS.iter().any(|close| close(number));
        if closed { Ok(true) } else { Err(Fail(Win32Code::ERROR_INVALID_HANDLE)) }
    }

    /// Waits until an event is set, a port has an event, a semaphore is acquired, or a thread or process exits. Returns
    /// WAIT_OBJECT_0, WAIT_TIMEOUT, or WAIT_FAILED with the last error set.
    fn quorate_WaitForSingleObject(object: HANDLE, milliseconds: u32) -> number WAIT_EVENT {
        let is_signalled = wait_for_any(&[Waitable::from_handle(object)?], timeout(milliseconds))?.is_some();
        Ok(if is_signalled { WAIT_OBJECT_0 } else { WAIT_TIMEOUT })
    }

    /// Like [`quorate_WaitForSingleObject`] for all of several objects, or for the first of them, whose index is added
    /// to WAIT_OBJECT_0.
    fn quorate_WaitForMultipleObjects(
        count: u32,
        objects: *const HANDLE,
        for_all: BOOL,
        milliseconds: u32,
    ) -> number WAIT_EVENT {
        check_parameter((1..=MAXIMUM_WAIT_OBJECTS).contains(&count))?;
        let handles = marshal::read_array(objects, count)?;
        let objects = handles.iter().map(|object| Waitable::from_handle(*object)).collect::<Win32Result<Vec<_>>>()?;
        if for_all == 0 {
            let first = wait_for_any(&objects, timeout(milliseconds))?;
            return Ok(first.map_or(WAIT_TIMEOUT, |index| WAIT_OBJECT_0 + index as u32));
        }
        if handles.iter().enumerate().any(|(index, object)| handles[..index].contains(object)) {
            return Err(INVALID);
        }
        Ok(if wait_for_all(&objects, timeout(milliseconds))? { WAIT_OBJECT_0 } else { WAIT_TIMEOUT })
    }
}

/// Returns the file descriptor of a waitable object, for epoll and the like, or -1 for any other handle. It is readable
/// while the object is signalled. The caller must never read or close it.
#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_EventDescriptor(object: HANDLE) -> core::ffi::c_int {
    Waitable::from_handle(object).map_or(-1, |object| object.fd().as_raw_fd())
}

/// One function for each kind of handle that CloseHandle accepts.
const CLOSERS: &[fn(isize) -> bool] = &[
    try_close::<Event>,
    try_close::<Thread>,
    try_close::<PortSignal>,
    try_close::<Child>,
    try_close::<File>,
    try_close::<Job>,
    try_close::<Semaphore>,
];

fn try_close<T: Any + Send + Sync>(number: isize) -> bool {
    handle::remove::<T>(number).is_ok()
}

/// An object that can be waited for.
pub enum Waitable {
    Port(Arc<PortSignal>),
    Event(Arc<Event>),
    Thread(Arc<Thread>),
    Process(Arc<Child>),
    Semaphore(Arc<Semaphore>),
}

impl Waitable {
    pub fn from_handle(object: HANDLE) -> Win32Result<Waitable> {
        let number = handle::from_pointer(object);
        let object = handle::get(number).map(Waitable::Port);
        let object = object.or_else(|_| handle::get(number).map(Waitable::Event));
        let object = object.or_else(|_| handle::get(number).map(Waitable::Thread));
        let object = object.or_else(|_| handle::get(number).map(Waitable::Process));
        object.or_else(|_| handle::get(number).map(Waitable::Semaphore))
    }

    /// Returns a descriptor that is readable while the object is signalled.
    fn fd(&self) -> BorrowedFd<'_> {
        match self {
            Waitable::Port(signal) => signal.0.signal(),
            Waitable::Event(event) => event.flag.fd(),
            Waitable::Thread(thread) => thread.exited.fd(),
            Waitable::Process(child) => child.fd(),
            Waitable::Semaphore(semaphore) => semaphore.fd(),
        }
    }

    /// Consumes the signal. Returns false if another waiter was faster.
    fn try_acquire(&self) -> bool {
        match self {
            Waitable::Port(_) | Waitable::Process(_) => true,
            Waitable::Event(event) => event.try_acquire(),
            Waitable::Semaphore(semaphore) => semaphore.try_acquire(),
            Waitable::Thread(thread) => {
                thread.join();
                true
            }
        }
    }

    fn undo_acquire(&self) {
        match self {
            Waitable::Event(event) => event.undo_acquire(),
            Waitable::Semaphore(semaphore) => drop(semaphore.release(1)),
            Waitable::Port(_) | Waitable::Thread(_) | Waitable::Process(_) => {}
        }
    }

    /// Rejects a thread that would wait for itself.
    fn check_not_self(&self) -> Win32Result<()> {
        match self {
            Waitable::Thread(thread) if thread.is_current() => Err(INVALID),
            _ => Ok(()),
        }
    }
}

/// Converts a timeout in milliseconds; `None` for INFINITE.
pub fn timeout(milliseconds: u32) -> Option<Duration> {
    (milliseconds != INFINITE).then(|| Duration::from_millis(milliseconds.into()))
}

/// Returns the index of the first object that is signalled within `timeout`; `None` waits forever.
pub fn wait_for_any(objects: &[Waitable], timeout: Option<Duration>) -> Win32Result<Option<usize>> {
    objects.iter().try_for_each(Waitable::check_not_self)?;
    let deadline = timeout.map(|timeout| Instant::now() + timeout);
    loop {
        let left = deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
        let signalled = poll_signalled(objects.iter(), left)?;
        let acquired = (0..objects.len()).find(|index| signalled[*index] && objects[*index].try_acquire());
        if acquired.is_some() || left == Some(Duration::ZERO) {
            return Ok(acquired);
        }
    }
}

/// Returns whether all objects are signalled at once within `timeout`. No signal is consumed until all are.
fn wait_for_all(objects: &[Waitable], timeout: Option<Duration>) -> Win32Result<bool> {
    objects.iter().try_for_each(Waitable::check_not_self)?;
    let deadline = timeout.map(|timeout| Instant::now() + timeout);
    loop {
        let left = deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
        let now = poll_signalled(objects.iter(), Some(Duration::ZERO))?;
        let missing = objects.iter().zip(now).filter(|(_, is_signalled)| !is_signalled).map(|(object, _)| object);
        let missing: Vec<&Waitable> = missing.collect();
        if missing.is_empty() {
            let acquired = objects.iter().take_while(|object| object.try_acquire()).count();
            if acquired == objects.len() {
                return Ok(true);
            }
            objects[..acquired].iter().for_each(Waitable::undo_acquire);
        } else {
            poll_signalled(missing.into_iter(), left)?;
        }
        if left == Some(Duration::ZERO) {
            return Ok(false);
        }
    }
}

/// Waits until any object is signalled, and returns which ones are.
fn poll_signalled<'a>(
    objects: impl Iterator<Item = &'a Waitable>,
    timeout: Option<Duration>,
) -> Win32Result<Vec<bool>> {
    let mut fds: Vec<PollFd<'_>> = objects.map(|object| PollFd::from_borrowed_fd(object.fd(), PollFlags::IN)).collect();
    let timeout = timeout
        .map(|timeout| Timespec { tv_sec: timeout.as_secs().cast_signed(), tv_nsec: timeout.subsec_nanos().into() });
    match poll(&mut fds, timeout.as_ref()) {
        Ok(_) | Err(Errno::INTR) => Ok(fds.iter().map(|fd| fd.revents().contains(PollFlags::IN)).collect()),
        Err(_) => Err(Fail(Win32Code::ERROR_INTERNAL_ERROR)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::win32::event::{quorate_CreateEventW, quorate_ResetEvent, quorate_SetEvent};
    use std::ptr::null;

    fn event(is_manual: bool, is_set: bool) -> HANDLE {
        // SAFETY: both pointers are null.
        unsafe { quorate_CreateEventW(null(), is_manual.into(), is_set.into(), null()) }
    }

    fn wait(objects: &[HANDLE], for_all: bool, milliseconds: u32) -> u32 {
        let count = u32::try_from(objects.len()).expect("a few");
        // SAFETY: `count` is the length of the array.
        unsafe { quorate_WaitForMultipleObjects(count, objects.as_ptr(), for_all.into(), milliseconds) }
    }

    #[test]
    fn auto_reset_wakes_one_and_manual_reset_all() {
        let (one, all) = (event(false, true), event(true, true));
        // SAFETY: handles are never dereferenced.
        unsafe {
            let single = |object| quorate_WaitForSingleObject(object, 0);
            assert_eq!([single(one), single(one), single(all), single(all)], [0, 258, 0, 0]);
            assert_eq!((quorate_SetEvent(one), quorate_SetEvent(one)), (1, 1));
            assert_eq!([single(one), single(one)], [0, 258], "it does not count");
            quorate_ResetEvent(all);
            assert_eq!(single(all), 258);
            assert_eq!((quorate_CloseHandle(one), quorate_CloseHandle(one), single(one)), (1, 0, u32::MAX));
            assert_eq!((crate::boundary::last_error(), quorate_SetEvent(one)), (6, 0));
            quorate_CloseHandle(all);
        }
    }

    #[test]
    fn multiple_wait_supports_any_and_all() {
        let objects = [event(false, false), event(false, true), event(true, false)];
        assert_eq!(wait(&objects, false, INFINITE), 1);
        assert_eq!(wait(&objects, false, 1), 258);
        // SAFETY: handles are never dereferenced.
        unsafe { quorate_SetEvent(objects[0]) };
        assert_eq!(wait(&objects, true, 1), 258);
        assert_eq!(wait(&objects, false, 0), 0, "a wait for all took nothing");
        let late = objects.map(|object| object.addr());
        let setter = std::thread::spawn(move || {
            // SAFETY: as above.
            late.map(|object| unsafe { quorate_SetEvent(std::ptr::without_provenance_mut(object)) })
        });
        assert_eq!(wait(&objects, true, INFINITE), 0);
        assert_eq!(setter.join().expect("it sets them"), [1; 3]);
        assert_eq!(wait(&objects, false, 0), 2, "the one that is reset by hand is still set");
        let refused = [wait(&[], false, 0), wait(&[objects[0]; 2], true, 0), wait(&[objects[0]; 65], false, 0)];
        assert_eq!((refused, crate::boundary::last_error()), ([u32::MAX; 3], 87));
        // SAFETY: as above.
        assert_eq!(objects.map(|object| unsafe { quorate_CloseHandle(object) }), [1; 3]);
        assert_eq!((wait(&objects, false, 0), crate::boundary::last_error()), (u32::MAX, 6));
    }
}
