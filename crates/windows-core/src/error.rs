//! The [`Error`] type, and access to the calling thread's last error.

use crate::HRESULT;
use core::fmt;
use std::io::ErrorKind;

crate::link!("kernel32.dll" "system" fn GetLastError() -> u32);

/// An error code with an optional message.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Error {
    code: HRESULT,
    message: String,
}

impl Error {
    pub fn new(code: HRESULT, message: impl AsRef<str>) -> Error {
        Error { code, message: message.as_ref().to_owned() }
    }

    pub const fn empty() -> Error {
        Error::from_hresult(HRESULT(0))
    }

    pub const fn from_hresult(code: HRESULT) -> Error {
        Error { code, message: String::new() }
    }

    /// Returns the calling thread's last error. This is the name in windows-rs 0.62.
    pub fn from_thread() -> Error {
        Error::from_hresult(HRESULT::from_thread())
    }

    /// Returns the calling thread's last error. This is the name in windows-rs 0.59.
    pub fn from_win32() -> Error {
        Error::from_thread()
    }

    pub const fn code(&self) -> HRESULT {
        self.code
    }

    /// Returns the message that the error was created with, or else the message of its code.
    pub fn message(&self) -> String {
        if self.message.is_empty() { self.code.message() } else { self.message.clone() }
    }
}

pub(crate) fn last_error() -> u32 {
    // SAFETY: the function takes no arguments and only reads a thread-local value.
    unsafe { GetLastError() }
}

impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Error").field("code", &self.code).field("message", &self.message()).finish()
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let message = self.message();
        if message.is_empty() { write!(f, "{}", self.code) } else { write!(f, "{message} ({})", self.code) }
    }
}

impl std::error::Error for Error {}

impl From<HRESULT> for Error {
    fn from(code: HRESULT) -> Error {
        Error::from_hresult(code)
    }
}

impl From<Error> for HRESULT {
    fn from(error: Error) -> HRESULT {
        error.code
    }
}

impl From<Error> for std::io::Error {
    fn from(error: Error) -> std::io::Error {
        std::io::Error::other(error)
    }
}

impl From<std::string::FromUtf16Error> for Error {
    fn from(_: std::string::FromUtf16Error) -> Error {
        Error::from_hresult(HRESULT::from_win32(ERROR_NO_UNICODE_TRANSLATION))
    }
}

impl From<std::string::FromUtf8Error> for Error {
    fn from(_: std::string::FromUtf8Error) -> Error {
        Error::from_hresult(HRESULT::from_win32(ERROR_NO_UNICODE_TRANSLATION))
    }
}

impl From<core::num::TryFromIntError> for Error {
    fn from(_: core::num::TryFromIntError) -> Error {
        Error::from_hresult(HRESULT::from_win32(ERROR_INVALID_DATA))
    }
}

/// An errno is no Win32 code, so this goes by the kind of the error, and keeps its text.
impl From<std::io::Error> for Error {
    fn from(error: std::io::Error) -> Error {
        let error = match error.downcast::<Error>() {
            Ok(own) => return own,
            Err(other) => other,
        };
        let code = match error.kind() {
            ErrorKind::NotFound => ERROR_FILE_NOT_FOUND,
            ErrorKind::PermissionDenied => ERROR_ACCESS_DENIED,
            ErrorKind::InvalidData => ERROR_INVALID_DATA,
            ErrorKind::InvalidInput => ERROR_INVALID_PARAMETER,
            ErrorKind::BrokenPipe => ERROR_BROKEN_PIPE,
            ErrorKind::StorageFull => ERROR_DISK_FULL,
            ErrorKind::AlreadyExists => ERROR_ALREADY_EXISTS,
            ErrorKind::TimedOut => ERROR_TIMEOUT,
            _ => E_UNEXPECTED,
        };
        Error::new(HRESULT::from_win32(code), error.to_string())
    }
}

const ERROR_FILE_NOT_FOUND: u32 = 2;
const ERROR_ACCESS_DENIED: u32 = 5;
const ERROR_INVALID_DATA: u32 = 13;
pub(crate) const ERROR_INVALID_PARAMETER: u32 = 87;
const ERROR_BROKEN_PIPE: u32 = 109;
const ERROR_DISK_FULL: u32 = 112;
const ERROR_ALREADY_EXISTS: u32 = 183;
const ERROR_NO_UNICODE_TRANSLATION: u32 = 1113;
const ERROR_TIMEOUT: u32 = 1460;
const E_UNEXPECTED: u32 = 0x8000_FFFF;
