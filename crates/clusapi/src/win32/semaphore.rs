//! Win32 semaphores, implemented on eventfd.

use crate::boundary::{Fail, INVALID, Win32Result};
use crate::ffi::mutex::lock;
use crate::ffi::{handle, marshal};
use crate::sys::*;
use model::Win32Code;
use rustix::event::{EventfdFlags, eventfd};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::{Arc, Mutex};

exported! {
    /// Creates a semaphore. Named semaphores yield ERROR_CALL_NOT_IMPLEMENTED.
    fn quorate_CreateSemaphoreW(
        _attributes: *const SECURITY_ATTRIBUTES,
        free: i32,
        max_count: i32,
        name: PCWSTR,
    ) -> key HANDLE {
        if !name.is_null() {
            return Err(Fail(Win32Code::ERROR_CALL_NOT_IMPLEMENTED));
        }
        Semaphore::new(free, max_count).map(handle::insert)
    }

    /// Increases the count and returns the previous one. Exceeding the maximum yields ERROR_TOO_MANY_POSTS and changes
    /// nothing.
    fn quorate_ReleaseSemaphore(semaphore: HANDLE, count: i32, previous: *mut i32) -> boolean BOOL {
        let semaphore: Arc<Semaphore> = handle::get_by_pointer(semaphore)?;
        marshal::put(previous, semaphore.release(count)?);
        Ok(true)
    }
}

pub struct Semaphore {
    /// Non-blocking eventfd; each read decrements the count by one.
    fd: OwnedFd,
    max_count: i32,
    /// Mirrors the counter of the eventfd.
    available: Mutex<i32>,
}

impl Semaphore {
    fn new(free: i32, max_count: i32) -> Win32Result<Semaphore> {
        let first = u32::try_from(free).ok().filter(|_| max_count > 0 && free <= max_count).ok_or(INVALID)?;
        let fd = eventfd(first, EventfdFlags::SEMAPHORE | EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK);
        let fd = fd.map_err(|_| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))?;
        Ok(Semaphore { fd, max_count, available: Mutex::new(free) })
    }

    pub fn fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }

    /// Decrements the count. Returns false if another waiter was faster.
    pub fn try_acquire(&self) -> bool {
        let mut free = lock(&self.available);
        let is_taken = rustix::io::read(&self.fd, &mut [0; 8]).is_ok();
        *free -= i32::from(is_taken);
        is_taken
    }

    /// Increases the count and returns the previous one.
    pub fn release(&self, count: i32) -> Win32Result<i32> {
        let mut free = lock(&self.available);
        let before = *free;
        let count = u32::try_from(count).ok().filter(|count| *count > 0).ok_or(INVALID)?;
        let after = before.checked_add_unsigned(count).filter(|after| *after <= self.max_count);
        *free = after.ok_or(Fail(Win32Code::ERROR_TOO_MANY_POSTS))?;
        rustix::io::write(&self.fd, &u64::from(count).to_ne_bytes())
            .map_err(|_| Fail(Win32Code::ERROR_INTERNAL_ERROR))?;
        Ok(before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::boundary::last_error;
    use crate::win32::wait::{quorate_CloseHandle, quorate_WaitForSingleObject};
    use std::ptr::{null, null_mut};

    #[test]
    fn semaphore_admits_up_to_its_count() {
        // SAFETY: each pointer is null or valid.
        unsafe {
            let semaphore = quorate_CreateSemaphoreW(null(), 2, 3, null());
            let enter = || quorate_WaitForSingleObject(semaphore, 0);
            assert_eq!([enter(), enter(), enter()], [0, 0, 258]);
            let mut before = 9;
            assert_eq!((quorate_ReleaseSemaphore(semaphore, 2, &raw mut before), before), (1, 0));
            assert_eq!((quorate_ReleaseSemaphore(semaphore, 2, &raw mut before), last_error()), (0, 298));
            assert_eq!((quorate_ReleaseSemaphore(semaphore, 1, &raw mut before), before), (1, 2));
            assert_eq!([enter(), enter(), enter(), enter()], [0, 0, 0, 258]);
            assert_eq!((quorate_ReleaseSemaphore(semaphore, 0, null_mut()), last_error()), (0, 87));
            assert_eq!([quorate_CloseHandle(semaphore), quorate_CloseHandle(semaphore)], [1, 0]);
            for (free, max_count) in [(0, 0), (-1, 1), (2, 1)] {
                assert!(quorate_CreateSemaphoreW(null(), free, max_count, null()).is_null());
            }
        }
    }
}
