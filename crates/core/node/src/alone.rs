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
pub(crate) struct Alone {
    wait_ms: u64,
    until: Option<BootTime>,
    pub(crate) has_called: bool,
    loss: Option<LogLoss>,
}

impl Alone {
    pub(crate) fn new(wait_ms: u64) -> Alone {
        Alone { wait_ms, ..Alone::default() }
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
        let works = |node: &NodeId| self.state.active_incarnation(*node).is_some() && !self.keeping_up.is_late(*node);
        let is_alone = || !self.state.config().nodes.keys().any(works);
        self.state.quarantine_of(self.me.node).is_some() && self.state.version() >= Version::SECOND && is_alone()
    }

    /// It must not campaign yet.
    pub(crate) fn listens(&mut self, now: BootTime) -> bool {
        let until = *self.alone.until.get_or_insert(now.plus_ms(self.alone.wait_ms));
        now < until && (self.is_only_voter() || !self.alone.has_called)
    }

    /// `is_member`: the caller has shown what only members know. Without that he is believed while this node listens: the little that it has may
    /// be too old to tell, and a false alarm costs one start.
    pub(crate) fn handle_call(&mut self, now: BootTime, by: VoterId, is_member: bool) {
        // The only voter has applied everything that there is, so every node that was added is in its state.
        let is_known = match &self.form {
            Some(form) if !self.state.is_formed() => founding_voters(form).voters.contains(&by),
            _ => self.state.has_known(by),
        };
        let is_believed = is_member || !self.state.is_formed() || self.listens(now);
        if self.is_only_voter() && !is_known && is_believed {
            self.alone.loss = Some(LogLoss::Outdated { member: by });
        }
    }

    /// A node that has no log and not the key by which it is known has had both, and lost them.
    pub(crate) fn handle_disowned(&mut self, by: NodeId) {
        if self.status.last_index == 0 {
            self.alone.loss = Some(LogLoss::Forgotten { by: VoterId { node: by, storage: 0 } });
        }
    }

    pub(crate) fn handle_left_behind(&mut self, by: NodeId) {
        self.alone.loss = Some(LogLoss::LeftBehind { by: VoterId { node: by, storage: 0 } });
    }
}
