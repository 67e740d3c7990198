//! The contract between a resource library and the process that loads it: exports, tables of functions,
//! callbacks and numbers, as C has them.
//!
//! The headers for C are made of the metadata of Windows; a test of `clusapi` compares this crate with the same metadata. The library host
//! reads these tables, and `quorate-resource` writes them.
//!
//! Start reading at [`Startup`] and [`StartupEx`], then [`tables`], then [`callbacks`].

#![no_std]

pub mod callbacks;
pub mod tables;

use core::ffi::{CStr, c_char, c_void};

/// HANDLE, HKEY and the pointer that a library knows a resource by.
pub type Handle = *mut c_void;
/// A text of 16-bit units that ends in a zero.
pub type Text = *const u16;
/// BOOL.
pub type Truth = i32;

/// The first function that a library of version 1 is asked: type, lowest and highest version, callbacks, and where the table is wanted.
pub type Startup = unsafe extern "C" fn(
    Text,
    u32,
    u32,
    callbacks::SetResourceStatus,
    callbacks::LogEvent,
    *mut *const tables::Head,
) -> u32;
/// As [`Startup`], with all callbacks.
pub type StartupEx = unsafe extern "C" fn(Text, u32, u32, *const callbacks::Callbacks, *mut *const tables::Head) -> u32;

pub const STARTUP: &CStr = c"Startup";
pub const STARTUP_EX: &CStr = c"StartupEx";

/// Not in the contract of Windows. A library that exports it is told the variables of an attempt (`NAME=value`, UTF-8, the last one null)
/// before each `Open`: a process that several resources share has no environment of its own for each.
pub type SetEnvironment = unsafe extern "C" fn(Handle, *const *const c_char);
pub const SET_ENVIRONMENT: &CStr = c"QuorateSetResourceEnvironment";

/// Versions of the table.
pub const VERSION_1: u32 = 0x100;
pub const VERSION_2: u32 = 0x200;
pub const VERSION_3: u32 = 0x300;
pub const VERSION_4: u32 = 0x400;

/// CLUSTER_RESOURCE_STATE, as far as a library reports it.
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

/// RESOURCE_EXIT_STATE: what a report is answered.
pub mod exit {
    pub const CONTINUE: u32 = 0;
    /// Everything of the resource has to end now.
    pub const TERMINATE: u32 = 1;
}

/// Control codes that the host sends by itself.
pub mod control {
    pub const RESOURCE_TYPE_STARTING_PHASE1: u32 = 0x0250_0036;
    pub const RESOURCE_TYPE_STARTING_PHASE2: u32 = 0x0250_003A;
}
