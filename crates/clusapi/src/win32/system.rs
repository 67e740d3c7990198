//! Basic Win32 functions (last error, LocalAlloc, time, closing keys and services), with the `quorate_` prefix.

use crate::boundary::{last_error, set_last_error};
use crate::ffi::mutex::lock;
use crate::registry::key;
use crate::sys;
use crate::win32::wait::timeout;
use core::ffi::{CStr, c_char, c_void};
use model::Win32Code;
use std::collections::BTreeMap;
use std::ffi::CString;
use std::sync::Mutex;
use std::time::Duration;

const _: sys::GetLastError = quorate_GetLastError;
const _: sys::SetLastError = quorate_SetLastError;
const _: sys::LocalAlloc = quorate_LocalAlloc;
const _: sys::LocalFree = quorate_LocalFree;
const _: sys::CloseServiceHandle = quorate_CloseServiceHandle;

/// Returns the calling thread's last error.
#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_GetLastError() -> u32 {
    last_error()
}

#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_SetLastError(code: u32) {
    set_last_error(code);
}

/// Returns the symbolic name of a Win32 code as a string that is never freed, or null if the code is unknown.
#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_ErrorName(code: u32) -> *const c_char {
    static NAMES: Mutex<BTreeMap<u32, &CStr>> = Mutex::new(BTreeMap::new());
    let name = Win32Code(code).name();
    if name == "ERROR_UNKNOWN" {
        return std::ptr::null();
    }
    let mut names = lock(&NAMES);
    let text = || -> &'static CStr { CString::new(name).map_or(c"", |name| Box::leak(name.into_boxed_c_str())) };
    names.entry(code).or_insert_with(text).as_ptr()
}

/// Allocates memory that LocalFree frees. Honours LMEM_ZEROINIT; movable memory is not supported.
#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_LocalAlloc(flags: sys::LOCAL_ALLOC_FLAGS, bytes: usize) -> sys::HLOCAL {
    // SAFETY: `malloc` and `calloc` accept any size.
    let memory = unsafe { if flags & sys::LMEM_ZEROINIT == 0 { libc::malloc(bytes) } else { libc::calloc(1, bytes) } };
    if memory.is_null() {
        set_last_error(Win32Code::ERROR_NOT_ENOUGH_MEMORY.number());
    }
    memory
}

/// Frees memory from LocalAlloc or from a function that allocates for its caller. Accepts null, and returns null.
#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_LocalFree(memory: sys::HLOCAL) -> sys::HLOCAL {
    // SAFETY: the caller got the memory from the same allocator.
    unsafe { libc::free(memory.cast::<c_void>()) };
    std::ptr::null_mut()
}

#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_Sleep(milliseconds: u32) {
    std::thread::sleep(timeout(milliseconds).unwrap_or(Duration::MAX));
}

/// Returns the milliseconds since the machine has started.
#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_GetTickCount64() -> u64 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
    (now.tv_sec * 1000 + now.tv_nsec / 1_000_000).cast_unsigned()
}

#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_GetTickCount() -> u32 {
    // SAFETY: the function takes no arguments.
    unsafe { quorate_GetTickCount64() as u32 }
}

#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_GetCurrentProcessId() -> u32 {
    std::process::id()
}

#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_GetCurrentThreadId() -> u32 {
    rustix::thread::gettid().as_raw_pid().cast_unsigned()
}

/// Closes a service handle from this library. The service keeps running.
#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_CloseServiceHandle(service: sys::SC_HANDLE) -> sys::BOOL {
    crate::boundary::boolean(|| crate::resutils::system_service::close(service))
}

/// Closes a key of the cluster database, the only kind of key here. For wrappers that close keys automatically.
#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_RegCloseKey(key: sys::HKEY) -> u32 {
    // SAFETY: the handle is never dereferenced.
    unsafe { key::ClusterRegCloseKey(key).cast_unsigned() }
}
