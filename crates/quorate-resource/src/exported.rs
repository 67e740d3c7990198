//! The C entry points that the host calls, generic over [`Resource`].

use crate::context::CALLBACKS;
use crate::instance::{Instance, Transition};
use crate::{Context, Resource};
use resource_abi::callbacks::Callbacks;
use resource_abi::tables::{self, FunctionsV2, Head};
use resource_abi::{Handle, Text, Truth, VERSION_2};
use std::collections::BTreeMap;
use std::ffi::{CStr, c_char, c_void};
use std::ops::RangeInclusive;
use std::ptr::null_mut;
use std::slice;
use std::sync::{Arc, Mutex, PoisonError};

pub type Table = tables::Table<FunctionsV2>;

const ERROR_SUCCESS: u32 = 0;
const ERROR_INVALID_FUNCTION: u32 = 1;
const ERROR_NOT_ENOUGH_MEMORY: u32 = 8;
const ERROR_MORE_DATA: u32 = 234;
const ERROR_IO_PENDING: u32 = 997;
const ERROR_REVISION_MISMATCH: u32 = 1306;

/// Environment variables of resources that are about to be opened, by handle.
static ENVIRONMENTS: Mutex<BTreeMap<usize, Vec<(String, String)>>> = Mutex::new(BTreeMap::new());

/// Builds the function table for a resource type.
pub const fn table<T: Resource>() -> Table {
    let functions = FunctionsV2 {
        open: Some(open::<T>),
        close: Some(close::<T>),
        online: Some(online::<T>),
        offline: Some(offline::<T>),
        terminate: Some(terminate::<T>),
        looks_alive: Some(looks_alive::<T>),
        is_alive: Some(is_alive::<T>),
        arbitrate: None,
        release: None,
        resource_control: Some(resource_control::<T>),
        type_control: None,
        cancel: None,
    };
    Table::new(VERSION_2, functions)
}

/// Implements `StartupEx` for [`export!`](crate::export).
///
/// # Safety
///
/// `callbacks` and `table` must be the valid pointers that the host passed.
pub unsafe fn start_up(
    own: &'static Table,
    versions: RangeInclusive<u32>,
    callbacks: *const Callbacks,
    table: *mut *const Head,
) -> u32 {
    if !versions.contains(&VERSION_2) {
        return ERROR_REVISION_MISMATCH;
    }
    // SAFETY: guaranteed by the caller.
    unsafe {
        // The host starts a library only once per process.
        let _ = CALLBACKS.set(*callbacks);
        table.write((&raw const *own).cast());
    }
    ERROR_SUCCESS
}

/// Stores a resource's environment variables until it is opened.
///
/// # Safety
///
/// `variables` must be a null-terminated array of C strings.
pub unsafe fn set_environment(resource: Handle, variables: *const *const c_char) {
    // SAFETY: guaranteed by the caller.
    let texts = (0..).map(|index| unsafe { *variables.add(index) }).take_while(|text| !text.is_null());
    // SAFETY: as above.
    let texts = texts.map(|text| unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned());
    let pair = |text: String| text.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()));
    let variables = texts.filter_map(pair).collect();
    ENVIRONMENTS.lock().unwrap_or_else(PoisonError::into_inner).insert(resource.addr(), variables);
}

/// Converts a resource id back to its instance. The id points to a boxed [`Arc`] that lives from `open` to `close`.
unsafe fn instance_of<'a, T: Resource>(resource: Handle) -> &'a Arc<Instance<T>> {
    // SAFETY: `resource` was returned by `open` and has not been closed.
    unsafe { &*resource.cast::<Arc<Instance<T>>>() }
}

unsafe extern "C" fn open<T: Resource>(name: Text, _key: Handle, handle: Handle, _flags: u32) -> Handle {
    // SAFETY: `name` is NUL-terminated.
    let name = unsafe {
        let length = (0..).take_while(|index| *name.add(*index) != 0).count();
        String::from_utf16_lossy(slice::from_raw_parts(name, length))
    };
    let variables = ENVIRONMENTS.lock().unwrap_or_else(PoisonError::into_inner).remove(&handle.addr());
    let instance = Instance::<T>::open(Context::new(handle, name, variables.unwrap_or_default()));
    instance.map_or(null_mut(), |instance| Box::into_raw(Box::new(Arc::new(instance))).cast())
}

unsafe extern "C" fn close<T: Resource>(resource: Handle) {
    // SAFETY: `resource` was returned by `open`, and this is its last use.
    let instance = unsafe { Box::from_raw(resource.cast::<Arc<Instance<T>>>()) };
    instance.wait();
}

fn start_transition<T: Resource>(instance: &Arc<Instance<T>>, transition: Transition) -> u32 {
    if instance.start_worker(transition) { ERROR_IO_PENDING } else { ERROR_NOT_ENOUGH_MEMORY }
}

unsafe extern "C" fn online<T: Resource>(
    resource: Handle,
    _event: *mut Handle,
    _flags: u32,
    _input: *const u8,
    _bytes: u32,
    _reserved: u32,
) -> u32 {
    // SAFETY: the resource is open.
    start_transition(unsafe { instance_of::<T>(resource) }, Transition::Online)
}

unsafe extern "C" fn offline<T: Resource>(
    resource: Handle,
    _to: Text,
    _flags: u32,
    _input: *const u8,
    _bytes: u32,
    _reserved: u32,
) -> u32 {
    // SAFETY: the resource is open.
    start_transition(unsafe { instance_of::<T>(resource) }, Transition::Offline)
}

unsafe extern "C" fn terminate<T: Resource>(resource: Handle) {
    // SAFETY: the resource is open.
    unsafe { instance_of::<T>(resource) }.terminate();
}

unsafe extern "C" fn looks_alive<T: Resource>(resource: Handle) -> Truth {
    // SAFETY: the resource is open.
    unsafe { instance_of::<T>(resource) }.check(T::looks_alive).into()
}

unsafe extern "C" fn is_alive<T: Resource>(resource: Handle) -> Truth {
    // SAFETY: the resource is open.
    unsafe { instance_of::<T>(resource) }.check(T::is_alive).into()
}

unsafe extern "C" fn resource_control<T: Resource>(
    resource: Handle,
    code: u32,
    input: *mut c_void,
    input_bytes: u32,
    output: *mut c_void,
    room: u32,
    size: *mut u32,
) -> u32 {
    // SAFETY: a non-null `input` points to `input_bytes` bytes.
    let input =
        if input.is_null() { &[] } else { unsafe { slice::from_raw_parts(input.cast(), input_bytes as usize) } };
    // SAFETY: the resource is open.
    let response = match unsafe { instance_of::<T>(resource) }.control(code, input) {
        None => return ERROR_INVALID_FUNCTION,
        Some(Err(error)) => return error.code,
        Some(Ok(response)) => response,
    };
    // SAFETY: the host passes a valid `size` pointer and an output buffer of the stated capacity.
    unsafe {
        size.write(u32::try_from(response.len()).unwrap_or(u32::MAX));
        if response.len() > room as usize {
            return ERROR_MORE_DATA;
        }
        if !response.is_empty() {
            std::ptr::copy_nonoverlapping(response.as_ptr(), output.cast(), response.len());
        }
    }
    ERROR_SUCCESS
}
