//! A node that is the only voter of its log is a majority by itself. If that log is an old one, from before others joined, it would be
//! a second cluster. So it listens before it leads: every member of its cluster opens a link to it within that time, and one that it does
//! not know proves that there is a newer log. Later, too: it may have been cut off.
//!
//! What is left of a cluster whose quorum was forced elsewhere may have a majority, too. So no node leads before it has called the others:
//! one that goes on without it says so.

use crate::node::{Node, founding_voters};
use consensus::LogLoss;
use model::{BootTime, NodeId, Version, VoterId};

#[derive(Default)]
pub(crate) struct StaleLogGuard {
    wait_ms: u64,
    until: Option<BootTime>,
    pub(crate) has_contacted_peers: bool,
    loss: Option<LogLoss>,
}

impl StaleLogGuard {
    pub(crate) fn new(wait_ms: u64) -> StaleLogGuard {
        StaleLogGuard { wait_ms, ..StaleLogGuard::default() }
    }

    pub(crate) fn loss(&self) -> Option<LogLoss> {
        self.loss
    }
}

impl Node {
    fn is_only_voter(&self) -> bool {
        self.status.voters.voters == [self.me]
    }

    /// A quarantine is meant to keep groups on better nodes, and there is none (policies 13.9). A node that is up but does not follow the log
    /// is not better: it keeps its lease only because no other node could take its groups (leases 18).
    pub(crate) fn is_quarantined_survivor(&self) -> bool {
        let is_working = |node: &NodeId| self.state.active_incarnation(*node).is_some() && !self.lag.is_lagging(*node);
        let is_alone = || !self.state.config().nodes.keys().any(is_working);
        self.state.quarantine_of(self.me.node).is_some() && self.state.version() >= Version::SECOND && is_alone()
    }

    /// It must not campaign yet.
    pub(crate) fn must_wait_for_peers(&mut self, now: BootTime) -> bool {
        let until = *self.stale_log_guard.until.get_or_insert(now.plus_ms(self.stale_log_guard.wait_ms));
        now < until && (self.is_only_voter() || !self.stale_log_guard.has_contacted_peers)
    }

    /// `is_member`: the caller has shown what only members know. Without that he is believed while this node listens: the little that it has may
    /// be too old to tell, and a false alarm costs one start.
    pub(crate) fn handle_peer_connected(&mut self, now: BootTime, by: VoterId, is_member: bool) {
        // The only voter has applied everything that there is, so every node that was added is in its state.
        let is_known = match &self.form {
            Some(form) if !self.state.is_formed() => founding_voters(form).voters.contains(&by),
            _ => self.state.is_known_voter(by),
        };
        let is_trusted = is_member || !self.state.is_formed() || self.must_wait_for_peers(now);
        if self.is_only_voter() && !is_known && is_trusted {
            self.stale_log_guard.loss = Some(LogLoss::Outdated { member: by });
        }
    }

    /// A node that has no log and not the key by which it is known has had both, and lost them.
    pub(crate) fn handle_key_mismatch(&mut self, by: NodeId) {
        if self.status.last_index == 0 {
            self.stale_log_guard.loss = Some(LogLoss::Forgotten { by: VoterId { node: by, storage: 0 } });
        }
    }

    pub(crate) fn handle_left_behind(&mut self, by: NodeId) {
        self.stale_log_guard.loss = Some(LogLoss::LeftBehind { by: VoterId { node: by, storage: 0 } });
    }
}
