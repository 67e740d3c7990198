//! Restarts the resource host after a crash (leases 8).

use crate::event_loop::{EventLoop, ExitReason};
use node::{HostEvent, Input, Now};

/// A host that crashes this often within the window below has a problem that a new one would have too.
const HOST_CRASHES_MAX: usize = 5;
const HOST_CRASH_WINDOW_MS: u64 = 60_000;

impl EventLoop {
    /// Handles the host's exit. If it had released everything, the node ends this incarnation. Otherwise it crashed: its
    /// guard has killed what it ran, and a new host is started.
    pub(crate) fn handle_host_exited(&mut self, now: Now) {
        let health = &mut self.loop_state.health;
        if self.host.has_finished() {
            return;
        }
        if self.node.is_finishing() {
            tracing::error!("the resource host died while the service was stopping; everything it ran was killed");
            return self.node.handle(now, Input::HostGone);
        }
        health.host_crashes.retain(|crash| now.boot < crash.plus_ms(HOST_CRASH_WINDOW_MS));
        health.host_crashes.push_back(now.boot);
        let crashes = health.host_crashes.len();
        self.node.handle(now, Input::Host(HostEvent::Died));
        if crashes >= HOST_CRASHES_MAX {
            let seconds = HOST_CRASH_WINDOW_MS / 1_000;
            let reason = format!("the resource host has died {crashes} times within {seconds} s");
            self.loop_state.exit_reason = Some(ExitReason::Fatal(reason));
            return;
        }
        tracing::error!("the resource host died; everything it ran was killed, and a new host is starting");
        self.start_host();
    }

    pub(crate) fn start_host(&mut self) {
        if let Err(error) = self.host.restart(&self.heartbeats) {
            self.loop_state.exit_reason =
                Some(ExitReason::Fatal(format!("the resource host cannot be started: {error}")));
        }
    }
}
