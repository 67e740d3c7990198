//! Async readiness for raw descriptors: special ones such as timerfds and pidfds, and those that rarely block.

use rustix::io::Errno;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

/// Registers a descriptor for read readiness. Must be called inside the runtime.
pub(crate) fn watch(descriptor: OwnedFd) -> io::Result<AsyncFd<OwnedFd>> {
    watch_for(descriptor, Interest::READABLE)
}

#[allow(deprecated, reason = "its replacement is unsafe for kinds of descriptor that may be closed; these two are not")]
fn watch_for<Descriptor: AsRawFd>(descriptor: Descriptor, interest: Interest) -> io::Result<AsyncFd<Descriptor>> {
    AsyncFd::with_interest(descriptor, interest)
}

/// A non-blocking descriptor that is registered with the runtime only when it first would block. The output of a health
/// check is usually ready when it is read, so the host needs no wakeup for it. At most one of these may exist for a
/// descriptor at a time.
pub(crate) struct LazyAsyncFd<'a> {
    descriptor: BorrowedFd<'a>,
    interest: Interest,
    watched: Option<AsyncFd<BorrowedFd<'a>>>,
}

impl<'a> LazyAsyncFd<'a> {
    pub(crate) fn new(descriptor: BorrowedFd<'a>, interest: Interest) -> LazyAsyncFd<'a> {
        LazyAsyncFd { descriptor, interest, watched: None }
    }

    /// Runs a read or write operation as soon as it does not block.
    pub(crate) async fn when_ready<T>(
        &mut self,
        mut operation: impl FnMut(BorrowedFd<'a>) -> io::Result<T>,
    ) -> io::Result<T> {
        let watched = match &mut self.watched {
            Some(watched) => watched,
            unwatched => match operation(self.descriptor) {
                Err(error) if Errno::from_io_error(&error) == Some(Errno::AGAIN) => {
                    unwatched.insert(watch_for(self.descriptor, self.interest)?)
                }
                done => return done,
            },
        };
        watched.async_io(self.interest, |descriptor| operation(*descriptor)).await
    }
}
