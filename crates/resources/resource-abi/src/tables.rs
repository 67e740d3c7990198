//! The function table that a library returns to the host (CLRES_FUNCTION_TABLE): a header, followed by the functions of
//! its version.

use crate::{Handle, Text, Truth};
use core::ffi::c_void;

/// The header of every function table.
#[repr(C)]
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Head {
    /// Size of the functions in bytes, excluding the header.
    pub size: u32,
    pub version: u32,
}

/// A complete function table, as laid out in the library.
#[repr(C)]
pub struct Table<Functions> {
    pub head: Head,
    pub functions: Functions,
}

impl<Functions> Table<Functions> {
    pub const fn new(version: u32, functions: Functions) -> Table<Functions> {
        Table { head: Head { size: size_of::<Functions>() as u32, version }, functions }
    }
}

/// Takes the resource's name, key and handle. Returns the library's id for the resource, or null on failure.
pub type Open = unsafe extern "C" fn(Text, Handle, Handle) -> Handle;
pub type OpenV2 = unsafe extern "C" fn(Text, Handle, Handle, u32) -> Handle;
pub type Close = unsafe extern "C" fn(Handle);
/// The library may store an event in the second argument, and signal it when the resource fails.
pub type Online = unsafe extern "C" fn(Handle, *mut Handle) -> u32;
pub type OnlineV2 = unsafe extern "C" fn(Handle, *mut Handle, u32, *const u8, u32, u32) -> u32;
pub type Offline = unsafe extern "C" fn(Handle) -> u32;
/// The second argument is the name of the destination node, if known.
pub type OfflineV2 = unsafe extern "C" fn(Handle, Text, u32, *const u8, u32, u32) -> u32;
pub type Terminate = unsafe extern "C" fn(Handle);
/// Signature of `LooksAlive` and `IsAlive`.
pub type Alive = unsafe extern "C" fn(Handle) -> Truth;
pub type QuorumLost = unsafe extern "C" fn(Handle);
pub type Arbitrate = unsafe extern "C" fn(Handle, QuorumLost) -> u32;
pub type Release = unsafe extern "C" fn(Handle) -> u32;
pub type Cancel = unsafe extern "C" fn(Handle, u32) -> u32;

/// Takes the resource, the control code, the input buffer, the output buffer and an out pointer for the output size.
pub type ResourceControl = unsafe extern "C" fn(Handle, u32, *mut c_void, u32, *mut c_void, u32, *mut u32) -> u32;
pub type TypeControl = unsafe extern "C" fn(Text, u32, *mut c_void, u32, *mut c_void, u32, *mut u32) -> u32;
/// Like [`ResourceControl`], plus a context and an out flag that the library sets if it completes the call
/// asynchronously.
pub type BeginResourceControl =
    unsafe extern "C" fn(Handle, u32, *mut c_void, u32, *mut c_void, u32, *mut u32, i64, *mut Truth) -> u32;
pub type BeginTypeControl =
    unsafe extern "C" fn(Text, u32, *mut c_void, u32, *mut c_void, u32, *mut u32, i64, *mut Truth) -> u32;
/// Like [`BeginResourceControl`], plus a user token.
pub type BeginResourceControlAsUser =
    unsafe extern "C" fn(Handle, Handle, u32, *mut c_void, u32, *mut c_void, u32, *mut u32, i64, *mut Truth) -> u32;
pub type BeginTypeControlAsUser =
    unsafe extern "C" fn(Text, Handle, u32, *mut c_void, u32, *mut c_void, u32, *mut u32, i64, *mut Truth) -> u32;

macro_rules! functions {
    ($($(#[$doc:meta])* $name:ident { $($field:ident: $of:ty,)* })*) => {$(
        $(#[$doc])*
        #[repr(C)]
        #[derive(Clone, Copy)]
        pub struct $name {
            $(pub $field: Option<$of>,)*
        }
    )*};
}

functions! {
    /// CLRES_V1_FUNCTIONS.
    FunctionsV1 {
        open: Open,
        close: Close,
        online: Online,
        offline: Offline,
        terminate: Terminate,
        looks_alive: Alive,
        is_alive: Alive,
        arbitrate: Arbitrate,
        release: Release,
        resource_control: ResourceControl,
        type_control: TypeControl,
    }
    /// CLRES_V2_FUNCTIONS.
    FunctionsV2 {
        open: OpenV2,
        close: Close,
        online: OnlineV2,
        offline: OfflineV2,
        terminate: Terminate,
        looks_alive: Alive,
        is_alive: Alive,
        arbitrate: Arbitrate,
        release: Release,
        resource_control: ResourceControl,
        type_control: TypeControl,
        cancel: Cancel,
    }
    /// CLRES_V3_FUNCTIONS.
    FunctionsV3 {
        open: OpenV2,
        close: Close,
        online: OnlineV2,
        offline: OfflineV2,
        terminate: Terminate,
        looks_alive: Alive,
        is_alive: Alive,
        arbitrate: Arbitrate,
        release: Release,
        begin_resource_control: BeginResourceControl,
        begin_type_control: BeginTypeControl,
        cancel: Cancel,
    }
    /// CLRES_V4_FUNCTIONS.
    FunctionsV4 {
        open: OpenV2,
        close: Close,
        online: OnlineV2,
        offline: OfflineV2,
        terminate: Terminate,
        looks_alive: Alive,
        is_alive: Alive,
        arbitrate: Arbitrate,
        release: Release,
        begin_resource_control: BeginResourceControl,
        begin_type_control: BeginTypeControl,
        cancel: Cancel,
        begin_resource_control_as_user: BeginResourceControlAsUser,
        begin_type_control_as_user: BeginTypeControlAsUser,
    }
}
