//! Resets this node after its cluster was destroyed.

use crate::lifecycle::setup::{self, StartOptions};
use model::{Refusal, Win32Code};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// How long the threads of the finished incarnation may take to close its files.
const UNLOCK_TIMEOUT: Duration = Duration::from_secs(10);
const UNLOCK_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Removes the node's settings and state, once the finished incarnation has released its lock.
pub(crate) fn reset_node(start: &StartOptions) -> Result<(), Refusal> {
    let deadline = Instant::now() + UNLOCK_TIMEOUT;
    loop {
        match setup::reset(&start.settings, &start.state_dir) {
            Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_NODE_UP && Instant::now() < deadline => {
                sleep(UNLOCK_POLL_INTERVAL);
            }
            done => return done.map(|_| ()),
        }
    }
}
