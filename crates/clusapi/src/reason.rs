//! Why a change is made: given by the caller, or asked of the process's handler.

use crate::ffi::marshal;
use crate::session::{Cluster, ScopedHandle};
use crate::sys::*;
use model::Reason;
use model::request::REASON_CHARS_MAX;
use std::cell::RefCell;
use std::sync::{Mutex, PoisonError};

/// Room for what a handler writes, with the terminator.
const CAPACITY: u32 = REASON_CHARS_MAX as u32 + 1;

thread_local! {
    /// Of the call that this thread is making.
    static CURRENT: RefCell<CallReason> = const { RefCell::new(CallReason::Unset) };
}

/// What is known of the reason.
#[derive(Clone, PartialEq, Eq, Debug)]
enum CallReason {
    Unset,
    Reason(Reason),
    /// The handler is being asked: what it changes itself has no reason, or it would be asked again without end.
    InHandler,
}

/// The structure belongs to the caller, who keeps it until another one, or null, replaces it.
struct Installed(*mut CLUSAPI_REASON_HANDLER);

// SAFETY: a caller that installs a handler promises that any thread may call it.
unsafe impl Send for Installed {}

static HANDLER: Mutex<Installed> = Mutex::new(Installed(std::ptr::null_mut()));

exported! {
    /// Installs the handler that is asked for the reason of a change when who makes it gives none. The answer is the one before it; null
    /// takes it away. `lpSize` of the handler is in characters: on its call the room with the terminator, afterwards what it wrote without.
    fn ClusapiSetReasonHandler(lphandler: *const CLUSAPI_REASON_HANDLER) -> pointer *mut CLUSAPI_REASON_HANDLER {
        let mut installed = HANDLER.lock().unwrap_or_else(PoisonError::into_inner);
        Ok(std::mem::replace(&mut installed.0, lphandler.cast_mut()))
    }
}

/// The text that a caller gives; null, blank and what is no text are no reason, which fails no call.
///
/// # Safety
/// Null, or a text that ends in a NUL.
pub unsafe fn read(text: PCWSTR) -> Option<Reason> {
    // SAFETY: as above.
    let text = unsafe { marshal::read_opt_str(text) }.ok().flatten()?;
    Reason::new(&text)
}

/// Makes a call whose changes have this reason.
pub fn with_reason<T>(reason: Option<Reason>, call: impl FnOnce() -> T) -> T {
    let _restore = set_scoped(reason.map_or(CallReason::Unset, CallReason::Reason));
    call()
}

/// The reason for a change that is about to be made; empty for none.
pub fn for_change(cluster: &Cluster) -> String {
    match CURRENT.with_borrow(CallReason::clone) {
        CallReason::Reason(reason) => reason.to_string(),
        CallReason::InHandler => String::new(),
        CallReason::Unset => call_handler(cluster).unwrap_or_default(),
    }
}

/// Calls the handler, if there is one, with a handle of the cluster that is closed afterwards.
fn call_handler(cluster: &Cluster) -> Option<String> {
    let installed = HANDLER.lock().unwrap_or_else(PoisonError::into_inner).0;
    // SAFETY: the structure lives as long as it is installed.
    let handler = unsafe { installed.as_ref() }?;
    let (parameter, function) = (handler.lpParameter, handler.pfnHandler?);
    let _restore = set_scoped(CallReason::InHandler);
    let opened = ScopedHandle::new(cluster.clone());
    let (mut buffer, mut size) = ([0_u16; CAPACITY as usize], CAPACITY);
    // SAFETY: the buffer has as much room as is said, and the handler is of the type that was promised.
    let supplied = unsafe { function(parameter, opened.handle, buffer.as_mut_ptr(), &raw mut size) };
    let written = buffer.split(|unit| *unit == 0).next().unwrap_or_default();
    (supplied != 0).then(|| String::from_utf16_lossy(written))
}

/// Puts back what was said before.
struct RestoreGuard(CallReason);

impl Drop for RestoreGuard {
    fn drop(&mut self) {
        CURRENT.set(std::mem::replace(&mut self.0, CallReason::Unset));
    }
}

fn set_scoped(reason: CallReason) -> RestoreGuard {
    RestoreGuard(CURRENT.replace(reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_is_scoped_to_its_call() {
        let reason = Reason::new("kernel update");
        let observed = with_reason(reason.clone(), || {
            let nested = with_reason(None, || CURRENT.with_borrow(CallReason::clone));
            (nested, CURRENT.with_borrow(CallReason::clone))
        });
        assert_eq!(observed, (CallReason::Unset, reason.map_or(CallReason::Unset, CallReason::Reason)));
        assert_eq!(CURRENT.with_borrow(CallReason::clone), CallReason::Unset);
    }

    #[test]
    fn invalid_text_is_no_reason() {
        // SAFETY: null, or ended by NUL.
        unsafe {
            assert_eq!(read(std::ptr::null()), None);
            assert_eq!(read([0xD800_u16, 0].as_ptr()), None);
            assert_eq!(read([32_u16, 0].as_ptr()), None);
            assert_eq!(read([87_u16, 0].as_ptr()), Reason::new("W"));
        }
    }
}
