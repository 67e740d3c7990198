//! Passes control codes to the library. It replies synchronously or, with table versions 3 and 4, later through a
//! callback.

use crate::library::{Either, Library};
use crate::resource::Resource;
use crate::{lock, send};
use host_proto::library::{Control, Returned, from_library};
use model::Win32Code;
use resource_abi::Truth;
use std::collections::BTreeMap;
use std::ffi::c_void;
use std::ptr::null_mut;
use std::sync::Mutex;

/// Maximum size of the output buffer for one control call.
const OUTPUT_BYTES_MAX: u32 = 1024 * 1024;

/// CLUSCTL_RESOURCE_GET_RO_PRIVATE_PROPERTIES and CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES.
const PROPERTY_LISTINGS: [u32; 2] = [0x0100_007D, 0x0100_0081];

/// A control call that has not completed. The library may hold pointers into `input`, `output` and `size`.
struct Pending {
    resource: u32,
    call: u64,
    input: Vec<u8>,
    output: Vec<u8>,
    /// A single number. It is in a `Vec` because a `Box` must not be aliased by raw pointers.
    size: Vec<u32>,
}

/// The context id for the next call, and the pending calls by context id.
static PENDING: Mutex<(i64, BTreeMap<i64, Pending>)> = Mutex::new((1, BTreeMap::new()));

/// Raw pointers to the buffers of a pending call, as passed to the library.
struct Buffers {
    context: i64,
    input: (*mut c_void, u32),
    output: (*mut c_void, u32),
    size: *mut u32,
}

/// Registers a pending call, which owns its buffers until it completes.
fn register_call(resource: u32, call: u64, control: Control) -> Buffers {
    let capacity = control.room.min(OUTPUT_BYTES_MAX);
    let (input, output) = (control.input.to_vec(), vec![0; capacity as usize]);
    let mut pending = Pending { resource, call, input, output, size: vec![0] };
    let pointer =
        |bytes: &mut Vec<u8>| -> *mut c_void { if bytes.is_empty() { null_mut() } else { bytes.as_mut_ptr().cast() } };
    let length = u32::try_from(pending.input.len()).unwrap_or(u32::MAX);
    let (input, output) = ((pointer(&mut pending.input), length), (pointer(&mut pending.output), capacity));
    let size = pending.size.as_mut_ptr();
    let mut all = lock(&PENDING);
    let context = all.0;
    all.0 += 1;
    all.1.insert(context, pending);
    Buffers { context, input, output, size }
}

/// Completes a call and sends the library's output to the host. Returns `false` if the context is unknown or already
/// completed.
fn finish(context: i64, code: u32) -> bool {
    let Some(pending) = lock(&PENDING).1.remove(&context) else { return false };
    let Pending { resource, call, mut output, size, .. } = pending;
    let size = size[0];
    output.truncate(size as usize);
    let output = if code == 0 { output } else { Vec::new() };
    let returned = Returned { call, code, message: String::new(), output: output.into(), size };
    send(resource, from_library::Message::Returned(returned));
    true
}

/// Implements `EndControlCall` and `EndTypeControlCall`.
pub(crate) unsafe extern "C" fn end(context: i64, code: u32) -> u32 {
    if finish(context, code) { 0 } else { Win32Code::ERROR_INVALID_PARAMETER.number() }
}

/// Handles a request for more time. Only validates the context, because this process enforces no timeout.
pub(crate) unsafe extern "C" fn extend(context: i64, _milliseconds: u32) -> u32 {
    let is_known = lock(&PENDING).1.contains_key(&context);
    if is_known { 0 } else { Win32Code::ERROR_INVALID_PARAMETER.number() }
}

/// Result for a library without a control function. It makes the cluster apply its default handling.
const NOT_HANDLED: u32 = Win32Code::ERROR_INVALID_FUNCTION.0;

pub(crate) fn call_resource(library: &Library, resource: &Resource, call: u64, control: Control) {
    let (code, id) = (control.code, resource.id());
    let Buffers { context, input, output, size } = register_call(resource.number, call, control);
    let mut is_async: Truth = 0;
    library.cluster.iter().for_each(|cluster| cluster.hide_secrets(PROPERTY_LISTINGS.contains(&code)));
    // SAFETY: the resource is open, and the buffers live until the call completes.
    let result = unsafe {
        match library.functions.resource_control {
            // `Open` has failed.
            _ if id.is_null() => NOT_HANDLED,
            None => NOT_HANDLED,
            Some(Either::First(function)) => function(id, code, input.0, input.1, output.0, output.1, size),
            Some(Either::Later(function)) => {
                function(id, code, input.0, input.1, output.0, output.1, size, context, &raw mut is_async)
            }
        }
    };
    library.cluster.iter().for_each(|cluster| cluster.hide_secrets(false));
    if is_async == 0 {
        finish(context, result);
    }
}

pub(crate) fn call_type(library: &Library, call: u64, control: Control) {
    let (code, name) = (control.code, library.type_name.as_ptr());
    let Buffers { context, input, output, size } = register_call(0, call, control);
    let mut is_async: Truth = 0;
    // SAFETY: the name is NUL-terminated, and the buffers live until the call completes.
    let result = unsafe {
        match library.functions.type_control {
            None => NOT_HANDLED,
            Some(Either::First(function)) => function(name, code, input.0, input.1, output.0, output.1, size),
            Some(Either::Later(function)) => {
                function(name, code, input.0, input.1, output.0, output.1, size, context, &raw mut is_async)
            }
        }
    };
    if is_async == 0 {
        finish(context, result);
    }
}

/// Sends a control code to the resource type and ignores the result. The reply has call number 0, so the host drops it.
pub(crate) fn notify_type(library: &Library, code: u32) {
    call_type(library, 0, Control { code, ..Control::default() });
}
