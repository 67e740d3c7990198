//! Memory that ends where the process may not read, for tests: a function that reads one byte too many crashes.

use std::ptr::{NonNull, null_mut};

/// Room for a list of a test.
const CAPACITY: usize = 1 << 16;
/// A multiple of every size that pages have.
const GUARD_SIZE: usize = 1 << 16;

pub struct GuardedBuffer(NonNull<u8>);

impl Default for GuardedBuffer {
    fn default() -> GuardedBuffer {
        let (rights, kind) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
        // SAFETY: new memory, of which the second part is taken away.
        let memory = unsafe {
            let memory = libc::mmap(null_mut(), CAPACITY + GUARD_SIZE, rights, kind, -1, 0);
            assert_ne!(memory, libc::MAP_FAILED);
            assert_eq!(libc::mprotect(memory.byte_add(CAPACITY), GUARD_SIZE, libc::PROT_NONE), 0);
            memory
        };
        GuardedBuffer(NonNull::new(memory.cast()).expect("no null"))
    }
}

impl GuardedBuffer {
    /// A copy that ends at the end. The one before is gone.
    pub fn copy(&mut self, bytes: &[u8]) -> *mut u8 {
        let offset = CAPACITY.checked_sub(bytes.len()).expect("it is small");
        // SAFETY: it fits.
        unsafe {
            let start = self.0.as_ptr().add(offset);
            std::ptr::copy_nonoverlapping(bytes.as_ptr(), start, bytes.len());
            start
        }
    }
}

impl Drop for GuardedBuffer {
    fn drop(&mut self) {
        // SAFETY: nobody else has it.
        unsafe { libc::munmap(self.0.as_ptr().cast(), CAPACITY + GUARD_SIZE) };
    }
}
