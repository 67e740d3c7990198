//! Tells the present from the past. A starting node replays its log and fetches what it has missed; those states are
//! history, and nothing may act on them or announce them as news.

use super::Node;
use crate::effects::{ClientResponse, Effects};
use crate::input::Ticket;
use model::BootTime;

/// The ticket of the node's own read. Shells count their tickets from 1.
const OWN_READ: Ticket = Ticket::MAX;
const READ_RETRY_MS: u64 = 100;

#[derive(Default)]
pub(super) struct Replay {
    is_over: bool,
    is_reading: bool,
    read_at: BootTime,
    /// `None` before the first lease.
    had_lease: Option<bool>,
}

impl Node {
    /// Returns true once the state includes everything that was committed before this incarnation began, and everything
    /// that a predecessor has acted on. A state that needs the migration is never current.
    pub fn is_current(&self) -> bool {
        self.replay.is_over
    }

    /// Asks the leader how far the log goes. A node that may not join has no other way to find out.
    pub(super) fn find_end_of_replay(&mut self, now: BootTime) {
        if !self.is_current() && !self.replay.is_reading && now >= self.replay.read_at && self.leader().is_some() {
            self.replay.is_reading = true;
            self.replay.read_at = now.plus_ms(READ_RETRY_MS);
            self.reads.queue(OWN_READ);
        }
    }

    /// Drops the notifications of replayed entries, and tells watchers when what they know is not reliable.
    pub(super) fn filter_notifications(&mut self, now: BootTime, effects: &mut Effects) {
        let own_read = self.responses.extract_if(.., |(ticket, _)| *ticket == OWN_READ).next();
        self.replay.is_reading &= own_read.is_none();
        if !self.is_current() {
            effects.notifications.clear();
            effects.batches.clear();
            let has_read = own_read.iter().chain(&self.responses).any(|(_, it)| *it == ClientResponse::Readable);
            self.migration.has_leaders_log |= has_read;
            self.replay.is_over =
                (has_read || self.was_member) && !self.is_catching_up() && !self.state.needs_migration();
            effects.missed_notifications = self.is_current();
        }
        let has_lease = self.agent.lease_until().is_some_and(|until| now < until);
        // The return of the lease counts too, because a watcher cannot read the state again before that.
        if has_lease || self.replay.had_lease.is_some() {
            effects.missed_notifications |= self.replay.had_lease.replace(has_lease) == Some(!has_lease);
        }
    }
}
