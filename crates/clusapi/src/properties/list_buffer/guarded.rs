//! Test buffer followed by a guard page, so that reading one byte too far crashes.

use std::ptr::{NonNull, null_mut};

/// Usable size of the buffer.
const CAPACITY: usize = 1 << 16;
/// Size of the guard region, a multiple of every page size.
const GUARD_SIZE: usize = 1 << 16;

pub struct GuardedBuffer(NonNull<u8>);

impl Default for GuardedBuffer {
    fn default() -> GuardedBuffer {
        let (rights, kind) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
        // SAFETY: this creates a new mapping and protects its second half.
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
    /// Copies `bytes` so that they end at the guard page. Overwrites the previous copy.
    pub fn copy(&mut self, bytes: &[u8]) -> *mut u8 {
        let offset = CAPACITY.checked_sub(bytes.len()).expect("it is small");
        // SAFETY: the bytes fit in the buffer.
        unsafe {
            let start = self.0.as_ptr().add(offset);
            std::ptr::copy_nonoverlapping(bytes.as_ptr(), start, bytes.len());
            start
        }
    }
}

impl Drop for GuardedBuffer {
    fn drop(&mut self) {
        // SAFETY: this is the only owner of the mapping.
        unsafe { libc::munmap(self.0.as_ptr().cast(), CAPACITY + GUARD_SIZE) };
    }
}
