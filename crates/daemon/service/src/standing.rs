//! What this node is to the cluster, for readers of its log: a member, evicted, behind, or why it is outside.

use crate::event_loop::{Ended, EventLoop};
use membership::input::ConsensusView;
use model::{BootTime, NodeId};
use node::{EndCause, Now};

/// A node that is said to be evicted looks for a leader so long before it believes it.
const EVICTION_DOUBT_MS: u64 = 3_000;
/// A node that is no member says why, each time this has passed.
const OUTSIDE_SAID_MS: u64 = 30_000;

impl EventLoop {
    pub(crate) fn called_evicted(&mut self, now: Now, by: NodeId) {
        if self.memory.watch.called_evicted.is_none() {
            tracing::warn!(%by, "another node says that this one was evicted");
            self.memory.watch.called_evicted = Some(now.boot);
        }
    }

    /// One node may be wrong, or have an old log: what counts is that no leader takes this one in.
    pub(crate) fn watch_eviction(&mut self, now: BootTime) {
        let Some(since) = self.memory.watch.called_evicted else { return };
        if self.node.is_member() || self.node.leader().is_some() {
            self.memory.watch.called_evicted = None;
        } else if now >= since.plus_ms(EVICTION_DOUBT_MS) && !self.is_stopping() {
            self.memory.ended = Some(Ended::Incarnation(EndCause::Evicted));
        }
    }

    /// Leases 18.
    pub(crate) fn tell_who_is_behind(&mut self, view: &ConsensusView) {
        let before = std::mem::replace(&mut self.memory.watch.said.behind, view.behind.clone());
        for node in view.behind.iter().filter(|node| !before.contains(node)) {
            tracing::warn!(
                %node,
                "a node does not keep up with the log, so its lease is not renewed and its groups run elsewhere; check its disk, and \
                 TCP between the nodes"
            );
        }
    }

    /// Writes to the log what has changed for this node as a part of the cluster.
    pub(crate) fn tell_standing(&mut self, now: BootTime) {
        let (member, leader) = (self.node.is_member(), self.node.leader());
        let stopping = self.is_stopping();
        let said = &mut self.memory.watch.said;
        if leader != said.leader {
            said.leader = leader;
            match leader {
                Some(leader) => tracing::info!(%leader, term = self.node.status().term, "there is a leader"),
                None => tracing::warn!("there is no leader"),
            }
        }
        if member != said.member {
            said.member = member;
            said.outside = None;
            if member {
                tracing::info!("this node is a member of the cluster");
            }
        }
        if member || stopping {
            return;
        }
        let first = said.outside.is_none();
        let since = *said.outside.get_or_insert(now);
        let again = now.since_ns(since) / 1_000_000 > OUTSIDE_SAID_MS;
        if again {
            said.outside = Some(now);
            tracing::warn!("this node is not a member of the cluster: {}", self.outside_because());
        }
        if (first || again)
            && let Some(elsewhere) = self.known_elsewhere()
        {
            tracing::warn!("{elsewhere}");
        }
    }

    /// The others look for this node where the state has it, and it may have another address since.
    fn known_elsewhere(&self) -> Option<String> {
        let known = self.peers.known_elsewhere(self.node.state())?;
        let (me, here) = (self.host.node(), self.peer_address);
        let set = format!("quorate node set {me} Address={here}");
        Some(format!("the cluster knows this node at {known}, and it listens at {here}; on another node: {set}"))
    }

    fn outside_because(&self) -> &'static str {
        let state = self.node.state();
        let me = self.host.node();
        if self.node.leader().is_none() {
            "there is no leader with a majority that it can reach"
        } else if !state.is_formed() {
            "it has not received the cluster's state yet"
        } else if !state.has_node(me) {
            "the cluster does not know it; it was evicted, or not added yet"
        } else if state.quarantine_of(me).is_some() {
            "it is quarantined, because its service ended again and again; quorate node clear-quarantine ends that"
        } else if state.active_incarnation(me).is_some() {
            "the cluster still counts its earlier life as a member"
        } else if self.memory.watch.last_word.is_some() {
            "its resource host has let go for good"
        } else {
            "it has asked to join, and the cluster has not taken it in yet"
        }
    }
}
