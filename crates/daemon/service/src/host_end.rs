//! The end of the resource host: its last word, and what follows when it died (leases 8, 9).

use crate::event_loop::{Ended, EventLoop};
use model::Released;
use node::{HostEvent, Input, Now};

/// The last word of this node's host is said again until the state shows it: the log may have dropped it.
const LAST_WORD_AGAIN_MS: u64 = 200;
/// A host that dies so often within this time does so for a reason that another one will meet too.
const HOST_DEATHS_MAX: usize = 5;
const HOST_DEATHS_MS: u64 = 60_000;

impl EventLoop {
    /// The host starts nothing any more: it is proposed that this incarnation is over (leases 9).
    pub(crate) fn host_finished(&mut self, now: Now, released: Released) {
        self.memory.watch.last_word = Some((released.clone(), now.boot));
        self.node.handle(now, Input::Proposal(node::released_command(released)));
    }

    pub(crate) fn repeat_last_word(&mut self, now: Now) {
        let member = self.node.is_member();
        let Some((released, said)) = &mut self.memory.watch.last_word else { return };
        if member && now.boot >= said.plus_ms(LAST_WORD_AGAIN_MS) {
            *said = now.boot;
            self.node.handle(now, Input::Proposal(node::released_command(released.clone())));
        }
    }

    /// The host ended by itself. If it let go for good, this incarnation is over with it, once the state says so or no node has
    /// for a while (leases 8); otherwise it crashed, its guard has ended what it ran, and a new one takes its place.
    pub(crate) fn host_exited(&mut self, now: Now) {
        let watch = &mut self.memory.watch;
        if self.host.has_finished() {
            watch.host_gone_since = Some(now.boot);
            return;
        }
        if watch.stopping_since.is_some() {
            tracing::error!("the resource host died while the service was stopping; everything it ran was ended");
            self.memory.ended = Some(Ended::Stopped);
            return;
        }
        watch.host_deaths.retain(|death| now.boot < death.plus_ms(HOST_DEATHS_MS));
        watch.host_deaths.push_back(now.boot);
        let deaths = watch.host_deaths.len();
        self.node.handle(now, Input::Host(HostEvent::Died));
        if deaths >= HOST_DEATHS_MAX {
            let seconds = HOST_DEATHS_MS / 1_000;
            let reason = format!("the resource host has died {deaths} times within {seconds} s");
            self.memory.ended = Some(Ended::Fatal(reason));
            return;
        }
        tracing::error!("the resource host died; everything it ran was ended, and a new one is started");
        if let Err(error) = self.host.restart(&self.heartbeats) {
            self.memory.ended = Some(Ended::Fatal(format!("the resource host cannot be started: {error}")));
        }
    }
}
