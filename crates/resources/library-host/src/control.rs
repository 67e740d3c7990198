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
use std::sync::atomic::{AtomicI64, Ordering};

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

/// The pending calls by context id.
static PENDING: Mutex<BTreeMap<i64, Pending>> = Mutex::new(BTreeMap::new());
static NEXT_CONTEXT: AtomicI64 = AtomicI64::new(1);

/// Completes a call and sends the library's output to the host. Returns `false` if the context is unknown or already
/// completed.
fn finish(context: i64, code: u32) -> bool {
    let Some(pending) = lock(&PENDING).remove(&context) else { return false };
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
    let is_known = lock(&PENDING).contains_key(&context);
    if is_known { 0 } else { Win32Code::ERROR_INVALID_PARAMETER.number() }
}

/// Result for a library without a control function. It makes the cluster apply its default handling.
const NOT_HANDLED: u32 = Win32Code::ERROR_INVALID_FUNCTION.0;

/// The control function of a resource or a resource type, which `Subject` identifies. The later form may complete
/// asynchronously.
type Function<Subject> = Either<
    unsafe extern "C" fn(Subject, u32, *mut c_void, u32, *mut c_void, u32, *mut u32) -> u32,
    unsafe extern "C" fn(Subject, u32, *mut c_void, u32, *mut c_void, u32, *mut u32, i64, *mut Truth) -> u32,
>;

/// Registers a pending call, which owns its buffers until it completes, and passes it to the library.
///
/// # Safety
///
/// `subject` must be valid for `function`.
unsafe fn start<Subject>(
    function: Option<Function<Subject>>,
    subject: Subject,
    resource: u32,
    call: u64,
    control: Control,
) {
    let (code, capacity) = (control.code, control.room.min(OUTPUT_BYTES_MAX));
    let (input, output) = (control.input.to_vec(), vec![0; capacity as usize]);
    let mut pending = Pending { resource, call, input, output, size: vec![0] };
    let pointer =
        |bytes: &mut Vec<u8>| -> *mut c_void { if bytes.is_empty() { null_mut() } else { bytes.as_mut_ptr().cast() } };
    let length = u32::try_from(pending.input.len()).unwrap_or(u32::MAX);
    let (input, output, size) = (pointer(&mut pending.input), pointer(&mut pending.output), pending.size.as_mut_ptr());
    let context = NEXT_CONTEXT.fetch_add(1, Ordering::Relaxed);
    lock(&PENDING).insert(context, pending);
    let mut is_async: Truth = 0;
    // SAFETY: guaranteed by the caller, and the buffers live until the call completes.
    let result = unsafe {
        match function {
            None => NOT_HANDLED,
            Some(Either::First(function)) => function(subject, code, input, length, output, capacity, size),
            Some(Either::Later(function)) => {
                function(subject, code, input, length, output, capacity, size, context, &raw mut is_async)
            }
        }
    };
    if is_async == 0 {
        finish(context, result);
    }
}

pub(crate) fn call_resource(library: &Library, resource: &Resource, call: u64, control: Control) {
    // The id is null if `Open` has failed.
    let function = library.functions.resource_control.filter(|_| !resource.id().is_null());
    library.cluster.iter().for_each(|cluster| cluster.hide_secrets(PROPERTY_LISTINGS.contains(&control.code)));
    // SAFETY: the resource is open.
    unsafe { start(function, resource.id(), resource.number, call, control) };
    library.cluster.iter().for_each(|cluster| cluster.hide_secrets(false));
}

pub(crate) fn call_type(library: &Library, call: u64, control: Control) {
    // SAFETY: the name is NUL-terminated.
    unsafe { start(library.functions.type_control, library.type_name.as_ptr(), 0, call, control) };
}

/// Sends a control code to the resource type and ignores the result. The reply has call number 0, so the host drops it.
pub(crate) fn notify_type(library: &Library, code: u32) {
    call_type(library, 0, Control { code, ..Control::default() });
}
