//! The [`HRESULT`] type and its conversion from Win32 error codes.

use crate::error::last_error;
use crate::{Error, Result};
use core::ffi::{CStr, c_char};
use core::fmt;

crate::link!("kernel32.dll" "system" fn ErrorName(code: u32) -> *const c_char);

/// A 32-bit result code. Negative values are errors, and Win32 codes map to 0x80070000 through 0x8007FFFF.
#[repr(transparent)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[must_use]
pub struct HRESULT(pub i32);

const FACILITY_WIN32: u32 = 0x8007_0000;
const FACILITY_NT_BIT: i32 = 0x1000_0000;

impl HRESULT {
    pub const fn is_ok(self) -> bool {
        self.0 >= 0
    }

    pub const fn is_err(self) -> bool {
        !self.is_ok()
    }

    pub fn ok(self) -> Result<()> {
        if self.is_ok() { Ok(()) } else { Err(Error::from_hresult(self)) }
    }

    /// Asserts that the code is a success.
    ///
    /// # Panics
    /// Panics if the code is an error.
    #[track_caller]
    pub fn unwrap(self) {
        self.ok().unwrap();
    }

    /// Asserts that the code is a success.
    ///
    /// # Panics
    /// Panics with `message` if the code is an error.
    #[track_caller]
    pub fn expect(self, message: &str) {
        self.ok().expect(message);
    }

    pub fn map<F: FnOnce() -> T, T>(self, on_success: F) -> Result<T> {
        self.ok().map(|()| on_success())
    }

    pub fn and_then<F: FnOnce() -> Result<T>, T>(self, on_success: F) -> Result<T> {
        self.ok().and_then(|()| on_success())
    }

    pub const fn from_nt(status: i32) -> HRESULT {
        HRESULT(if status < 0 { status | FACILITY_NT_BIT } else { status })
    }

    pub const fn from_win32(code: u32) -> HRESULT {
        let result = if code == 0 || code.cast_signed() < 0 { code } else { (code & 0xFFFF) | FACILITY_WIN32 };
        HRESULT(result.cast_signed())
    }

    /// Returns the calling thread's last error as an `HRESULT`.
    pub fn from_thread() -> HRESULT {
        HRESULT::from_win32(last_error())
    }

    /// Returns the symbolic name of the Win32 code, as in the C headers, or an empty string if it has none.
    pub fn message(self) -> String {
        let code = self.0.cast_unsigned();
        if code & 0xFFFF_0000 != FACILITY_WIN32 {
            return String::new();
        }
        // SAFETY: `ErrorName` returns null or a static C string.
        unsafe {
            let name = ErrorName(code & 0xFFFF);
            if name.is_null() { String::new() } else { CStr::from_ptr(name).to_string_lossy().into_owned() }
        }
    }
}

impl fmt::Display for HRESULT {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:#010X}", self.0)
    }
}

// Not generic, because `HRESULT::from(Err(error))` would then no longer compile.
impl From<Result<()>> for HRESULT {
    fn from(result: Result<()>) -> HRESULT {
        result.map_or_else(|error| error.code(), |()| HRESULT(0))
    }
}
