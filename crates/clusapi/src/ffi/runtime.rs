//! Runs the async client from blocking C calls.
//!
//! One runtime with two threads drives the process's connections. Each call's future is polled by the calling thread,
//! which parks while it is pending. So functions can also be called from another runtime's thread, and only an arriving
//! response crosses threads.

use crate::ffi::per_process::PerProcess;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::Thread;
use tokio::runtime::{Builder, Runtime};

static RUNTIME: PerProcess<Runtime> = PerProcess::new(|| {
    let mut builder = Builder::new_multi_thread();
    let built = builder.worker_threads(2).thread_name("clusapi").enable_all().build();
    built.expect("two threads can be started")
});

/// Waker that records each wake-up in a flag. A function called from another function's callback waits on the same
/// thread, and could otherwise consume the outer call's unpark.
struct Unpark {
    thread: Thread,
    woken: AtomicBool,
}

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.woken.store(true, Ordering::SeqCst);
        self.thread.unpark();
    }
}

/// Blocks the calling thread until the future completes.
pub fn block_on<F: Future>(future: F) -> F::Output {
    let _guard = RUNTIME.get().enter();
    let mut future = pin!(future);
    let unpark = Arc::new(Unpark { thread: std::thread::current(), woken: AtomicBool::new(false) });
    let waker = Waker::from(unpark.clone());
    let mut context = Context::from_waker(&waker);
    loop {
        if let Poll::Ready(output) = future.as_mut().poll(&mut context) {
            return output;
        }
        while !unpark.woken.swap(false, Ordering::SeqCst) {
            std::thread::park();
        }
    }
}

/// Spawns a background task.
pub fn spawn(task: impl Future<Output = ()> + Send + 'static) -> tokio::task::JoinHandle<()> {
    RUNTIME.get().spawn(task)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn block_on_works_nested_and_in_another_runtime() {
        let sleep = || async {
            tokio::time::sleep(Duration::from_millis(1)).await;
            7
        };
        assert_eq!(block_on(sleep()), 7);
        // As when a callback calls a function: the inner wait must not swallow the outer one's wake-up.
        let nested = async {
            let mut outer = Box::pin(sleep());
            let was_pending =
                std::future::poll_fn(|context| Poll::Ready(outer.as_mut().poll(context).is_pending())).await;
            for _ in 0..5 {
                assert_eq!(block_on(sleep()), 7);
            }
            (was_pending, outer.await)
        };
        assert_eq!(block_on(nested).1, 7);
        let other = Builder::new_current_thread().build().expect("a runtime");
        assert_eq!(other.block_on(async { block_on(sleep()) }), 7);
    }
}
