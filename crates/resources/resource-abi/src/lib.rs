//! The C ABI between a resource library and the process that loads it: exports, function tables, callbacks and
//! constants.
//!
//! The C headers are generated from the Windows metadata, and a test in `clusapi` compares this crate with the same
//! metadata. The library host reads these tables, and `quorate-resource` fills them in.
//!
//! Start reading at [`Startup`] and [`StartupEx`], then [`tables`], then [`callbacks`].

#![no_std]

pub mod callbacks;
pub mod tables;

use core::ffi::{CStr, c_char, c_void};

/// A HANDLE, an HKEY, or a library's id for a resource.
pub type Handle = *mut c_void;
/// A NUL-terminated UTF-16 string.
pub type Text = *const u16;
/// The Win32 BOOL.
pub type Truth = i32;

/// Startup function of a version 1 library. Takes the type name, the lowest and highest supported version, two
/// callbacks and an out pointer for the function table.
pub type Startup = unsafe extern "C" fn(
    Text,
    u32,
    u32,
    callbacks::SetResourceStatus,
    callbacks::LogEvent,
    *mut *const tables::Head,
) -> u32;
/// Like [`Startup`], but takes the full callback table.
pub type StartupEx = unsafe extern "C" fn(Text, u32, u32, *const callbacks::Callbacks, *mut *const tables::Head) -> u32;

pub const STARTUP: &CStr = c"Startup";
pub const STARTUP_EX: &CStr = c"StartupEx";

/// Optional Quorate extension that Windows does not have. Before each `Open` it receives the attempt's environment
/// variables (a null-terminated array of UTF-8 `NAME=value` strings), because resources that share a process cannot
/// each have their own environment.
pub type SetEnvironment = unsafe extern "C" fn(Handle, *const *const c_char);
pub const SET_ENVIRONMENT: &CStr = c"QuorateSetResourceEnvironment";

/// Function table versions.
pub const VERSION_1: u32 = 0x100;
pub const VERSION_2: u32 = 0x200;
pub const VERSION_3: u32 = 0x300;
pub const VERSION_4: u32 = 0x400;

/// The CLUSTER_RESOURCE_STATE values that a library reports.
pub mod state {
    pub const ONLINE: i32 = 2;
    pub const OFFLINE: i32 = 3;
    pub const FAILED: i32 = 4;
    pub const ONLINE_PENDING: i32 = 129;
    pub const OFFLINE_PENDING: i32 = 130;
}

/// LOG_LEVEL.
pub mod level {
    pub const INFORMATION: i32 = 0;
    pub const WARNING: i32 = 1;
    pub const ERROR: i32 = 2;
    pub const SEVERE: i32 = 3;
}

/// RESOURCE_EXIT_STATE: the host's reply to a status report.
pub mod exit {
    pub const CONTINUE: u32 = 0;
    /// The library must stop all work on the resource now.
    pub const TERMINATE: u32 = 1;
}

/// Control codes that the host sends on its own initiative.
pub mod control {
    pub const RESOURCE_TYPE_STARTING_PHASE1: u32 = 0x0250_0036;
    pub const RESOURCE_TYPE_STARTING_PHASE2: u32 = 0x0250_003A;
}
