//! Callbacks that the library may call. A resource's handle is its number in this process. A null or unknown handle
//! gets an error and has no effect.

use crate::resource::Resource;
use crate::{control, find_resource, format_message, send};
use host_proto::library::{Log, SignalledFailure, Status, from_library};
use model::Win32Code;
use resource_abi::callbacks::{Callbacks, ResourceStatus, ResourceStatusEx};
use resource_abi::{Handle, Text, Truth, exit};
use std::slice;
use std::sync::Arc;

unsafe extern "C" {
    /// Defined in `log_event.c`, because it is variadic.
    pub(crate) fn quorate_log_event(resource: Handle, level: i32, format: Text, ...);
}

pub(crate) static CALLBACKS: Callbacks = Callbacks {
    log_event: quorate_log_event,
    set_resource_status: set_resource_status_ex,
    set_locked_mode,
    signal_failure,
    set_node_local_properties: no_node_local_properties,
    end_control: control::end,
    end_type_control: control::end,
    extend_control: control::extend,
    extend_type_control: control::extend,
    raise_type_notification: no_type_notification,
    change_resource_process: no_resource_process,
    change_type_process: no_type_process,
    set_internal_state: no_internal_state,
    set_locked_mode_ex,
    request_dump: no_dump,
    set_trace_policy: no_trace_policy,
    arm_trace_watchdog: no_trace_watchdog,
};

const DONE: u32 = 0;
const INVALID_HANDLE: u32 = Win32Code::ERROR_INVALID_HANDLE.0;

fn from_handle(resource: Handle) -> Option<Arc<Resource>> {
    find_resource(u32::try_from(resource.addr()).ok()?)
}

/// `SetResourceStatus` callback for version 1 libraries.
pub(crate) unsafe extern "C" fn set_resource_status(resource: Handle, status: *const ResourceStatus) -> u32 {
    // SAFETY: `status` is null or valid for the duration of the call.
    let Some(status) = (unsafe { status.as_ref() }) else { return exit::CONTINUE };
    let ResourceStatus { state, check_point, event, .. } = *status;
    report(resource, event, Status { state, check_point, application_code: 0 })
}

unsafe extern "C" fn set_resource_status_ex(resource: Handle, status: *const ResourceStatusEx) -> u32 {
    // SAFETY: `status` is null or valid for the duration of the call.
    let Some(status) = (unsafe { status.as_ref() }) else { return exit::CONTINUE };
    let ResourceStatusEx { state, check_point, event, application_code, .. } = *status;
    report(resource, event, Status { state, check_point, application_code })
}

fn report(resource: Handle, event: Handle, status: Status) -> u32 {
    let Some(resource) = from_handle(resource) else { return exit::TERMINATE };
    resource.watch_event(event);
    send(resource.number, from_library::Message::Status(status));
    if resource.is_terminated() { exit::TERMINATE } else { exit::CONTINUE }
}

unsafe extern "C" fn set_locked_mode(resource: Handle, locked: Truth, _reason: u32) -> u32 {
    send_for_handle(resource, from_library::Message::Locked(locked != 0))
}

unsafe extern "C" fn set_locked_mode_ex(resource: Handle, locked: Truth, _reason: u32, _flags: u32) -> u32 {
    send_for_handle(resource, from_library::Message::Locked(locked != 0))
}

unsafe extern "C" fn signal_failure(resource: Handle, kind: i32, application_code: u32) -> u32 {
    send_for_handle(resource, from_library::Message::Failure(SignalledFailure { kind, application_code }))
}

fn send_for_handle(resource: Handle, message: from_library::Message) -> u32 {
    let Some(resource) = from_handle(resource) else { return INVALID_HANDLE };
    send(resource.number, message);
    DONE
}

/// Defines no-op callbacks for features that Linux lacks: dumps, traces, and states that only the Windows
/// administration tools show.
macro_rules! without_effect {
    ($($name:ident($($argument:ty),*);)*) => {$(
        unsafe extern "C" fn $name($(_: $argument),*) -> u32 {
            DONE
        }
    )*};
}

without_effect! {
    no_node_local_properties(Handle, *const u8, u32);
    no_type_notification(Text, *const u8, u32);
    no_resource_process(Handle, Text, u32, Truth);
    no_type_process(Text, Text, u32, Truth);
    no_internal_state(Handle, i32, Truth);
    no_dump(Handle, Truth, u32);
    no_trace_policy(Handle, u32);
    no_trace_watchdog(Handle, u64);
}

/// Returns the number of arguments that a `LogEvent` format string takes.
#[unsafe(no_mangle)]
unsafe extern "C" fn quorate_log_arguments(format: Text) -> usize {
    // SAFETY: `format` is null or NUL-terminated.
    format_message::arguments(unsafe { format_message::wide_slice(format) })
}

/// Implements `LogEvent` after the C code has collected the variadic arguments.
#[unsafe(no_mangle)]
unsafe extern "C" fn quorate_log(resource: Handle, level: i32, format: Text, arguments: *const u64, count: usize) {
    // SAFETY: `format` is null or NUL-terminated. `arguments` has `count` elements, each of the type that `format`
    // specifies.
    let text =
        unsafe { format_message::format(format_message::wide_slice(format), slice::from_raw_parts(arguments, count)) };
    // The handle is null during `Startup` and for messages about the resource type.
    let number = from_handle(resource).map_or(0, |resource| resource.number);
    for line in text.lines().filter(|line| !line.is_empty()) {
        send(number, from_library::Message::Log(Log { level, text: line.to_owned() }));
    }
}
