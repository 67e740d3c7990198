//! The boundary between C and Rust: the `exported!` macro, the return conventions and the thread's last error.
//!
//! Every failure sets the last error, even in functions that return the code, because programs call GetLastError after
//! those too. Success leaves it unchanged.

use crate::ffi::handle::to_pointer;
use client::Reply;
use model::{Refusal, Refused, Win32Code};
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

thread_local! {
    static LAST_ERROR: Cell<u32> = const { Cell::new(0) };
}

pub fn last_error() -> u32 {
    LAST_ERROR.get()
}

/// Also sets `errno`, in which .NET, Mono and JNA look for the last error on Linux.
pub fn set_last_error(code: u32) {
    LAST_ERROR.set(code);
    set_errno(code.cast_signed());
}

fn set_errno(value: i32) {
    // SAFETY: the location is valid for the life of this thread.
    unsafe { *libc::__errno_location() = value };
}

/// Error from a function of the C interface. Only the Win32 code reaches C; the message of a refusal is dropped.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Fail(pub Win32Code);

impl From<Win32Code> for Fail {
    fn from(code: Win32Code) -> Fail {
        Fail(code)
    }
}

impl From<Refused> for Fail {
    fn from(refused: Refused) -> Fail {
        Fail(refused.code)
    }
}

impl From<Refusal> for Fail {
    fn from(refusal: Refusal) -> Fail {
        Fail(refusal.code)
    }
}

pub type Win32Result<T> = Result<T, Fail>;

pub const INVALID: Fail = Fail(Win32Code::ERROR_INVALID_PARAMETER);

/// Fails with ERROR_INVALID_PARAMETER unless the condition holds.
pub fn check_parameter(is_valid: bool) -> Win32Result<()> {
    if is_valid { Ok(()) } else { Err(INVALID) }
}

/// Fails with ERROR_INVALID_PARAMETER for null.
pub fn check_not_null<T>(pointer: *const T) -> Win32Result<()> {
    check_parameter(!pointer.is_null())
}

/// A successful result that maps to a Win32 code.
pub trait SuccessCode {
    fn code(self) -> u32;
}

impl SuccessCode for () {
    fn code(self) -> u32 {
        0
    }
}

impl SuccessCode for Reply {
    fn code(self) -> u32 {
        match self {
            Reply::Done => 0,
            Reply::Pending => Win32Code::ERROR_IO_PENDING.number(),
            Reply::Stored => Win32Code::ERROR_RESOURCE_PROPERTIES_STORED.number(),
        }
    }
}

/// Runs a function body and sets the last error on failure. A panic is caught and becomes ERROR_INTERNAL_ERROR.
fn run<T>(body: impl FnOnce() -> Win32Result<T>) -> Result<T, u32> {
    let (errno, before) = (std::io::Error::last_os_error().raw_os_error().unwrap_or(0), last_error());
    let result = catch_unwind(AssertUnwindSafe(body)).unwrap_or(Err(Fail(Win32Code::ERROR_INTERNAL_ERROR)));
    // The system calls of a successful call leave values such as EAGAIN. Some functions set a code on success.
    set_errno(if last_error() == before { errno } else { last_error().cast_signed() });
    result.map_err(|Fail(code)| {
        #[cfg(feature = "call-coverage")]
        crate::call_coverage::record_failure(code.number());
        set_last_error(code.number());
        code.number()
    })
}

/// Return convention: a Win32 code as a `u32`.
pub fn code<T: SuccessCode>(body: impl FnOnce() -> Win32Result<T>) -> u32 {
    run(body).map_or_else(|code| code, SuccessCode::code)
}

/// Return convention: void. Failure shows only in the last error.
pub fn void(body: impl FnOnce() -> Win32Result<()>) {
    code(body);
}

/// Return convention: a Win32 code as a LONG.
pub fn long<T: SuccessCode>(body: impl FnOnce() -> Win32Result<T>) -> i32 {
    code(body).cast_signed()
}

/// Return convention: a BOOL, FALSE on failure.
pub fn boolean(body: impl FnOnce() -> Win32Result<bool>) -> i32 {
    run(body).map_or(0, i32::from)
}

/// Return convention: a handle, null on failure.
pub fn handle(body: impl FnOnce() -> Win32Result<isize>) -> isize {
    run(body).unwrap_or(0)
}

/// Like [`handle`], for handle types that are pointers in C (HKEY, HANDLE).
pub fn key(body: impl FnOnce() -> Win32Result<isize>) -> *mut core::ffi::c_void {
    to_pointer(handle(body))
}

/// Return convention: a file handle, INVALID_HANDLE_VALUE on failure.
pub fn file(body: impl FnOnce() -> Win32Result<isize>) -> *mut core::ffi::c_void {
    to_pointer(run(body).unwrap_or(-1))
}

/// Return convention: a state enum, -1 on failure.
pub fn state(body: impl FnOnce() -> Win32Result<i32>) -> i32 {
    run(body).unwrap_or(-1)
}

/// Return convention: a count, 0 on failure.
pub fn count(body: impl FnOnce() -> Win32Result<u32>) -> u32 {
    run(body).unwrap_or(0)
}

/// Return convention: a DWORD, all ones on failure.
pub fn number(body: impl FnOnce() -> Win32Result<u32>) -> u32 {
    run(body).unwrap_or(u32::MAX)
}

/// Return convention: a pointer, null on failure.
pub fn pointer<T>(body: impl FnOnce() -> Win32Result<*mut T>) -> *mut T {
    run(body).unwrap_or(std::ptr::null_mut())
}

/// Defines exported functions. The arrow is followed by the return convention (a function of this module) and the
/// return type. A second name after `|` defines a variant that takes a reason as its last argument; the reason is
/// recorded in the event log.
macro_rules! exported {
    ($(
        $(#[$doc:meta])*
        fn $name:ident $(| $with_reason:ident)? ($($argument:ident: $type:ty),* $(,)?) -> $kind:ident $result:ty $body:block
    )*) => {$(
        $(#[$doc])*
        #[unsafe(no_mangle)]
        pub unsafe extern "system" fn $name($($argument: $type),*) -> $result {
            // SAFETY: the caller upholds the safety contract in the crate documentation.
            #[allow(unused_unsafe, reason = "not every function has a pointer")]
            let function = move || $crate::boundary::$kind(move || unsafe { $body });
            #[cfg(feature = "call-coverage")]
            let function = move || $crate::call_coverage::record_call(stringify!($name), function);
            function()
        }
        exported! { @with_reason $($with_reason)? $name ($($argument: $type),*) -> $kind $result $body }
    )*};
    (@with_reason $name:ident ($($argument:ident: $type:ty),*) -> $kind:ident $result:ty $body:block) => {};
    (@with_reason $with_reason:ident $name:ident ($($argument:ident: $type:ty),*) -> $kind:ident $result:ty $body:block) => {
        #[doc = concat!("[`", stringify!($name), "`] with a reason for the event log; null or empty means no reason.")]
        #[unsafe(no_mangle)]
        pub unsafe extern "system" fn $with_reason($($argument: $type,)* lpszreason: $crate::sys::PCWSTR) -> $result {
            // SAFETY: as above.
            let reason = unsafe { $crate::reason::read(lpszreason) };
            // SAFETY: as above.
            #[allow(unused_unsafe, reason = "not every function has a pointer")]
            let function = move || $crate::boundary::$kind(move || $crate::reason::with_reason(reason, move || unsafe { $body }));
            #[cfg(feature = "call-coverage")]
            let function = move || $crate::call_coverage::record_call(stringify!($with_reason), function);
            function()
        }
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn panic_becomes_internal_error() {
        set_last_error(0);
        let hook = std::panic::take_hook();
        std::panic::set_hook(Box::new(|_| {}));
        let result = code(|| -> Win32Result<()> { panic!("of a test") });
        std::panic::set_hook(hook);
        assert_eq!((result, last_error()), (1359, 1359));
    }

    #[test]
    fn only_failure_sets_last_error() {
        set_last_error(0);
        assert_eq!(code(|| Err::<(), _>(Win32Code::ERROR_INVALID_DATA.into())), 13);
        assert_eq!(code(|| Ok(Reply::Pending)), 997);
        assert_eq!(code(|| Ok(Reply::Stored)), 5024);
        assert_eq!((boolean(|| Ok(true)), handle(|| Ok(7)), state(|| Ok(3)), count(|| Ok(4))), (1, 7, 3, 4));
        assert_eq!(last_error(), 13);
        assert_eq!(state(|| Err(Win32Code::ERROR_INVALID_HANDLE.into())), -1);
        assert_eq!(last_error(), 6);
        assert_eq!(boolean(|| Ok(std::fs::read("/no/such/file").is_err())), 1);
        assert_eq!(std::io::Error::last_os_error().raw_os_error(), Some(6));
    }
}
