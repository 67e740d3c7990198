//! Fork-safe process-wide state. A forked child has only one thread: those that held locks or served connections are
//! gone. So the child starts with fresh state, in which the parent's handles are invalid, and must open the cluster
//! itself.

use std::sync::Once;
use std::sync::atomic::{AtomicPtr, AtomicU64, Ordering};

/// Number of forks between this process and the ancestor that first used the library.
static FORKS: AtomicU64 = AtomicU64::new(0);
static ATFORK_REGISTERED: Once = Once::new();

extern "C" fn on_fork() {
    FORKS.fetch_add(1, Ordering::Relaxed);
}

/// Returns a number that differs between a forked child and its parent.
pub fn fork_generation() -> u64 {
    FORKS.load(Ordering::Relaxed)
}

struct Slot<T> {
    forks: u64,
    value: T,
}

/// A value that is created on first use, and again in a forked child. It is never dropped, because a child must not
/// touch its parent's value.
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
        // SAFETY: the pointer is null or was leaked by `init`.
        match unsafe { slot.as_ref() } {
            Some(current) if current.forks == forks => &current.value,
            _ => self.init(slot, forks),
        }
    }

    #[cold]
    fn init(&self, old: *mut Slot<T>, forks: u64) -> &'static T {
        // SAFETY: the handler only increments a counter.
        ATFORK_REGISTERED.call_once(|| unsafe {
            libc::pthread_atfork(None, None, Some(on_fork));
        });
        let new = Box::into_raw(Box::new(Slot { forks, value: (self.init)() }));
        let winner = match self.slot.compare_exchange(old, new, Ordering::AcqRel, Ordering::Acquire) {
            Ok(_) => new,
            Err(slot) => {
                // SAFETY: another thread won the race, so this value was never published.
                drop(unsafe { Box::from_raw(new) });
                slot
            }
        };
        // SAFETY: the value is never freed.
        unsafe { &(*winner).value }
    }
}
