//! The handle table. A handle is a number that maps to a Rust object, never a pointer.
//!
//! Numbers are never reused, so a closed handle cannot refer to an object opened later. The kind of a handle is the
//! Rust type behind it. A forked child inherits no handles.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::per_process::PerProcess;
use core::ffi::c_void;
use model::Win32Code;
use std::any::Any;
use std::collections::HashMap;
use std::sync::atomic::{AtomicIsize, Ordering};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

type Object = Arc<dyn Any + Send + Sync>;

static TABLE: PerProcess<RwLock<HashMap<isize, Object>>> = PerProcess::new(RwLock::default);

/// The next handle. Handles are multiples of four, as in WSFC, and start high so that a small number is never valid.
static NEXT: AtomicIsize = AtomicIsize::new(0x1000);

/// Locks the table for reading. Poisoning is ignored, because a panic cannot leave an update half done.
fn read() -> RwLockReadGuard<'static, HashMap<isize, Object>> {
    TABLE.get().read().unwrap_or_else(PoisonError::into_inner)
}

fn write() -> RwLockWriteGuard<'static, HashMap<isize, Object>> {
    TABLE.get().write().unwrap_or_else(PoisonError::into_inner)
}

/// Inserts an object and returns its new handle.
pub fn insert<T: Any + Send + Sync>(object: T) -> isize {
    insert_shared(Arc::new(object))
}

/// Inserts a shared object and returns a new handle for it.
pub fn insert_shared<T: Any + Send + Sync>(object: Arc<T>) -> isize {
    let handle = NEXT.fetch_add(4, Ordering::Relaxed);
    write().insert(handle, object);
    handle
}

/// Looks up a handle. The returned `Arc` keeps the object alive even if another thread closes the handle.
pub fn get<T: Any + Send + Sync>(handle: isize) -> Win32Result<Arc<T>> {
    let object = read().get(&handle).map(Arc::clone).ok_or_else(invalid)?;
    object.downcast().map_err(|_| invalid())
}

/// Closes a handle and returns its object, so that the caller drops it outside the table's lock.
pub fn remove<T: Any + Send + Sync>(handle: isize) -> Win32Result<Arc<T>> {
    let mut table = write();
    let object = table.get(&handle).map(Arc::clone).ok_or_else(invalid)?;
    let object = object.downcast().map_err(|_| invalid())?;
    let removed = table.remove(&handle);
    drop(table);
    drop(removed);
    Ok(object)
}

/// Converts a handle of a type that is a pointer in C, such as HANDLE or HKEY.
pub fn from_pointer(handle: *mut c_void) -> isize {
    handle.addr().cast_signed()
}

pub fn to_pointer(handle: isize) -> *mut c_void {
    std::ptr::without_provenance_mut(handle.cast_unsigned())
}

/// Like [`get`], for a handle that is a pointer in C.
pub fn get_by_pointer<T: Any + Send + Sync>(handle: *mut c_void) -> Win32Result<Arc<T>> {
    get(from_pointer(handle))
}

fn invalid() -> Fail {
    Fail(Win32Code::ERROR_INVALID_HANDLE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_open_handle_of_right_kind_resolves() {
        let number = insert(5_u32);
        assert_eq!(get::<u32>(number).as_deref(), Ok(&5));
        assert_eq!(get::<u64>(number).map(|_| ()), Err(invalid()));
        assert_eq!(remove::<u64>(number).map(|_| ()), Err(invalid()));
        for other in [0, -1, 1, number + 1, isize::MIN, isize::MAX] {
            assert_eq!(get::<u32>(other).map(|_| ()), Err(invalid()));
        }
        let held = get::<u32>(number).expect("open");
        assert_eq!(remove::<u32>(number).as_deref(), Ok(&5));
        assert_eq!(*held, 5);
        assert_eq!(get::<u32>(number).map(|_| ()), Err(invalid()));
        assert_eq!(remove::<u32>(number).map(|_| ()), Err(invalid()));
        assert_ne!(insert(6_u32), number);
    }
}
