//! A resource's name and properties, and its ways to report to the cluster: log, lock, failure and progress.

use resource_abi::callbacks::{Callbacks, ResourceStatusEx};
use resource_abi::{Handle, exit, level};
use std::fmt;
use std::ptr::{null_mut, without_provenance_mut};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

/// The host's callbacks, set at library startup.
pub(crate) static CALLBACKS: OnceLock<Callbacks> = OnceLock::new();

/// An error with a Win32 code and a message, which the administrator sees in the resource's log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Error {
    pub code: u32,
    pub message: String,
}

impl Error {
    /// The default code, ERROR_RESOURCE_FAILED.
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

/// Identifies a resource and gives access to its properties and its log.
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

    /// Returns the resource's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns a private property as text, with the value it had when the resource was opened, or `None` if it is not
    /// set. List items are on separate lines, and binary values are in hexadecimal.
    pub fn property(&self, name: &str) -> Option<&str> {
        let normalize = |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_uppercase() } else { '_' };
        self.variable(&format!("QUORATE_PROPERTY_{}", name.chars().map(normalize).collect::<String>()))
    }

    /// Returns one of the environment variables that every process of a resource gets, such as `QUORATE_NODE`,
    /// `QUORATE_GROUP` or `QUORATE_GROUP_EPOCH`.
    pub fn variable(&self, name: &str) -> Option<&str> {
        self.variables.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// Writes a line to the resource's log (`quorate resource log`).
    pub fn log(&self, level: Level, text: &str) {
        let level = match level {
            Level::Information => level::INFORMATION,
            Level::Warning => level::WARNING,
            Level::Error => level::ERROR,
        };
        let to_wide = |text: &str| text.encode_utf16().filter(|unit| *unit != 0).chain([0]).collect::<Vec<u16>>();
        let (format, text) = (to_wide("%1"), to_wide(text));
        if let Some(callbacks) = CALLBACKS.get() {
            // SAFETY: the format takes one string, and both outlive the call.
            unsafe { (callbacks.log_event)(self.handle(), level, format.as_ptr(), text.as_ptr()) };
        }
    }

    /// Locks or unlocks the resource. The cluster refuses to move a locked resource or take it offline
    /// (ERROR_RESOURCE_LOCKED_STATUS, 5960).
    pub fn lock(&self, locked: bool) {
        if let Some(callbacks) = CALLBACKS.get() {
            // SAFETY: all arguments are plain numbers.
            unsafe { (callbacks.set_locked_mode)(self.handle(), i32::from(locked), 0) };
        }
    }

    /// Reports that the resource has failed, without waiting for a health check.
    pub fn fail(&self, code: u32) {
        if let Some(callbacks) = CALLBACKS.get() {
            // SAFETY: all arguments are plain numbers.
            unsafe { (callbacks.signal_failure)(self.handle(), 0, code) };
        }
    }

    fn handle(&self) -> Handle {
        without_provenance_mut(self.handle)
    }

    /// Reports a state to the host. Returns `true` if the resource must terminate.
    pub(crate) fn report(&self, state: i32, check_point: u32, code: u32) -> bool {
        let status =
            ResourceStatusEx { state, check_point, event: null_mut(), application_code: code, flags: 0, wait_hint: 0 };
        // SAFETY: `status` outlives the call.
        CALLBACKS.get().is_none_or(|callbacks| unsafe {
            (callbacks.set_resource_status)(self.handle(), &raw const status) == exit::TERMINATE
        })
    }
}

/// An `online` or `offline` call in progress. Use it to report progress and to check for cancellation.
pub struct Pending<'a> {
    pub(crate) context: &'a Context,
    /// The state to report while the call is running.
    pub(crate) state: i32,
    pub(crate) check_point: AtomicU32,
    pub(crate) cancelled: &'a AtomicBool,
}

impl Pending<'_> {
    /// Reports progress, which must happen at least once per PendingTimeout. Returns `false` if the call should stop.
    pub fn progress(&self) -> bool {
        let check_point = self.check_point.fetch_add(1, Ordering::SeqCst) + 1;
        !self.context.report(self.state, check_point, 0) && !self.is_cancelled()
    }

    /// Returns whether `terminate` has been called.
    pub fn is_cancelled(&self) -> bool {
        self.cancelled.load(Ordering::SeqCst)
    }

    pub fn context(&self) -> &Context {
        self.context
    }
}
