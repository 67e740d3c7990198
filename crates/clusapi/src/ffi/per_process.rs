//! State of one process. A child that is made by `fork` has one thread: the threads that held a lock or served a connection are gone. So it starts
//! with fresh state: its parent's handles are invalid there, and it opens a cluster for itself.

use std::sync::Once;
use std::sync::atomic::{AtomicPtr, AtomicU64, Ordering};

/// How many times this process was made by `fork` from one that has used the library.
static FORKS: AtomicU64 = AtomicU64::new(0);
static ATFORK_REGISTERED: Once = Once::new();

extern "C" fn on_fork() {
    FORKS.fetch_add(1, Ordering::Relaxed);
}

/// Another number in a child than in its parent.
pub fn fork_generation() -> u64 {
    FORKS.load(Ordering::Relaxed)
}

struct Slot<T> {
    forks: u64,
    value: T,
}

/// A value that is made when it is first asked for, and again in a child. It is never dropped: a child must not touch what is its parent's.
pub struct PerProcess<T: 'static> {
    slot: AtomicPtr<Slot<T>>,
    init: fn() -> T,
}

impl<T: Send + Sync> PerProcess<T> {
    pub const fn new(init: fn() -> T) -> PerProcess<T> {
        PerProcess { slot: AtomicPtr::new(std::ptr::null_mut()), init }
    }

    pub fn get(&self) -> &'static T {
        let (slot, forks) = (self.slot.load(Ordering::Acquire), fork_generation());
        // SAFETY: null, or what was leaked below.
        match unsafe { slot.as_ref() } {
            Some(current) if current.forks == forks => &current.value,
            _ => self.init(slot, forks),
        }
    }

    #[cold]
    fn init(&self, old: *mut Slot<T>, forks: u64) -> &'static T {
        // SAFETY: the function only counts.
        ATFORK_REGISTERED.call_once(|| unsafe {
            libc::pthread_atfork(None, None, Some(on_fork));
        });
        let new = Box::into_raw(Box::new(Slot { forks, value: (self.init)() }));
        let winner = match self.slot.compare_exchange(old, new, Ordering::AcqRel, Ordering::Acquire) {
            Ok(_) => new,
            Err(slot) => {
                // SAFETY: another thread was faster, and nobody has seen this one.
                drop(unsafe { Box::from_raw(new) });
                slot
            }
        };
        // SAFETY: it is never freed.
        unsafe { &(*winner).value }
    }
}
