//! The callbacks that the host provides to a library (CLRES_CALLBACK_FUNCTION_TABLE), and their status structures.

use crate::{Handle, Text, Truth};

/// RESOURCE_STATUS.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct ResourceStatus {
    pub state: i32,
    pub check_point: u32,
    pub wait_hint: u32,
    pub event: Handle,
}

/// RESOURCE_STATUS_EX.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct ResourceStatusEx {
    pub state: i32,
    pub check_point: u32,
    pub event: Handle,
    pub application_code: u32,
    pub flags: u32,
    pub wait_hint: u32,
}

pub type SetResourceStatus = unsafe extern "C" fn(Handle, *const ResourceStatus) -> u32;
pub type SetResourceStatusEx = unsafe extern "C" fn(Handle, *const ResourceStatusEx) -> u32;
/// Takes a handle, a log level, a `FormatMessage` format string and its arguments.
pub type LogEvent = unsafe extern "C" fn(Handle, i32, Text, ...);
pub type SetLockedMode = unsafe extern "C" fn(Handle, Truth, u32) -> u32;
pub type SetLockedModeEx = unsafe extern "C" fn(Handle, Truth, u32, u32) -> u32;
/// Takes a handle, the failure type and an application-specific error code.
pub type SignalFailure = unsafe extern "C" fn(Handle, i32, u32) -> u32;
/// Takes a handle, a property list and its size in bytes.
pub type SetNodeLocalProperties = unsafe extern "C" fn(Handle, *const u8, u32) -> u32;
/// Completes an asynchronous control call. Takes its context and its result.
pub type EndControl = unsafe extern "C" fn(i64, u32) -> u32;
/// Requests more time for an asynchronous control call. Takes its context and the time in milliseconds.
pub type ExtendControl = unsafe extern "C" fn(i64, u32) -> u32;
pub type RaiseTypeNotification = unsafe extern "C" fn(Text, *const u8, u32) -> u32;
pub type ChangeResourceProcess = unsafe extern "C" fn(Handle, Text, u32, Truth) -> u32;
pub type ChangeTypeProcess = unsafe extern "C" fn(Text, Text, u32, Truth) -> u32;
pub type SetInternalState = unsafe extern "C" fn(Handle, i32, Truth) -> u32;
pub type RequestDump = unsafe extern "C" fn(Handle, Truth, u32) -> u32;
pub type SetTracePolicy = unsafe extern "C" fn(Handle, u32) -> u32;
pub type ArmTraceWatchdog = unsafe extern "C" fn(Handle, u64) -> u32;

/// CLRES_CALLBACK_FUNCTION_TABLE. Quorate's host sets every entry.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Callbacks {
    pub log_event: LogEvent,
    pub set_resource_status: SetResourceStatusEx,
    pub set_locked_mode: SetLockedMode,
    pub signal_failure: SignalFailure,
    pub set_node_local_properties: SetNodeLocalProperties,
    pub end_control: EndControl,
    pub end_type_control: EndControl,
    pub extend_control: ExtendControl,
    pub extend_type_control: ExtendControl,
    pub raise_type_notification: RaiseTypeNotification,
    pub change_resource_process: ChangeResourceProcess,
    pub change_type_process: ChangeTypeProcess,
    pub set_internal_state: SetInternalState,
    pub set_locked_mode_ex: SetLockedModeEx,
    pub request_dump: RequestDump,
    pub set_trace_policy: SetTracePolicy,
    pub arm_trace_watchdog: ArmTraceWatchdog,
}
