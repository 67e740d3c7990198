//! Withdraws the key of a multipath map from multipathd while the node has no lease. multipathd first reads that the key
//! is still registered, and then registers it on a path that has returned. If the next owner preempted it in between,
//! this node could write again.

use crate::lease::Lease;
use block_device::{Key, multipathd};
use std::sync::mpsc::{Sender, channel};
use std::thread;
use tokio::sync::oneshot;
use tokio::task::{AbortHandle, spawn_local};

/// Follows the lease until it is dropped.
pub(super) struct MultipathKey {
    pub(super) map: String,
    task: AbortHandle,
    requests: Sender<Request>,
    is_released: bool,
}

enum Request {
    Withdraw,
    Restore,
    Abandon,
    /// Answers when the earlier requests are done.
    Confirm(oneshot::Sender<()>),
}

impl MultipathKey {
    pub(super) fn follow_lease(lease: &Lease, map: String, key: Key) -> MultipathKey {
        let (requests, received) = channel();
        let name = map.clone();
        // One thread keeps the requests in order, and multipathd may hang. Its failures leave only the second defence:
        // the next owner removes other keys at every check.
        thread::spawn(move || {
            for request in received {
                let _ = match request {
                    Request::Withdraw => multipathd::withdraw_key(&map),
                    Request::Restore => multipathd::set_key(&map, key),
                    Request::Abandon => multipathd::withdraw_key(&map).and(multipathd::set_queueing(&map, false)),
                    Request::Confirm(done) => done.send(()).or(Ok(())),
                };
            }
        });
        let (mut expiry, sender) = (lease.watch_expiry(), requests.clone());
        let task = spawn_local(async move {
            while expiry.wait_for(|has_expired| *has_expired).await.is_ok() && sender.send(Request::Withdraw).is_ok() {
                if expiry.wait_for(|has_expired| !has_expired).await.is_ok() {
                    let _ = sender.send(Request::Restore);
                }
            }
        });
        MultipathKey { map: name, task: task.abort_handle(), requests, is_released: false }
    }

    /// Withdraws the key for good. The receiver resolves when multipathd has answered.
    pub(super) fn withdraw(self) -> oneshot::Receiver<()> {
        let (done, confirmation) = oneshot::channel();
        let _ = self.requests.send(Request::Withdraw).and(self.requests.send(Request::Confirm(done)));
        self.released();
        confirmation
    }

    /// Ends this after the disk has been released, which has withdrawn the key.
    pub(super) fn released(mut self) {
        self.is_released = true;
    }
}

impl Drop for MultipathKey {
    /// An attempt that ends without a release is being killed, which its processes resist while their I/O is queued.
    fn drop(&mut self) {
        self.task.abort();
        if !self.is_released {
            let _ = self.requests.send(Request::Abandon);
        }
    }
}
