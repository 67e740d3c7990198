//! What a resource is told of itself, and how it speaks to the cluster.

use resource_abi::callbacks::{Callbacks, ResourceStatusEx};
use resource_abi::{Handle, exit, level};
use std::fmt;
use std::ptr::{null_mut, without_provenance_mut};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

/// Given when the library starts.
pub(crate) static CALLBACKS: OnceLock<Callbacks> = OnceLock::new();

/// Why something failed, in words that the administrator reads in the resource's log, and a Win32 code.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Error {
    pub code: u32,
    pub message: String,
}

impl Error {
    /// ERROR_RESOURCE_FAILED.
    const FAILED: u32 = 5038;

    pub fn new(code: u32, message: impl Into<String>) -> Error {
        Error { code, message: message.into() }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}

impl From<String> for Error {
    fn from(message: String) -> Error {
        Error::new(Error::FAILED, message)
    }
}

impl From<&str> for Error {
    fn from(message: &str) -> Error {
        Error::new(Error::FAILED, message)
    }
}

impl From<std::io::Error> for Error {
    fn from(error: std::io::Error) -> Error {
        Error::new(Error::FAILED, error.to_string())
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Level {
    Information,
    Warning,
    Error,
}

/// Which resource it is.
#[derive(Clone, Debug)]
pub struct Context {
    handle: usize,
    name: String,
    variables: Vec<(String, String)>,
}

impl Context {
    pub(crate) fn new(handle: Handle, name: String, variables: Vec<(String, String)>) -> Context {
        Context { handle: handle.addr(), name, variables }
    }

    /// Of the resource.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// A private property, as text, as it was when the resource was opened. The items of a list stand on lines of their own, and bytes are
    /// hexadecimal. `None` when it is not set.
    pub fn property(&self, name: &str) -> Option<&str> {
        let normalize = |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_uppercase() } else { '_' };
        self.variable(&format!("QUORATE_PROPERTY_{}", name.chars().map(normalize).collect::<String>()))
    }

    /// What every process of a resource finds in its environment: `QUORATE_NODE`, `QUORATE_GROUP`, `QUORATE_GROUP_EPOCH`.
    pub fn variable(&self, name: &str) -> Option<&str> {
        self.variables.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// A line for the log of the resource (`quorate resource log`).
    pub fn log(&self, level: Level, text: &str) {
        let level = match level {
            Level::Information => level::INFORMATION,
            Level::Warning => level::WARNING,
            Level::Error => level::ERROR,
        };
        let to_wide = |text: &str| text.encode_utf16().filter(|unit| *unit != 0).chain([0]).collect::<Vec<u16>>();
        let (format, text) = (to_wide("%1"), to_wide(text));
        if let Some(callbacks) = CALLBACKS.get() {
            // SAFETY: the format asks for one text, and both live as long as the call.
            unsafe { (callbacks.log_event)(self.handle(), level, format.as_ptr(), text.as_ptr()) };
        }
    }

    /// While it is locked the cluster refuses to move the resource or to take it offline (ERROR_RESOURCE_LOCKED_STATUS, 5960).
    pub fn lock(&self, locked: bool) {
        if let Some(callbacks) = CALLBACKS.get() {
            // SAFETY: it takes numbers.
            unsafe { (callbacks.set_locked_mode)(self.handle(), i32::from(locked), 0) };
        }
    }

    /// The resource has failed; told without a question.
    pub fn fail(&self, code: u32) {
        if let Some(callbacks) = CALLBACKS.get() {
            // SAFETY: it takes numbers.
            unsafe { (callbacks.signal_failure)(self.handle(), 0, code) };
        }
    }

    fn handle(&self) -> Handle {
        without_provenance_mut(self.handle)
    }

    /// Whether everything has to end.
    pub(crate) fn report(&self, state: i32, check_point: u32, code: u32) -> bool {
        let status =
            ResourceStatusEx { state, check_point, event: null_mut(), application_code: code, flags: 0, wait_hint: 0 };
        // SAFETY: the report lives as long as the call.
        CALLBACKS.get().is_none_or(|callbacks| unsafe {
            (callbacks.set_resource_status)(self.handle(), &raw const status) == exit::TERMINATE
        })
    }
}

/// A call that may take its time.
pub struct Pending<'a> {
    pub(crate) context: &'a Context,
    /// What is reported meanwhile.
    pub(crate) state: i32,
    pub(crate) check_point: AtomicU32,
    pub(crate) cancelled: &'a AtomicBool,
}

impl Pending<'_> {
    /// Tells the cluster that the call goes on, which it has to hear before PendingTimeout is over. Whether it should: `false` asks it to end.
    pub fn progress(&self) -> bool {
        let check_point = self.check_point.fetch_add(1, Ordering::SeqCst) + 1;
        !self.context.report(self.state, check_point, 0) && !self.is_cancelled()
    }

    /// `terminate` was called.
    pub fn is_cancelled(&self) -> bool {
        self.cancelled.load(Ordering::SeqCst)
    }

    pub fn context(&self) -> &Context {
        self.context
    }
}
