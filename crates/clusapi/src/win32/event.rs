//! Events as Windows has them: set or not, for all threads that wait or for one of them.

use crate::boundary::{Fail, Win32Result, set_last_error};
use crate::ffi::{handle, marshal};
use crate::sys::*;
use crate::win32::named_event::{NameGuard, open_named};
use model::Win32Code;
use rustix::event::{EventfdFlags, eventfd};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::Arc;

const _: CreateEventW = quorate_CreateEventW;
const _: CreateEventExW = quorate_CreateEventExW;
const _: SetEvent = quorate_SetEvent;
const _: ResetEvent = quorate_ResetEvent;

exported! {
    /// An event with a name is shared with the other processes of this user. If one of them has it, it stays as it is, and the last error is
    /// ERROR_ALREADY_EXISTS, else 0.
    fn quorate_CreateEventW(
        _lpeventattributes: *const SECURITY_ATTRIBUTES,
        bmanualreset: BOOL,
        binitialstate: BOOL,
        lpname: PCWSTR,
    ) -> key HANDLE {
        create(lpname, bmanualreset != 0, binitialstate != 0)
    }

    /// [`quorate_CreateEventW`] with its choices as flags.
    fn quorate_CreateEventExW(
        _lpeventattributes: *const SECURITY_ATTRIBUTES,
        lpname: PCWSTR,
        dwflags: CREATE_EVENT,
        _dwdesiredaccess: u32,
    ) -> key HANDLE {
        if dwflags & !(CREATE_EVENT_MANUAL_RESET | CREATE_EVENT_INITIAL_SET) != 0 {
            return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        }
        create(lpname, dwflags & CREATE_EVENT_MANUAL_RESET != 0, dwflags & CREATE_EVENT_INITIAL_SET != 0)
    }

    /// An event that another process, or this one, has open under a name.
    fn quorate_OpenEventW(_access: u32, _inherits: BOOL, name: PCWSTR) -> key HANDLE {
        Event::named(&marshal::read_str(name)?, None, false).map(|(event, _)| handle::insert(event))
    }

    /// Wakes the threads that wait: all until the event is reset, or one of them.
    fn quorate_SetEvent(hevent: HANDLE) -> boolean BOOL {
        get(hevent)?.flag.set();
        Ok(true)
    }

    fn quorate_ResetEvent(hevent: HANDLE) -> boolean BOOL {
        get(hevent)?.flag.clear();
        Ok(true)
    }
}

/// A file that is readable while it is set, so that several of them can be waited for.
pub struct PollableFlag(OwnedFd);

impl PollableFlag {
    pub fn new() -> Win32Result<PollableFlag> {
        let fd = eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK);
        fd.map(PollableFlag).map_err(|_| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))
    }

    /// Of a pipe that is not waited for when there is nothing to read, or no room.
    pub fn from_pipe(fd: OwnedFd) -> PollableFlag {
        PollableFlag(fd)
    }

    pub fn set(&self) {
        // It fails when it was set too often to count, and is set then.
        let _ = rustix::io::write(&self.0, &1_u64.to_ne_bytes());
    }

    /// Whether it was set, and no other thread has cleared it.
    pub fn clear(&self) -> bool {
        // As much as there may be in a pipe.
        let mut all = [MaybeUninit::<u8>::uninit(); 0x1_0000];
        rustix::io::read(&self.0, &mut all[..]).is_ok()
    }

    pub fn fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

pub struct Event {
    pub flag: PollableFlag,
    /// It stays set until it is reset.
    is_manual: bool,
    _name: Option<NameGuard>,
}

impl Event {
    pub fn new(is_manual: bool) -> Win32Result<Event> {
        Ok(Event { flag: PollableFlag::new()?, is_manual, _name: None })
    }

    /// And whether it is new. `new` as in [`open_named`].
    fn named(name: &str, new: Option<bool>, is_set: bool) -> Win32Result<(Event, bool)> {
        let shared = open_named(name, new)?;
        let event =
            Event { flag: PollableFlag::from_pipe(shared.file), is_manual: shared.is_manual, _name: Some(shared.name) };
        if shared.is_new && is_set {
            event.flag.set();
        }
        Ok((event, shared.is_new))
    }

    /// Takes the signal that was seen: it is for one, unless the event is reset by hand. Another may have been faster.
    pub fn try_acquire(&self) -> bool {
        self.is_manual || self.flag.clear()
    }

    /// After a [`take`](Event::take) that was one too many.
    pub fn undo_acquire(&self) {
        if !self.is_manual {
            self.flag.set();
        }
    }
}

unsafe fn create(name: PCWSTR, is_manual: bool, is_set: bool) -> Win32Result<isize> {
    // SAFETY: the caller's promise.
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

fn get(event: HANDLE) -> Win32Result<Arc<Event>> {
    handle::get(event.addr().cast_signed())
}
