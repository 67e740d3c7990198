//! Handles: numbers that lead to Rust objects through a table, never pointers.
//!
//! A number is given out once, so that a closed handle never leads to something that was opened later. The kind of a handle is the Rust
//! type behind it. A child that is made by `fork` has none of its parent's.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::per_process::PerProcess;
use model::Win32Code;
use std::any::Any;
use std::collections::HashMap;
use std::sync::atomic::{AtomicIsize, Ordering};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

type Object = Arc<dyn Any + Send + Sync>;

static TABLE: PerProcess<RwLock<HashMap<isize, Object>>> = PerProcess::new(RwLock::default);

/// Multiples of four, as in WSFC; the low ones are left out, so that a small number is never a handle.
static NEXT: AtomicIsize = AtomicIsize::new(0x1000);

/// No change of the table can be half done when a thread panics, so poison means nothing.
fn read() -> RwLockReadGuard<'static, HashMap<isize, Object>> {
    TABLE.get().read().unwrap_or_else(PoisonError::into_inner)
}

fn write() -> RwLockWriteGuard<'static, HashMap<isize, Object>> {
    TABLE.get().write().unwrap_or_else(PoisonError::into_inner)
}

/// A new handle.
pub fn insert<T: Any + Send + Sync>(object: T) -> isize {
    insert_shared(Arc::new(object))
}

/// A new handle of what others have too.
pub fn insert_shared<T: Any + Send + Sync>(object: Arc<T>) -> isize {
    let handle = NEXT.fetch_add(4, Ordering::Relaxed);
    write().insert(handle, object);
    handle
}

/// What a handle leads to. The object lives until this is dropped, also when another thread closes the handle.
pub fn get<T: Any + Send + Sync>(handle: isize) -> Win32Result<Arc<T>> {
    let object = read().get(&handle).map(Arc::clone).ok_or_else(invalid)?;
    object.downcast().map_err(|_| invalid())
}

/// Closes a handle. What it led to is dropped by the caller, outside of the table's lock.
pub fn remove<T: Any + Send + Sync>(handle: isize) -> Win32Result<Arc<T>> {
    let mut table = write();
    let object = table.get(&handle).map(Arc::clone).ok_or_else(invalid)?;
    let object = object.downcast().map_err(|_| invalid())?;
    let removed = table.remove(&handle);
    drop(table);
    drop(removed);
    Ok(object)
}

/// How many handles are open.
pub fn open_count() -> usize {
    read().len()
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
