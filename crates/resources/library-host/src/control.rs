//! Control codes that the library is asked: it answers at once, or says that it will (versions 3 and 4).

use crate::library::{Either, Library};
use crate::resource::Resource;
use crate::{lock, tell};
use host_proto::library::{Control, Returned, from_library};
use model::Win32Code;
use resource_abi::Truth;
use std::collections::BTreeMap;
use std::ffi::c_void;
use std::ptr::null_mut;
use std::sync::Mutex;

/// What a library may fill for one answer.
const ROOM_MAX: u32 = 1024 * 1024;

/// A call whose answer is not there yet. The library may have pointers to all of it but the first two.
struct Pending {
    resource: u32,
    call: u64,
    input: Vec<u8>,
    output: Vec<u8>,
    /// One number; a box would not let others point into it.
    size: Vec<u32>,
}

/// The first is the context of the next call.
static PENDING: Mutex<(i64, BTreeMap<i64, Pending>)> = Mutex::new((1, BTreeMap::new()));

/// Where the library finds input and room.
struct Buffers {
    context: i64,
    input: (*mut c_void, u32),
    output: (*mut c_void, u32),
    size: *mut u32,
}

/// Keeps the buffers until the call has ended.
fn begin(resource: u32, call: u64, control: Control) -> Buffers {
    let room = control.room.min(ROOM_MAX);
    let (input, output) = (control.input.to_vec(), vec![0; room as usize]);
    let mut pending = Pending { resource, call, input, output, size: vec![0] };
    let pointer =
        |bytes: &mut Vec<u8>| -> *mut c_void { if bytes.is_empty() { null_mut() } else { bytes.as_mut_ptr().cast() } };
    let length = u32::try_from(pending.input.len()).unwrap_or(u32::MAX);
    let (input, output) = ((pointer(&mut pending.input), length), (pointer(&mut pending.output), room));
    let size = pending.size.as_mut_ptr();
    let mut all = lock(&PENDING);
    let context = all.0;
    all.0 += 1;
    all.1.insert(context, pending);
    Buffers { context, input, output, size }
}

/// Answers with what the library has written. A context that is unknown, or was ended already, is not.
fn finish(context: i64, code: u32) -> bool {
    let Some(pending) = lock(&PENDING).1.remove(&context) else { return false };
    let Pending { resource, call, mut output, size, .. } = pending;
    let size = size[0];
    output.truncate(size as usize);
    let output = if code == 0 { output } else { Vec::new() };
    let returned = Returned { call, code, message: String::new(), output: output.into(), size };
    tell(resource, from_library::Message::Returned(returned));
    true
}

/// EndControlCall and EndTypeControlCall.
pub(crate) unsafe extern "C" fn end(context: i64, code: u32) -> u32 {
    if finish(context, code) { 0 } else { Win32Code::ERROR_INVALID_PARAMETER.number() }
}

/// The caller sets no time limit here.
pub(crate) unsafe extern "C" fn extend(context: i64, _milliseconds: u32) -> u32 {
    let is_known = lock(&PENDING).1.contains_key(&context);
    if is_known { 0 } else { Win32Code::ERROR_INVALID_PARAMETER.number() }
}

/// Without a function for it everything is done by default.
const NOT_MINE: u32 = Win32Code::ERROR_INVALID_FUNCTION.0;

pub(crate) fn ask_resource(library: &Library, resource: &Resource, call: u64, control: Control) {
    let (code, id) = (control.code, resource.id());
    let Buffers { context, input, output, size } = begin(resource.number, call, control);
    let mut goes_on: Truth = 0;
    // SAFETY: the resource is open, and the buffers are kept until the call has ended.
    let result = unsafe {
        match library.functions.resource_control {
            None => NOT_MINE,
            Some(Either::First(ask)) => ask(id, code, input.0, input.1, output.0, output.1, size),
            Some(Either::Later(ask)) => {
                ask(id, code, input.0, input.1, output.0, output.1, size, context, &raw mut goes_on)
            }
        }
    };
    if goes_on == 0 {
        finish(context, result);
    }
}

pub(crate) fn ask_type(library: &Library, call: u64, control: Control) {
    let (code, name) = (control.code, library.type_name.as_ptr());
    let Buffers { context, input, output, size } = begin(0, call, control);
    let mut goes_on: Truth = 0;
    // SAFETY: the name ends in a zero, and the buffers are kept until the call has ended.
    let result = unsafe {
        match library.functions.type_control {
            None => NOT_MINE,
            Some(Either::First(ask)) => ask(name, code, input.0, input.1, output.0, output.1, size),
            Some(Either::Later(ask)) => {
                ask(name, code, input.0, input.1, output.0, output.1, size, context, &raw mut goes_on)
            }
        }
    };
    if goes_on == 0 {
        finish(context, result);
    }
}

/// Tells the type something that has no answer. The answer has the number of no call, so it is dropped.
pub(crate) fn tell_type(library: &Library, code: u32) {
    ask_type(library, 0, Control { code, ..Control::default() });
}
