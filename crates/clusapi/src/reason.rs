//! The reason recorded with a change: passed by the caller, or obtained from the process's reason handler.

use crate::ffi::marshal;
use crate::ffi::mutex::lock;
use crate::session::{Cluster, ScopedHandle};
use crate::sys::*;
use model::Reason;
use model::request::REASON_CHARS_MAX;
use std::cell::RefCell;
use std::sync::Mutex;

/// Size of the handler's buffer, including the NUL.
const CAPACITY: u32 = REASON_CHARS_MAX as u32 + 1;

thread_local! {
    /// The reason for the current call on this thread.
    static CURRENT: RefCell<CallReason> = const { RefCell::new(CallReason::Unset) };
}

/// The reason for a call, as far as it is known.
#[derive(Clone, PartialEq, Eq, Debug)]
enum CallReason {
    Unset,
    Reason(Reason),
    /// The handler is running. Its own changes get no reason, or it would be called recursively without end.
    InHandler,
}

/// The installed handler. The caller owns the struct and keeps it alive until it is replaced or removed.
struct Installed(*mut CLUSAPI_REASON_HANDLER);

// SAFETY: a caller that installs a handler guarantees that any thread may call it.
unsafe impl Send for Installed {}

static HANDLER: Mutex<Installed> = Mutex::new(Installed(std::ptr::null_mut()));

exported! {
    /// Installs the handler that supplies a reason for changes made without one, and returns the previous handler. Null
    /// removes it. The handler's `lpSize` is in characters: the capacity including the NUL on entry, the length
    /// excluding it on return.
    fn ClusapiSetReasonHandler(lphandler: *const CLUSAPI_REASON_HANDLER) -> pointer *mut CLUSAPI_REASON_HANDLER {
        let mut installed = lock(&HANDLER);
        Ok(std::mem::replace(&mut installed.0, lphandler.cast_mut()))
    }
}

/// Reads the caller's reason. Null, blank or invalid text means no reason and never fails the call.
///
/// # Safety
/// `text` is null or NUL-terminated.
pub unsafe fn read(text: PCWSTR) -> Option<Reason> {
    // SAFETY: as above.
    let text = unsafe { marshal::read_opt_str(text) }.ok().flatten()?;
    Reason::new(&text)
}

/// Runs `call` with this reason attached to its changes.
pub fn with_reason<T>(reason: Option<Reason>, call: impl FnOnce() -> T) -> T {
    let _restore = set_scoped(reason.map_or(CallReason::Unset, CallReason::Reason));
    call()
}

/// Returns the reason for the change about to be made; empty if there is none.
pub fn for_change(cluster: &Cluster) -> String {
    match CURRENT.with_borrow(CallReason::clone) {
        CallReason::Reason(reason) => reason.to_string(),
        CallReason::InHandler => String::new(),
        CallReason::Unset => call_handler(cluster).unwrap_or_default(),
    }
}

/// Calls the handler, if any, with a temporary cluster handle.
fn call_handler(cluster: &Cluster) -> Option<String> {
    let installed = lock(&HANDLER).0;
    // SAFETY: the struct lives as long as it is installed.
    let handler = unsafe { installed.as_ref() }?;
    let (parameter, function) = (handler.lpParameter, handler.pfnHandler?);
    let _restore = set_scoped(CallReason::InHandler);
    let opened = ScopedHandle::new(cluster.clone());
    let (mut buffer, mut size) = ([0_u16; CAPACITY as usize], CAPACITY);
    // SAFETY: the buffer has the given size, and the caller guarantees the handler's signature.
    let supplied = unsafe { function(parameter, opened.handle, buffer.as_mut_ptr(), &raw mut size) };
    let written = buffer.split(|unit| *unit == 0).next().unwrap_or_default();
    (supplied != 0).then(|| String::from_utf16_lossy(written))
}

/// Restores the previous reason when dropped.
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
        // SAFETY: each pointer is null or a NUL-terminated string.
        unsafe {
            assert_eq!(read(std::ptr::null()), None);
            assert_eq!(read([0xD800_u16, 0].as_ptr()), None);
            assert_eq!(read([32_u16, 0].as_ptr()), None);
            assert_eq!(read([87_u16, 0].as_ptr()), Reason::new("W"));
        }
    }
}
