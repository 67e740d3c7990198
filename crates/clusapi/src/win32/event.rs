//! Win32 events, manual-reset and auto-reset.

use crate::boundary::{Fail, Win32Result, check_parameter, set_last_error};
use crate::ffi::{handle, marshal};
use crate::sys::*;
use crate::win32::named_event::{NameGuard, open_named};
use model::Win32Code;
use rustix::event::{EventfdFlags, eventfd};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

const _: CreateEventW = quorate_CreateEventW;
const _: CreateEventExW = quorate_CreateEventExW;
const _: SetEvent = quorate_SetEvent;
const _: ResetEvent = quorate_ResetEvent;

exported! {
    /// Creates an event. A named event is shared with the user's other processes. If it already exists, it is opened
    /// unchanged and the last error is ERROR_ALREADY_EXISTS; otherwise the last error is 0.
    fn quorate_CreateEventW(
        _lpeventattributes: *const SECURITY_ATTRIBUTES,
        bmanualreset: BOOL,
        binitialstate: BOOL,
        lpname: PCWSTR,
    ) -> key HANDLE {
        create(lpname, bmanualreset != 0, binitialstate != 0)
    }

    /// Like [`quorate_CreateEventW`], with the options as flags.
    fn quorate_CreateEventExW(
        _lpeventattributes: *const SECURITY_ATTRIBUTES,
        lpname: PCWSTR,
        dwflags: CREATE_EVENT,
        _dwdesiredaccess: u32,
    ) -> key HANDLE {
        check_parameter(dwflags & !(CREATE_EVENT_MANUAL_RESET | CREATE_EVENT_INITIAL_SET) == 0)?;
        create(lpname, dwflags & CREATE_EVENT_MANUAL_RESET != 0, dwflags & CREATE_EVENT_INITIAL_SET != 0)
    }

    /// Opens a named event that this or another process has open.
    fn quorate_OpenEventW(_access: u32, _inherits: BOOL, name: PCWSTR) -> key HANDLE {
        Event::named(&marshal::read_str(name)?, None, false).map(|(event, _)| handle::insert(event))
    }

    /// Signals the event. A manual-reset event wakes all waiters until it is reset; an auto-reset event wakes one.
    fn quorate_SetEvent(hevent: HANDLE) -> boolean BOOL {
        handle::get_by_pointer::<Event>(hevent)?.flag.set();
        Ok(true)
    }

    fn quorate_ResetEvent(hevent: HANDLE) -> boolean BOOL {
        handle::get_by_pointer::<Event>(hevent)?.flag.clear();
        Ok(true)
    }
}

/// A flag whose file descriptor is readable while it is set, so that several flags can be polled together.
pub struct PollableFlag(OwnedFd);

impl PollableFlag {
    pub fn new() -> Win32Result<PollableFlag> {
        let fd = eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK);
        fd.map(PollableFlag).map_err(|_| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))
    }

    /// Wraps a non-blocking pipe.
    pub fn from_pipe(fd: OwnedFd) -> PollableFlag {
        PollableFlag(fd)
    }

    pub fn set(&self) {
        // The write fails only if the counter or pipe is full, and then the flag is already set.
        let _ = rustix::io::write(&self.0, &1_u64.to_ne_bytes());
    }

    /// Clears the flag. Returns true if it was set and no other thread cleared it first.
    pub fn clear(&self) -> bool {
        // Large enough to drain a pipe.
        let mut all = [MaybeUninit::<u8>::uninit(); 0x1_0000];
        rustix::io::read(&self.0, &mut all[..]).is_ok()
    }

    pub fn fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

pub struct Event {
    pub flag: PollableFlag,
    /// A manual-reset event stays set until it is reset.
    is_manual: bool,
    _name: Option<NameGuard>,
}

impl Event {
    pub fn new(is_manual: bool) -> Win32Result<Event> {
        Ok(Event { flag: PollableFlag::new()?, is_manual, _name: None })
    }

    /// Opens or creates a named event, and returns whether it is new. For `new`, see [`open_named`].
    fn named(name: &str, new: Option<bool>, is_set: bool) -> Win32Result<(Event, bool)> {
        let shared = open_named(name, new)?;
        let event =
            Event { flag: PollableFlag::from_pipe(shared.file), is_manual: shared.is_manual, _name: Some(shared.name) };
        if shared.is_new && is_set {
            event.flag.set();
        }
        Ok((event, shared.is_new))
    }

    /// Consumes the signal of an auto-reset event. Returns false if another waiter was faster. Always succeeds for a
    /// manual-reset event.
    pub fn try_acquire(&self) -> bool {
        self.is_manual || self.flag.clear()
    }

    /// Undoes a [`try_acquire`](Event::try_acquire).
    pub fn undo_acquire(&self) {
        if !self.is_manual {
            self.flag.set();
        }
    }
}

unsafe fn create(name: PCWSTR, is_manual: bool, is_set: bool) -> Win32Result<isize> {
    // SAFETY: the caller guarantees that its pointers are valid.
    if let Some(name) = unsafe { marshal::read_opt_str(name) }? {
        let (event, is_new) = Event::named(&name, Some(is_manual), is_set)?;
        set_last_error(if is_new { 0 } else { Win32Code::ERROR_ALREADY_EXISTS.number() });
        return Ok(handle::insert(event));
    }
    let event = Event::new(is_manual)?;
    if is_set {
        event.flag.set();
    }
    Ok(handle::insert(event))
}
