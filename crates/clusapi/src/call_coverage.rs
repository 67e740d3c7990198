//! Records which exported functions were called and with what results, so that tests can check that every function is
//! covered. Also provides generated calls with minimal arguments.

use crate::ffi::mutex::lock;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

thread_local! {
    static FAILURE: Cell<u32> = const { Cell::new(0) };
}

static CALLS: Mutex<BTreeMap<&str, BTreeSet<u32>>> = Mutex::new(BTreeMap::new());

/// Returns the result codes seen for each function; 0 is success.
pub fn calls() -> BTreeMap<&'static str, BTreeSet<u32>> {
    lock(&CALLS).clone()
}

/// Runs an exported function and records its result. Calls may nest through the program's callbacks.
pub(crate) fn record_call<T>(name: &'static str, function: impl FnOnce() -> T) -> T {
    let outer = FAILURE.replace(0);
    let result = function();
    let code = FAILURE.replace(outer);
    lock(&CALLS).entry(name).or_default().insert(code);
    result
}

/// Records the failure of the function that this thread is running.
pub(crate) fn record_failure(code: u32) {
    FAILURE.set(code);
}

/// A function and a call to it with minimal arguments.
pub struct BareCall {
    pub name: &'static str,
    /// The types of its handle parameters, in order.
    pub kinds: &'static [&'static str],
    /// Calls the function with null or zero for all other arguments.
    pub call: fn(&BareArgs<'_>),
}

/// A function and a call that requests one of its output strings.
pub struct WritingCall {
    pub name: &'static str,
    /// Name of the string's parameter.
    pub argument: &'static str,
    /// Calls the function with this buffer and length. For other strings and data, only the length is queried.
    pub call: fn(&BareArgs<'_>, *mut u16, *mut u32),
}

/// The arguments for a bare call.
pub struct BareArgs<'a> {
    /// Returns the handle for a handle type.
    pub handles: &'a dyn Fn(&str) -> isize,
    /// Returns the input string for a parameter name; may be null.
    pub texts: &'a dyn Fn(&str) -> *const u16,
    /// The value of every numeric argument.
    pub number: u32,
}

impl BareArgs<'_> {
    fn handle(&self, kind: &str) -> isize {
        (self.handles)(kind)
    }

    fn text(&self, argument: &str) -> *const u16 {
        (self.texts)(argument)
    }
}

/// Generated calls, some of which would crash WSFC.
#[allow(non_snake_case, clippy::all, reason = "generated")]
mod bare_calls {
    use super::{BareCall, WritingCall};
    use crate::sys::*;

    include!(concat!(env!("OUT_DIR"), "/bare_calls.rs"));
}

pub use bare_calls::{BARE_CALLS, WRITING_CALLS};
