//! Maintenance mode of an attempt, in which failed health checks do not stop it.

use std::cell::Cell;
use tokio::sync::Notify;

#[derive(Default)]
pub(crate) struct Maintenance {
    is_on: Cell<bool>,
    cleared: Notify,
}

impl Maintenance {
    pub(crate) fn is_on(&self) -> bool {
        self.is_on.get()
    }

    pub(crate) fn set(&self, on: bool) {
        if self.is_on.replace(on) && !on {
            self.cleared.notify_one();
        }
    }

    /// Completes once each time that maintenance mode is cleared.
    pub(crate) async fn cleared(&self) {
        self.cleared.notified().await;
    }
}
